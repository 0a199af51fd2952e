package keyring

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// CheckJWE checks that key type t supports the JWE algorithms alg and enc. RSA keys use
// RSA-OAEP-256 with any supported content encryption. AES keys use "dir" (direct encryption) with
// AES-GCM of the same key length. Errors: ErrKeyType, ErrAlg.
func CheckJWE(t keystate.KeyType, alg jose.KeyAlg, enc jose.Enc) error {
	if err := checkKeyAlg(t, alg); err != nil {
		return err
	}

	otherCipher := alg == jose.Dir && enc != algorithmOf(t).jweEnc
	if !enc.Known() || otherCipher {
		return ErrAlg
	}
	return nil
}

// checkKeyAlg is CheckJWE without the content encryption.
func checkKeyAlg(t keystate.KeyType, alg jose.KeyAlg) error {
	if !t.Known() {
		return unknownType(t)
	}
	if alg == "" || alg != algorithmOf(t).jweAlg {
		return ErrAlg
	}
	return nil
}

// FitsJWE reports whether keys of type t support the JWE key management algorithm alg.
func FitsJWE(t keystate.KeyType, alg jose.KeyAlg) bool { return checkKeyAlg(t, alg) == nil }

// DecryptJWE decrypts a token with the given key version. The algorithm must come from the key's
// configuration, not from the token. Successful decryption authenticates the sender only with the
// "dir" algorithm, since anyone can encrypt to an RSA key.
//
// Errors: ErrClosed, pass.ErrWrongUse, ErrSealed, ErrKeyType, ErrDamaged, ErrAlg if the algorithm
// does not match the key type, and ErrJWE for any problem with the token.
func (u *Use) DecryptJWE(v *keystate.KeyVersion, alg jose.KeyAlg, e *jose.Encrypted) ([]byte, error) {
	release, err := u.acquireCPU(v)
	if err != nil {
		return nil, err
	}
	defer release()

	s, err := u.admit(pass.Decrypt, v)
	if err != nil {
		return nil, err
	}
	if err := checkKeyAlg(v.Type, alg); err != nil {
		return nil, err
	}
	if e.Header.Alg != alg || CheckJWE(v.Type, alg, e.Header.Enc) != nil {
		return nil, ErrJWE
	}
	x, err := u.secret(s, v)
	if err != nil {
		return nil, err
	}
	if x.rsa != nil {
		return decryptJWE(&oaep{key: x.rsaKey(), alg: alg, enc: e.Header.Enc}, e)
	}
	return x.decryptDir(e)
}

// decryptDir decrypts a JWE with alg "dir" (RFC 7518, section 5.3). It joins the IV, ciphertext and
// tag into the format that Use.Encrypt produces. The key's AEAD can then decrypt the result, with
// the JWE header as associated data.
func (x *secret) decryptDir(e *jose.Encrypted) ([]byte, error) {
	sealed := make([]byte, 0, len(e.IV)+len(e.Ciphertext)+len(e.Tag))
	sealed = append(append(append(sealed, e.IV...), e.Ciphertext...), e.Tag...)
	plaintext, err := x.decrypt(sealed, e.AAD)
	if err != nil {
		return nil, ErrJWE
	}
	return plaintext, nil
}

// decryptJWE uses go-jose to decrypt a token that package jose has validated. key is an
// *ecdsa.PrivateKey, the bytes of a key-wrapping key, or an *oaep. The only error is ErrJWE.
func decryptJWE(key any, e *jose.Encrypted) ([]byte, error) {
	if ec, ok := key.(*ecdsa.PrivateKey); ok && (e.Header.EPK == nil || e.Header.EPK.Crv != ec.Params().Name) {
		// The sender's ephemeral public key (EPK) must be on the same curve as our private key. Key
		// agreement with a point on another curve could leak that key (RFC 8725, section 2.5).
		return nil, ErrJWE
	}
	parsed, err := gojose.ParseEncryptedCompact(e.Compact,
		[]gojose.KeyAlgorithm{gojose.KeyAlgorithm(e.Header.Alg)}, []gojose.ContentEncryption{gojose.ContentEncryption(e.Header.Enc)})
	if err != nil {
		return nil, ErrJWE
	}
	plaintext, err := parsed.Decrypt(key)
	if err != nil {
		return nil, ErrJWE
	}
	if plaintext == nil {
		plaintext = []byte{}
	}
	return plaintext, nil
}

// oaep decrypts RSA-OAEP content keys for go-jose.
type oaep struct {
	redact.Secret
	key rsaKey
	alg jose.KeyAlg
	enc jose.Enc
}

// DecryptKey decrypts a JWE's content key. If decryption fails or yields a key of the wrong length,
// DecryptKey returns a random key instead of an error. Decrypting the content then fails, so an
// attacker cannot tell a bad key from altered content (RFC 7516, section 11.5).
func (o *oaep) DecryptKey(encrypted []byte, _ gojose.Header) ([]byte, error) {
	var h crypto.Hash
	switch o.alg {
	case jose.RSAOAEP256:
		h = crypto.SHA256
	case jose.RSAOAEP:
		h = crypto.SHA1
	default:
		return nil, ErrJWE
	}
	key := make([]byte, o.enc.KeySize())
	_, _ = rand.Read(key) // never fails; crypto/rand crashes the process instead
	if found, err := o.key.Decrypt(nil, encrypted, &rsa.OAEPOptions{Hash: h}); err == nil && len(found) == len(key) {
		copy(key, found)
		clear(found)
	}
	return key, nil
}
