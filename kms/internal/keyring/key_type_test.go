package keyring

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/algname"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// eachAlgorithm runs a subtest for each key type and its declaration.
func eachAlgorithm(t *testing.T, test func(t *testing.T, typ keystate.KeyType, a *algorithm)) {
	for _, typ := range keystate.KeyTypes() {
		t.Run(string(typ), func(t *testing.T) {
			a, ok := algorithms[typ]
			if !ok {
				t.Fatal("the type has no entry in algorithms")
			}
			test(t, typ, a)
		})
	}
}

func TestKeyTypesHaveEachPartOfAnAlgorithm(t *testing.T) {
	t.Parallel()
	for typ := range algorithms {
		if !typ.Known() {
			t.Errorf("%s has an algorithm, but no row in keystate's keyTypes", typ)
		}
	}

	eachAlgorithm(t, func(t *testing.T, typ keystate.KeyType, a *algorithm) {
		for _, part := range []struct {
			field       string
			set, needed bool
		}{
			{"parameters", a.parameters != nil, typ != keystate.HMAC},
			{"cost", a.cost != 0, true},
			{"keyBytes", a.keyBytes != 0, typ.AEAD()},
			{"newTinkKey", a.newTinkKey != nil, typ.AEAD()},
			{"newCipher", a.newCipher != nil, typ.AEAD()},
			{"curve", a.curve != nil, typ.ECDSA()},
			{"rsaBits", a.rsaBits != 0, typ.RSA()},
			{"mldsa", a.mldsa != "", typ.MLDSA()},
			{"oid", a.oid != nil, typ.MLDSA() || typ == keystate.Ed25519},
			{"signatureBytes", a.signatureBytes != 0, typ.Signs()},
			{"jws", len(a.jws) != 0, typ.Signs() || typ == keystate.HMAC},
			{"jweEnc", a.jweEnc != "", a.jweAlg == jose.Dir},
		} {
			if part.needed && !part.set {
				t.Errorf("the algorithm lacks %s", part.field)
			}
			if part.set && !part.needed {
				t.Errorf("%s doesn't apply to the type", part.field)
			}
		}
	})
}

// An entry that was copied from another type, and only partly changed, must not pass.
func TestKeyTypesShareNoIdentity(t *testing.T) {
	t.Parallel()
	eachAlgorithm(t, func(t *testing.T, typ keystate.KeyType, a *algorithm) {
		own, err := parameters(typ)
		if err != nil && typ != keystate.HMAC {
			t.Fatalf("parameters: %v", err)
		}
		if name, taken := unsupportedVaultTypes[a.backup.vault]; taken {
			t.Errorf("unsupportedVaultTypes gives the number %d to %s", a.backup.vault, name)
		}

		for otherType, other := range algorithms {
			if otherType == typ {
				continue
			}
			if theirs, err := parameters(otherType); err == nil && own != nil && own.Equal(theirs) {
				t.Errorf("%s has the same Tink parameters", otherType)
			}
			if a.jweEnc != "" && a.jweEnc == other.jweEnc {
				t.Errorf("%s has the same jweEnc", otherType)
			}

			sameInVault := a.backup.vault != noNumber && a.backup.vault == other.backup.vault
			sameInOpenBao := a.backup.openBao != noNumber && a.backup.openBao == other.backup.openBao
			if sameInVault || sameInOpenBao {
				t.Errorf("%s has the same backup number; use noNumber if a product lacks the type", otherType)
			}
		}
	})
}

func TestKeyTypesHaveTheirDeclaredCipher(t *testing.T) {
	t.Parallel()
	eachAlgorithm(t, func(t *testing.T, typ keystate.KeyType, a *algorithm) {
		if !typ.AEAD() {
			return
		}
		raw := randomBytes(a.keyBytes)
		aead, err := newAEAD(typ, raw)
		if err != nil {
			t.Fatal(err)
		}
		if aead.NonceSize() != typ.NonceSize() {
			t.Errorf("the cipher's nonces have %d bytes, but keystate declares %d", aead.NonceSize(), typ.NonceSize())
		}

		ciphertext, err := (&randomNonce{aead: aead}).Encrypt([]byte("x"), nil)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := independent(t, typ, raw).Decrypt(ciphertext, nil); err != nil {
			t.Errorf("newCipher isn't the cipher that the Tink parameters name: %v", err)
		}
	})
}

