//go:build slow

package operations_test

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// TestTokenServices follows move-signing-key.md on a cluster. PyJWT verifies the tokens of all five programs across a
// rotation, revoked logins, a killed leader, and a compromise.
func TestTokenServices(t *testing.T) {
	g := newGuide(t, "move-signing-key.md", "/usr/bin/python3", "-c", "import hvac, jwt")
	apitest.Needs(t, "npm", "node", "openssl", "curl")
	g.useExample(t, "python", "python", "key_set_check.py")
	g.useExample(t, "nodejs", "ts", "key_set_check.ts")
	g.installPackages(t)
	commands := goTokenServices(t, g)
	commands["PyJWT"] = []string{"python3", "token_service.py"}
	commands["Node.js"] = []string{"node", "token-service.js"}

	cluster := apitest.NewCluster(t, 3)
	leader := cluster.Leader()
	survivor := cluster.Followers()[0]
	survivor.WrappingKey(t)
	sh := newGuideShell(t, g, survivor)

	setup, _, _ := strings.Cut(g.page, "## Step 3")
	sh.run(commandsOf(setup))
	sh.run(`curl -fsS -H "X-Vault-Token: $SIGNET_TOKEN" -o openapi.json "$SIGNET_ADDR/v1/sys/internal/specs/openapi"
		npm run --no-update-notifier build`)
	fromFile := sh.run(`python3 -c 'import jwt
print(jwt.encode({}, open("old.pem").read(), "RS256", {"kid": "2024-01"}))'`)
	login := sh.run(`signet token create --policy token-service --field client_token`)

	urls := map[string]string{}
	tokens := map[string][]string{}
	for name, command := range commands {
		addresses := leader.URL() + "," + survivor.URL()
		if name == "PyJWT" || name == "Node.js" {
			addresses = survivor.URL()
		}
		urls[name] = sh.startService(command, "SIGNET_ADDR="+addresses, "SIGNET_TOKEN="+login)
		tokens[name] = []string{fromFile}

		printed := sh.run(strings.ReplaceAll(g.blocks("bash")[0], "http://127.0.0.1:8080", urls[name]))
		if want := strings.TrimSpace(g.blocks("text")[0]); printed != want {
			t.Errorf("%s: the guide's check printed %q, want %q", name, printed, want)
		}
	}

	// issueAndVerify gets one more token from each service, and verifies all of that service's tokens so far.
	verifier := string(fixture.ReadFile(t, "testdata/languages/token_verifier.py"))
	issueAndVerify := func(want string) {
		t.Helper()
		for name, url := range urls {
			tokens[name] = append(tokens[name], sh.run(`curl -fsS "$1/token"`, url))
			results := sh.run(`python3 -c "$@"`, append([]string{verifier, url + "/jwks.json"}, tokens[name]...)...)
			if got := strings.ReplaceAll(results, "\n", " "); got != want {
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

	sh.run(`for type in ecdsa-p256 ecdsa-p384 ecdsa-p521 ed25519; do signet key create "$type" --type "$type"; done
		echo 'path "transit/*" { capabilities = ["read", "update"] }' | signet policy write token-service -
		signet key config tokens --min-decryption-version 3
		node key_set_check.js | python3 key_set_check.py`)

	sh.run("signet key config tokens --deletion-allowed; signet key delete tokens")
	for name, url := range urls {
		poll.Eventually(t, name+" stops publishing the deleted key", func() bool {
			return !strings.Contains(sh.run(`curl -sS "$1/token" "$1/jwks.json"`, url), `"kid"`)
		})
	}
}

// goTokenServices builds the Go programs, and checks that the page quotes them. It returns their commands by name.
func goTokenServices(t *testing.T, g guide) map[string][]string {
	commands := map[string][]string{}
	sources := ""
	for _, name := range []string{"golangjwt", "gojose", "jwx"} {
		dir := "docs/examples/token-service/" + name
		binary, err := daemon.Build(daemon.BuildOptions{Package: "./" + dir})
		apitest.NoError(t, err)

		commands[name] = []string{binary, "-port"}
		sources += strings.ReplaceAll(string(fixture.ReadFile(t, "../../../"+dir+"/main.go")), "\n\t", "\n")
	}

	for _, block := range g.blocks("go") {
		if !strings.Contains(sources, block) {
			t.Errorf("no example contains this code of the page:\n%s", block)
		}
	}
	return commands
}

// guideShell runs commands in a guide's directory, as the administrator of a node.
type guideShell struct {
	t   *testing.T
	dir string
	env []string
}

func newGuideShell(t *testing.T, g guide, node *apitest.Node) guideShell {
	bin := t.TempDir()
	apitest.NoError(t, os.Symlink(apitest.Binary(t), filepath.Join(bin, "signet")))
	apitest.NoError(t, os.Symlink("/usr/bin/python3", filepath.Join(bin, "python3")))

	return guideShell{t: t, dir: g.dir, env: []string{
		"PATH=" + bin + ":" + os.Getenv("PATH"),
		"HOME=" + g.dir,
		"SIGNET_ADDR=" + node.URL(),
		"SIGNET_TOKEN=" + node.Root(),
	}}
}

func (s guideShell) command(script string, args ...string) *exec.Cmd {
	cmd := exec.Command("bash", append([]string{"-euo", "pipefail", "-c", script, "bash"}, args...)...)
	cmd.Dir = s.dir
	cmd.Env = s.env
	cmd.Stderr = s.t.Output()
	return cmd
}

// run returns what a script prints, and fails the test if the script fails.
func (s guideShell) run(script string, args ...string) string {
	s.t.Helper()
	out, err := s.command(script, args...).Output()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// startService runs a command with a port as its last argument, and returns the service's URL once it listens.
func (s guideShell) startService(command []string, env ...string) string {
	address := daemon.AddressForTest(s.t)
	_, port, _ := net.SplitHostPort(address)

	cmd := s.command(`exec "$@" `+port, command...)
	cmd.Env = append(cmd.Env, env...)
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	apitest.NoError(s.t, cmd.Start())
	s.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})

	poll.Eventually(s.t, "the token service listens", func() bool {
		connection, err := net.Dial("tcp", address)
		return err == nil && connection.Close() == nil
	})
	return "http://" + address
}
