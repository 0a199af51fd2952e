package verify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
)

const (
	bearerScheme = "Bearer"
	dpopScheme   = "DPoP"
)

// Require returns a middleware that passes on the requests whose token is valid and has all the scopes. The
// handler finds the claims with [FromContext]. Other requests get the [Status] and the challenge of RFC 6750.
//
// It may be nested, for example around a whole mux and again with a scope for one route. The token is then
// checked once. It panics if a scope is empty or malformed.
func (v *Verifier) Require(scopes ...string) func(http.Handler) http.Handler {
	scopes = slices.Clone(scopes)
	for _, scope := range scopes {
		if !jose.ValidScope(scope) {
			panic(fmt.Sprintf("verify: %q is not a scope; give each scope as an argument of its own", scope))
		}
	}
	return func(next http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			p, claims, err := v.verifyRequest(w, r, scopes)
			if err != nil {
				if v.usable() == nil {
					v.log.DebugContext(r.Context(), "verify: request rejected", "error", err)
				}
				http.Error(w, http.StatusText(Status(err)), Status(err))
				return
			}
			next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), contextKey{}, verified{claims, v, p.token})))
		})
	}
}

// VerifyRequest is the check of [Verifier.Require], for a service that writes its own responses. It sets the
// headers WWW-Authenticate and DPoP-Nonce where they are due, and writes nothing else. Its errors are those of
// [Verifier.Verify], and [ErrNoToken]. A token in the query or the body is ignored.
//
// It uses up the request's proof, so call it once, or below Require.
func (v *Verifier) VerifyRequest(w http.ResponseWriter, r *http.Request, scopes ...string) (*Claims, error) {
	_, claims, err := v.verifyRequest(w, r, scopes)
	return claims, err
}

func (v *Verifier) verifyRequest(w http.ResponseWriter, r *http.Request, scopes []string) (p presented, claims *Claims, err error) {
	if err := v.usable(); err != nil {
		return p, nil, err
	}
	p, err = v.presentedBy(r)
	if earlier, _ := r.Context().Value(contextKey{}).(verified); earlier.by == v && earlier.token == p.token {
		claims, err = withScopes(earlier.claims, scopes)
	} else if err == nil {
		claims, err = v.check(r.Context(), &p, scopes)
	}
	if p.nonce != "" {
		w.Header().Set(dpop.NonceHeader, p.nonce)
		w.Header().Set("Cache-Control", "no-store") // RFC 9449, section 8.2
	}
	if err != nil {
		v.challenge(w.Header(), &p, scopes, err)
	}
	return p, claims, err
}

// presentedBy reads a request's token (RFC 6750, section 2.1; RFC 9449, section 7.1).
func (v *Verifier) presentedBy(r *http.Request) (p presented, err error) {
	name := cmp.Or(v.gatewayHeader, "Authorization")
	lines := r.Header[name]
	switch {
	case len(lines) > 1:
		return p, tell(Malformed, invalidRequest, "the request has more than one "+name+" header")
	case len(lines) == 0 || lines[0] == "":
		return p, ErrNoToken
	case name != "Authorization":
		return presented{token: lines[0]}, nil
	}
	scheme, token, _ := strings.Cut(lines[0], " ")
	switch p.token = strings.Trim(token, " "); {
	case strings.EqualFold(scheme, dpopScheme):
		p.proof = &dpop.Request{Proofs: r.Header[dpop.Header], Method: r.Method, URL: v.publicURL + pathOf(r), AccessToken: p.token}
	case !strings.EqualFold(scheme, bearerScheme):
		return presented{}, ErrNoToken
	}
	if p.token == "" {
		return p, tell(Malformed, invalidRequest, "the Authorization header has a scheme but no token")
	}
	return p, nil
}

// pathOf returns the path as it arrived, before a handler such as http.StripPrefix changed it.
func pathOf(r *http.Request) string {
	u, err := url.ParseRequestURI(r.RequestURI)
	if err != nil { // no server has made r
		u = r.URL
	}
	return strings.ReplaceAll(cmp.Or(u.RawPath, u.EscapedPath()), "#", "%23") // net/http routes on what follows a #
}

// challenge sets WWW-Authenticate (RFC 6750, section 3; RFC 9449, section 7.2). The error goes with the scheme
// that the token came with, or should have.
func (v *Verifier) challenge(h http.Header, p *presented, scopes []string, err error) {
	realm := " realm=" + quote(cmp.Or(v.required.Audience, v.required.Issuer))
	bearer, bound := bearerScheme+realm, dpopScheme+realm+", algs="+quote(strings.Join(dpop.Algs(), " "))
	r, refused := errors.AsType[*refusal](err)
	if !refused {
		if errors.Is(err, ErrNoToken) {
			if h.Set("Www-Authenticate", bearer); v.proofs != nil {
				h.Add("Www-Authenticate", bound)
			}
		}
		return
	}
	text := bearer
	if v.proofs != nil && (p.proof != nil || r.reason == BadProof) {
		text = bound
	}
	text += ", error=" + quote(r.code)
	if r.public {
		text += ", error_description=" + quote(r.detail)
	}
	if r.reason == InsufficientScope {
		text += ", scope=" + quote(strings.Join(scopes, " "))
	}
	h.Set("Www-Authenticate", text)
}

// quote returns a parameter's value, without the characters that RFC 6750, section 3, forbids in it.
func quote(text string) string {
	return `"` + strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return '?'
		}
		return c
	}, text) + `"`
}