func TestKeyTypesHaveTheirDeclaredSignatureSize(t *testing.T) {
	t.Parallel()
	eachAlgorithm(t, func(t *testing.T, typ keystate.KeyType, a *algorithm) {
		if !typ.Signs() {
			return
		}
		w := shared(t)
		sig := signed(t, w.Keyring, w.version(typ), Options{JWS: true}, []byte("x"))
		if len(sig) != a.signatureBytes {
			t.Errorf("a signature has %d bytes, but signatureBytes is %d", len(sig), a.signatureBytes)
		}
	})
}

// The SDK can't import the declarations, so package algname has its own list of the types for each JOSE algorithm.
func TestKeyTypesAreAdvisedForTheirAlgs(t *testing.T) {
	t.Parallel()
	var choices []string
	for _, typ := range keystate.KeyTypes() {
		choices = append(choices, string(typ))
	}

	for _, alg := range jose.Algs() {
		fitting := slices.DeleteFunc(slices.Clone(choices), func(name string) bool {
			return CheckAlg(keystate.KeyType(name), alg) != nil
		})
		want := "Signet calls that " + strings.Join(fitting, " or ")
		if got := algname.Advice(string(alg), choices); got != want {
			t.Errorf("the advice for %s is %q, want %q", alg, got, want)
		}
	}
}

func TestKeyTypesForAlgs(t *testing.T) {
	t.Parallel()
	for alg, want := range map[jose.Alg]keystate.KeyType{
		jose.ES384:   keystate.ECDSAP384,
		jose.PS512:   keystate.RSA2048,
		jose.Ed25519: keystate.Ed25519,
		jose.HS256:   keystate.HMAC,
		jose.MLDSA65: keystate.MLDSA65,
	} {
		if got, _ := TypeFor(alg); got != want {
			t.Errorf("the type for %s is %q, want %s", alg, got, want)
		}
	}
	if _, err := TypeFor("none"); !errors.Is(err, ErrAlg) {
		t.Errorf("an unknown algorithm: got %v, want ErrAlg", err)
	}
}

func TestKeyTypesThatAreUnknownGetNoDefault(t *testing.T) {
	t.Parallel()
	const unknown = keystate.KeyType("aes256-unknown")
	raw := randomBytes(32)
	k := unsealed(t)
	relabeled := generated(t, k, "box", 1, keystate.AES256GCM)
	relabeled.Type = unknown
	derived := openedFor(t, k, pass.Encrypt, relabeled).Derive([]byte("context"), false)

	errorOf := func(_ any, err error) error { return err }
	for name, c := range map[string]struct{ got, want error }{
		"cipher":          {errorOf(newAEAD(unknown, raw)), ErrKeyType},
		"Tink parameters": {errorOf(parameters(unknown)), ErrKeyType},
		"Tink key":        {errorOf(symmetricKey(unknown, secretOf(raw))), ErrKeyType},
		"derived key":     {errorOf(derived.Encrypt(relabeled, nil, nil)), ErrUnsupported},
		"public key":      {errorOf(parsePublic(unknown, nil)), ErrDamaged},
		"digest":          {errorOf(Options{Hash: HashNone, Prehashed: true}.digest(unknown, raw)), ErrUnsupported},
		"JWE":             {CheckJWE(unknown, jose.Dir, jose.A256GCM), ErrKeyType},
		"backup number":   {errorOf((&vaultPolicy{Type: noNumber}).keyType()), ErrImport},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("%s: got %v, want %v", name, c.got, c.want)
		}
	}
}

// A signature with the wrong hash would verify in Signet, but nowhere else.
func TestKeyTypesSignWithTheHashOfTheirAlgs(t *testing.T) {
	t.Parallel()
	for _, alg := range jose.Algs() {
		want := alg.Hash()
		if want == 0 {
			continue // the algorithm signs the message itself
		}
		if got := JOSEOptions(alg).Hash.std(); got != want {
			t.Errorf("%s signs with %v, want %v", alg, got, want)
		}
	}
}
