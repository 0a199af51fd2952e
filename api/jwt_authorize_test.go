package api

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/jwt"
)

// plainHeader never rewrites a claim value. It returns the value unchanged, or "" if the value is
// unsafe in a header.
func TestPlainHeader(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"user:1": "user:1", "a b, c; d=\"e\"": "a b, c; d=\"e\"", "": "", "100%": "100%",
		"user:1\r\nX-Signet-Scope: admin": "", "a\nb": "", "a\x00": "", "a\tb": "", "\x7f": "", "é": "", "\xff": "", "\u2028": "",
		" user:1": "", "user:1 ": "", "\u00a0user:1": "",
	} {
		if got := plainHeader(in); got != want {
			t.Errorf("%q becomes %q", in, got)
		}
	}
}

func TestGatewayRequirementsFromQuery(t *testing.T) {
	t.Parallel()
	got, err := queryDemands("audience=api%3A%2F%2Forders&scope=a+b&typ=at%2Bjwt&profile=access&max_age=1h")
	want := jwt.VerifyOptions{Audience: "api://orders", Scope: "a b", Typ: "at+jwt", Profile: "access", MaxAge: 3600e9}
	if err != nil || got != (demands{VerifyOptions: want}) {
		t.Errorf("%+v, %v", got, err)
	}
	if got, err = queryDemands(""); err != nil || got != (demands{}) {
		t.Errorf("%+v, %v", got, err)
	}
	for query, want := range map[string]error{
		"audience=a&audience=b": errFormDuplicate, "audience=a&%61udience=a": errFormDuplicate, "audience=%zz": errFormSyntax, "audience=%ff": errFormSyntax,
		"audience=": errDemandEmpty, "audience": errDemandEmpty, "scope=a&audience=": errDemandEmpty,
		"aud=a": errDemandName, "Audience=a": errDemandName, "single_use=true": errDemandName, "list=1": errDemandName,
		"typ=at+jwt": errDemandTyp, "max_age=x": errDemandAge, "max_age=-1": errDemandAge, "max_age=0": errDemandAge,
		"proof=1": errDemandProof, "proof=": errDemandEmpty, "jwt=0": errDemandJWT, "jwt=1&proof=dpop": nil,
	} {
		if _, err := queryDemands(query); err != want {
			t.Errorf("%s: %v", query, err)
		}
	}
}

func TestGatewayRequirementsFromHeaders(t *testing.T) {
	t.Parallel()
	got, err := headerDemands(http.Header{"X-Signet-Audience": {"api"}, "X-Signet-Scope": {"a b"}, "X-Signet-Type": {"at+jwt"}})
	if err != nil || got.VerifyOptions != (jwt.VerifyOptions{Audience: "api", Scope: "a b", Typ: "at+jwt"}) {
		t.Errorf("%+v, %v", got, err)
	}
	for name, h := range map[string]http.Header{
		"none": {}, "an empty audience": {"X-Signet-Audience": {""}}, "two audiences": {"X-Signet-Audience": {"api", "mine"}},
		"scope alone": {"X-Signet-Scope": {"a"}}, "two scopes": {"X-Signet-Audience": {"api"}, "X-Signet-Scope": {"a", ""}},
		"an empty type": {"X-Signet-Audience": {"api"}, "X-Signet-Type": {""}}, "two types": {"X-Signet-Audience": {"api"}, "X-Signet-Type": {"JWT", "JWT"}},
	} {
		if _, err := headerDemands(h); err != errDemandHeader {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestBearer(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		lines     []string
		token     string
		presented bool
	}{
		{nil, "", false}, {[]string{""}, "", false}, {[]string{"Basic Zm9v"}, "", false}, {[]string{"Bearerabc"}, "", false},
		{[]string{"Bearer abc"}, "abc", true}, {[]string{"bEARER abc"}, "abc", true}, {[]string{"Bearer   abc "}, "abc", true},
		{[]string{"Bearer"}, "", true}, {[]string{"Bearer "}, "", true},
		{[]string{"Bearer abc", "Bearer abc"}, "", true}, {[]string{"Basic Zm9v", "Bearer abc"}, "", true},
		{[]string{"Bearer abc, Bearer def"}, "abc, Bearer def", true},
	} {
		rq := &request{r: &http.Request{Header: http.Header{"Authorization": c.lines}}}
		if token, proof, presented := rq.accessToken(); token != c.token || proof != nil || presented != c.presented {
			t.Errorf("%q: %q, %t", c.lines, token, presented)
		}
	}
}

// A gateway may append the end user's path to the authorize URL. That untrusted path must not
// change the route. Nor may it change whether the token requirements come from the query or the
// headers.
func FuzzGatewayPath(f *testing.F) {
	for _, seed := range []string{"/", "//", "/?audience=mine", "/..", "/%2e%2e/x", "/../../sys/health", "/a%2fb", `/a\b`, "/a%5cb", "/a%2Bb(c)", "/%00", "/ä", "*", "", "?audience=mine", "/.%2e/"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, asked string) {
		u, err := url.ParseRequestURI(gatewayPath + "acme" + asked)
		if err != nil {
			return
		}
		r := &http.Request{Method: "GET", URL: u, Header: http.Header{}}
		rq := &request{s: &Server{}, r: r}
		err = rq.s.normalize(rq)
		switch path, _, _ := strings.Cut(asked, "?"); {
		case err != nil:
		case strings.HasPrefix(path, "/"):
			if !rq.gatewaySuffix || r.URL.Path != gatewayPath+"acme" || rq.origin.Path != "jwt/authorize/acme" || rq.origin.Method != "POST" {
				t.Errorf("%q is %s %q, suffix %t", asked, rq.origin.Method, rq.origin.Path, rq.gatewaySuffix)
			}
		case rq.gatewaySuffix && !strings.Contains(path, "/"):
			t.Errorf("%q was treated as a path suffix", asked)
		}
	})
}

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
