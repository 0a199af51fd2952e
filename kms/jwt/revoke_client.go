package jwt

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// RevokeByClient revokes a token as specified in RFC 7009, and returns once the revocation is
// committed. The caller needs the update capability. Revoking another client's token also needs
// update on jwt/revoke/:issuer. An encrypted token is decrypted first. A refresh token ends its family.
//
// It succeeds without effect if the token is not this issuer's, or can never be accepted again.
// Tokens of a suspended version are revoked normally, because the version may be reactivated.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest, f.Err, errs.WrongClient,
// errs.Unsupported if the decryption key is not available, errs.RateLimited; errors from [node.Node.Write].
func (s *Service) RevokeByClient(ctx context.Context, c *node.Call, issuer string, f Form) error {
	op := node.Operation{Name: "jwt/revocation", Need: policy.Update, Action: pass.Verify, Further: func() []gate.Right { return decryptRights(c, issuer) }}
	var i *IssuerView
	var missing error
	op.FindKey = func() string {
		if i, missing = FindIssuer(c.View, issuer); missing != nil || i.key == nil {
			return ""
		}
		return i.key.ID()
	}
	_, err := s.node.Write(ctx, c, op, func(a *gate.Admission) (state.Command, error) {
		a.Record.Issuer = issuer
		if err := cmp.Or(missing, f.check()); err != nil {
			return nil, err
		}
		return s.clientRevocation(c, a, i, f.Token)
	})
	return err
}

// clientRevocation returns the command that revokes the token which a client has sent, or nil if it needs none.
func (s *Service) clientRevocation(c *node.Call, a *gate.Admission, i *IssuerView, text string) (state.Command, error) {
	if i.key == nil {
		return nil, fmt.Errorf("the issuer %s has no key", i.Name)
	}
	u, err := s.node.OpenKey(c, a.Pass(), pass.Verify, i.key.ID())
	if err != nil {
		return nil, err
	}
	defer u.Close()

	text, err = i.JoinWrapped(c, text)
	if err != nil {
		return nil, err
	}
	a.Record.Input = s.node.Hash(gate.HashToken, i.UUID, []byte(text))
	if credential.IsGrantToken(text) {
		return s.revokeFamily(c, a, i, text)
	}

	signed, err := s.signedPart(c, a, i, text)
	if err != nil {
		return nil, err
	}
	t, err := i.signedBy(u, signed)
	if err != nil {
		return nil, err
	}

	if t == nil {
		if what := DescribeNonJWT(text); what != "" {
			c.Warn("nothing was revoked: " + what)
		}
		return nil, ignoreInvalid(c, a, "unknown")
	}
	return s.revokeSigned(c, a, i, t)
}

// revokeSigned is the part of clientRevocation for a token that the issuer's key has signed.
func (s *Service) revokeSigned(c *node.Call, a *gate.Admission, i *IssuerView, t *checkedToken) (state.Command, error) {
	if err := i.checkRevocable(c, t.claims, errs.Unsupported); err != nil {
		return nil, err
	}
	if t.neverVerifies() {
		return nil, nil // RFC 7009, section 2.2
	}

	a.Record.JTI = t.jti()
	a.Record.KeyVersion = t.number()
	if err := requireMayRevoke(c, i.Name, t.claims.ClientID); err != nil {
		return nil, err
	}
	if !i.needsRevocation(c, t.claims) {
		return nil, nil
	}

	if err := s.limitRevocation(c, i, t.claims.Subject, t.claims.ClientID); err != nil {
		return nil, err
	}
	return i.revokeCommand(i.tokenEntry(t.claims)), nil
}

// neverVerifies decides whether a token's key rules it out permanently, so that it needs no revocation (invariant 11:
// anything that was marked as compromised stays that way). A suspended version may be reactivated. A token without a
// kid may verify under another version, as which the same secret was imported.
func (t *checkedToken) neverVerifies() bool {
	namesVersion := t.token.Header.KID != ""
	return namesVersion && t.version.State == keystate.Compromised
}

// needsRevocation decides whether revoking a token requires a write. An existing revocation is enough only if it lasts
// as long as the token (invariant 11: anything that was revoked stays that way). A revocation by jti may not, because
// its caller chose the expiry.
func (i *IssuerView) needsRevocation(c *node.Call, claims *jose.Claims) bool {
	exp := expiryOf(claims)
	if expiredEverywhere(c, exp) {
		return false
	}

	id := i.entryOf(claims)
	revoked, _ := c.View.Issued(id)
	keptUntil := (c.View.KeptUntil(id) - c.View.Ahead) / int64(time.Second) // by the wall clock, like exp
	outlastsToken := keptUntil >= exp+jose.MaxLeeway
	return !revoked || !outlastsToken
}

// ignoreInvalid lets the revocation of a text that is no token of the issuer succeed (RFC 7009, section
// 2.2). Anybody can send one in a public client's name, which must not make all nodes catch up.
func ignoreInvalid(c *node.Call, a *gate.Admission, reason string) error {
	a.Note("reason", reason)
	c.SkipsBarrier = c.Caller.Public
	return nil
}

// signedPart decrypts text if it is a JWE and returns the inner token. Any other text is returned
// unchanged. An unknown decryption key gives errs.Unsupported rather than success, because the JWE
// might contain one of this issuer's tokens.
func (s *Service) signedPart(c *node.Call, a *gate.Admission, i *IssuerView, text string) (string, error) {
	e, err := jose.ParseEncrypted(text)
	if err != nil {
		return text, nil
	}
	content, reason, err := s.decryptJWE(c, a, i, e)
	if reason == jose.ReasonUnknownKey {
		return "", errs.Errorf(errs.Unsupported, "the token is encrypted to a key that is not available here: revoke it by its jti at jwt/revoke")
	}
	return content, err
}

// requireMayRevoke applies mayRevoke now, and again on the latest state (invariant 7: access is checked again at the
// end of a request).
func requireMayRevoke(c *node.Call, issuer, clientID string) error {
	if err := mayRevoke(c, issuer, clientID); err != nil {
		return err
	}
	c.Require(func(now *node.Call) error { return mayRevoke(now, issuer, clientID) })
	return nil
}

// mayRevoke decides whether the caller may revoke a token that was issued to clientID. Another client's token needs the
// permission to revoke all of the issuer's tokens (invariant 2: nothing happens without a policy check). Error:
// errs.WrongClient.
func mayRevoke(c *node.Call, issuer, clientID string) error {
	if issuedToCaller(c, clientID) || c.Caller.Allow(revokePath(issuer), policy.Update) {
		return nil
	}
	return errs.WrongClient
}

func revokePath(issuer string) string { return "jwt/revoke/" + issuer }

// issuedToCaller reports whether a token's client_id identifies the caller.
func issuedToCaller(c *node.Call, clientID string) bool {
	switch {
	case clientID == "":
		return false
	case c.Caller.Application != "":
		return clientID == c.Caller.Application
	case len(c.Token.Hash) == 0: // the caller used HTTP Basic authentication, so no API token identifies it
		return false
	}
	return clientID == anonymousClient(callerToken(c).Hash)
}
