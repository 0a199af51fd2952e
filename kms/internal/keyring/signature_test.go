package keyring

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/asn1"
	"fmt"
	"math/big"
	"testing"

	circl "github.com/cloudflare/circl/sign/ed25519"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// stdHash duplicates Hash.std to stay independent of the code under test.
func stdHash(h Hash) crypto.Hash {
	return map[Hash]crypto.Hash{SHA224: crypto.SHA224, SHA256: crypto.SHA256, SHA384: crypto.SHA384, SHA512: crypto.SHA512,
		SHA3_224: crypto.SHA3_224, SHA3_256: crypto.SHA3_256, SHA3_384: crypto.SHA3_384, SHA3_512: crypto.SHA3_512,
		SHA1: crypto.SHA1}[h]
}

func hashed(h Hash, message []byte) []byte {
	w := stdHash(h).New()
	w.Write(message)
	return w.Sum(nil)
}

// inputFor returns the input to pass to Sign for a message, and the digest that ends up being
// signed. For Ed25519 without prehashing, both are the message itself.
func inputFor(typ keystate.KeyType, o Options, message []byte) (input, digest []byte) {
	switch {
	case typ == keystate.Ed25519 && !o.Prehashed:
		return message, message
	case o.Hash == HashNone:
		d := hashed(SHA256, message)
		return d, d
	case o.Prehashed:
		d := hashed(o.Hash, message)
		return d, d
	}
	return message, hashed(o.Hash, message)
}

// derOf returns an ECDSA signature in DER, converting it with encoding/asn1 if necessary.
func derOf(t testing.TB, o Options, sig []byte) []byte {
	t.Helper()
	if !o.JWS {
		return sig
	}
	n := len(sig) / 2
	der, err := asn1.Marshal(struct{ R, S *big.Int }{new(big.Int).SetBytes(sig[:n]), new(big.Int).SetBytes(sig[n:])})
	if err != nil {
		t.Fatal(err)
	}
	return der
}

// saltOf returns the salt length in bytes for o, per RFC 8017.
func saltOf(o Options, k *rsa.PublicKey) int {
	switch o.Salt {
	case SaltAuto:
		return k.Size() - hashes()[o.Hash] - 2
	case SaltHash:
		return hashes()[o.Hash]
	}
	return int(o.Salt)
}

// standard reports whether the standard library accepts the signature.
func standard(t testing.TB, public any, o Options, digest, sig []byte) bool {
	t.Helper()
	switch k := public.(type) {
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(k, digest, derOf(t, o, sig))
	case ed25519.PublicKey:
		if o.Prehashed {
			return ed25519.VerifyWithOptions(k, digest, sig, &ed25519.Options{Hash: crypto.SHA512}) == nil
		}
		return ed25519.Verify(k, digest, sig)
	case *rsa.PublicKey:
		if o.PKCS1v15 {
			return rsa.VerifyPKCS1v15(k, stdHash(o.Hash), digest, sig) == nil
		}
		return rsa.VerifyPSS(k, stdHash(o.Hash), digest, sig, &rsa.PSSOptions{SaltLength: saltOf(o, k)}) == nil
	}
	t.Fatalf("public key of type %T", public)
	return false
}

func TestSignatureOptionsVerifyInStdlibUnlessTampered(t *testing.T) {
	t.Parallel()
	w := shared(t)
	message := []byte("signed message")
	for _, typ := range signing() {
		v, public := w.version(typ), w.public(t, typ)
		for i, o := range combinations(typ) {
			if testtier.Quick() && i%5 != 0 && typ != keystate.Ed25519 {
				continue // in short mode, check only every fifth combination
			}
			t.Run(fmt.Sprintf("%s/%+v", typ, o), func(t *testing.T) {
				t.Parallel()
				input, digest := inputFor(typ, o, message)
				sig := signed(t, w.Keyring, v, o, input)
				if !standard(t, public, o, digest, sig) {
					t.Error("the standard library refuses it")
				}
				if !verified(t, w.Keyring, v, o, input, sig) {
					t.Error("Verify refuses it")
				}
				if verified(t, w.Keyring, v, o, flipped(input, 3), sig) {
					t.Error("another input passes")
				}
				for _, i := range []int{0, 1, len(sig) / 2, len(sig) - 1} {
					if verified(t, w.Keyring, v, o, input, flipped(sig, i)) {
						t.Errorf("a signature altered at %d passes", i)
					}
				}
				if typ.ECDSA() && o.JWS && len(sig) != map[keystate.KeyType]int{keystate.ECDSAP256: 64, keystate.ECDSAP384: 96, keystate.ECDSAP521: 132}[typ] {
					t.Errorf("R || S has %d bytes", len(sig))
				}
			})
		}
	}
}

