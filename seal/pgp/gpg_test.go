package pgp

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// keyring is a GnuPG home directory that belongs to one test.
type keyring struct {
	t    *testing.T
	home string
}

func newKeyring(t *testing.T) keyring {
	t.Helper()
	testtier.SkipIfQuick(t, "needs gpg")
	if _, err := exec.LookPath("gpg"); err != nil {
		t.Skip("gpg is not installed")
	}
	home, err := os.MkdirTemp("", "gpg") // t.TempDir can be too long for the agent's socket
	must(t, err)
	t.Cleanup(func() {
		if out, err := exec.Command("gpgconf", "--homedir", home, "--kill", "gpg-agent").CombinedOutput(); err != nil {
			t.Errorf("stop the agent: %v: %s", err, out)
		}
		must(t, os.RemoveAll(home))
	})
	return keyring{t, home}
}

func (k keyring) gpg(stdin []byte, args ...string) []byte {
	k.t.Helper()
	cmd := exec.Command("gpg", append([]string{"--homedir", k.home, "--batch", "--disable-dirmngr", "--pinentry-mode=loopback", "--passphrase", ""}, args...)...)
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(stdin), &stderr
	out, err := cmd.Output()
	if err != nil {
		k.t.Fatalf("gpg %q: %v: %s", args, err, &stderr)
	}
	return out
}

// generate creates a key on January 1 of the given year, and returns its fingerprint. The key has
// an encryption subkey unless that algorithm is "".
func (k keyring) generate(primary, subkey, year, lifetime string) string {
	k.t.Helper()
	date := "--faked-system-time=" + year + "0101T000000!"
	status := k.gpg(nil, date, "--yes", "--status-fd=1", "--quick-generate-key", "holder@example.com", primary, "sign", lifetime)
	fingerprint := string(regexp.MustCompile(`KEY_CREATED . (\w+)`).FindSubmatch(status)[1])
	if subkey != "" {
		k.gpg(nil, date, "--quick-add-key", fingerprint, subkey, "encr", "never")
	}
	return fingerprint
}

func TestGPGDecrypts(t *testing.T) {
	t.Parallel()
	k := newKeyring(t)
	for primary, subkey := range map[string]string{"rsa2048": "rsa2048", "ed25519": "cv25519", "nistp256": "nistp256"} {
		fingerprint := k.generate(primary, subkey, "2020", "never")
		binary := k.gpg(nil, "--export", fingerprint)
		for form, data := range forms(binary, string(k.gpg(nil, "--export", "--armor", fingerprint))) {
			if key, err := Parse([]byte(data)); err != nil || key.Fingerprint() != strings.ToLower(fingerprint) || key.Base64() != b64(binary) {
				t.Errorf("%s as %s is not read: %v", subkey, form, err)
			}
		}
		key, err := Parse(binary)
		must(t, err)
		secret := []byte("a share\r\nwith any\nbytes \x00\xff")
		message, err := key.Encrypt(secret)
		must(t, err)
		if got := k.gpg(message, "--decrypt"); !bytes.Equal(got, secret) || bytes.Contains(message, secret) {
			t.Errorf("%s: %q decrypts to %q", subkey, message, got)
		}
	}
}

func TestUnusableGPGKeys(t *testing.T) {
	t.Parallel()
	k := newKeyring(t)
	good, revoked := k.generate("ed25519", "cv25519", "2020", "never"), k.generate("ed25519", "cv25519", "2020", "never")
	certificate, err := os.ReadFile(filepath.Join(k.home, "openpgp-revocs.d", revoked+".rev"))
	must(t, err)
	k.gpg(bytes.Replace(certificate, []byte(":-----BEGIN"), []byte("-----BEGIN"), 1), "--import")
	for _, c := range []struct{ name, args, want string }{
		{"expired", "--export " + k.generate("ed25519", "cv25519", "2020", "1y"), "cannot encrypt"},
		{"sign-only", "--export " + k.generate("ed25519", "", "2020", "never"), "cannot encrypt"},
		{"future", "--ignore-time-conflict --export " + k.generate("ed25519", "cv25519", "2090", "never"), "cannot encrypt"},
		{"revoked", "--export " + revoked, "key " + strings.ToLower(revoked) + " cannot encrypt"},
		{"private", "--export-secret-keys " + good, "private key"},
		{"private subkey", "--export-secret-subkeys " + good, "private key"},
		{"two keys", "--export " + good + " " + revoked, "several keys"},
		{"unknown name", "--export nobody", "empty"},
		{"message", "--trust-model=always --encrypt --recipient " + good, "not an OpenPGP public key"},
	} {
		for _, form := range []string{"--no-armor", "--armor"} {
			data := k.gpg(nil, strings.Fields(form+" "+c.args)...)
			wantRefused(t, c.name+" "+form, string(data), c.want)
			wantRefused(t, c.name+" "+form+" in base64", b64(data), c.want)
		}
	}
}
