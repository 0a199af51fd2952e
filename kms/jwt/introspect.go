package jwt

import (
	"slices"
	"strconv"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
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
	op := node.Operation{Name: "jwt/introspect", Need: policy.Update, Action: pass.Verify}
	return useIssuer(s, c, op, issuer, ordinaryOnly, f.introspect)
}

func (f *Form) introspect(r issuerCall) ([]byte, error) {
	if err := f.check(); err != nil {
		return nil, err
	}
	if f.Unwrap {
		if err := requireUnwrap(r.c, r.issuer.Name); err != nil {
			return nil, err
		}
	}

	if !f.Unwrap && credential.IsGrantToken(f.Token) {
		response := r.s.introspectRefreshToken(r.c, r.a, r.issuer, f)
		if response != nil {
			return response, nil
		}
	}

	w, err := r.newVerifier(&VerifyOptions{Audience: f.Audience, AllowBound: !f.Unwrap})
	if err != nil {
		return nil, err
	}
	t, err := w.verify(f.Token)
	if err != nil {
		return nil, err
	}
	if t.reason == jose.ReasonNone && !mayIntrospect(r.c, t.claims) {
		t.reason = jose.ReasonWrongAudience
		w.forgetActive()
	}
	w.record(r.a, f.Token, &t)

	if t.reason != jose.ReasonNone {
		return f.inactiveResponse(r.c), nil
	}
	requireAudience(r.c, t.claims)
	return f.activeResponse(r, &t), nil
}

// inactiveResponse is the same for every reason. Its warning depends only on the request, and not on the state.
func (f *Form) inactiveResponse(c *node.Call) []byte {
	if what := DescribeNonJWT(f.Token); what != "" {
		c.Warn(what)
	}
	if f.Unwrap {
		return nil
	}
	return []byte(`{"active":false}`)
}

// activeResponse returns as much of an active token as the caller may see.
func (f *Form) activeResponse(r issuerCall, t *checkedToken) []byte {
	if f.Unwrap {
		return []byte(t.unwrap(r.a))
	}

	hideClaims := t.opaque && r.issuer.isHolder(r.c, t.claims)
	if !hideClaims {
		return introspection(t.claims)
	}

	r.c.Warn("a client can't see the claims of its own opaque token unless its application has " +
		"the metadata key " + AudienceMetadata)
	return encodeDocument(&wire.Introspection{
		Active:    true,
		TokenType: tokenType(t.claims),
		ClientID:  t.claims.ClientID,
		Scope:     t.claims.Scope,
		Expires:   t.claims.Expires.Unix(),
	})
}

// isHolder reports whether the caller is the OAuth client that a token was issued to, and not a resource server.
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
// the response if the check fails (invariant 7).
func requireAudience(c *node.Call, claims *jose.Claims) {
	// mayIntrospect restricts only applications, and a token without one never gets one.
	if c.Caller.Application == "" && c.Login == nil {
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
	out := make([]byte, 0, len(own)+len(claims.Raw)+len(claims.Scope)+24)
	out = append(out, own...)
	out = append(out, quoted(tokenType(claims))...)
	if claims.Scope != "" {
		out = append(out, `,"scope":`...)
		out = append(out, quoted(claims.Scope)...)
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

		out = append(out, ',')
		out = append(out, quoted(string(name))...)
		out = append(out, ':')
		out = append(out, value...)
	}
	return append(out, '}')
}
