package keyring

import (
	"fmt"
	"strconv"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Salt is an RSASSA-PSS salt length in bytes (RFC 8017, section 9.1) or one of the constants below.
// 0 and -1 mean the same as in crypto/rsa.
type Salt int

const (
	// SaltAuto signs with the longest possible salt and verifies any length.
	SaltAuto Salt = 0
	// SaltHash uses the hash's length, as JOSE requires (RFC 7518, section 3.5).
	SaltHash Salt = -1
	// SaltEmpty verifies only signatures without a salt. It does not sign.
	SaltEmpty Salt = -2
)

// ParseSalt parses "auto", "hash", "empty" or a number of bytes. An empty string means "auto". Any
// other input gives ErrSalt. Use Options.Check to validate the length against the key and hash.
func ParseSalt(s string) (Salt, error) {
	switch s {
	case "", "auto":
		return SaltAuto, nil
	case "hash":
		return SaltHash, nil
	case "empty":
		return SaltEmpty, nil
	}
	n, err := strconv.Atoi(s)
	if err != nil || n < int(SaltHash) {
		return 0, fmt.Errorf("%w %s: use auto, hash, empty or a number of bytes", ErrSalt, stateerr.Quote(s))
	}
	return Salt(n), nil
}

// Options configures signing and verification. The zero value means SHA-256; RSA then uses PSS with
// the longest salt, and ECDSA uses ASN.1 encoding.
//
// Fields that do not apply to the key type are ignored. PKCS1v15 and Salt apply only to RSA. JWS
// applies only to ECDSA. Ed25519 ignores Hash unless Prehashed is set. ML-DSA ignores Hash, and
// rejects Prehashed.
type Options struct {
	Hash      Hash
	Prehashed bool // the input is already hashed
	PKCS1v15  bool // use RSASSA-PKCS1-v1_5 padding instead of PSS
	Salt      Salt
	JWS       bool // encode ECDSA signatures as R || S (RFC 7518, section 3.4) instead of ASN.1
}

// Check validates the options for verification with key type t.
// Errors: ErrKeyType, ErrUnsupported, ErrHash, ErrHashNone, ErrPrehashedEd25519, ErrSalt.
func (o Options) Check(t keystate.KeyType) error {
	switch {
	case !t.Known():
		return unknownType(t)
	case !t.Signs():
		return unsupported(t, "signing")
	case t == keystate.Ed25519:
		if o.Prehashed && o.Hash.orDefault() != SHA512 {
			return ErrPrehashedEd25519
		}
		return nil
	case t.MLDSA():
		return o.checkMLDSA(t)
	case !o.Hash.known():
		return fmt.Errorf("%w %s", ErrHash, stateerr.Quote(string(o.Hash)))
	case o.Hash == HashNone && (!o.Prehashed || t.RSA() && !o.PKCS1v15):
		return ErrHashNone
	case t.RSA() && !o.PKCS1v15:
		return o.checkSalt(t)
	}
	return nil
}

// CheckSign is like Check but also rejects SHA-1, with ErrSHA1, and SaltEmpty, with ErrSalt.
func (o Options) CheckSign(t keystate.KeyType) error {
	if err := o.Check(t); err != nil {
		return err
	}
	if o.Hash == SHA1 && t != keystate.Ed25519 && !t.MLDSA() {
		return ErrSHA1
	}
	if o.Salt == SaltEmpty && t.RSA() && !o.PKCS1v15 {
		return fmt.Errorf("%w: salt_length=empty can be used only to verify; "+
			"for a deterministic signature use signature_algorithm=pkcs1v15", ErrSalt)
	}
	return nil
}

// checkSalt checks that the salt and hash fit in the encoded message (RFC 8017, section 9.1.1, step
// 3). All supported moduli are a whole number of bytes, so the message is as long as the modulus.
func (o Options) checkSalt(t keystate.KeyType) error {
	longest := rsaBits(t)/8 - o.Hash.std().Size() - 2
	if o.Salt < SaltEmpty || int(o.Salt) > longest {
		return fmt.Errorf("%w %d: for %s with %s, use auto, hash, or 1 to %d",
			ErrSalt, int(o.Salt), t, o.Hash.orDefault(), longest)
	}
	return nil
}

// digest returns the bytes to pass to the signature primitive, or ErrDigestLength. The options must
// have passed Check.
func (o Options) digest(t keystate.KeyType, input []byte) ([]byte, error) {
	switch {
	case t == keystate.Ed25519 && !o.Prehashed, t.MLDSA():
		return input, nil
	case !o.Prehashed:
		return o.Hash.Sum(input), nil
	case o.Hash != HashNone:
		if want := o.Hash.std().Size(); len(input) != want {
			return nil, fmt.Errorf("%w: it has %d bytes, but a %s digest has %d; "+
				"set hash_algorithm to the hash that produced the input",
				ErrDigestLength, len(input), o.Hash.orDefault(), want)
		}
		return input, nil
	case t.RSA():
		// PKCS #1 v1.5 padding takes at least 11 bytes of the modulus (RFC 8017, section 9.2). The
		// input must fit in the rest and must not be empty.
		if longest := rsaBits(t)/8 - 11; len(input) < 1 || len(input) > longest {
			return nil, fmt.Errorf("%w: it has %d bytes, but %s can sign only 1 to %d bytes without hashing",
				ErrDigestLength, len(input), t, longest)
		}
		return input, nil
	case !t.ECDSA():
		return nil, unsupported(t, "hash_algorithm=none")
	}
	// Accept only digest lengths, because ECDSA silently truncates longer input. If a caller passed
	// a whole message, the signature would be valid for every message with the same prefix.
	switch len(input) {
	case 28, 32, 48, 64:
		return input, nil
	}
	return nil, fmt.Errorf("%w: it has %d bytes, but a digest for %s must have 28, 32, 48, or 64",
		ErrDigestLength, len(input), t)
}

// Fits reports whether sig has the length and encoding of a signature by a key of type t.
func (o Options) Fits(t keystate.KeyType, sig []byte) bool {
	if t.ECDSA() && !o.JWS {
		_, err := rawFromDER(sig, scalarSize(curve(t)))
		return err == nil
	}
	return t.Signs() && len(sig) == algorithmOf(t).signatureBytes
}

func unknownType(t keystate.KeyType) error { return fmt.Errorf("%w %s", ErrKeyType, t) }

func unsupported(t keystate.KeyType, operation string) error {
	return fmt.Errorf("key type %s %w %s", t, ErrUnsupported, operation)
}
