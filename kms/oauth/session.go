package oauth

import (
	"maps"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/grant"
)

// session issues the tokens of one consent or turn. Everything that can be refused is checked before
// the command is proposed. The access token is signed after the commit, with the time of the log
// entry and the grant as it was then. A key in a device signs before the commit instead; see device.go.
type session struct {
	s       *Service
	c       *node.Call
	signer  *jwt.Signer
	issuer  *jwt.IssuerView
	client  *grant.Client
	token   *credential.GrantToken // the code or refresh token that was presented, or the family's first
	minter  *jwt.Minter
	login   bool // the request is the login itself, and not a turn
	vouched bool // see grant.Turn.Vouched
	reused  bool // the presented token was outdated already before the command was proposed

	app    authstate.Application // the client's application, as the claims' templates saw it
	former []byte                // rights of the user's other logins, which this login replaces; nil if there is none

	scope      string   // scope that the request narrows the access token to; empty for all
	audience   []string // audiences of the access token
	thumbprint string   // of the DPoP key that the access token is bound to; empty for a bearer token
	resources  bool     // the request has named these audiences, so none may be left out

	checked   *profile.Request // the access token that prepare has checked
	checkedAt int64            // the iat that prepare has chosen for it
	early     *jwt.LoginTokens // that token, if it was signed before the commit

	out      wire.ConsentData
	granted  string // scope of the access token
	issued   int64  // its time of issue, in replicated time
	narrowed bool   // it lacks claims or audiences of the login
}

func (w *session) close() { w.signer.Close() }

func (w *session) warnOfNoIDToken() {
	if why := w.issuer.WhyNoIDTokens(w.token.Profile); why != "" {
		w.c.Warn("no ID tokens are issued for the openid scope: " + why)
	}
}

// grantRef names a user's grant in a command that holds only while the client stays as it is.
func grantRef(client *grant.Client, subject string) grant.Ref {
	return grant.Ref{Subject: subject, Client: client.Name, ClientUpdated: client.Updated}
}

// prepare checks that an access token can be issued under a grant with this scope and these rights,
// and describes the family in the audit record. It waits if the user's tokens were revoked in the
// current second.
func (w *session) prepare(a *gate.Admission, scope string, rights []byte) (err error) {
	w.minter, err = w.signer.ForApplication(a, w.token.Profile, w.client.Name)
	if err != nil {
		return err
	}
	if err := w.minter.AwaitCPU(); err != nil {
		return err
	}
	w.minter.Bind(w.thumbprint)
	if app := w.c.View.Application(w.client.Name); app != nil {
		w.app = *app
	}
	at, err := w.minter.IssueAt(w.token.Subject)
	if err != nil {
		return err
	}
	q, err := w.claims(scope, rights)
	if err != nil {
		return err
	}
	if err := w.minter.Check(a, q, at); err != nil {
		return err
	}
	w.checked = q
	w.checkedAt = at

	if w.login && jose.ScopeIn(w.granted, profile.OpenID) {
		w.c.Warn(w.minter.MistypedClaims(q, at)...)
	}
	return w.minter.CheckIDToken(a, q, at, w.token.Nonce)
}

// claims returns the request for the access token. Its scope is what the family, the grant and the profile
// have in common. Error: errs.InvalidScope.
func (w *session) claims(grantScope string, rights []byte) (*profile.Request, error) {
	w.granted = w.minter.Rules().Grantable(profile.CommonScopes(w.token.Scope, grantScope))
	if w.granted == "" && w.token.Scope != "" {
		return nil, errs.Errorf(errs.InvalidScope, "none of the token's scopes is granted any longer")
	}
	var err error
	if w.granted, err = w.narrowScope(w.granted); err != nil {
		return nil, err
	}
	if err := w.checkNonceProtects(); err != nil {
		return nil, err
	}
	q := &profile.Request{Subject: w.token.Subject, HasSubject: true, Audience: w.audience, Scope: w.granted, Claims: profile.JoinClaims(w.token.Identity, rights)}
	if rules := w.minter.Rules(); !w.login {
		// The profile may have changed, and the rights may come from a login under another one. Leave
		// out what it does not allow, because a refusal would log the user out.
		all := *q
		if q.Claims = rules.AllowedClaims(q.Claims); !w.resources {
			q.Audience = w.minter.AllowedAudiences(q.Audience)
		}
		w.narrowed = len(q.Claims) != len(all.Claims) || len(q.Audience) != len(all.Audience)
	}
	return q, nil
}

