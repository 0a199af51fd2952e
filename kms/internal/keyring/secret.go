package keyring

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"

	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/tink"

	"github.com/signet-kms/signet/client/mldsakey"
	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/keyring/libcrypto"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// secret is a decrypted private key, ready for use. A key of type hmac uses only the mac field.
// Every other key has exactly one of the fields ec, rsa, ed, mldsa and aead set. Key material is held
// through pointers to keep it out of fmt output; see redact.Secret.
type secret struct {
	redact.Secret
	sealed []byte // encrypted keyset that this secret came from; read-only

	ec   *ecdsa.PrivateKey
	rsa  *rsa.PrivateKey
	ed   *[ed25519.PrivateKeySize]byte
	aead tink.AEAD // cipher of a symmetric key; its output is nonce || ciphertext || tag

	native   libcrypto.Key   // copy of rsa in libcrypto; nil unless that is in use and the secret was cached
	nativeEC libcrypto.ECKey // the same for ec, if it is a P-256 key

	mldsa       mldsaSigner
	mldsaPublic *mldsakey.PublicKey // set together with mldsa

	// mac is the HMAC key. It is nil for key versions that earlier builds created without one.
	mac *macKey
}

// openedFrom reports whether the secret was decrypted from the key version's current ciphertext.
// The check keeps a cached secret from being used after that ciphertext is erased or replaced. A
// nil secret reports false.
func (x *secret) openedFrom(v *keystate.KeyVersion) bool {
	return x != nil && bytes.Equal(x.sealed, v.Sealed)
}

// openSecret decrypts v's private key and checks it against v.Type. It returns ErrDamaged or a
// barrier error.
func openSecret(b *barrier.Barrier, v *keystate.KeyVersion) (*secret, error) {
	main, side, err := openKeyset(b, v)
	if err != nil {
		return nil, err
	}
	x, err := fromKeyset(v.Type, main, side)
	if err != nil {
		return nil, err
	}
	x.sealed = v.Sealed
	return x, nil
}

// fromKeyset builds a secret from a keyset's main key and optional HMAC key. It returns ErrDamaged
// if the keys differ in form from what newKeyset creates for the key type.
func fromKeyset(t keystate.KeyType, main, side key.Key) (*secret, error) {
	if t == keystate.HMAC {
		if side != nil {
			return nil, ErrDamaged
		}
		mac, err := fromTinkMAC(main, MinKeySize, MaxKeySize)
		return &secret{mac: mac}, err
	}
	x, err := fromTink(t, main)
	if err != nil || side == nil {
		return x, err
	}
	x.mac, err = fromTinkMAC(side, sideKeySize, sideKeySize)
	return x, err
}

// belongsTo checks that the private key matches the entry's public key, so that the published key
// can verify every signature. A mismatch is ErrDamaged.
func (x *secret) belongsTo(e *entry) error {
	spki, err := x.spki()
	if err != nil || !bytes.Equal(spki, e.spki) {
		return ErrDamaged
	}
	return nil
}

// spki returns the public key as DER, or nil for symmetric keys.
func (x *secret) spki() ([]byte, error) {
	switch {
	case x.ec != nil:
		return x509.MarshalPKIXPublicKey(&x.ec.PublicKey)
	case x.rsa != nil:
		return x509.MarshalPKIXPublicKey(&x.rsa.PublicKey)
	case x.ed != nil:
		return x509.MarshalPKIXPublicKey(ed25519.PrivateKey(x.ed[:]).Public())
	case x.mldsa != nil:
		return x.mldsaPublic.SPKI(), nil
	}
	return nil, nil
}
