package keyring

import (
	"crypto/rsa"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// OpenSSL verifies our signatures for every key type and option. The exception is Ed25519ph, which
// OpenSSL lacks before 3.2; see TestEd25519phAgreesWithTwoImplementations.
func TestEveryCombinationVerifiesInOpenSSL(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "runs openssl about 600 times")
	tool, err := exec.LookPath("openssl")
	if err != nil {
		t.Skip("openssl is not installed")
	}
	w := shared(t)
	message := []byte("signed message")
	for _, typ := range signing() {
		t.Run(string(typ), func(t *testing.T) {
			t.Parallel()
			v, dir := w.version(typ), t.TempDir()
			file := func(name string, b []byte) string {
				path := filepath.Join(dir, name)
				if err := os.WriteFile(path, b, 0o600); err != nil {
					t.Fatal(err)
				}
				return path
			}
			public := file("public.pem", pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: v.Public}))
			for _, o := range combinations(typ) {
				if typ == keystate.Ed25519 && o.Prehashed {
					continue
				}
				t.Run(fmt.Sprintf("%+v", o), func(t *testing.T) {
					input, _ := inputFor(typ, o, message)
					sig := signed(t, w.Keyring, v, o, input)
					if typ.ECDSA() {
						sig = derOf(t, o, sig)
					}
					for i, input := range [][]byte{input, flipped(input, 3)} {
						args := opensslVerify(typ, o, w.public(t, typ), public, file("sig", sig), file("input", input))
						out, err := exec.Command(tool, args...).CombinedOutput()
						if (err == nil) != (i == 0) {
							t.Errorf("openssl %s (tampered: %v): %v: %s", strings.Join(args, " "), i == 1, err, out)
						}
					}
				})
			}
		})
	}
}

// opensslVerify returns the openssl arguments to verify a signature. It uses "openssl pkeyutl" for
// prehashed input and for Ed25519, and "openssl dgst" otherwise.
func opensslVerify(typ keystate.KeyType, o Options, k any, public, sig, input string) []string {
	digest := strings.Replace(string(o.Hash), "sha2-", "sha", 1)
	opt, args := "-sigopt", []string{"dgst", "-" + digest, "-verify", public, "-signature", sig}
	if o.Prehashed || typ == keystate.Ed25519 {
		opt, args = "-pkeyopt", []string{"pkeyutl", "-verify", "-pubin", "-inkey", public, "-sigfile", sig, "-in"}
		args = append(args, input)
		if typ == keystate.Ed25519 {
			return append(args, "-rawin")
		}
		if o.Hash != HashNone {
			args = append(args, opt, "digest:"+digest)
		}
	}
	if k, ok := k.(*rsa.PublicKey); ok {
		if o.PKCS1v15 {
			args = append(args, opt, "rsa_padding_mode:pkcs1")
		} else {
			args = append(args, opt, "rsa_padding_mode:pss", opt, fmt.Sprint("rsa_pss_saltlen:", saltOf(o, k)))
		}
	}
	if args[0] == "dgst" {
		args = append(args, input)
	}
	return args
}
