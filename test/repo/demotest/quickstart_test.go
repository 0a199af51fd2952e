//go:build slow

package demotest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// scripts/quickstart --once performs its steps in order and cleans up.
func TestQuickstart(t *testing.T) {
	t.Parallel()
	root := filepath.Join("..", "..", "..")
	trackSources(t, root)
	dir := t.TempDir()
	file := filepath.Join(dir, "a file.txt")
	if err := os.WriteFile(file, []byte("to be signed\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	temporary := filepath.Join(dir, "tmp")
	if err := os.Mkdir(temporary, 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(filepath.Join(root, "scripts", "quickstart"), "--once", file)
	// The script must ignore settings meant for another server.
	cmd.Env = append(os.Environ(), "TMPDIR="+temporary, "SIGNET_TOKEN=sgt.other", "SIGNET_ADDR=ftp://")
	daemon.SignalOnParentExit(cmd, syscall.SIGTERM) // SIGTERM lets the script clean up
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil || stderr.Len() > 0 {
		t.Fatalf("%v\n%s\n%s", err, out, stderr.String())
	}
	wantInOrder(t, string(out),
		`(?m)^\d+\. Build Signet$`,
		`(?m)^\d+\. Start a node$`,
		`(?m)^\d+\. Create an ES256 signing key$`,
		`(?m)^\d+\. Sign .*a file\.txt \(13 bytes\)\n   vault:v1:M`,
		`(?m)^\d+\. Verify the signature .*\n.*Verified OK\n.*rejects the signature`,
		`(?m)^\d+\. Find the signature in the audit log$`,
		`(?m)^   operation     transit/sign\n   key           quickstart$`,
		`(?m)^\d+\. Encrypt a value, .*\n.*\n.*signet encrypt .*\n   vault:v1:`,
		`(?m)^   signet key rotate .*\n   signet decrypt .*\n   jane@example\.com$`,
		`(?m)^\d+\. Create a JWT issuer, .*\n   signet issuer create quickstart-issuer .*\n   signet profile write quickstart-issuer access `,
		`(?m)^\d+\. Issue a JWT .*\n   signet jwt sign quickstart-issuer access .*\n   [\w-]+\.[\w-]+\.[\w-]+\n.*"root":\n   sub: does not match`,
		`(?m)^   operation     jwt/sign\n   profile       access\n   jti           [\w-]{22}\n   outcome       ok$`,
		`(?m)^\d+\. Verify the JWT .*\n.*go-jose .* http://127\.0\.0\.1:\d+/issuers/quickstart-issuer/jwks\.json\n`+
			`   accepted: ES256, sub "user:1", until 20.*Z\n.*another audience rejects`,
		`(?m)^\d+\. Get a receipt .*\n(   signet audit .*\n){3}   valid +yes\n(.*\n)+.*fails if the receipt is modified`,
		`(?m)^Done\. Stopping the node and deleting its files\.\n$`,
	)
	wantEmpty(t, temporary)
}

// wantInOrder checks that out matches the patterns one after the other.
func wantInOrder(t *testing.T, out string, patterns ...string) {
	t.Helper()
	rest := out
	for _, want := range patterns {
		at := regexp.MustCompile(want).FindStringIndex(rest)
		if at == nil {
			t.Fatalf("%s is not in the remaining output:\n%s\nof\n%s", want, rest, out)
		}
		rest = rest[at[1]:]
	}
}

func wantEmpty(t *testing.T, dir string) {
	t.Helper()
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// trackSources invalidates cached test results when a script or a program it builds changes.
func trackSources(t *testing.T, root string) {
	t.Helper()
	if err := daemon.TrackSources("./cmd/signet", "./scripts/support/jwtverify", "./scripts/support/es256verify"); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"quickstart", "cluster", "support/lib.sh"} {
		if _, err := os.Stat(filepath.Join(root, "scripts", name)); err != nil {
			t.Fatal(err)
		}
	}
}
