package keyring

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"fmt"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// errNoContext keeps an empty context from selecting a key, as in Vault.
var errNoContext = fmt.Errorf("a derived key %w an empty context", ErrUnsupported)

// errConvergentAAD refuses what Vault would encrypt with a nonce that can repeat; see kms/transit/DESIGN.md.
var errConvergentAAD = fmt.Errorf("an imported version of a convergent key %w associated_data, because Vault's nonce would repeat; "+
	"put the value into the context, or rotate the key and rewrap", ErrUnsupported)

// Derived is a Use that works with the keys derived for one context. Each key is the output of
// HKDF-SHA256 (RFC 5869) over a version's key, with no salt and the context as info. That is Vault's
// "hkdf_sha256". The keyring doesn't cache derived keys, because callers choose any number of contexts.
// A Derived keeps its last two ciphers, so it isn't safe for concurrent use.
//
// The methods fail like those of Use, and with ErrUnsupported for an empty context or a key type
// without derivation.
type Derived struct {
	redact.Secret
	use        *Use
	context    []byte
	convergent bool

	encrypter, decrypter derivedCipher
}

// derivedCipher is the cipher that one version derives for a context.
type derivedCipher struct {
	version *keystate.KeyVersion
	aead    *randomNonce
}

// Derive returns u for the keys of a context. If convergent is set, nonces are computed from the
// plaintext, so that equal plaintexts give equal ciphertexts (Vault's convergent version 3).
func (u *Use) Derive(context []byte, convergent bool) *Derived {
	return &Derived{use: u, context: context, convergent: convergent}
}

// Encrypt is Use.Encrypt with the derived key.
func (d *Derived) Encrypt(v *keystate.KeyVersion, plaintext, aad []byte) ([]byte, error) {
	return d.encrypt(pass.Encrypt, v, plaintext, aad)
}

// Decrypt is Use.Decrypt with the derived key. Another context gives ErrCiphertext.
func (d *Derived) Decrypt(v *keystate.KeyVersion, ciphertext, aad []byte) ([]byte, error) {
	return d.decrypt(pass.Decrypt, v, ciphertext, aad)
}

// Rewrap is Use.Rewrap with the keys that both versions derive for the context.
func (d *Derived) Rewrap(from, to *keystate.KeyVersion, ciphertext, aad []byte) ([]byte, error) {
	plaintext, err := d.decrypt(pass.Rewrap, from, ciphertext, aad)
	if err != nil {
		return nil, err
	}
	defer clear(plaintext)
	return d.encrypt(pass.Rewrap, to, plaintext, aad)
}

func (d *Derived) encrypt(action pass.Action, v *keystate.KeyVersion, plaintext, aad []byte) ([]byte, error) {
	if d.convergent {
		return d.encryptConvergent(action, v, plaintext, aad)
	}

	aead, err := d.cipher(action, v, &d.encrypter)
	if err != nil {
		return nil, err
	}
	return aead.Encrypt(plaintext, aad)
}

func (d *Derived) encryptConvergent(action pass.Action, v *keystate.KeyVersion, plaintext, aad []byte) ([]byte, error) {
	size, nonceKeySize := symmetricBytes(v.Type), sha256.Size
	switch {
	case len(aad) != 0 && v.Imported:
		return nil, errConvergentAAD
	case len(aad) != 0:
		nonceKeySize = 2 * sha256.Size // the second key keeps these nonces apart from those without associated data
	}
	keys, err := d.cipherKeys(action, v, size+nonceKeySize)
	if err != nil {
		return nil, err
	}
	defer clear(keys)
	aead, err := newAEAD(v.Type, keys[:size])
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, keys[len(keys)-sha256.Size:])
	if len(aad) != 0 { // unlike in Vault, where a plaintext has one nonce for all associated data
		mac.Write(binary.BigEndian.AppendUint64(nil, uint64(len(aad))))
		mac.Write(aad)
	}
	mac.Write(plaintext)
	nonce := mac.Sum(make([]byte, 0, sha256.Size+len(plaintext)+aead.Overhead()))[:aead.NonceSize()]
	return aead.Seal(nonce, nonce, plaintext, aad), nil
}

