package client

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
)

// WithDPoP returns the endpoint for a client whose tokens are bound to key (RFC 9449). Each request for a
// token or for UserInfo gets a new proof, and is repeated once if the server asks for a nonce. issuerURL is
// the issuer's iss: proofs name the endpoints below it, whichever address the request goes to.
//
// Keep the result, because it remembers the server's nonce. It is safe for concurrent use.
func (e TokenEndpoint) WithDPoP(key *dpop.Prover, issuerURL string) TokenEndpoint {
	e.binding = &binding{key: key, base: strings.TrimSuffix(issuerURL, "/") + "/"}
	return e
}

// UserInfo is what an access token's scopes reveal of its user.
type UserInfo struct {
	Subject string
	Claims  jsontext.Value // the whole response, with sub
}

// UserInfo returns the user of an access token with the scope openid (OpenID Connect Core 1.0, section 5.3).
// A relying party must check that Subject is the sub of its ID token. The client's secret is not sent.
//
// The error matches [ErrInvalidToken] if the token is not active, and [ErrPermissionDenied] if it lacks the scope.
func (e TokenEndpoint) UserInfo(ctx context.Context, accessToken Secret) (out UserInfo, err error) {
	token := strings.TrimSpace(accessToken.Reveal())
	if token == "" || strings.ContainsFunc(token, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return out, errors.New("can't call UserInfo: the access token must be nonempty ASCII text without white space")
	}
	cl := call{method: http.MethodGet, oauth: true, noToken: true, holder: &holder{e.binding, "userinfo", wire.SecretOf(token)}}
	if cl.path, err = join("issuers", e.issuer, "userinfo"); err != nil {
		return out, err
	}
	if err := e.c.do(ctx, cl, &out.Claims); err != nil {
		return UserInfo{}, err
	}
	var user struct {
		Subject string `json:"sub"`
	}
	if json.Unmarshal(out.Claims, &user) != nil || user.Subject == "" {
		return UserInfo{}, cl.badResponse("missing sub")
	}
	out.Subject = user.Subject
	return out, nil
}

// binding is a client's DPoP key at one issuer.
type binding struct {
	key   *dpop.Prover
	base  string // the issuer's URL, ending in a slash
	nonce atomic.Pointer[string]
}

// holder is what a call to an issuer's endpoint presents in its headers. Its methods accept nil.
type holder struct {
	binding  *binding // nil without DPoP
	endpoint string
	token    Secret // an end user's access token; zero at the token endpoint
}

// present sets the headers of one request.
func (h *holder) present(r *http.Request) error {
	if h == nil {
		return nil
	}
	scheme := wire.TokenTypeBearer
	if b := h.binding; b != nil {
		claims := dpop.Claims{Method: r.Method, URL: b.base + h.endpoint, AccessToken: h.token.Reveal()}
		if nonce := b.nonce.Load(); nonce != nil {
			claims.Nonce = *nonce
		}
		proof, err := b.key.Prove(claims)
		if err != nil {
			return errors.Join(errNoProof, err)
		}
		r.Header.Set(dpop.Header, proof)
		scheme = wire.TokenTypeDPoP
	}
	if !h.token.IsZero() {
		r.Header.Set("Authorization", scheme+" "+h.token.Reveal())
	}
	return nil
}

var errNoProof = errors.New("can't create a DPoP proof")

func (h *holder) noteNonce(response http.Header) {
	if nonce := response.Get(dpop.NonceHeader); h != nil && h.binding != nil && nonce != "" {
		h.binding.nonce.Store(&nonce)
	}
}

func wantsNonce(err error) bool {
	refused := (*Error)(nil)
	return errors.As(err, &refused) && refused.Code == wire.UseDPoPNonce
}

var challengeError = regexp.MustCompile(`[ ,]error="(\w+)"(?:, error_description="([^"]*)")?`)

// readChallenge fills e from the header WWW-Authenticate, which is all that a refusal of an access token has
// (RFC 6750, section 3).
func (e *Error) readChallenge(challenge string) {
	m := challengeError.FindStringSubmatch(challenge)
	if m == nil {
		return
	}
	switch e.OAuthError, e.Errors = m[1], []string{m[2]}; m[1] {
	case "insufficient_scope":
		e.Code, e.Errors[0] = wire.PermissionDenied, "the access token lacks the scope openid"
	case string(wire.InvalidDPoPProof), string(wire.UseDPoPNonce):
		e.Code = wire.Code(m[1])
	default:
		if e.Code = wire.InvalidToken; m[2] == "" {
			e.Errors[0] = "the access token is not active"
		}
	}
}
