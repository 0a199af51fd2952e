package rest

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// A gateway may append the end user's path to the authorize URL. That untrusted path must not
// change the route. Nor may it change whether the token requirements come from the query or the
// headers.
func FuzzGatewayPath(f *testing.F) {
	for _, seed := range []string{"/", "//", "/?audience=mine", "/..", "/%2e%2e/x", "/../../sys/health", "/a%2fb", `/a\b`, "/a%5cb", "/a%2Bb(c)", "/%00", "/ä", "*", "", "?audience=mine", "/.%2e/"} {
		f.Add(seed)
	}
	const gatewayPath = "/v1/jwt/authorize/"
	s := newServer(f)
	f.Fuzz(func(t *testing.T, asked string) {
		u, err := url.ParseRequestURI(gatewayPath + "acme" + asked)
		if err != nil {
			return
		}
		r := &http.Request{Method: "GET", URL: u, Header: http.Header{}}
		rq := &Request{Server: s, HTTP: r}
		err = rq.Server.normalize(rq)
		switch path, _, _ := strings.Cut(asked, "?"); {
		case err != nil:
		case strings.HasPrefix(path, "/"):
			if !rq.GatewaySuffix || r.URL.Path != gatewayPath+"acme" || rq.Origin.Path != "jwt/authorize/acme" || rq.Origin.Method != "POST" {
				t.Errorf("%q is %s %q, suffix %t", asked, rq.Origin.Method, rq.Origin.Path, rq.GatewaySuffix)
			}
		case rq.GatewaySuffix && !strings.Contains(path, "/"):
			t.Errorf("%q was treated as a path suffix", asked)
		}
	})
}