// Ed25519ph signatures are checked against the circl library, because OpenSSL 3.0 and go-jose do
// not support them.
func TestEd25519phAgreesWithTwoImplementations(t *testing.T) {
	t.Parallel()
	w := shared(t)
	v := w.version(keystate.Ed25519)
	k := w.public(t, keystate.Ed25519).(ed25519.PublicKey)
	message := []byte("signed message")
	digest := hashed(SHA512, message)
	sig := signed(t, w.Keyring, v, Options{Hash: SHA512, Prehashed: true}, digest)
	if !circl.VerifyPh(circl.PublicKey(k), message, sig, "") {
		t.Error("circl refuses the signature of the message")
	}
	if err := ed25519.VerifyWithOptions(k, digest, sig, &ed25519.Options{Hash: crypto.SHA512}); err != nil {
		t.Error(err)
	}
	if ed25519.Verify(k, digest, sig) || verified(t, w.Keyring, v, Options{}, digest, sig) {
		t.Error("it passes as plain Ed25519 of the digest")
	}
}

func TestOtherOptionsDoNotVerify(t *testing.T) {
	t.Parallel()
	w := shared(t)
	message := []byte("signed message")
	for _, c := range []struct {
		typ        keystate.KeyType
		made, read Options
	}{
		{keystate.ECDSAP256, Options{}, Options{Hash: SHA384}},
		{keystate.ECDSAP256, Options{}, Options{Hash: SHA3_256}},
		{keystate.ECDSAP256, Options{}, Options{JWS: true}},
		{keystate.ECDSAP256, Options{JWS: true}, Options{}},
		{keystate.RSA2048, Options{}, Options{PKCS1v15: true}},
		{keystate.RSA2048, Options{PKCS1v15: true}, Options{}},
		{keystate.RSA2048, Options{}, Options{Salt: SaltHash}},
		{keystate.RSA2048, Options{Salt: SaltHash}, Options{Salt: 31}},
		{keystate.RSA2048, Options{PKCS1v15: true}, Options{PKCS1v15: true, Hash: SHA512}},
	} {
		sig := signed(t, w.Keyring, w.version(c.typ), c.made, message)
		if verified(t, w.Keyring, w.version(c.typ), c.read, message, sig) {
			t.Errorf("%s: made with %+v, passes with %+v", c.typ, c.made, c.read)
		}
	}
	// Empty Options default to SaltAuto, which accepts a signature with any salt length.
	sig := signed(t, w.Keyring, w.version(keystate.RSA2048), Options{Salt: 20}, message)
	if !verified(t, w.Keyring, w.version(keystate.RSA2048), Options{}, message, sig) {
		t.Error("salt_length=auto refuses a salt of 20 bytes")
	}
}

func TestOptionsWithoutMeaningForATypeAreIgnored(t *testing.T) {
	t.Parallel()
	w := shared(t)
	message := []byte("signed message")
	for _, c := range []struct {
		typ         keystate.KeyType
		said, plain Options
	}{
		{keystate.ECDSAP384, Options{PKCS1v15: true, Salt: 9999}, Options{}},
		{keystate.Ed25519, Options{PKCS1v15: true, Salt: 9999, Hash: SHA3_384, JWS: true}, Options{}},
		{keystate.Ed25519, Options{Hash: SHA1}, Options{}},
		{keystate.Ed25519, Options{Hash: HashNone}, Options{}},
		{keystate.RSA2048, Options{JWS: true}, Options{}},
		{keystate.RSA2048, Options{PKCS1v15: true, Salt: 9999}, Options{PKCS1v15: true}},
	} {
		sig := signed(t, w.Keyring, w.version(c.typ), c.said, message)
		if !verified(t, w.Keyring, w.version(c.typ), c.plain, message, sig) {
			t.Errorf("%s: %+v is not ignored", c.typ, c.said)
		}
	}
}

func TestUnhashedRSASignsDigestInfoOfTheCaller(t *testing.T) {
	t.Parallel()
	w := shared(t)
	digest := sha256.Sum256([]byte("signed message"))
	info := append([]byte{0x30, 0x31, 0x30, 0x0d, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, 0x01, 0x05, 0x00, 0x04, 0x20}, digest[:]...)
	sig := signed(t, w.Keyring, w.version(keystate.RSA2048), Options{Hash: HashNone, Prehashed: true, PKCS1v15: true}, info)
	if err := rsa.VerifyPKCS1v15(w.public(t, keystate.RSA2048).(*rsa.PublicKey), crypto.SHA256, digest[:], sig); err != nil {
		t.Error(err)
	}
}

// Signing the same input twice gives different signatures only with randomized algorithms.
func TestECDSAAndPSSAreRandomizedTheOthersAreNot(t *testing.T) {
	t.Parallel()
	w := shared(t)
	for _, c := range []struct {
		typ    keystate.KeyType
		o      Options
		random bool
	}{
		{keystate.ECDSAP256, Options{}, true}, {keystate.ECDSAP384, Options{}, true}, {keystate.ECDSAP521, Options{}, true},
		{keystate.RSA2048, Options{}, true}, {keystate.RSA2048, Options{PKCS1v15: true}, false}, {keystate.Ed25519, Options{}, false},
	} {
		one := signed(t, w.Keyring, w.version(c.typ), c.o, []byte("input"))
		two := signed(t, w.Keyring, w.version(c.typ), c.o, []byte("input"))
		if (string(one) != string(two)) != c.random {
			t.Errorf("%s %+v: randomized should be %v", c.typ, c.o, c.random)
		}
	}
}
