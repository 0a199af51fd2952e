//go:build slow

package operations_test

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// This test runs the commands in the documentation. Each page's "sh" code blocks run in order in
// one shell; "console" blocks are skipped. The commands use a development node, unless the page
// starts its own server. A line ending in "# refused" must fail, and one ending in "# exits with N"
// must have that exit code. HTML comments that begin with "test:" hold extra steps that a reader
// would do by hand, and those that begin with "needs:" list the programs that the page requires.
//
// Unless a page is in rootPages, its reader is an administrator with a stored login, and with a list in SIGNET_ADDR.
func TestDocumentedCommandsRun(t *testing.T) {
	t.Parallel()

	var ran []string
	for _, page := range append(manualPages(t), "../README.md") {
		text := string(fixture.ReadFile(t, filepath.Join(manualDir, page)))
		script := commandsOf(withExampleSetup(t, text))
		if script == "" {
			continue
		}

		ran = append(ran, page)
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			for _, needs := range neededPrograms.FindAllStringSubmatch(text, -1) {
				apitest.Needs(t, strings.Fields(needs[1])...)
			}
			runPage(t, page, script)
		})
	}

	for page := range rootPages {
		if !slices.Contains(ran, page) {
			t.Errorf("%s is in rootPages, but none of its commands ran", page)
		}
	}
}

const manualDir = "../../../docs"

// manualPages returns the paths of the pages below docs/. It omits only the folders that have tests of their own, so
// that the commands in a new folder run without a change here.
func manualPages(t *testing.T) []string {
	testedElsewhere := []string{"api", "cli", "examples", "monitoring"}

	var pages []string
	err := fs.WalkDir(os.DirFS(manualDir), ".", func(name string, _ fs.DirEntry, err error) error {
		if slices.Contains(testedElsewhere, name) {
			return fs.SkipDir
		}
		if filepath.Ext(name) == ".md" {
			pages = append(pages, name)
		}
		return err
	})
	apitest.NoError(t, err)

	return pages
}

// rootPages are the pages whose commands run with a root token, each with its reason. A page that starts its own server
// for the shares isn't among them, and calls become_admin. test/README.md gives the reason for the container guides.
var rootPages = map[string]string{
	"../README.md":                     "it is the tutorial for a development node",
	"getting-started.md":               "it is the tutorial in which the reader initializes a first node",
	"operate/shares-and-root-token.md": "it generates and revokes root tokens",
	"api.md":                           referenceExamples,
	"jwt/jwt-reference.md":             referenceExamples,
	"keys/keys.md":                     referenceExamples,
	"oauth/oauth-reference.md":         referenceExamples,
	"upgrade/vault-compatibility.md":   referenceExamples,
}

const referenceExamples = "it is a reference, with separate examples for a development node instead of steps"

var (
	commandBlock    = regexp.MustCompile("(?s)<!-- test:\n(.*?)-->|```sh\n(.*?)```")
	exampleSetup    = regexp.MustCompile(`\[set up the example application\]\([./\w]*example-setup\.md\)`)
	neededPrograms  = regexp.MustCompile(`<!-- needs: (.*) -->`)
	developmentNode = regexp.MustCompile(`(?m)^(signet server --dev .*) &$`)
	refusedLine     = regexp.MustCompile(`(?m)^(.*\S)\s+# refused.*$`)
	refusedAs       = regexp.MustCompile(`(?m)^refused( +SIGNET_TOKEN=)`)
	exitCodeLine    = regexp.MustCompile(`(?m)^(.*\S)\s+# exits with (\d).*$`)
)

// withExampleSetup inserts the page example-setup.md where a guide sends its reader there.
func withExampleSetup(t *testing.T, page string) string {
	setup, err := os.ReadFile("../../../docs/clients/example-setup.md")
	if err != nil {
		t.Fatal(err)
	}
	return exampleSetup.ReplaceAllLiteralString(page, string(setup))
}

// commandsOf extracts a page's script. It returns "" if the page has no commands.
func commandsOf(text string) string {
	var script strings.Builder
	for _, block := range commandBlock.FindAllStringSubmatch(text, -1) {
		script.WriteString(block[1] + block[2])
	}
	checked := exitCodeLine.ReplaceAllString(script.String(), "code=0; $1 || code=$$?; test $$code = $2")
	checked = refusedLine.ReplaceAllString(checked, "refused $1")
	return refusedAs.ReplaceAllString(checked, "refused env$1")
}

