package keyring

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/tink-crypto/tink-go/v2/keyset"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// Generated is a new key version in its stored form. It contains no plaintext secrets.
type Generated struct {
	Public []byte // public key as a DER SubjectPublicKeyInfo; nil for symmetric keys
	Sealed []byte // private key, encrypted by the barrier
	KID    string // key ID: the RFC 7638 thumbprint, or 16 random bytes in base64url for a symmetric key

	Fingerprint []byte // hash of an imported HMAC key; set only if Imported.Fingerprint requested it
	SecretSum   []byte // keystate.KeyVersion.SecretSum of an imported HMAC key
	Doubt       string // a warning if the bytes of an imported symmetric key do not look like a key
}

// Generate uses up the single-use pass p and creates a key of type typ. The key is encrypted so
// that it decrypts only under the given mount, name and version number. For an HMAC key, size is
// the length in bytes, or 0 for DefaultKeySize. For other types, size must be 0.
//
// Generating an RSA-4096 key takes seconds of CPU but blocks no other operation. New keys are not
// cached, so a version that is never committed leaves no trace.
//
// Errors: pass.ErrRedeemed, pass.ErrWrongUse, ErrVersion, ErrKeyType, ErrKeySize, ErrSealed,
// ErrDamaged.
func (k *Keyring) Generate(p *pass.Pass, mount, name string, number uint32, typ keystate.KeyType, size int) (*Generated, error) {
	if err := p.Redeem(pass.Generate, mount+"/"+name); err != nil {
		return nil, err
	}
	if err := checkNew(mount, name, number, typ); err != nil {
		return nil, err
	}
	size, err := CheckKeySize(typ, size)
	if err != nil {
		return nil, err
	}
	s := k.session.Load()
	if s == nil {
		return nil, ErrSealed
	}
	g, err := generate(s.b, &keystate.KeyVersion{Mount: mount, Name: name, Number: number, Type: typ}, size)
	if errors.Is(err, barrier.ErrWiped) {
		return nil, ErrSealed // the node was sealed while the key was being generated
	}
	return g, err
}

// checkNew validates the mount, name, number and type of a new key version. It returns ErrVersion
// or ErrKeyType.
func checkNew(mount, name string, number uint32, typ keystate.KeyType) error {
	// A key's id is mount + "/" + name, so a slash in the mount would make ids ambiguous.
	if mount == "" || strings.Contains(mount, "/") || name == "" || number == 0 {
		return ErrVersion
	}
	if !typ.Known() {
		return unknownType(typ)
	}
	return nil
}

// generate creates key material of type v.Type and encrypts it as key version v.
func generate(b *barrier.Barrier, v *keystate.KeyVersion, size int) (*Generated, error) {
	h, err := newKeyset(v.Type, size)
	if err != nil {
		return nil, fmt.Errorf("can't generate a key of type %s", v.Type)
	}
	return sealVersion(b, v, h)
}

// sealVersion encrypts a keyset for the given key version, keeping v.KID if it is set. It derives
// the public key from a freshly decrypted copy, so the published key is certain to match the stored
// private key.
func sealVersion(b *barrier.Barrier, v *keystate.KeyVersion, h *keyset.Handle) (*Generated, error) {
	var err error
	if v.Sealed, err = sealKeyset(b, v, h); err != nil {
		return nil, err
	}
	if v.Type.Asymmetric() {
		x, err := openSecret(b, v)
		if err != nil {
			return nil, err
		}
		if v.Public, err = x.spki(); err != nil {
			return nil, ErrDamaged
		}
	}
	if v.KID == "" {
		if v.KID, err = kid(v); err != nil {
			return nil, err
		}
	}
	if err := record(b, v, h); err != nil {
		return nil, err
	}
	return &Generated{Public: v.Public, Sealed: v.Sealed, KID: v.KID}, nil
}

// kid returns the key ID for a new version, or ErrDamaged.
func kid(v *keystate.KeyVersion) (string, error) {
	public, err := parsePublic(v.Type, v.Public)
	if err != nil {
		return "", err
	}
	if public != nil {
		name, err := jose.Thumbprint(v.Public)
		if err != nil {
			return "", ErrDamaged
		}
		return name, nil
	}
	var random [16]byte
	_, _ = rand.Read(random[:]) // never fails; crypto/rand crashes the process instead
	return encode(random[:]), nil
}