func (d *Derived) decrypt(action pass.Action, v *keystate.KeyVersion, ciphertext, aad []byte) ([]byte, error) {
	aead, err := d.cipher(action, v, &d.decrypter)
	if err != nil {
		return nil, err
	}
	return (&secret{aead: aead}).decrypt(ciphertext, aad)
}

// cipher returns the cipher that v derives, and keeps it in last. Even a kept cipher needs the Use's permission.
func (d *Derived) cipher(action pass.Action, v *keystate.KeyVersion, last *derivedCipher) (*randomNonce, error) {
	if _, err := d.use.admit(action, v); err != nil {
		return nil, err
	}
	if last.version == v {
		return last.aead, nil
	}

	key, err := d.cipherKeys(action, v, symmetricBytes(v.Type))
	if err != nil {
		return nil, err
	}
	defer clear(key)
	aead, err := newAEAD(v.Type, key)
	if err != nil {
		return nil, err
	}

	*last = derivedCipher{version: v, aead: &randomNonce{aead: aead}}
	return last.aead, nil
}

// cipherKeys returns the first n bytes that v derives: the cipher's key, then the key for convergent
// nonces. The caller wipes them.
func (d *Derived) cipherKeys(action pass.Action, v *keystate.KeyVersion, n int) ([]byte, error) {
	x, err := d.parent(action, v, v.Type.AEAD(), "derived encryption keys")
	if err != nil {
		return nil, err
	}
	parent, ok := x.aead.(*parentCipher)
	if !ok {
		return nil, ErrDamaged
	}
	return hkdf.Expand(sha256.New, parent.extracted[:], string(d.context), n)
}

// parent returns the key to derive from. fits reports whether v's type suits the operation.
func (d *Derived) parent(action pass.Action, v *keystate.KeyVersion, fits bool, operation string) (*secret, error) {
	s, err := d.use.admit(action, v)
	switch {
	case err != nil:
		return nil, err
	case !fits:
		return nil, unsupported(v.Type, operation)
	case len(d.context) == 0:
		return nil, errNoContext
	}
	return d.use.secret(s, v)
}

// Sign is Use.Sign with the derived Ed25519 key. It also returns the 32 bytes of that key's public
// key.
func (d *Derived) Sign(v *keystate.KeyVersion, o Options, input []byte) (sig, public []byte, err error) {
	key, err := d.signingKey(pass.Sign, v)
	if err != nil {
		return nil, nil, err
	}
	defer clear(key)
	if err := o.CheckSign(v.Type); err != nil {
		return nil, nil, err
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return nil, nil, err
	}
	sig, err = key.Sign(nil, digest, o.ed25519())
	return sig, key.Public().(ed25519.PublicKey), err
}

// Verify is Use.Verify with the derived Ed25519 key. Unlike Use.Verify it needs the private key.
func (d *Derived) Verify(v *keystate.KeyVersion, o Options, input, sig []byte) (bool, error) {
	public, err := d.publicKey(v)
	if err != nil {
		return false, err
	}
	if err := o.Check(v.Type); err != nil {
		return false, err
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return false, err
	}
	return (&publicKey{ed: public}).verify(o, digest, sig), nil
}

// Public returns the derived Ed25519 public key as a DER SubjectPublicKeyInfo. The Use must permit
// pass.Verify.
func (d *Derived) Public(v *keystate.KeyVersion) ([]byte, error) {
	public, err := d.publicKey(v)
	if err != nil {
		return nil, err
	}
	return x509.MarshalPKIXPublicKey(public)
}

func (d *Derived) publicKey(v *keystate.KeyVersion) (ed25519.PublicKey, error) {
	key, err := d.signingKey(pass.Verify, v)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	return key.Public().(ed25519.PublicKey), nil // Public returns a copy
}

// signingKey returns the derived Ed25519 key, which the caller wipes. As in Vault, the input of HKDF
// is the version's seed followed by its public key, and the output is the new seed.
func (d *Derived) signingKey(action pass.Action, v *keystate.KeyVersion) (ed25519.PrivateKey, error) {
	x, err := d.parent(action, v, v.Type == keystate.Ed25519, "derived signing keys")
	if err != nil {
		return nil, err
	}
	seed, err := hkdf.Key(sha256.New, x.ed[:], nil, string(d.context), ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	defer clear(seed)
	return ed25519.NewKeyFromSeed(seed), nil
}
