//go:build libcrypto && cgo && linux

package libcrypto

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"runtime"
	"sync"

	"github.com/signet-kms/signet/client/redact"
)

// maxP256Signature is the greatest length of a P-256 signature in DER.
const maxP256Signature = 72

// p256Key implements ECKey. It reuses its contexts, because preparing one would cost a third of the time saved.
type p256Key struct {
	redact.Secret
	lib *library
	std *ecdsa.PrivateKey

	mu   sync.RWMutex     // read-locked during each signature
	idle chan p256Context // contexts that are not in use; nil after Close
}

// OpenEC returns nil unless the library is in use and k is a P-256 key. The key is copied into libcrypto only when it
// first signs. The caller must close the result, and must not modify k.
func OpenEC(k *ecdsa.PrivateKey) ECKey {
	l, err := loaded()
	if err != nil || k.Curve != elliptic.P256() {
		return nil
	}
	return l.openP256(k)
}

func (l *library) openP256(k *ecdsa.PrivateKey) *p256Key {
	return &p256Key{lib: l, std: k, idle: make(chan p256Context, runtime.GOMAXPROCS(0))}
}

func (k *p256Key) SignASN1(digest []byte) ([]byte, error) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if k.idle == nil || len(digest) == 0 {
		return ecdsa.SignASN1(rand.Reader, k.std, digest)
	}

	var ctx p256Context
	select {
	case ctx = <-k.idle:
	default:
		ctx = newP256Context(k.std)
		if ctx == (p256Context{}) {
			return nil, errSign
		}
		k.lib.keys.Add(1)
	}

	sig := make([]byte, maxP256Signature)
	n := ctx.sign(digest, sig)
	if n < 0 {
		k.discard(ctx)
		return nil, errSign
	}

	select {
	case k.idle <- ctx:
	default:
		k.discard(ctx)
	}
	return sig[:n], nil
}

func (k *p256Key) Close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	for len(k.idle) > 0 {
		k.discard(<-k.idle)
	}
	k.idle = nil
}

func (k *p256Key) discard(ctx p256Context) {
	ctx.free()
	k.lib.keys.Add(-1)
}
