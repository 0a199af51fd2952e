package linktest

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// The manual is installed without deploy/, so its guides quote these configurations. The tests run the files.
func TestGuidesQuoteTheProxyAndGatewayFiles(t *testing.T) {
	t.Parallel()
	root := os.DirFS("../../..")
	guides := read(t, root, "docs/jwt/gateways.md") + read(t, root, "docs/operate/proxy.md") +
		read(t, root, "docs/security/audit-shipping.md")
	onlyNamed := []string{"deploy/gateway/haproxy.cfg", "deploy/gateway/signet.lua"}

	for _, name := range slices.Concat(glob(t, root, "deploy/gateway/*"), glob(t, root, "deploy/proxy/*")) {
		quoted := strings.Contains(guides, "\n"+read(t, root, name)+"```\n")
		if !quoted && !slices.Contains(onlyNamed, name) {
			t.Errorf("no guide quotes %s exactly; change the file and its guide together", name)
		}
	}
}

func TestDeployReadmeDescribesEachFile(t *testing.T) {
	t.Parallel()
	root := os.DirFS("../../..")
	readme := read(t, root, "deploy/README.md")

	for _, name := range glob(t, root, "deploy/*/*") {
		if !strings.Contains(readme, path.Base(name)) {
			t.Errorf("deploy/README.md doesn't mention %s", name)
		}
	}
}

// A suite that the README doesn't list is as hard to find as one in the wrong place.
func TestTestReadmeListsEachSuite(t *testing.T) {
	t.Parallel()
	root := os.DirFS("../../..")
	readme := read(t, root, "test/README.md")

	for _, pattern := range []string{"test/e2e/*", "test/interop/*", "test/harness/*", "test/repo/*"} {
		for _, name := range glob(t, root, pattern) {
			if !strings.Contains(readme, "]("+strings.TrimPrefix(name, "test/")+")") {
				t.Errorf("test/README.md has no link to %s", name)
			}
		}
	}
}

func glob(t *testing.T, root fs.FS, pattern string) []string {
	t.Helper()
	names, err := fs.Glob(root, pattern)
	if err != nil {
		t.Fatal(err)
	}
	if len(names) == 0 {
		t.Fatalf("nothing matches %s", pattern)
	}

	// Editors and file managers leave hidden files behind.
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(path.Base(name), ".") })
}

func read(t *testing.T, root fs.FS, name string) string {
	t.Helper()
	content, err := fs.ReadFile(root, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