// issue makes the code, or the tokens, that a committed command allows.
func (w *session) issue(a *gate.Admission, r *grant.Result) error {
	next := *w.token
	if next.Generation = r.Generation; r.Generation != 0 {
		next.RedirectURI, next.Challenge, next.Nonce, next.KeyThumbprint = "", "", "", ""
		if w.client.Public() { // a secret binds the refresh token already, and lets the key change (RFC 9449, section 5)
			next.KeyThumbprint = w.thumbprint
			next.BoundLate = next.BoundLate || w.token.Generation != 0 && w.token.KeyThumbprint != w.thumbprint
		}
	}
	text, err := next.Seal(w.c.View.Cluster.TokenKey, w.issuer.UUID)
	if err != nil {
		return err
	}
	w.issued = r.At
	w.c.Require(w.stillGranted)
	sealed, ends := wire.SecretOf(text.Reveal()), time.Unix(w.minter.ByClock(r.Ends), 0).UTC()
	w.out = wire.ConsentData{Family: (&grant.Family{Hash: next.FamilyHash()}).ID()}
	if r.Generation == 0 {
		w.out.Code, w.out.ExpiresAt = sealed, ends
		a.Record.KID, a.Record.KeyVersion, a.Record.Alg = "", 0, "" // nothing is signed yet
		delete(a.Record.Fields, wire.AuditDevice)
		delete(a.Record.Fields, wire.AuditDeviceKey)
		return nil
	}
	q, err := w.claims(r.Scope, r.Rights)
	if err != nil {
		return err
	}
	tokens, err := w.tokensFor(a, q, r.At)
	if err != nil {
		return err
	}

	access, idToken := tokens.Release(a)
	w.out.Token, w.out.JTI, w.out.KID, w.out.ExpiresAt = wire.SecretOf(string(access.Token)), access.JTI, access.KID, access.Expires
	if w.thumbprint != "" {
		w.out.TokenType = wire.TokenTypeDPoP
	}
	warnOfIgnoredScope(w.c, w.scope, w.granted, w.client.May(grant.RefreshToken))
	if w.narrowed {
		w.c.Warn("some of the login's claims or audiences were left out of the access token because its profile " +
			"doesn't allow them")
	}
	if w.client.May(grant.RefreshToken) {
		w.out.RefreshToken, w.out.RefreshExpiresAt = sealed, ends
	}

	if idToken != nil {
		w.out.IDToken = wire.SecretOf(string(idToken))
	} else if jose.ScopeIn(w.granted, profile.OpenID) {
		w.warnOfNoIDToken()
	}
	return nil
}

// tokensFor returns the tokens for q after a commit at the given Unix second. Only a login or a code has a nonce, and
// a refresh token doesn't (OpenID Connect Core 1.0, section 12.2).
func (w *session) tokensFor(a *gate.Admission, q *profile.Request, committed int64) (jwt.LoginTokens, error) {
	if w.early != nil {
		revokedBefore := w.issuer.RevokedBefore(w.c.View, w.token.Subject, w.client.Name)
		if w.earlyTokensFit(q, committed, revokedBefore) {
			w.issued = w.checkedAt
			return *w.early, nil
		}
	}
	return w.minter.MintLogin(a, q, committed, w.token.Nonce)
}

// stillGranted withholds the response if its tokens were revoked, or if the client or its application
// was changed or blocked. Node.Confirm checks only the caller's application, which for a login is
// another one, and only for changes after the commit.
func (w *session) stillGranted(now *node.Call) error {
	client := now.View.Grants.Client(w.client.Issuer, w.client.Name)
	if client == nil || client.Updated != w.client.Updated {
		return errs.ChangedMeanwhile("client", w.client.Name)
	}
	if err := access.CheckApplication(now.View, client.Name); err != nil {
		return err
	}
	if app := now.View.Application(client.Name); app.Owner != w.app.Owner || !maps.Equal(app.Metadata, w.app.Metadata) {
		return errs.ChangedMeanwhile("application", client.Name)
	}
	if w.issued < w.issuer.RevokedBefore(now.View, w.token.Subject, w.client.Name) {
		return errs.InvalidGrant
	}
	return nil
}

// confirm checks that the response may still be sent. It waits out an election, because the code or
// the token before is used up. Error: errs.OutcomeUnknown.
func (w *session) confirm() error {
	err := w.s.node.ConfirmWaiting(w.c)
	if err == nil {
		return nil
	}
	w.s.node.Withhold(w.c, errs.OutcomeUnknown)
	return withheld(err)
}

// afterCommit replaces an error that says that nothing happened. A client would send its code again,
// which is reuse and revokes the user's tokens.
func afterCommit(err error) error {
	if err = translate.Error(err); wire.Code(errs.Code(err)).NothingHappened() {
		return withheld(err)
	}
	return err
}

func withheld(cause error) error {
	return errs.Errorf(errs.OutcomeUnknown,
		"the request took effect, but its tokens were withheld (%s); retry the refresh, or start a new login",
		errs.Code(cause))
}
