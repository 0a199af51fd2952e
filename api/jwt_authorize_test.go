package api

import (
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

// A non-canonical gateway path is refused instead of normalized. The path decides whether the token
// requirements come from the query or the headers, and removing a slash could change that.
func TestGatewayPathsMustBeCanonical(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example"}`)
	for target, want := range map[string]int{
		"/v1/jwt/authorize/acme": 401, "/v1/jwt/authorize/acme?audience=a": 401,
		"//v1/jwt/authorize/acme": 400, "/v1//jwt/authorize/acme": 400, "/v1/jwt/authorize//acme": 400, "/v1/jwt/authorize//acme/": 400, "/v1//jwt/authorize/acme/?audience=a": 400,
		"/v1/jwt/authorize/%61cme": 400, "/v1/jwt/authorize/acme/": 400, "/v1/jwt/authorize/acme//": 400, "/v1/jwt/authorize/acme/x?audience=a": 400,
		"/v1/jwt/authorize/acme?list=true": 405, "/v1/jwt/authorize/": 404, "/v1/jwt/authorize/.acme/x": 404, "/v1/jwt/authorize/acme*": 400,
	} {
		if w := do(s, "GET", target, rootToken, ""); w.Code != want {
			t.Errorf("%s: %d %s", target, w.Code, w.Body)
		}
	}
	for _, method := range []string{"PUT", "CONNECT", "OPTIONS", "DELETE", "PROPFIND"} {
		if w := do(s, method, "/v1/jwt/authorize/acme", rootToken, ""); w.Code != 405 {
			t.Errorf("%s: %d", method, w.Code)
		}
	}
}

// FuzzDemands checks that no query or header produces a malformed WWW-Authenticate challenge.
func FuzzDemands(f *testing.F) {
	s := newServer(f)
	do(s, "POST", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example"}`)
	f.Add("audience=a&scope=a+b", "a", "a b", "Bearer x")
	f.Add("scope=%22", "a", `a" , x="`, "bearer")
	f.Add("typ=at%2Bjwt&max_age=1h&profile=access", "", "\t", "Basic x")
	f.Fuzz(func(t *testing.T, query, audience, scope, authorization string) {
		for _, target := range []string{"/v1/jwt/authorize/acme?" + query, "/v1/jwt/authorize/acme/?" + query} {
			u, err := url.ParseRequestURI(target)
			if err != nil {
				return
			}
			r := httptest.NewRequest("GET", "/", nil)
			r.URL = u
			r.Header.Set("X-Vault-Token", rootToken)
			r.Header["Authorization"] = []string{authorization}
			if strings.Contains(target, "/?") {
				r.Header["X-Signet-Audience"], r.Header["X-Signet-Scope"] = []string{audience}, []string{scope}
			}
			w := httptest.NewRecorder()
			s.ServeHTTP(w, r)
			if w.Code != 400 && w.Code != 401 && w.Code != 405 {
				t.Errorf("%q: %d %s", target, w.Code, w.Body)
			}
			for _, challenge := range w.Header()["Www-Authenticate"] {
				if strings.ContainsFunc(challenge, func(r rune) bool { return r < ' ' || r > '~' }) || w.Code != 401 {
					t.Errorf("%d with %q", w.Code, challenge)
				}
			}
		}
	})
}
