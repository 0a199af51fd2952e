package jwt

import (
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
)

// Form is an introspection (RFC 7662) or revocation (RFC 7009) request.
type Form struct {
	Token    string
	Audience string // audience that the token must have; a Signet extension to introspection
	Unwrap   bool   // introspection: answer with the token's JWT
	Err      error  // error from parsing the form, reported only after the policy check
}

// check validates the form and trims white space from the token. A token read from a file often
// ends in a newline. Without trimming, it would count as invalid and its revocation would silently
// do nothing.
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

// AudienceMetadata names the application metadata entry that restricts introspection. The entry
// holds a space-separated list of audiences, and the application may introspect only tokens for
// those audiences. Applications without the entry, and callers without an application, are
// unrestricted.
const AudienceMetadata = "introspect_audience"

// Introspect returns the response body defined in RFC 7662, section 2.2. If the token is inactive
// for any reason, or the caller may not see it, the body is exactly {"active":false}. The caller
// needs the update capability. Introspection does not use up a single-use token.
//
// With f.Unwrap the body is the token's JWT, or nil instead of {"active":false}, and the caller also
// needs update on jwt/unwrap/:issuer. A bound token then counts as inactive, because that response has
// no token_type to ask for its proof.
//
// Errors: errs.IssuerNotFound, errs.KeyDeleted, errs.BadRequest, errs.PermissionDenied, f.Err.
func (s *Service) Introspect(c *node.Call, issuer string, f Form) ([]byte, error) {
	response := []byte(`{"active":false}`)
	err := s.useIssuer(c, node.Operation{Name: "jwt/introspect", Need: policy.Update, Action: pass.Verify}, issuer, func(a *gate.Admission, i *IssuerView, u *keyring.Use) error {
		if err := f.check(); err != nil {
			return err
		}
		if f.Unwrap {
			if err := requireUnwrap(c, issuer); err != nil {
				return err
			}
			response = nil
		} else if credential.IsGrantToken(f.Token) {
			if own := s.introspectRefreshToken(c, a, i, &f); own != nil {
				response = own
				return nil
			}
		}
		w, err := s.newVerifier(c, i, u, &VerifyOptions{Audience: f.Audience, AllowBound: !f.Unwrap})
		if err != nil {
			return err
		}
		t, err := w.verify(f.Token)
		if err != nil {
			return err
		}
		if t.reason == jose.ReasonNone && !mayIntrospect(c, t.claims) {
			t.reason = jose.ReasonWrongAudience
			// Skip the usual recheck of the token before the response is sent. An error from that
			// recheck would reveal that the token was active.
			w.active, c.Accepted = nil, nil
		}
		if w.record(a, f.Token, &t); t.reason != jose.ReasonNone {
			if what := DescribeNonJWT(f.Token); what != "" { // unlike the reason, this tells nothing about the state
				c.Warn(what)
			}
			return nil
		}
		requireAudience(c, t.claims)
		switch {
		case f.Unwrap:
			response = []byte(t.unwrap(a))
		case t.opaque && i.isHolder(c, t.claims):
			c.Warn("a client can't see the claims of its own opaque token unless its application has " +
				"the metadata key " + AudienceMetadata)
			response = encodeDocument(&wire.Introspection{Active: true, TokenType: tokenType(t.claims), ClientID: t.claims.ClientID, Scope: t.claims.Scope, Expires: t.claims.Expires.Unix()})
		default:
			response = introspection(t.claims)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return response, nil
}

// isHolder reports whether the caller is the OAuth client that a token was issued to, and no resource server.
func (i *IssuerView) isHolder(c *node.Call, claims *jose.Claims) bool {
	a := c.View.Application(c.Caller.Application)
	if a == nil || claims.ClientID != a.Name || c.View.Grants.Client(i.Name, a.Name) == nil {
		return false
	}
	_, resourceServer := a.Metadata[AudienceMetadata]
	return !resourceServer
}

// mayIntrospect reports whether the caller may see a token's claims: see AudienceMetadata.
func mayIntrospect(c *node.Call, claims *jose.Claims) bool {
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

// requireAudience repeats the mayIntrospect check just before the response is sent, and withholds
// the response if the check fails.
func requireAudience(c *node.Call, claims *jose.Claims) {
	if c.Caller.Application == "" && c.Login == nil { // mayIntrospect restricts only applications, and this caller's token can never belong to one
		return
	}
	c.Require(func(now *node.Call) error {
		if !mayIntrospect(now, claims) {
			return errs.ChangedMeanwhile("application", now.Caller.Application)
		}
		return nil
	})
}

// introspection builds the response for an active token. The response starts with the fields
// "active" and "token_type", followed by the token's claims. Claims with either of those names are
// dropped, because only the server may set them.
//
// RFC 7662 requires scopes as one string and times in whole seconds. Both are re-encoded, because a
// token that was signed outside Signet may use another form.
func introspection(claims *jose.Claims) []byte {
	const own = `{"active":true,"token_type":`
	out := append(append(make([]byte, 0, len(own)+len(claims.Raw)+len(claims.Scope)+24), own...), quoted(tokenType(claims))...)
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
