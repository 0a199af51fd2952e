package apitest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// InstalledModule is where the Debian package and the manual have the PKCS #11 module.
const InstalledModule = "/usr/lib/signet/libsignet-pkcs11.so"

// Needs skips the test unless all programs are installed. An absolute path names a file, and may contain wildcards.
func Needs(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if !strings.HasPrefix(name, "/") {
			Tool(t, name)
		} else if found, _ := filepath.Glob(name); len(found) == 0 {
			t.Skipf("%s is not installed", name)
		}
	}
}

// ModuleSources returns the directory of the PKCS #11 module, or skips the test if the module can't be built.
func ModuleSources(t *testing.T) string {
	t.Helper()
	Needs(t, "cc", "/usr/include/p11-kit-1/p11-kit/pkcs11.h")
	root, err := daemon.ModuleRoot()
	dir := filepath.Join(root, "cmd", "signet-pkcs11")
	// Walking the sources makes them inputs of the cached test result.
	NoError(t, err, filepath.Walk(dir, func(_ string, _ os.FileInfo, err error) error { return err }))
	return dir
}

// Module builds the PKCS #11 module, and returns its path.
func Module(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), filepath.Base(InstalledModule))
	if out, err := exec.Command(filepath.Join(ModuleSources(t), "build"), path).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return path
}
