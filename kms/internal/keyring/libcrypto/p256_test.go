//go:build libcrypto && cgo && linux

package libcrypto

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"sync"
	"testing"

	"github.com/signet-kms/signet/client/redact"
)

func openedP256(t *testing.T) (ECKey, *ecdsa.PrivateKey) {
	t.Helper()
	std, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}

	k := OpenEC(std)
	if k == nil {
		t.Fatal("libcrypto is not in use")
	}
	t.Cleanup(k.Close)
	return k, std
}

func TestP256SignsConcurrentlyAndDuringClose(t *testing.T) {
	before := LiveKeys()
	k, std := openedP256(t)
	signAllSizes := func() {
		for size := 1; size <= 65; size++ {
			digest := random(size)
			sig, err := k.SignASN1(digest)
			if err != nil {
				t.Errorf("digest of %d bytes: %v", size, err)
			} else if !ecdsa.VerifyASN1(&std.PublicKey, digest, sig) {
				t.Errorf("digest of %d bytes: the signature is invalid", size)
			}
		}
	}

	var signers sync.WaitGroup
	for range 8 {
		signers.Go(signAllSizes)
	}
	signAllSizes()
	k.Close()
	signAllSizes()
	signers.Wait()

	if left := LiveKeys() - before; left != 0 {
		t.Errorf("%d copies are still in libcrypto", left)
	}
}

func TestP256KeyIsRedacted(t *testing.T) {
	k, _ := openedP256(t)
	if got := fmt.Sprintf("%+v", k); got != redact.Text {
		t.Errorf("the key prints as %s", got)
	}
}

// Single signatures use Go's copy of the key while a batch copies it into libcrypto.
func TestP256LeavesGoKeyIntact(t *testing.T) {
	k, std := openedP256(t)
	shared, err := std.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	want := bytes.Clone(shared)

	if _, err := k.SignASN1(random(32)); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(shared, want) {
		t.Error("signing changed the scalar that crypto/ecdsa has cached")
	}
}
