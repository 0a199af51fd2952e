//go:build libcrypto && cgo && linux

package keyring

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

func TestOnlyP256BatchesUseLibcrypto(t *testing.T) {
	expect := liveKeys(t)
	k := New()
	k.Unseal(newBarrier(t))
	p256 := generated(t, k, "fast", 1, keystate.ECDSAP256)
	p384 := generated(t, k, "slow", 1, keystate.ECDSAP384)
	job := &fairshare.Job{Limiter: fairshare.New(1)}

	sign := func(v *keystate.KeyVersion) {
		use, err := k.Open(pass.Mint(pass.Sign, v.ID()), pass.Sign, v.ID())
		if err != nil {
			t.Fatal(err)
		}
		defer use.Close()
		use.ChargeTo(requestOfJob{job})

		for _, o := range []Options{{}, {JWS: true}, {Hash: SHA512}} {
			sig, err := use.Sign(v, o, []byte("hello"))
			if err != nil {
				t.Fatalf("%s with %+v: %v", v.Type, o, err)
			}
			if !verified(t, k, v, o, []byte("hello"), sig) {
				t.Errorf("%s with %+v: the signature is invalid", v.Type, o)
			}
		}
	}

	sign(p256)
	expect("single signatures", 0)

	if err := job.Continue(); err != nil {
		t.Fatal(err)
	}
	sign(p384)
	expect("a P-384 batch", 0)
	sign(p256)
	expect("a P-256 batch", 1)

	k.Seal()
	expect("sealed", 0)
}
