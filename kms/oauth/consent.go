package oauth

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

var errConsentSpent = errs.Errorf(errs.IdempotencySpent, "an earlier request already created this login, "+
	"and its code or tokens can't be shown again; retry with a new idempotency key")

// Consent records that a user has logged in and allowed a client a scope. It returns an authorization
// code, or the tokens themselves if the request has no redirect URI. The caller needs the update
// capability, with which it can log anybody in. A warning names the claims that change for the user's
// other logins at the client.
//
// Errors: those of [jwt.Service.Sign], errs.ApplicationBlocked, errs.IdempotencySpent; errors from
// [node.Node.Write].
func (s *Service) Consent(ctx context.Context, c *node.Call, issuer, profileName string, req wire.ConsentRequest) (wire.ConsentData, error) {
	w := &session{s: s, c: c, login: true}
	defer w.close()
	op := jwt.SignOperation(c, "jwt/grant", issuer, func() string { return profileName })
	op.Then = func(a *gate.Admission, result any) error {
		r, ok := result.(*grant.Result)
		switch {
		case c.Replayed || !ok:
			return errConsentSpent
		case grant.Ends(r):
			return errs.Errorf(errs.Busy, "the login was revoked during the request; try again")
		}
		if err := w.issue(a, r); err != nil {
			return withheld(translate.Error(err))
		}
		w.warnOfRights(a, r)
		return nil
	}
	_, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (cmd state.Command, err error) {
		a.Record.Profile = profileName
		if w.issuer, w.signer, err = s.jwt.OpenSigner(c, a, issuer); err != nil {
			return nil, err
		}
		if err := s.awaitGrantLevel(ctx); err != nil {
			return nil, err
		}

		cmd, err = w.consent(a, profileName, &req)
		if err != nil || w.token.Generation == 0 { // a code isn't signed
			return cmd, err
		}
		return cmd, w.signBeforeCommit(ctx, a)
	})
	if err == nil && c.Replayed {
		err = errConsentSpent
		s.node.Withhold(c, err)
	}
	if err == nil {
		err = w.confirm()
	}
	if err != nil {
		return wire.ConsentData{}, err
	}
	return w.out, nil
}

// consent validates a login and returns its command.
func (w *session) consent(a *gate.Admission, profileName string, r *wire.ConsentRequest) (cmd state.Command, err error) {
	if err := jwt.NoteContext(a, r.Context); err != nil {
		return nil, err
	}
	if w.client, err = findClient(w.c, w.issuer, r.ClientID, r.Subject); err != nil {
		return nil, err
	}
	rules, err := w.issuer.Rules(profileName)
	if err != nil {
		return nil, err
	}
	code := r.RedirectURI != "" || r.CodeChallenge != "" || r.CodeChallengeMethod != ""
	if err := w.mayConsent(profileName, code, r); err != nil {
		return nil, err
	}
	rights, err := w.firstToken(profileName, rules, code, r)
	if err != nil {
		return nil, jwt.RefuseClaim(a, err)
	}
	w.s.jwt.NoteFamily(a, w.issuer, w.token)
	w.s.noteTerms(a, w.issuer, w.token.Scope, rights)
	if err := w.prepare(a, w.token.Scope, rights); err != nil {
		return nil, err
	}
	hash := w.token.FamilyHash()
	w.former = w.issuer.Grant(w.c, w.client, r.Subject).RightsInUse(w.client.May(grant.RefreshToken))
	return &state.AddConsent{IssuerRef: issuerRef(w.issuer.Issuer), Consent: grant.Consent{
		Terms: grant.Terms{Ref: grantRef(w.client, r.Subject), Scope: w.token.Scope, Rights: rights}, Family: hash[:], Code: code, Refresh: w.client.May(grant.RefreshToken), SID: w.sid(),
	}}, nil
}

// sid returns the login's claim sid for the state, or "".
func (w *session) sid() string {
	sid, ok := profile.SID([]byte(w.token.Identity))
	if !ok || len(sid) > grant.MaxSID {
		w.c.Warn(fmt.Sprintf("'sid' is not a string of at most %d bytes, "+
			"so the login can be revoked only by its 'family'", grant.MaxSID))
		return ""
	}
	return sid
}

