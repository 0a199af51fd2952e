package keyring

import (
	"crypto/rsa"
	"errors"
	"reflect"
	"testing"
	"unsafe"

	"github.com/signet-kms/signet/kms/state/keystate"
)

// A fault during RSA signing must yield an error. A single wrong bit in one half of the CRT would
// produce a signature that reveals a factor of the modulus (Boneh, DeMillo and Lipton, 1997). The
// test corrupts an unexported field of crypto/rsa, because a corrupted input key would fail
// validation before signing.
func TestAFaultInRSAYieldsNoSignature(t *testing.T) {
	t.Parallel()
	w := shared(t)
	b := w.session.Load().b
	v := w.version(keystate.RSA2048)
	for _, part := range []string{"dP", "dQ"} {
		x, err := openSecret(b, v)
		if err != nil {
			t.Fatal(err)
		}
		for _, o := range []Options{{}, {PKCS1v15: true}} {
			if _, err := x.sign(o, hashed(SHA256, []byte("x"))); err != nil {
				t.Fatalf("without a fault: %v", err)
			}
		}
		exponent := hiddenBytes(t, &x.rsa.Precomputed, part)
		exponent[len(exponent)-1] ^= 2
		for _, o := range []Options{{}, {PKCS1v15: true}, {Hash: HashNone, Prehashed: true, PKCS1v15: true}} {
			if sig, err := x.sign(o, hashed(SHA256, []byte("x"))); !errors.Is(err, rsa.ErrDecryption) || len(sig) != 0 {
				t.Errorf("%s is faulty, and %+v gives %x, %v", part, o, sig, err)
			}
		}
	}
}

// hiddenBytes returns an unexported field of crypto/rsa's precomputed key.
func hiddenBytes(t testing.TB, p *rsa.PrecomputedValues, field string) []byte {
	t.Helper()
	prepared := reflect.ValueOf(p).Elem().FieldByName("fips")
	if !prepared.IsValid() || prepared.IsNil() {
		t.Fatal("crypto/rsa keeps its prepared key elsewhere by now: find it, this test matters")
	}
	f := prepared.Elem().FieldByName(field)
	if !f.IsValid() || f.Kind() != reflect.Slice {
		t.Fatalf("crypto/rsa has no %s any more: find it, this test matters", field)
	}
	return unsafe.Slice((*byte)(unsafe.Pointer(f.Pointer())), f.Len())
}
