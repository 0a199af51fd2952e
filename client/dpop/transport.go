package dpop

import (
	"bytes"
	"cmp"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json"
)

// Limits of a transport.
const (
	maxOrigins   = 256
	maxNonce     = 1 << 10
	maxErrorBody = 4 << 10
)

// Transport returns a RoundTripper that adds a new proof to every request, and sends it through base, or
// through http.DefaultTransport if that is nil. If the request has the header "Authorization: DPoP TOKEN",
// the proof is for that token.
//
// It keeps the latest nonce of each origin. After use_dpop_nonce it sends the request once more (RFC 9449,
// sections 8 and 9), unless that has a body and no GetBody.
func (p *Prover) Transport(base http.RoundTripper) http.RoundTripper {
	if base == nil {
		base = http.DefaultTransport
	}
	return &transport{prover: p, base: base, nonces: map[string]string{}}
}

type transport struct {
	prover *Prover
	base   http.RoundTripper

	mu     sync.Mutex
	nonces map[string]string // origin → its latest nonce
}

func (t *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	origin := r.URL.Scheme + "://" + cmp.Or(r.Host, r.URL.Host)
	t.mu.Lock()
	nonce := t.nonces[origin]
	t.mu.Unlock()
	resp, nonce, err := t.send(r, r.Body, origin, nonce)
	hasBody := r.Body != nil && r.Body != http.NoBody
	if err != nil || nonce == "" || hasBody && r.GetBody == nil || !wantsNonce(resp) {
		return resp, err
	}
	resp.Body.Close()
	body := r.Body
	if hasBody {
		if body, err = r.GetBody(); err != nil {
			return nil, err
		}
	}
	resp, _, err = t.send(r, body, origin, nonce)
	return resp, err
}

// send sends a copy of r with a proof. It also returns the response's nonce, if there is one.
func (t *transport) send(r *http.Request, body io.ReadCloser, origin, nonce string) (*http.Response, string, error) {
	c := Claims{Method: r.Method, URL: origin + r.URL.RequestURI(), Nonce: nonce}
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "DPoP") {
		c.AccessToken = strings.Trim(token, " ")
	}
	proof, err := t.prover.Prove(c)
	if err != nil {
		if body != nil {
			body.Close() // a RoundTripper always does
		}
		return nil, "", err
	}
	r = r.Clone(r.Context())
	r.Body = body
	r.Header.Set(Header, proof)
	resp, err := t.base.RoundTrip(r)
	if err != nil {
		return nil, "", err
	}
	nonce = resp.Header.Get(NonceHeader)
	if nonce == "" || len(nonce) > maxNonce || strings.ContainsFunc(nonce, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return resp, "", nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.nonces) >= maxOrigins {
		clear(t.nonces) // costs each origin one repeated request
	}
	t.nonces[origin] = nonce
	return resp, nonce, nil
}

// wantsNonce reports whether a response is the error use_dpop_nonce: in a challenge of a resource server, or
// in the body from a token endpoint. The body can still be read afterwards.
func wantsNonce(resp *http.Response) bool {
	const code = "use_dpop_nonce"
	switch resp.StatusCode {
	case http.StatusUnauthorized:
		return slices.ContainsFunc(resp.Header.Values("WWW-Authenticate"), func(c string) bool { return strings.Contains(c, code) })
	case http.StatusBadRequest:
		head, _ := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody)) // the caller's read meets the error again
		resp.Body = struct {
			io.Reader
			io.Closer
		}{io.MultiReader(bytes.NewReader(head), resp.Body), resp.Body}
		var answer struct {
			Error string `json:"error"`
		}
		return json.Unmarshal(head, &answer) == nil && answer.Error == code
	}
	return false
}

// CloseIdleConnections lets http.Client.CloseIdleConnections reach the base.
func (t *transport) CloseIdleConnections() { (&http.Client{Transport: t.base}).CloseIdleConnections() }
