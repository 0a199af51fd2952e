package keyring

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/tink-crypto/tink-go/v2/kwp/subtle"

	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// Imported is an externally generated key, wrapped for import. The Ciphertext field holds:
//
//  1. An ephemeral AES-256 key, encrypted with RSA-OAEP (RFC 8017, section 7.1).
//  2. The key material, wrapped under that AES key with AES-KWP (RFC 5649).
//
// The key material is PKCS #8 DER (RFC 5958), or raw bytes for symmetric types.
type Imported struct {
	Wrapping   *keystate.KeyVersion // RSA key version that decrypts Ciphertext
	Ciphertext []byte
	Hash       string // OAEP hash: SHA1, SHA224, SHA256 (default), SHA384 or SHA512
	MinSize    int    // minimum HMAC key length in bytes; default MinKeySize
	KID        string // key ID to assign; if empty, it is chosen as for a generated key

	Fingerprint bool // whether to compute Generated.Fingerprint; applies only to HMAC keys

	// Completes is a version that has only a public key, or nil. If the imported key is its private
	// key, the result is sealed for that version instead of a new one, and has the same Public.
	Completes *keystate.KeyVersion
}

// MaxImported is the maximum length of Imported.Ciphertext in bytes. It allows 8 KiB of key
// material; an ML-DSA-87 key with its expanded form and public key needs 7.4 KiB.
const MaxImported = 512 + 8192 + 8

// WrapHashes returns the names of the supported OAEP hashes.
func WrapHashes() []string { return []string{"SHA1", "SHA224", "SHA256", "SHA384", "SHA512"} }

// wrapHash returns the named OAEP hash, or 0 if it is unknown.
func wrapHash(name string) crypto.Hash {
	switch name {
	case "", "SHA256":
		return crypto.SHA256
	case "SHA1":
		return crypto.SHA1 // SHA-1 is safe here, because OAEP does not need collision resistance
	case "SHA224":
		return crypto.SHA224
	case "SHA384":
		return crypto.SHA384
	case "SHA512":
		return crypto.SHA512
	}
	return 0
}

// CheckWrapHash returns ErrHash unless name is a supported OAEP hash.
func CheckWrapHash(name string) error {
	if wrapHash(name) == 0 {
		return ErrHash
	}
	return nil
}

// Import unwraps a key of type typ and seals it under the given mount, name and version number. It
// consumes p, the single-use authorization for the import. The public key is derived from the
// private key. The returned size is an HMAC key's length in bytes, and 0 for other types. The
// imported key is not added to the keyring's cache.
//
// Errors: pass.ErrRedeemed, pass.ErrWrongUse, ErrVersion, ErrKeyType, ErrHash, ErrSealed,
// ErrDamaged (for the wrapping key), ErrUnwrap, ErrImport.
func (k *Keyring) Import(p *pass.Pass, mount, name string, number uint32, typ keystate.KeyType, i *Imported) (g *Generated, size int, err error) {
	if err := p.Redeem(pass.Import, mount+"/"+name); err != nil {
		return nil, 0, err
	}
	if err := checkNew(mount, name, number, typ); err != nil {
		return nil, 0, err
	}
	if err := CheckWrapHash(i.Hash); err != nil {
		return nil, 0, err
	}
	s := k.session.Load()
	if s == nil {
		return nil, 0, ErrSealed
	}
	g, size, err = s.adoptImported(&keystate.KeyVersion{Mount: mount, Name: name, Number: number, Type: typ, KID: i.KID}, i)
	if errors.Is(err, barrier.ErrWiped) {
		return nil, 0, ErrSealed // the node was sealed while the key was being imported
	}
	return g, size, err
}

func (s *session) adoptImported(v *keystate.KeyVersion, i *Imported) (*Generated, int, error) {
	x, err := s.secret(i.Wrapping)
	if err != nil {
		return nil, 0, err
	}
	if x.rsa == nil {
		return nil, 0, ErrDamaged
	}
	plain, err := unwrap(x.rsaKey(), wrapHash(i.Hash), i.Ciphertext)
	if err != nil {
		return nil, 0, err
	}
	defer clear(plain)
	h, err := importedKeyset(v.Type, plain, max(i.MinSize, MinKeySize))
	if err != nil {
		return nil, 0, err
	}
	g, err := sealVersion(s.b, v, h)
	if err == nil && i.Completes != nil && bytes.Equal(g.Public, i.Completes.Public) {
		v.Number, v.KID = i.Completes.Number, i.Completes.KID
		g, err = sealVersion(s.b, v, h)
	}
	if err == nil && !v.Type.Asymmetric() {
		g.Doubt = doubtKey(v.Type, plain)
	}
	if err != nil || v.Type != keystate.HMAC {
		return g, 0, err
	}
	g.SecretSum = secretSum(plain)
	if i.Fingerprint {
		g.Fingerprint = secretFingerprint(plain)
	}
	return g, len(plain), nil
}

// secretFingerprint hashes an HMAC key with a prefix. HMAC replaces a long key with its hash, so anyone who knew the
// plain SHA-256 could compute valid MACs.
func secretFingerprint(secret []byte) []byte {
	sum := sha256.New()
	sum.Write([]byte("signet key fingerprint v1\x00"))
	sum.Write(secret)
	return sum.Sum(nil)
}

// secretSum is like secretFingerprint, but ignores final zero bytes. HMAC pads a key with them (RFC 2104, section 2).
func secretSum(secret []byte) []byte { return secretFingerprint(bytes.TrimRight(secret, "\x00")) }

// doubtKey returns a warning if the bytes of a symmetric key are text or an encoded key. They are not
// refused, because another system may use them just so. For an HMAC key a passphrase is usual.
func doubtKey(t keystate.KeyType, raw []byte) string {
	what, remedy := Mistaken(raw)
	if what == "" || what == PlainText && t == keystate.HMAC {
		return ""
	}
	return fmt.Sprintf("the key's %d bytes are %s, and were imported without decoding; "+
		"if your other systems don't use exactly these bytes as the key, %s, and import the key again",
		len(raw), what, remedy)
}

// unwrap decrypts imported key material. The caller must wipe the result. Every failure returns
// ErrUnwrap. If OAEP decryption fails, unwrap continues with a random AES key, so that OAEP and
// AES-KWP failures take the same code path and the same amount of work.
func unwrap(key rsaKey, hash crypto.Hash, ciphertext []byte) ([]byte, error) {
	size := key.Size()
	if len(ciphertext) < size || len(ciphertext) > MaxImported {
		return nil, ErrUnwrap
	}
	spare := make([]byte, 32)
	_, _ = rand.Read(spare) // never fails; crypto/rand crashes the process instead
	kek, err := key.Decrypt(nil, ciphertext[:size], &rsa.OAEPOptions{Hash: hash})
	defer func() { clear(kek); clear(spare) }()
	use := kek
	if err != nil || len(kek) != 32 {
		use = spare
	}
	cipher, err := subtle.NewKWP(use)
	if err != nil {
		return nil, ErrUnwrap
	}
	plain, err := cipher.Unwrap(ciphertext[size:])
	if err != nil || len(kek) != 32 {
		clear(plain)
		return nil, ErrUnwrap
	}
	return plain, nil
}
