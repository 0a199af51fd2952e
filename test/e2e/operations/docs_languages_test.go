//go:build slow

package operations_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestPythonGuide(t *testing.T) {
	const python = "/usr/bin/python3" // another python3 in PATH may not see Debian's packages
	g := newGuide(t, "clients/python.md", python, "-c", "import hvac, jwt")
	g.useExample(t, "python", "python", "session_check.py")
	g.follow(t, "ln -s "+python+" bin/\n", g.rejections+"python3 session_check.py\n")
}

func TestNodeGuide(t *testing.T) {
	g := newGuide(t, "clients/nodejs.md", "npm", "--version")
	g.useExample(t, "nodejs", "ts", "session_check.ts")
	g.installPackages(t)
	g.follow(t, "export npm_config_update_notifier=false\n", g.rejections+"node session_check.js\n")
}

func (g guide) installPackages(t *testing.T) {
	npm := exec.Command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline")
	npm.Dir = g.dir
	if out, err := npm.CombinedOutput(); err != nil {
		t.Fatalf("npm ci: %v\n%s", err, out)
	}
}

func TestCurlGuide(t *testing.T) {
	newGuide(t, "clients/curl.md", "curl", "--version").follow(t, "", "")
}

// guide is a page of the manual for another language, and the directory in which its reader works.
type guide struct{ name, page, dir, rejections string }

// newGuide skips the test unless the command that it needs succeeds.
func newGuide(t *testing.T, page string, needs ...string) guide {
	t.Parallel()
	if err := exec.Command(needs[0], needs[1:]...).Run(); err != nil {
		t.Skipf("%q: %v", needs, err)
	}
	return guide{
		name:       page,
		page:       withExampleSetup(t, string(fixture.ReadFile(t, "../../../docs/"+page))),
		dir:        t.TempDir(),
		rejections: string(fixture.ReadFile(t, "testdata/languages/rejections.sh")),
	}
}

func (g guide) blocks(language string) (blocks []string) {
	for _, m := range regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(g.page, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

// useExample copies an example and its check, and makes sure that all code on the page is quoted from the example.
func (g guide) useExample(t *testing.T, example, language, check string) {
	apitest.NoError(t, os.CopyFS(g.dir, os.DirFS("../../../docs/examples/"+example)))
	files, _ := filepath.Glob(filepath.Join(g.dir, "*"+filepath.Ext(check)))
	blocks := g.blocks(language)
	if len(blocks) == 0 {
		t.Errorf("the page has no %s block", language)
	}
	for _, block := range blocks {
		if !slices.ContainsFunc(files, func(f string) bool { return strings.Contains(string(fixture.ReadFile(t, f)), block) }) {
			t.Errorf("docs/examples/%s doesn't contain this code of the page:\n%s", example, block)
		}
	}
	apitest.NoError(t, os.WriteFile(filepath.Join(g.dir, check), fixture.ReadFile(t, "testdata/languages/"+check), 0o644))
}

// follow runs the page's "sh" and "bash" blocks between two scripts. Each line of its "text" blocks must be printed.
func (g guide) follow(t *testing.T, before, after string) {
	script := before + fmt.Sprintf("cd %q\n", g.dir) + commandsOf(strings.ReplaceAll(g.page, "```bash", "```sh")) + after
	_, port, _ := net.SplitHostPort(daemon.AddressForTest(t))
	script = regexp.MustCompile(`\b8080\b`).ReplaceAllString(script, port)
	printed := strings.Split(runPage(t, g.name, script), "\n")
	for line := range strings.Lines(strings.Join(g.blocks("text"), "")) {
		if !slices.Contains(printed, strings.TrimSpace(line)) {
			t.Errorf("the commands didn't print %q", line)
		}
	}
}
