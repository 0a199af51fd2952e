package api

import (
	"net/http"
	"strings"
	"testing"
)

func TestDocumentRoutesArePublicAndOutsideOfV1(t *testing.T) {
	t.Parallel()
	want := []string{"/issuers/{issuer}/jwks.json", "/issuers/{issuer}/.well-known/openid-configuration", "/.well-known/oauth-authorization-server/issuers/{issuer}"}
	routes := documentTable()
	if len(routes) != len(want) {
		t.Fatalf("%d documents: new public routes must be listed in this test", len(routes))
	}
	for i, r := range routes {
		if r.pattern != want[i] || r.methods != "GET HEAD OPTIONS" || r.body != noBody || r.auth != public || r.timeout != quick || !strings.HasSuffix(r.doc, ".") {
			t.Errorf("%+v", r)
		}
	}
}

func TestIfNoneMatch(t *testing.T) {
	t.Parallel()
	const tag = `"abc"`
	for line, want := range map[string]bool{
		`"abc"`: true, `W/"abc"`: true, `*`: true, `"x", "abc"`: true, `"x",,W/"abc"`: true, `"a,b","abc"`: true,
		``: false, `abc`: false, `"ab"`: false, `"abcd"`: false, `"abc`: false, `w/"abc"`: false, `"x" "abc"`: false, `x, "abc"`: false, `*, "x"`: false, `""`: false,
	} {
		if matchesETag([]string{line}, tag) != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
	if !matchesETag([]string{`"x"`, tag}, tag) || matchesETag(nil, tag) {
		t.Error("several lines, or none")
	}
}

func FuzzIfNoneMatch(f *testing.F) {
	for _, seed := range []string{`"abc"`, `W/"abc"`, `*`, `"x", "abc"`, `"x",,W/"abc"`, `"abc`, ``} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		const tag = `"abc"`
		if matchesETag([]string{line}, tag) && strings.Trim(line, " \t") != "*" && !strings.Contains(line, tag) {
			t.Errorf("%q names the tag", line)
		}
		if !strings.Contains(line, `"`) && !matchesETag([]string{line + `, "abc"`}, tag) && strings.Trim(line, " \t,") == "" {
			t.Errorf("%q hides the tag", line)
		}
	})
}

// BenchmarkJWKS measures a complete JWKS request without the network.
func BenchmarkJWKS(b *testing.B) {
	s := newServer(b)
	do(s, "PUT", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example"}`)
	if w := do(s, "GET", "/issuers/acme/jwks.json", "", ""); w.Code != http.StatusOK {
		b.Fatal(w.Code, w.Body)
	}
	b.ReportAllocs()
	for b.Loop() {
		do(s, "GET", "/issuers/acme/jwks.json", "", "")
	}
}
