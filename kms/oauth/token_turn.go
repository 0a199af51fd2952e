package oauth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/grant"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// turn exchanges an authorization code or a refresh token (RFC 6749, sections 4.1.3 and 6). The
// request is checked first, and a failure there changes nothing. Then the log decides whether the
// token is current: see grant.Issuer.Turn.
func (s *Service) turn(ctx context.Context, c *node.Call, issuer string, req *TokenRequest) (wire.TokenResponse, error) {
	w := &session{s: s, c: c, scope: req.Scope}
	defer w.close()
	op := jwt.SignOperation(c, tokenOperation, issuer, func() string { // the token names the profile, so open it here
		if w.token = presentedToken(c, issuer, req); w.token == nil {
			return ""
		}
		return w.token.Profile
	})
	op.Then = w.turned
	_, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (cmd state.Command, err error) {
		a.Note("grant_type", req.GrantType)
		if w.issuer, w.signer, err = s.jwt.OpenSigner(c, a, issuer); err != nil {
			return nil, err
		}
		cmd, err = w.turn(ctx, a, req)
		return cmd, oauthRefusal(err, errs.InvalidGrant)
	})
	if err == nil {
		err = w.confirm()
	}
	if err != nil {
		return wire.TokenResponse{}, err
	}
	return wire.TokenResponse{
		AccessToken: w.out.Token, TokenType: cmp.Or(w.out.TokenType, wire.TokenTypeBearer), ExpiresIn: w.out.ExpiresAt.Unix() - w.minter.ByClock(w.issued), Scope: w.granted,
		RefreshToken: w.out.RefreshToken, IDToken: w.out.IDToken,
	}, nil
}

// presentedToken opens the request's code or refresh token, or returns nil.
func presentedToken(c *node.Call, issuer string, req *TokenRequest) *credential.GrantToken {
	i, err := jwt.FindIssuer(c.View, issuer)
	if err != nil {
		return nil
	}
	text, code := req.RefreshToken, req.GrantType == grant.AuthorizationCode
	if code {
		text = req.Code
	}
	t := i.OpenGrantToken(c, strings.TrimSpace(text))
	if t == nil || code != (t.Generation == 0) {
		return nil
	}
	return t
}

// turn validates the request and returns its command.
func (w *session) turn(ctx context.Context, a *gate.Admission, req *TokenRequest) (cmd state.Command, err error) {
	if w.client, err = callingClient(w.c, w.issuer.Name, req.GrantType); err != nil {
		return nil, err
	}
	if err := req.checkTurnParameters(w.client); err != nil {
		return nil, err
	}
	if w.token == nil {
		return nil, refuseGrant(a, "unknown")
	}
	w.s.jwt.NoteFamily(a, w.issuer, w.token)
	if err := w.checkHolder(a, req); err != nil {
		return nil, err
	}
	if err := w.checkKey(a, req); err != nil {
		return nil, err
	}
	hash := w.token.FamilyHash()
	g := w.issuer.Grant(w.c, w.client, w.token.Subject)
	family := g.Family(hash)
	if family == nil {
		return nil, refuseGrant(a, "ended")
	}
	if w.thumbprint != "" { // before the reuse, so that a replayed request ends no login
		if err := w.s.jwt.UseProof(w.c, &req.Proof); err != nil {
			return nil, err
		}
	}
	w.vouched = jwt.Vouched(w.c, w.client, w.token)
	cmd = &state.TurnRefresh{IssuerRef: issuerRef(w.issuer.Issuer), Turn: grant.Turn{
		Ref: grantRef(w.client, w.token.Subject), Family: hash[:], Generation: w.token.Generation, Refresh: w.client.May(grant.RefreshToken), Vouched: w.vouched,
	}}
	if w.reused = family.Reused(w.token.Generation, grant.Seconds(w.c.View.Time), w.vouched); w.reused {
		return cmd, nil // no other fault of the request, and no rate limit, may hide a reuse
	}
	if !slices.Contains(w.client.Profiles, w.token.Profile) || !w.issuer.HasProfile(w.token.Profile) {
		return nil, refuseGrant(a, "profile_removed")
	}
	if err := w.s.jwt.LimitUser(w.c, w.issuer, w.token.Subject, w.client.Name); err != nil {
		return nil, err
	}
	for _, resource := range req.Resources {
		if !slices.Contains(w.token.Audience, resource) {
			return nil, errs.Errorf(errs.InvalidTarget, "the resource %s is not among the audiences of the login%s", jwt.QuoteTarget(resource), profile.NearMiss(resource, w.token.Audience))
		}
	}
	if w.audience = w.token.Audience; req.Resources != nil {
		w.audience, w.resources = req.Resources, true
	}
	if err := w.prepare(a, g.Scope, g.Rights); err != nil {
		if errors.Is(err, errs.ClaimNotAllowed) {
			a.Note("reason", "profile_refuses")
		}
		return nil, err
	}
	if w.minter.Now() >= int64(family.Ends()) { // the state's time stands still while nothing is written
		return nil, refuseGrant(a, "ended")
	}

	// A token that was already exchanged goes straight to the log. It consumes nothing, and a slow or failing device
	// must neither hide its reuse nor delay a retry until it counts as one.
	if w.token.Generation < family.Generation {
		return cmd, nil
	}
	return cmd, w.signBeforeCommit(ctx, a)
}

