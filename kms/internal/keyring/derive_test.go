package keyring

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// transitVectors holds throwaway keys exported from Vault, and Vault's results with them.
type transitVectors struct {
	Context, Plaintext []byte
	AAD                []byte `json:"associated_data"`
	Ciphers            []struct {
		Type            keystate.KeyType
		Convergent      bool
		Key, Ciphertext []byte
		WithAAD         []byte `json:"with_associated_data"`
	}
	Ed25519 struct {
		Key, Signature []byte
		Public         []byte `json:"public_key"`
	}
	RSA struct{ PKCS1, Ciphertext, PKCS1v15 []byte }
}

func readTransitVectors(t *testing.T) (out transitVectors) {
	t.Helper()
	text, err := os.ReadFile("testdata/vault_transit.json")
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(text, &out); err != nil || len(out.Ciphers) != 6 {
		t.Fatalf("%d ciphers, %v", len(out.Ciphers), err)
	}
	return out
}

func openedFor(t *testing.T, k *Keyring, action pass.Action, v *keystate.KeyVersion) *Use {
	t.Helper()
	u, err := k.Open(pass.Mint(action, v.ID()), action, v.ID())
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func TestDerivedCiphersMatchVault(t *testing.T) {
	t.Parallel()
	w, vault := newVectorKeyring(t), readTransitVectors(t)
	for _, c := range vault.Ciphers {
		key, err := importSymmetric(c.Type, c.Key, 0)
		if err != nil {
			t.Fatal(err)
		}
		v, err := w.sealedVersion(c.Type, key)
		if err != nil {
			t.Fatal(err)
		}
		encrypter := openedFor(t, w.Keyring, pass.Encrypt, v).Derive(vault.Context, c.Convergent)
		decrypter := openedFor(t, w.Keyring, pass.Decrypt, v).Derive(vault.Context, c.Convergent)
		for _, one := range []struct{ aad, theirs []byte }{{nil, c.Ciphertext}, {vault.AAD, c.WithAAD}} {
			ours, err := encrypter.Encrypt(v, vault.Plaintext, one.aad)
			if err != nil || bytes.Equal(ours, one.theirs) != (c.Convergent && one.aad == nil) {
				t.Errorf("%s, convergent %t: got %x, Vault has %x: %v", c.Type, c.Convergent, ours, one.theirs, err)
			}
			for _, ciphertext := range [][]byte{ours, one.theirs} {
				if plain, err := decrypter.Decrypt(v, ciphertext, one.aad); err != nil || !bytes.Equal(plain, vault.Plaintext) {
					t.Errorf("%s, convergent %t: decrypted %q, %v", c.Type, c.Convergent, plain, err)
				}
			}
		}
	}
}

// A convergent nonce repeats only for the same input, associated data included.
func TestConvergentNonceIsNeverReused(t *testing.T) {
	t.Parallel()
	w := newVectorKeyring(t)
	key, err := importSymmetric(keystate.AES256GCM, []byte("0123456789abcdef0123456789abcdef"), 0)
	if err != nil {
		t.Fatal(err)
	}
	v, err := w.sealedVersion(keystate.AES256GCM, key)
	if err != nil {
		t.Fatal(err)
	}
	d := openedFor(t, w.Keyring, pass.Encrypt, v).Derive([]byte("context"), true)
	nonces := map[string]bool{}
	for _, in := range [][2]string{{"ab", ""}, {"ab", "a"}, {"ab", "b"}, {"b", "aa"}, {"\x00\x00\x00\x00\x00\x00\x00\x01aab", ""}} {
		first, err := d.Encrypt(v, []byte(in[0]), []byte(in[1]))
		again, _ := d.Encrypt(v, []byte(in[0]), []byte(in[1]))
		if err != nil || !bytes.Equal(first, again) || nonces[string(first[:12])] {
			t.Fatalf("%q: %x, then %x: %v", in, first, again, err)
		}
		nonces[string(first[:12])] = true
	}
	v.Imported = true
	if _, err := d.Encrypt(v, nil, []byte("a")); !errors.Is(err, ErrUnsupported) {
		t.Errorf("associated data with a version from Vault: %v", err)
	}
}

func TestDerivedSignaturesMatchVault(t *testing.T) {
	t.Parallel()
	w, vault := newVectorKeyring(t), readTransitVectors(t)
	v, err := w.edVersion(vault.Ed25519.Key[:ed25519.SeedSize])
	if err != nil {
		t.Fatal(err)
	}
	sig, public, err := openedFor(t, w.Keyring, pass.Sign, v).Derive(vault.Context, false).Sign(v, Options{}, vault.Plaintext)
	if err != nil || !bytes.Equal(sig, vault.Ed25519.Signature) || !bytes.Equal(public, vault.Ed25519.Public) {
		t.Errorf("signature %x, public key %x, %v", sig, public, err)
	}
	u := openedFor(t, w.Keyring, pass.Verify, v)
	if spki, err := u.Derive(vault.Context, false).Public(v); err != nil || !bytes.HasSuffix(spki, vault.Ed25519.Public) {
		t.Errorf("public key %x, %v", spki, err)
	}
	for context, want := range map[string]bool{string(vault.Context): true, "other": false} {
		if valid, err := u.Derive([]byte(context), false).Verify(v, Options{}, vault.Plaintext, sig); err != nil || valid != want {
			t.Errorf("context %s: %t, %v", context, valid, err)
		}
	}
}

func TestOAEPMatchesVault(t *testing.T) {
	t.Parallel()
	w, vault := newVectorKeyring(t), readTransitVectors(t)
	private, err := x509.ParsePKCS1PrivateKey(vault.RSA.PKCS1)
	if err != nil {
		t.Fatal(err)
	}
	v, err := w.rsaVersion(t, &secretJWK{
		N: encode(private.N.Bytes()), D: encode(private.D.Bytes()), P: encode(private.Primes[0].Bytes()), Q: encode(private.Primes[1].Bytes()),
	})
	if err != nil {
		t.Fatal(err)
	}
	decrypter := openedFor(t, w.Keyring, pass.Decrypt, v)
	if plain, err := decrypter.Decrypt(v, vault.RSA.Ciphertext, nil); err != nil || !bytes.Equal(plain, vault.Plaintext) {
		t.Errorf("decrypted %q, %v", plain, err)
	}
	publicOnly := *v
	publicOnly.Sealed = nil
	encrypter := openedFor(t, w.Keyring, pass.Encrypt, v)
	var ours []byte
	for len(ours) == 0 || ours[0] != 0 { // one in about 200 ciphertexts starts with a zero
		if ours, err = encrypter.Encrypt(&publicOnly, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	if plain, err := decrypter.Decrypt(v, ours, nil); err != nil || plain == nil || len(plain) != 0 {
		t.Errorf("an empty plaintext came back as %#v, %v", plain, err)
	}
	for name, bad := range map[string][]byte{
		"PKCS #1 v1.5": vault.RSA.PKCS1v15, "altered": flipped(ours, 9), "empty": nil, "above the modulus": bytes.Repeat([]byte{0xff}, 256),
		"without its leading zero": ours[1:], "with another zero": append([]byte{0}, ours...),
	} {
		if _, err := decrypter.Decrypt(v, bad, nil); err != ErrCiphertext {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, long := encrypter.Encrypt(v, make([]byte, 191), nil)
	_, encryptAAD := encrypter.Encrypt(v, nil, vault.AAD)
	_, decryptAAD := decrypter.Decrypt(v, ours, vault.AAD)
	for i, err := range []error{long, encryptAAD, decryptAAD} {
		if !errors.Is(err, ErrUnsupported) {
			t.Errorf("refusal %d: %v", i, err)
		}
	}
}

func TestDerivedUseKeepsTheRulesOfItsUse(t *testing.T) {
	t.Parallel()
	k, context := unsealed(t), []byte("a")
	box, ed := generated(t, k, "box", 1, keystate.AES256GCM), generated(t, k, "ed", 1, keystate.Ed25519)
	u := openedFor(t, k, pass.Encrypt, box)
	second := func(_ []byte, err error) error { return err }
	for name, c := range map[string]struct{ got, want error }{
		"decrypt with a pass to encrypt": {second(u.Derive(context, false).Decrypt(box, nil, nil)), pass.ErrWrongUse},
		"rewrap with a pass to encrypt":  {second(u.Derive(context, false).Rewrap(box, box, nil, nil)), pass.ErrWrongUse},
		"another key":                    {second(u.Derive(context, false).Encrypt(ed, nil, nil)), pass.ErrWrongUse},
		"no context":                     {second(u.Derive(nil, false).Encrypt(box, nil, nil)), ErrUnsupported},
		"encrypt with ed25519":           {second(openedFor(t, k, pass.Encrypt, ed).Derive(context, false).Encrypt(ed, nil, nil)), ErrUnsupported},
		"public key of a cipher":         {second(openedFor(t, k, pass.Verify, box).Derive(context, false).Public(box)), ErrUnsupported},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("%s: %v", name, c.got)
		}
	}
	x, err := k.session.Load().secret(box)
	if err != nil {
		t.Fatal(err)
	}
	for _, holder := range []any{x.aead, u.Derive(context, false), &randomNonce{}} {
		if got := fmt.Sprintf("%+v", holder); got != redact.Text {
			t.Errorf("%T is not redacted", holder)
		}
	}
}
