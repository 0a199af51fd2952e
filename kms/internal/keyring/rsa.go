package keyring

import (
	"crypto"

	"github.com/signet-kms/signet/kms/internal/keyring/libcrypto"
)

// rsaKey performs RSA private operations. It is an *rsa.PrivateKey or a libcrypto.Key.
type rsaKey interface {
	crypto.Signer
	crypto.Decrypter
	Size() int
}

// rsaKey returns the faster form of the secret's RSA key.
func (x *secret) rsaKey() rsaKey {
	if x.native != nil {
		return x.native
	}
	return x.rsa
}

// openNative copies an RSA or P-256 key into libcrypto, if that is in use. The garbage collector does not free
// the copy, so only a cache entry may own one.
func (x *secret) openNative() {
	if x.rsa != nil {
		x.native = libcrypto.Open(x.rsa)
	}
	if x.ec != nil {
		x.nativeEC = libcrypto.OpenEC(x.ec)
	}
}

// closeNative wipes libcrypto's copy of the key, if there is one. The secret, which may be nil, stays
// usable for the requests that still hold it.
func (x *secret) closeNative() {
	if x != nil && x.native != nil {
		x.native.Close()
	}
	if x != nil && x.nativeEC != nil {
		x.nativeEC.Close()
	}
}