func (req *TokenRequest) checkTurnParameters(client *grant.Client) error {
	switch {
	case req.GrantType == grant.RefreshToken && req.RefreshToken == "":
		return missingParameter("refresh_token")
	case req.GrantType == grant.RefreshToken:
	case req.Code == "":
		return missingParameter("code")
	case req.RedirectURI == "":
		return missingParameter("redirect_uri")
	case req.CodeVerifier == "" && !client.MayOmitPKCE(): // even if it could when the code was issued
		return missingParameter("code_verifier")
	}
	return nil
}

// checkHolder checks that the token was issued to this client and, for a code, to this login.
func (w *session) checkHolder(a *gate.Admission, req *TokenRequest) error {
	refuse := func(reason, text string) error {
		a.Note("reason", reason)
		return errs.Rephrase(errs.InvalidGrant, text)
	}
	switch fault := verifierFault(req.CodeVerifier, w.token.Challenge); {
	case w.token.Client != w.client.Name:
		return refuseGrant(a, "other_client")
	case w.token.Generation != 0:
		return nil
	case fault != "":
		return refuse("wrong_verifier", fault)
	case req.RedirectURI != w.token.RedirectURI || !mayRedirect(w.client, req.RedirectURI):
		return refuse("wrong_redirect", "redirect_uri is not the one that the code was sent to"+profile.NearMiss(req.RedirectURI, []string{w.token.RedirectURI}))
	}
	return nil
}

// checkKey checks the DPoP proof of a client with bound tokens, and of a bound token even if its client no
// longer asks for that. An unbound code or refresh token is bound by its first proof.
func (w *session) checkKey(a *gate.Admission, req *TokenRequest) (err error) {
	bound := w.token.KeyThumbprint
	if !w.client.DPoP && bound == "" {
		req.warnOfProof(w.c)
		return nil
	}
	if w.thumbprint, err = req.provenKey(w.c, w.issuer); err != nil {
		return err
	}
	if bound != "" && bound != w.thumbprint {
		a.Note("reason", "wrong_key")
		return errs.Rephrase(errs.InvalidGrant,
			"the DPoP proof isn't signed by the key that the code or refresh token is bound to")
	}
	return nil
}

// refuseGrant returns errs.InvalidGrant. Only the audit record tells the reason.
func refuseGrant(a *gate.Admission, reason string) error {
	a.Note("reason", reason)
	return errs.InvalidGrant
}

// turned acts on the log's decision.
func (w *session) turned(a *gate.Admission, result any) error {
	testhook.At(testhook.RefreshCommitted)
	r, ok := result.(*grant.Result)
	if !ok {
		return errs.OutcomeUnknown
	}
	switch {
	case r.Outcome == grant.Reuse, w.reused: // a resent proposal no longer tells why its family ended
		return refuseGrant(a, "reuse")
	case r.Outcome == grant.Ended:
		return refuseGrant(a, "ended")
	case r.Outcome == grant.Repeat:
		a.Note("shared_turns", fmt.Sprint(r.Shared))
		if w.vouched {
			a.Note("vouched", "true")
		}
	}

	err := afterCommit(w.issue(a, r))
	if errors.Is(err, errs.OutcomeUnknown) && w.minter.OnDevice() && w.retryMayBeReuse() {
		a.Note("reason", "device_failed")
		return errNotSigned
	}
	return oauthRefusal(err, errs.InvalidGrant)
}
