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
	"github.com/signet-kms/signet/kms/state/issuerstate"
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
		if i.key == nil {
			return nil, fmt.Errorf("the issuer %s has no key", issuer)
		}
		u, err := s.node.OpenKey(c, a.Pass(), pass.Verify, i.key.ID())
		if err != nil {
			return nil, err
		}
		defer u.Close()
		if f.Token, err = i.JoinWrapped(c, f.Token); err != nil {
			return nil, err
		}
		a.Record.Input = s.node.Hash(gate.HashToken, i.UUID, []byte(f.Token))
		if credential.IsGrantToken(f.Token) {
			return s.revokeFamily(c, a, i, f.Token)
		}
		signed, err := s.signedPart(c, a, i, f.Token)
		if err != nil {
			return nil, err
		}
		t, err := i.signedBy(u, signed)
		if t != nil {
			err = cmp.Or(rejectOtherIssuer(c, i, t.claims), refuseIDToken(errs.Unsupported, t.claims))
		}
		if err == nil && t == nil {
			if what := DescribeNonJWT(f.Token); what != "" {
				c.Warn("nothing was revoked: " + what)
			}
			return nil, ignoreInvalid(c, a, "unknown")
		}
		// A token whose kid names a compromised key version can never verify, so it needs no
		// revocation. A token without a kid still does: the same secret may have been imported as
		// another version.
		if err != nil || t.version.State == keystate.Compromised && t.token.Header.KID != "" {
			return nil, err // revoking a token that can never be valid succeeds without a write (RFC 7009, section 2.2)
		}
		a.Record.JTI, a.Record.KeyVersion = t.jti(), t.number()
		if err := mayRevoke(c, issuer, t.claims.ClientID); err != nil {
			return nil, err
		}
		c.Require(func(now *node.Call) error { return mayRevoke(now, issuer, t.claims.ClientID) })
		exp := t.claims.Expires.Unix() + 1 // Unix drops any fraction of a second, so add 1 to cover the token's whole lifetime
		id := i.entryOf(t.claims)
		// Skip the write if the token has expired, or is already revoked for its whole lifetime. An
		// existing revocation is not always enough: one made by jti has a caller-supplied expiry,
		// which may be earlier than the token's.
		revoked, _ := c.View.Issued(id)
		if revoked && c.View.KeptUntil(id)/int64(time.Second) >= exp+jose.MaxLeeway || expiredEverywhere(c, exp) {
			return nil, nil
		}
		return &issuerstate.RevokeIssued{Issuer: i.Name, UUID: i.UUID, Entries: []issuerstate.Revocation{{ID: id[:], Exp: min(exp, issuerstate.MaxCutOff)}}}, s.limitRevocation(c, i, t.claims.Subject, t.claims.ClientID)
	})
	return err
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

// mayRevoke returns errs.WrongClient for another client's token, unless the caller may revoke all
// of the issuer's tokens.
func mayRevoke(c *node.Call, issuer, clientID string) error {
	if !issuedToCaller(c, clientID) && !c.Caller.Allow(revokePath(issuer), policy.Update) {
		return errs.WrongClient
	}
	return nil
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
