package jwt

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Form is what a client sends to the endpoints of RFC 7662 and RFC 7009.
type Form struct {
	Token    string
	Audience string // of introspection, beyond the RFC: the token must be for this
	Err      error  // what is wrong with the form; told to those alone who may use the path
}

// check also takes off what a file has behind the token: it would be none, which to the
// client of a revocation is a success.
func (f *Form) check() error {
	f.Token = strings.TrimSpace(f.Token)
	switch {
	case f.Err != nil:
		return f.Err
	case f.Token == "":
		return errs.Errorf(errs.BadRequest, "the parameter 'token' is missing")
	}
	return nil
}

// AudienceMetadata is the member of an application's metadata that names the
// audiences, with spaces between them, whose tokens it is shown by introspection.
// An application without it, and a caller without an application, is shown all.
const AudienceMetadata = "introspect_audience"

// Introspect answers RFC 7662, section 2.2: the body of the answer. A token that is
// not active, for whatever reason, and one that is not for the caller, is
// {"active":false} and nothing more. It needs update. A use of a token that is good
// for one is not spent.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest, and f.Err.
func (s *Service) Introspect(c *node.Call, issuer string, f Form) ([]byte, error) {
	answer := []byte(`{"active":false}`)
	err := s.useIssuer(c, node.Operation{Name: "jwt/introspect", Need: policy.Update, Action: pass.Verify}, issuer, func(a *gate.Admission, i *issuerView, u *keyring.Use) error {
		if err := f.check(); err != nil {
			return err
		}
		w, err := s.newVerifier(c, i, u, &Demand{Audience: f.Audience})
		if err != nil {
			return err
		}
		t, err := w.verify(f.Token)
		if err != nil {
			return err
		}
		if t.reason == jose.ReasonNone && !mayBeShown(c, t.claims) {
			t.reason = jose.ReasonWrongAudience
			w.active, c.Accepted = nil, nil // a withheld answer would tell that the token was active
		}
		a.Record.Alg, a.Record.Input = i.Alg, s.node.Hash(gate.HashToken, i.UUID, []byte(f.Token))
		a.Record.KID, a.Record.KeyVersion, a.Record.JTI = t.kid(), t.number(), t.jti()
		if t.reason != jose.ReasonNone {
			a.Note("reason", string(t.reason))
			return nil
		}
		requiresAudience(c, t.claims)
		answer = introspection(t.claims)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// mayBeShown says whether a token is for the caller, if the caller's application is
// one that sees the tokens of some audiences alone.
func mayBeShown(c *node.Call, claims *jose.Claims) bool {
	a := c.View.Application(c.Caller.Application)
	if a == nil {
		return true
	}
	list, limited := a.Metadata[AudienceMetadata]
	if !limited {
		return true
	}
	for audience := range strings.FieldsSeq(list) {
		if slices.Contains(claims.Audience, audience) {
			return true
		}
	}
	return false
}

// requiresAudience withholds a token's claims if the caller's application loses their audience.
func requiresAudience(c *node.Call, claims *jose.Claims) {
	if c.Caller.Application == "" && c.Login == nil { // a role can be given to an application; a token cannot
		return
	}
	c.Require(func(now *node.Call) error {
		if !mayBeShown(now, claims) {
			return errs.ChangedMeanwhile("application", now.Caller.Application)
		}
		return nil
	})
}

// introspection is the answer for an active token: its claims, which have the names
// of RFC 7662, behind what the server says itself. What the token says of active and
// token_type is left out: it is not for the token to say. Scopes are one text and times
// whole seconds, as the RFC has them, however a former signer wrote them.
func introspection(claims *jose.Claims) []byte {
	const own = `{"active":true,"token_type":"Bearer"`
	out := append(make([]byte, 0, len(own)+len(claims.Raw)+len(claims.Scope)+16), own...)
	if claims.Scope != "" {
		out = append(append(out, `,"scope":`...), quoted(claims.Scope)...)
	}
	for name, value := range claims.Members() {
		switch string(name) {
		case "active", "token_type", "scope":
			continue
		case "exp":
			value = strconv.AppendInt(nil, claims.Expires.Unix(), 10)
		case "nbf":
			value = strconv.AppendInt(nil, claims.NotBefore.Unix(), 10)
		case "iat":
			value = strconv.AppendInt(nil, claims.IssuedAt.Unix(), 10)
		}
		out = append(append(append(append(out, ','), quoted(string(name))...), ':'), value...)
	}
	return append(out, '}')
}

// RevokeByClient revokes a token as RFC 7009 has it. It needs update. One that is
// not of this issuer, or that no node can accept again, is a success without an effect:
// a suspended version may come back, so its tokens are revoked like others. An
// encrypted token is decrypted first. A token of another client is refused, unless the
// caller may use jwt/revoke/:issuer. When it returns, the revocation is committed, as
// RevokeJWT's is.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest, f.Err, errs.WrongClient,
// errs.Unsupported for an encrypted one that cannot be decrypted here; those of a write.
func (s *Service) RevokeByClient(ctx context.Context, c *node.Call, issuer string, f Form) error {
	v := node.Operation{Name: "jwt/revocation", Need: policy.Update, Action: pass.Verify, Further: func() []gate.Right { return decrypts(c, issuer) }}
	var i *issuerView
	var missing error
	v.FindKey = func() string {
		if i, missing = findIssuer(c.View, issuer); missing != nil || i.key == nil {
			return ""
		}
		return i.key.ID()
	}
	_, err := s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		a.Record.Issuer = issuer
		if err := errs.First(missing, f.check()); err != nil {
			return nil, err
		}
		if i.key == nil {
			return nil, fmt.Errorf("the issuer %s has no key", issuer)
		}
		u, err := s.keys.Open(a.Pass(), pass.Verify, i.key.ID())
		if err != nil {
			return nil, err
		}
		defer u.Close()
		a.Record.Input = s.node.Hash(gate.HashToken, i.UUID, []byte(f.Token))
		signed, err := s.signedPart(c, a, i, f.Token)
		if err != nil {
			return nil, err
		}
		t, err := i.signedBy(u, signed)
		if t != nil {
			err = notOfAnotherIssuer(c, i, t.claims)
		}
		// Without a kid it may be accepted under another import of the same secret.
		if err != nil || t == nil || t.version.State == stored.Compromised && t.token.Header.KID != "" {
			return nil, err // invalid for ever, which is a success (RFC 7009, section 2.2)
		}
		a.Record.JTI, a.Record.KeyVersion = t.jti(), t.number()
		if err := mayRevoke(c, issuer, t.claims); err != nil {
			return nil, err
		}
		c.Require(func(now *node.Call) error { return mayRevoke(now, issuer, t.claims) })
		exp := t.claims.Expires.Unix() + 1 // a fraction counts
		id := i.entryOf(t.claims)
		// A revocation by jti may have been recorded for less than the token's life.
		revoked, _ := c.View.Issued(id)
		if revoked && c.View.KeptUntil(id)/int64(time.Second) >= exp+jose.MaxLeeway || over(c, exp) {
			return nil, nil
		}
		return &state.RevokeIssued{Issuer: i.Name, UUID: i.UUID, Entries: []state.Revocation{{ID: id[:], Exp: min(exp, state.MaxCutOff)}}}, nil
	})
	return err
}

// signedPart is the signed token in an encrypted one, and any other text as it is.
// Error: errs.Unsupported where it cannot be decrypted here, and so may be a token of
// this issuer.
func (s *Service) signedPart(c *node.Call, a *gate.Admission, i *issuerView, text string) (string, error) {
	e, err := jose.ParseEncrypted(text)
	if err != nil {
		return text, nil
	}
	content, reason, err := s.decryptJWE(c, a, i, e)
	if reason == jose.ReasonUnknownKey {
		return "", errs.Errorf(errs.Unsupported, "the token is encrypted to a key that does not decrypt here: revoke it by its jti, at jwt/revoke")
	}
	return content, err
}

// mayRevoke refuses a token of another client, unless the caller may revoke any of the issuer.
// Error: errs.WrongClient.
func mayRevoke(c *node.Call, issuer string, claims *jose.Claims) error {
	if !owns(c, claims) && !c.Caller.Allow("jwt/revoke/"+issuer, policy.Update) {
		return errs.WrongClient
	}
	return nil
}

// owns says whether a token was issued to the caller.
func owns(c *node.Call, claims *jose.Claims) bool {
	switch {
	case claims.ClientID == "":
		return false
	case c.Caller.Application != "":
		return claims.ClientID == c.Caller.Application
	case len(c.Token.Hash) == 0: // credentials of a role without an application
		return false
	}
	return claims.ClientID == anonymousClient(c.Token.Hash)
}
