//go:build slow

package recipes

import (
	"bytes"
	"os"
	"os/exec"
	"testing"
)

// libraryFiles copies the drivers to a new directory. That keeps node_modules out of the source tree,
// and makes the files inputs of the test cache.
func libraryFiles(t *testing.T) string {
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS("testdata")))
	return dir
}

// Each driver prints its library's version, and nothing else unless it fails.

func TestHvac(t *testing.T) {
	t.Parallel()
	r := report(t, "hvac", "-")
	dir, python := libraryFiles(t), needHvac(t)
	r.version = start(t).run(dir, nil, python, "-I", "-W", "ignore", "use_hvac.py")
}

// needHvac returns the path of a Python with hvac, or skips the test.
func needHvac(t *testing.T) string {
	// Another python3 in PATH may not see Debian's packages.
	python := program(t, "/usr/bin/python3")
	if exec.Command(python, "-I", "-c", "import importlib.metadata as m; m.version('hvac')").Run() != nil {
		t.Skip("python3-hvac is not installed")
	}
	return python
}

func TestNodeVault(t *testing.T) {
	t.Parallel()
	r := report(t, "node-vault", "-")
	dir := libraryFiles(t)
	node := program(t, "node")
	npm := exec.Command(program(t, "npm"), "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline", "--engine-strict")
	npm.Dir = dir
	if out, err := npm.CombinedOutput(); err != nil {
		if bytes.Contains(out, []byte("EINTEGRITY")) || bytes.Contains(out, []byte("EUSAGE")) {
			t.Fatalf("the lock file does not match package.json or a package: %s", out)
		}
		t.Skipf("npm ci needs Node.js 20, and a registry or a filled cache: %v: %s", err, out)
	}
	r.version = start(t).run(dir, nil, node, "--no-warnings", "use_node_vault.mjs")
}
