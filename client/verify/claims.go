package verify

import (
	"context"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/jose"
)

// Claims are the claims of a valid token. Absent ones have zero values.
type Claims struct {
	Issuer    string
	Subject   string
	Audience  []string
	ClientID  string // the application that the token was issued to
	Scope     string // separated by spaces; see HasScope
	JTI       string
	IssuedAt  time.Time
	ExpiresAt time.Time
	// KeyThumbprint is the cnf.jkt of a token that is bound to a key, and otherwise empty.
	KeyThumbprint string
	// Raw is the JSON of all claims, as it was signed; see Decode.
	Raw []byte
}

func newClaims(c *jose.Claims) *Claims {
	out := &Claims{
		Issuer: c.Issuer, Subject: c.Subject, Audience: c.Audience, ClientID: c.ClientID, Scope: c.Scope, JTI: c.JTI,
		ExpiresAt: time.Unix(c.Expires.Unix(), 0), Raw: c.Raw,
	}
	if c.IssuedAt.Set() {
		out.IssuedAt = time.Unix(c.IssuedAt.Unix(), 0)
	}
	return out
}

// HasScope reports whether the token has this one scope. It is false for nil.
func (c *Claims) HasScope(scope string) bool { return c != nil && jose.ScopeIn(c.Scope, scope) }

// Decode unmarshals all claims into a struct or a map. Unlike in encoding/json, names must match in case, so
// that a claim "Role" cannot pass for "role". Give each field a json tag.
func (c *Claims) Decode(into any) error {
	if c == nil {
		return ErrNoToken
	}
	return json.Unmarshal(c.Raw, into)
}

type contextKey struct{}

// verified is the value of a contextKey.
type verified struct {
	claims *Claims
	by     *Verifier // nil for NewContext, which no Verifier trusts
	token  string    // a request that is made inside a handler may have this context and another token
}

// FromContext returns the claims that [Verifier.Require] has put into a request's context, or nil.
func FromContext(ctx context.Context) *Claims {
	v, _ := ctx.Value(contextKey{}).(verified)
	return v.claims
}

// NewContext returns a context in which [FromContext] finds claims, for the test of a handler or for an
// interceptor of your own.
func NewContext(ctx context.Context, claims *Claims) context.Context {
	return context.WithValue(ctx, contextKey{}, verified{claims: claims})
}