// warnOfRights names the claims that a login has changed for the user's other logins. Their values may
// be personal.
func (w *session) warnOfRights(a *gate.Admission, r *grant.Result) {
	if r.Former != nil { // the log knows of concurrent logins, but not if the proposal was sent twice
		w.former = r.Former
	}
	if w.former == nil {
		return
	}
	if names := profile.ChangedRights(w.former, r.Rights); len(names) != 0 {
		list := gate.Scrub(strings.Join(names, ", "))
		a.Note("changed_rights", list)
		w.c.Warn("these claims also change in the user's other logins to this client: " + list + "; to keep a claim " +
			"separate for each login, list it in the profile's claims.per_login (signet profile update --per-login)")
	}
}

// awaitGrantLevel returns errs.ClusterLevel during an upgrade, when a missing client is not the cause
// to report.
func (s *Service) awaitGrantLevel(ctx context.Context) error {
	return s.node.Replica.AwaitLevel(ctx, &state.AddConsent{})
}

// findClient returns the client that a request about a user's grant names. Error: errs.BadRequest.
func findClient(c *node.Call, i *jwt.IssuerView, name, subject string) (*grant.Client, error) {
	client := c.View.Grants.Client(i.Name, name)
	switch {
	case name == "":
		return nil, errs.Invalid("client_id", "is missing")
	case client == nil:
		return nil, errs.InField("client_id", errs.Errorf(errs.BadRequest,
			"'client_id': the issuer %s has no client %s", i.Name, stateerr.Quote(name)))
	}
	return client, checkSubject(subject)
}

// checkSubject limits a grant's subject to what jwt/revoke accepts.
func checkSubject(subject string) error {
	if subject == "" || len(subject) > jwt.MaxRevokedName {
		return errs.Invalid("sub", "must be 1 to %d bytes", jwt.MaxRevokedName)
	}
	return nil
}

func (w *session) mayConsent(profileName string, code bool, r *wire.ConsentRequest) error {
	switch client := w.client; {
	case !slices.Contains(client.Profiles, profileName):
		return errs.Errorf(errs.BadRequest, "the profile %s is not among the profiles of the client %s", profileName, client.Name)
	case !client.May(grant.AuthorizationCode) && !client.May(grant.RefreshToken):
		return errs.Errorf(errs.BadRequest, "the client %s can't log users in because it has neither the "+
			"authorization_code nor the refresh_token grant type", client.Name)
	case r.Subject == client.Name:
		return errs.Invalid("sub", "must differ from 'client_id', or the user's tokens could be mistaken for the "+
			"client's own (RFC 9700, section 4.15)")
	}
	if err := access.CheckApplication(w.c.View, w.client.Name); err != nil || !code {
		return err
	}
	return checkCodeRequest(w.client, r)
}

// firstToken sets w.token to the first token of a new family, and returns the grant's rights.
func (w *session) firstToken(profileName string, rules *profile.Rules, code bool, r *wire.ConsentRequest) (rights []byte, err error) {
	scope, err := grantScope(r.Scope, rules)
	if err != nil {
		return nil, err
	}
	warnOfIgnoredScope(w.c, r.Scope, scope, w.client.May(grant.RefreshToken))
	identity, rights, err := splitClaims(r.Claims, rules)
	if err != nil {
		return nil, err
	}
	if w.audience, err = rules.Audience(r.Audience); err != nil {
		return nil, err
	}
	w.token = &credential.GrantToken{
		Family: [16]byte(random.Bytes(16)), Profile: profileName, Subject: r.Subject, Client: w.client.Name, Scope: scope, Audience: w.audience,
		Identity: string(identity), RedirectURI: r.RedirectURI, Challenge: r.CodeChallenge,
	}
	if !code {
		w.token.Generation = 1
	}
	if err := cmp.Or(w.takeNonce(r.Nonce), w.takeKey(r.DPoPJKT, code)); err != nil {
		return nil, err
	}
	if w.lacksPKCE() && w.token.Nonce == "" {
		return nil, errs.Invalid("code_challenge", "is missing: a code without PKCE needs 'nonce', the scope openid, "+
			"and a profile that issues ID tokens (RFC 9700, section 2.1.1)")
	}
	text, err := w.token.Seal(w.c.View.Cluster.TokenKey, w.issuer.UUID)
	if size := len(text.Reveal()); err == nil && size > credential.MaxGrantToken {
		err = errs.Errorf(errs.BadRequest, "the code or refresh token would be %d bytes long, and at most %d are allowed: send fewer identity claims, scopes or audiences", size, credential.MaxGrantToken)
	}
	return rights, err
}