const pageHead = `set -euo pipefail
trap 'for job in $(jobs -p); do kill "$job"; done; wait' EXIT
refused() { if "$@"; then echo "this was not refused: $*"; exit 1; elif [ $? = 127 ]; then echo "this did not run: $*"; exit 1; fi; }

# become_admin replaces the root token that a page has stored with an administrator's login.
become_admin() {
` + administrator.LogInScript + `} > /dev/null

# become_auditor makes the rest of the page run with the auditor's role.
become_auditor() {
	SIGNET_TOKEN=$(signet token create --policy auditor --ttl 1h --field client_token)
	export SIGNET_TOKEN
}

# token_for PATH... prints a token that has update on the paths, for a hidden step that uses a key.
token_for() {
	printf 'path "%s" { capabilities = ["update"] }\n' "$@" | signet policy write hidden-step - > /dev/null
	signet token create --policy hidden-step --ttl 1h --field client_token
}

# become_job POLICIES makes the rest of the page run as a CI job that has a JWT and no Signet token.
become_job() {
	signet issuer create ci --issuer "${SIGNET_ADDR%%,*}/issuers/ci"
	signet profile write ci job --audience signet --ttl 15m
	SIGNET_TOKEN=$(token_for jwt/sign/ci/job) signet jwt sign ci job --sub acme/shop --claim run=run-4711 > "$HOME/job.jwt"
	signet auth enable jwt
	signet auth jwt config write --oidc-discovery-url "${SIGNET_ADDR%%,*}/issuers/ci"
	signet auth jwt role write job --bound-audience signet --bound-subject acme/shop --user-claim sub \
		--claim-mapping run=run --policy "$1" --token-type batch
	admin_token=$(cat "$HOME/.signet-token")
	signet logout --no-revoke
	export SIGNET_TOKEN= SIGNET_ROLE=job SIGNET_JWT_FILE=$HOME/job.jwt
} > /dev/null
as_admin() { SIGNET_TOKEN=$admin_token SIGNET_ROLE= SIGNET_JWT_FILE= "$@"; }

# job_signed KEY COUNT checks that the audit log attributes at least that many signatures to the job.
job_signed() {
	as_admin signet audit search --key "$1" --operation transit/sign --outcome ok | tee "$HOME/signatures"
	test "$(grep -c 'jwt-acme/shop.*run-4711' "$HOME/signatures")" -ge "$2"
}
`

// runPage runs the script of the page with the given path below docs/, and returns its output.
func runPage(t *testing.T, page, script string) string {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "bin"), 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"signet", "signet-gpg"} {
		apitest.NoError(t, os.Symlink(apitest.Binary(t), filepath.Join(dir, "bin", name)))
	}
	if strings.Contains(script, apitest.InstalledModule) {
		script = strings.ReplaceAll(script, apitest.InstalledModule, apitest.Module(t))
	}
	env := []string{"PATH=" + filepath.Join(dir, "bin") + ":" + os.Getenv("PATH"), "HOME=" + dir, "NO_PROXY=*"}
	if strings.Contains(script, "gpg ") {
		env = append(env, "GNUPGHOME="+gpgHome(t))
	}
	_, usesRoot := rootPages[page]
	if strings.Contains(script, "signet server") {
		if !usesRoot && !strings.Contains(script, "become_admin") {
			t.Fatal("the page starts its own server, so it must call become_admin, or be in rootPages")
		}
		env = append(env, "ROLES="+administrator.RolesFile(t))
		address := daemon.AddressForTest(t)
		env = append(env, "SIGNET_ADDR=https://"+address) // override the default address
		script = strings.ReplaceAll(script, "127.0.0.1:8200", address)
		script = developmentNode.ReplaceAllString(script, "$1 --listen "+address+" &\nuntil SIGNET_ADDR=http://"+address+" signet status; do sleep 0.1; done")
	} else {
		n := apitest.Dev(t)
		if usesRoot {
			env = append(env, "SIGNET_ADDR="+n.URL(), "SIGNET_TOKEN="+n.Root())
			script = strings.ReplaceAll(script, "VAULT_TOKEN=root", "VAULT_TOKEN="+n.Root())
		} else {
			administrator.LogIn(t, administrator.Server{Address: n.URL(), Root: n.Root()}, dir)
			env = append(env, "SIGNET_ADDR="+addressesFor(script, n))
		}
		script = strings.ReplaceAll(script, "http://127.0.0.1:8200", n.URL())
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute) // a guide may compile its example on a busy machine
	defer cancel()
	file := filepath.Join(dir, "commands")
	if err := os.WriteFile(file, []byte(pageHead+script), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(ctx, "bash", file)
	cmd.Dir, cmd.Env = dir, env
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
	return string(out)
}

// addressesFor returns a list of addresses, as readers of the production guide have. A script that may generate an RSA
// key gets a single address. With a list, each attempt has only a third of the time, which a busy machine can exceed.
func addressesFor(script string, n *apitest.Node) string {
	if generatesRSAKey.MatchString(script) {
		return n.URL()
	}
	return n.URL() + "," + n.URL()
}

var generatesRSAKey = regexp.MustCompile(`--type[ =]rsa-|--alg[ =][RP]S[0-9]`)

// gpgHome returns an empty directory for GnuPG, and stops its agent after the test.
func gpgHome(t *testing.T) string {
	t.Helper()
	for _, program := range []string{"gpg", "gpg-agent"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip(err)
		}
	}
	dir, err := os.MkdirTemp("", "gpg") // t.TempDir can be too long for the agent's socket path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = exec.Command("gpgconf", "--homedir", dir, "--kill", "all").Run()
		_ = os.RemoveAll(dir)
	})
	return dir
}
