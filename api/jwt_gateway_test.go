package api_test

import (
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
)

// A non-canonical gateway path is refused instead of normalized. The path decides whether the token
// requirements come from the query or the headers, and removing a slash could change that.
func TestGatewayPathsMustBeCanonical(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`)

	for target, want := range map[string]int{
		"/v1/jwt/authorize/acme": 401, "/v1/jwt/authorize/acme?audience=a": 401,
		"//v1/jwt/authorize/acme":             400,
		"/v1//jwt/authorize/acme":             400,
		"/v1/jwt/authorize//acme":             400,
		"/v1/jwt/authorize//acme/":            400,
		"/v1//jwt/authorize/acme/?audience=a": 400,
		"/v1/jwt/authorize/%61cme":            400,
		"/v1/jwt/authorize/acme/":             400,
		"/v1/jwt/authorize/acme//":            400,
		"/v1/jwt/authorize/acme/x?audience=a": 400,
		"/v1/jwt/authorize/acme?list=true":    405,
		"/v1/jwt/authorize/":                  404,
		"/v1/jwt/authorize/.acme/x":           404,
		"/v1/jwt/authorize/acme*":             400,
	} {
		root.Get(target).WantStatus(want)
	}

	for _, method := range []string{"PUT", "CONNECT", "OPTIONS", "DELETE", "PROPFIND"} {
		root.Do(method, "jwt/authorize/acme", nil).WantStatus(405)
	}
}

// FuzzDemands checks that no query or header produces a malformed WWW-Authenticate challenge.
func FuzzDemands(f *testing.F) {
	root := resttest.Start(f)

	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`)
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
			r.Header.Set("X-Vault-Token", resttest.RootToken)
			r.Header["Authorization"] = []string{authorization}
			if strings.Contains(target, "/?") {
				r.Header["X-Signet-Audience"], r.Header["X-Signet-Scope"] = []string{audience}, []string{scope}
			}
			w := httptest.NewRecorder()
			root.Server.ServeHTTP(w, r)
			if w.Code != 400 && w.Code != 401 && w.Code != 405 {
				t.Errorf("%q: got %d %s, want 400, 401, or 405", target, w.Code, w.Body)
			}
			for _, challenge := range w.Header()["Www-Authenticate"] {
				if strings.ContainsFunc(challenge, func(r rune) bool { return r < ' ' || r > '~' }) {
					t.Errorf("the challenge is %q, want printable ASCII", challenge)
				}
				resttest.WantEqual(t, "the status of a challenge", w.Code, 401)
			}
		}
	})
}