// maxNonce limits a nonce, which travels in the code and so in a URL.
const maxNonce = 512

// takeNonce keeps the nonce for the login's first ID token. Error: errs.BadRequest.
func (w *session) takeNonce(nonce string) error {
	switch {
	case len(nonce) > maxNonce:
		return errs.Invalid("nonce", "has %d bytes, and at most %d are allowed", len(nonce), maxNonce)
	case !jose.ScopeIn(w.token.Scope, profile.OpenID):
		if nonce != "" {
			w.c.Warn("'nonce' has no effect without the scope openid")
		}
	case w.issuer.MakesIDTokens(w.token.Profile):
		w.token.Nonce = nonce
	default:
		w.warnOfNoIDToken()
	}
	return nil
}

// takeKey binds the code or the tokens to the client's DPoP key (RFC 9449, section 10). Without a thumbprint,
// a code is bound by the proof that comes with it. Error: errs.BadRequest.
func (w *session) takeKey(thumbprint string, code bool) error {
	switch {
	case thumbprint != "" && !dpop.ValidThumbprint(thumbprint):
		return errs.Invalid("dpop_jkt", "must be the SHA-256 thumbprint of a JWK (RFC 7638): 43 characters of base64url")
	case thumbprint == "" && w.client.DPoP && !code:
		return errs.Invalid("dpop_jkt",
			"is required for a login without an authorization code, because the client %s uses DPoP-bound tokens",
			w.client.Name)
	case w.client.DPoP:
		w.token.KeyThumbprint, w.thumbprint = thumbprint, thumbprint
	case thumbprint != "":
		w.c.Warn("'dpop_jkt' has no effect: the client's 'dpop_bound_access_tokens' is false (signet client write --dpop)")
	}
	return nil
}

// grantScope normalizes a grant's scope, and checks that one of the profiles grants each part of it.
// It removes offline_access unless a profile grants that. Errors: errs.BadRequest, *profile.ClaimError.
func grantScope(text string, profiles ...*profile.Rules) (string, error) {
	scope, ok := profile.NormalScopes(text)
	switch {
	case !ok:
		return "", errs.Invalid("scope", "%s", profile.ScopeFault(text))
	case len(scope) > grant.MaxScope:
		return "", errs.Invalid("scope", "has %d bytes, but a grant can store at most %d", len(scope), grant.MaxScope)
	}
	if profile.FirstUngranted(profile.OfflineAccess, profiles...) != "" {
		scope = profile.WithoutOfflineAccess(scope)
	}
	if refused := profile.FirstUngranted(scope, profiles...); refused != "" {
		return "", profile.RefuseScope(refused, profiles...)
	}
	return scope, nil
}

// splitClaims divides a request's claims into identity and rights. Errors: errs.BadRequest,
// *profile.ClaimError.
func splitClaims(claims jsontext.Value, profiles ...*profile.Rules) (identity, rights []byte, err error) {
	if claims.Kind() == 'n' { // null means absent, as for every other field
		return nil, nil, nil
	}
	if identity, rights, err = profile.SplitClaims(claims, profiles...); err != nil {
		return nil, nil, err
	}
	if len(rights) > grant.MaxRights {
		return nil, nil, errs.Invalid("claims", "has %d bytes of authorization claims (those that don't describe "+
			"the user's identity), but a grant can store at most %d", len(rights), grant.MaxRights)
	}
	return identity, rights, nil
}
