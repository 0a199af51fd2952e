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
		`(?m)^\d+\. Build$`,
		`(?m)^\d+\. Start a node$`,
		`(?m)^\d+\. Create an ES256 key$`,
		`(?m)^\d+\. Sign .*a file\.txt \(13 bytes\)\n   vault:v1:M`,
		`(?m)^\d+\. Verify it, with the public key alone\n.*Verified OK\n.*refused, as it must be$`,
		`(?m)^\d+\. Find it in the audit log$`,
		`(?m)^   operation     transit/sign\n   key           quickstart$`,
		`(?m)^\d+\. Make an issuer, .*\n   signet issuer create quickstart-issuer .*\n   signet profile write quickstart-issuer access `,
		`(?m)^\d+\. Issue a token, .*\n   signet jwt sign quickstart-issuer access .*\n   [\w-]+\.[\w-]+\.[\w-]+\n   for "root" instead: sub: does not match`,
		`(?m)^   operation     jwt/sign\n   profile       access\n   jti           [\w-]{22}\n   outcome       ok$`,
		`(?m)^\d+\. Verify it, with the issuer's published keys alone\n   checked by go-jose, from http://127\.0\.0\.1:\d+/issuers/quickstart-issuer/jwks\.json\n`+
			`   accepted: ES256, sub "user:1", until 20.*Z\n   the same token as one for another audience: refused, as it must be$`,
		`(?m)^\d+\. Prove that the signature is on record, .*\n(   signet audit .*\n){3}   valid +yes\n(.*\n)+   the same receipt .*: refused, as it must be$`,
		`(?m)^Done\. The node is stopped, and nothing is left of it\.\n$`,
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
