//go:build !signet_testhook

package keyring

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// recordVariable returns the name of the environment variable that enables key recording. The name
// is built at run time because the test searches its own binary for that string.
func recordVariable() string {
	return strings.Join([]string{"SIGNET", "TEST", "KEYRING", "RECORD"}, "_")
}

func TestRecorderIsNotInOrdinaryBinaries(t *testing.T) {
	path := filepath.Join(t.TempDir(), "record")
	t.Setenv(recordVariable(), path)
	generated(t, unsealed(t), "web", 1, keystate.ECDSAP256)
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Errorf("keys were recorded: %v", err)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	binary, err := os.ReadFile(self)
	if err != nil {
		t.Fatal(err)
	}
	for _, trace := range []string{recordVariable(), strings.Join([]string{"insecure", "clear", "text", "keyset"}, "")} {
		if bytes.Contains(binary, []byte(trace)) {
			t.Errorf("%s is in the binary", trace)
		}
	}
}

// TestRecorderWithItsTag runs the tests behind the signet_testhook tag, which a normal run omits.
func TestRecorderWithItsTag(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "builds the package a second time")
	tool, err := exec.LookPath("go")
	if err != nil {
		t.Skip("go is not installed")
	}
	cmd := exec.Command(tool, "test", "-count=1", "-vet=off", "-v", "-tags", "signet_testhook", "-run", "^TestRecorder", ".")
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0") // reuse the packages compiled for the server
	out, err := cmd.CombinedOutput()
	if err != nil || !bytes.Contains(out, []byte("--- PASS: TestRecorderWritesEveryForm")) {
		t.Errorf("%v\n%s", err, out)
	}
}
