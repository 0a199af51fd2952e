//go:build slow

package operations_test

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// TestGoTokenServices runs the Go programs of sign-jwts.md on a cluster. PyJWT verifies the tokens of the key sets
// across a rotation, revoked logins, a killed leader, and a compromise.
func TestGoTokenServices(t *testing.T) {
	g := newGuide(t, "jwt/sign-jwts.md", "/usr/bin/python3", "-c", "import jwt")
	apitest.Needs(t, "openssl", "curl")
	binaries := buildGoExamples(t, g)

	cluster := apitest.NewCluster(t, 3)
	leader := cluster.Leader()
	survivor := cluster.Followers()[0]
	sh := newGuideShell(t, g, survivor)
	sh.importKey(survivor)
	service := sh.asService(leader.URL() + "," + survivor.URL())

	published := sh.startVerifier(survivor.URL() + "/v1/transit/keys/tokens/jwks.json")
	if got := published.verify(service.run(`"$1"`, binaries["signjwt"])); got != "imported" {
		t.Errorf("signjwt: got %q, want the imported key", got)
	}

	_, keySets, _ := strings.Cut(g.page, "## Keep your Go JWT library")
	sh.run(guide{page: keySets}.blocks("bash")[0])
	fromFile := sh.run(`python3 -c 'import jwt
print(jwt.encode({}, open("old.pem").read(), "RS256", {"kid": "2024-01"}))'`)

	urls := map[string]string{}
	tokens := map[string][]string{}
	for _, name := range []string{"golangjwt", "gojose", "jwx"} {
		urls[name] = service.startService(`exec "$1" -port "$PORT"`, binaries[name])
		tokens[name] = []string{fromFile}
	}

	// issueAndVerify gets one more token from each service, and verifies all of that service's tokens so far.
	issueAndVerify := func(want string) {
		t.Helper()
		for name, url := range urls {
			tokens[name] = append(tokens[name], sh.run(`curl -fsS "$1/token"`, url))
			verifier := sh.startVerifier(url + "/jwks.json")

			var results []string
			for _, token := range tokens[name] {
				results = append(results, verifier.verify(token))
			}
			if got := strings.Join(results, " "); got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		}
	}

	sh.run("signet key rotate tokens")
	survivor.Must("sys/leases/revoke-prefix/auth/approle/login", nil)
	issueAndVerify("imported imported")

	leader.Kill()
	cluster.Leader()
	sh.run("signet key state tokens 2 active; signet key state tokens 1 retired")
	issueAndVerify("imported imported rotated")

	time.Sleep(time.Second) // a key set refreshes early at most once a second
	sh.run("signet key rotate tokens; signet key state tokens 2 compromised --reason leaked")
	issueAndVerify("imported imported rejected rotated")

	sh.run("signet key config tokens --deletion-allowed; signet key delete tokens")
	for name, url := range urls {
		poll.Eventually(t, name+" stops publishing the deleted key", func() bool {
			return !strings.Contains(sh.run(`curl -sS "$1/token" "$1/jwks.json"`, url), `"kid"`)
		})
	}
}

// buildGoExamples builds the Go programs, and checks that the page quotes them. It returns their paths by name.
func buildGoExamples(t *testing.T, g guide) map[string]string {
	binaries := map[string]string{}
	sources := ""
	for _, name := range []string{"signjwt", "golangjwt", "gojose", "jwx"} {
		dir := "docs/examples/token-service/" + name
		binary, err := daemon.Build(daemon.BuildOptions{Package: "./" + dir})
		apitest.NoError(t, err)

		binaries[name] = binary
		sources += strings.ReplaceAll(string(fixture.ReadFile(t, "../../../"+dir+"/main.go")), "\n\t", "\n")
	}

	for _, block := range g.blocks("go") {
		if !strings.Contains(sources, block) {
			t.Errorf("no example contains this code of the page:\n%s", block)
		}
	}
	return binaries
}
