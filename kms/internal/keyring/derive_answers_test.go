package keyring

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"testing"

	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// derivedAnswer is what a derived key produces, in hex. The parent key has the bytes 0, 1, 2, and so on, the context
// is "context", and the input is "plaintext".
//
// For a cipher with a key of n bytes, let k be n+64 bytes of HKDF-SHA256 of the parent, with no salt and the context
// as info. The cipher's key is k[:n], and each answer is nonce || ciphertext || tag.
type derivedAnswer struct {
	keyBytes int

	// convergent has no associated data. Its nonce is the start of HMAC-SHA256(k[n:n+32], input).
	convergent string
	// withAAD has the associated data "associated". Its nonce is the start of
	// HMAC-SHA256(k[n+32:], the length of the data in 8 big-endian bytes || the data || input).
	withAAD string

	// signature is made by the key that Derived.signingKey describes.
	signature string
}

// derivedAnswers were computed with Python's cryptography package. Users' data depends on them, so never change one,
// and never compute a new one with Signet's own code.
func derivedAnswers() map[keystate.KeyType]derivedAnswer {
	return map[keystate.KeyType]derivedAnswer{
		keystate.AES256GCM: {
			keyBytes:   32,
			convergent: "fc28e7df2e4f4079c61a3a8eec785e28781b3cac2a96e560b3261fb0887d92fd4c505a9659",
			withAAD:    "92fe13c349722d71047eff2742cfdfc019227f517ac3aa7ec050891bad9fa6f97966b150b2",
		},
		keystate.AES128GCM: {
			keyBytes:   16,
			convergent: "ce3e7bcd993ab396af4e39990e6f1ab885a3e1658b173ff4bc4b9a1f722ba024315ecafef6",
			withAAD:    "b70a3b35a21f957eb89f0f686c7ee24a234042ae27ac4ca19abfc2745368a629c850a2b962",
		},
		keystate.ChaCha20: {
			keyBytes:   32,
			convergent: "fc28e7df2e4f4079c61a3a8e9f5713973205e49e88e0eaa987dcf0d5db77f475ece702dfbc",
			withAAD:    "92fe13c349722d71047eff276fe08a4b6d7bc56d33d52e7a15a08ee6b973df237229ce48c2",
		},
		keystate.XChaCha20: {
			keyBytes: 32,
			convergent: "fc28e7df2e4f4079c61a3a8e7ddf42b860d03aaf02814e63" +
				"c6a489997e3b716d28591292491f559cb42bc86aef27d1f48e",
			withAAD: "92fe13c349722d71047eff2711b99f9061b91552fd1fc50a" +
				"19b1addbdf1ddd19721b8f87d55c33e48258f2eed48c061619",
		},
		keystate.Ed25519: {
			keyBytes: ed25519.SeedSize,
			signature: "ac797ff1f0f4d45d926b18c1b9fd7bf95e9baf9bdd2bb74bc096e7d194a67bd0" +
				"8402dbb1bc2ecf995753617fa96eace2cc912bc1b3c931592cd0966ed549bb07",
		},
	}
}

func TestKeyTypesDeriveTheKnownAnswers(t *testing.T) {
	t.Parallel()
	for _, typ := range keystate.KeyTypes() {
		if !typ.Derives() {
			continue
		}
		t.Run(string(typ), func(t *testing.T) {
			answer, ok := derivedAnswers()[typ]
			if !ok {
				t.Fatal("the type has no known answer; compute one with another library, and add it to derivedAnswers")
			}

			parent := make([]byte, answer.keyBytes)
			for i := range parent {
				parent[i] = byte(i)
			}
			if typ.AEAD() {
				checkDerivedCipher(t, typ, parent, answer)
			} else {
				checkDerivedSignature(t, typ, parent, answer)
			}
		})
	}
}

func checkDerivedCipher(t *testing.T, typ keystate.KeyType, parent []byte, answer derivedAnswer) {
	context := []byte("context")
	plaintext := []byte("plaintext")
	w := newVectorKeyring(t)
	key, err := importSymmetric(typ, parent, 0)
	if err != nil {
		t.Fatal(err)
	}
	v, err := w.sealedVersion(typ, key)
	if err != nil {
		t.Fatal(err)
	}
	encrypter := openedFor(t, w.Keyring, pass.Encrypt, v).Derive(context, true)
	decrypter := openedFor(t, w.Keyring, pass.Decrypt, v).Derive(context, false)

	for aad, want := range map[string]string{"": answer.convergent, "associated": answer.withAAD} {
		got, err := encrypter.Encrypt(v, plaintext, []byte(aad))
		if err != nil {
			t.Fatal(err)
		}
		if hex.EncodeToString(got) != want {
			t.Errorf("with the associated data %q, the ciphertext is %x, want %s", aad, got, want)
		}

		opened, err := decrypter.Decrypt(v, fromHex(t, want), []byte(aad))
		if err != nil {
			t.Fatalf("with the associated data %q, the known answer doesn't decrypt: %v", aad, err)
		}
		if !bytes.Equal(opened, plaintext) {
			t.Errorf("with the associated data %q, the plaintext is %q, want %q", aad, opened, plaintext)
		}
	}
}

func checkDerivedSignature(t *testing.T, typ keystate.KeyType, seed []byte, answer derivedAnswer) {
	if typ != keystate.Ed25519 {
		t.Fatal("this test can't make a parent key of the type")
	}
	w := newVectorKeyring(t)
	v, err := w.edVersion(seed)
	if err != nil {
		t.Fatal(err)
	}

	signer := openedFor(t, w.Keyring, pass.Sign, v).Derive([]byte("context"), false)
	got, _, err := signer.Sign(v, Options{}, []byte("plaintext"))
	if err != nil {
		t.Fatal(err)
	}
	if hex.EncodeToString(got) != answer.signature {
		t.Errorf("the signature is %x, want %s", got, answer.signature)
	}
}
