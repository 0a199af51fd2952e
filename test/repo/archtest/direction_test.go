package archtest

import (
	"fmt"
	"go/parser"
	"io/fs"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// oneWay lists the imports that no Go file may have. Unlike the rules in rules_test.go, these also cover test files and
// nested modules. An empty from means every file.
var oneWay = []struct{ from, to, reason string }{
	{"", "scripts", "scripts has only commands; put code that they share with tests in test/harness"},
	{"seal audit", "kms", "kms is built on seal and audit"},
}

func TestImportsPointOneWay(t *testing.T) {
	t.Parallel()
	for _, problem := range wrongWayImports(t, os.DirFS("../../..")) {
		t.Error(problem)
	}
}

func TestWrongWayImportsAreReported(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		file, target string
		want         int
	}{
		{"seal/wrap/a.go", "kms/errs", 1},
		{"audit/a_test.go", "kms", 1},
		{"client/a_test.go", "scripts/support/helper", 1},
		{"test/e2e/keys/a_test.go", "scripts/support/helper", 1},
		{"scripts/support/benchmark/a.go", "scripts/support/helper", 1},
		{"scripts/support/benchmark/a.go", "test/harness/daemon", 0},
		{"kms/a.go", "seal", 0},
	} {
		source := fmt.Appendf(nil, "package p; import _ %q", module+c.target)
		problems := wrongWayImports(t, fstest.MapFS{c.file: {Data: source}})
		if len(problems) != c.want {
			t.Errorf("%s imports %s: got %q, want %d problems", c.file, c.target, problems, c.want)
		}
	}
}

// wrongWayImports describes each import that breaks a rule of oneWay.
func wrongWayImports(t *testing.T, root fs.FS) (problems []string) {
	t.Helper()
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		hidden := name != "." && strings.HasPrefix(entry.Name(), ".")
		if entry.IsDir() && (hidden || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		if hidden || !strings.HasSuffix(name, ".go") {
			return nil
		}

		for _, target := range parse(t, root, name, parser.ImportsOnly).imports {
			for _, rule := range oneWay {
				applies := rule.from == "" || match(rule.from, name) > 0
				if applies && match(rule.to, target) > 0 {
					problems = append(problems, fmt.Sprintf("%s: may not import %s: %s", name, target, rule.reason))
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return problems
}

// In a service that uses the SDK, go mod tidy also downloads whatever the SDK's own tests import.
func TestTestsOfTheSDKImportNoLargeModule(t *testing.T) {
	t.Parallel()
	allowed := []string{
		"github.com/signet-kms/signet",
		"github.com/fatih/color",
		"github.com/go-jose/go-jose/v4",
		"github.com/go-json-experiment/json",
		"github.com/golang-jwt/jwt/v5",
		"github.com/google/go-cmp",
		"github.com/hashicorp/go-hclog",
		"github.com/mattn/go-colorable",
		"github.com/mattn/go-isatty",
		"github.com/tink-crypto/tink-go/v2",
		"golang.org/x/oauth2",
		"golang.org/x/sys",
		"pgregory.net/rapid",
	}

	const ownPackage = "{{if and .Module .Module.Main}}{{.ImportPath}}{{end}}"
	linked := goList(t, ownPackage, module+"client/gojose", module+"client/golangjwt", module+"client/signettest")

	for _, name := range goList(t, "{{with .Module}}{{.Path}}{{end}}", append([]string{"-test"}, linked...)...) {
		if !slices.Contains(allowed, name) {
			t.Errorf("the SDK or one of its tests imports %s; move such a test to test/interop", name)
		}
	}
}

// goList returns the distinct values of a template for some packages and their dependencies.
func goList(t *testing.T, template string, args ...string) []string {
	t.Helper()
	list := exec.Command("go", append([]string{"list", "-deps", "-tags", "slow", "-f", template}, args...)...)
	out, err := list.Output()
	if err != nil {
		t.Fatalf("%s: %v", list, err)
	}

	values := strings.Fields(string(out))
	slices.Sort(values)
	return slices.Compact(values)
}
