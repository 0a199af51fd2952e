package keyring

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/state/keystate"
)

// NamedDigest returns the digest of the message that a signature of input vouches for, as "ALGORITHM:HEX". It uses
// SHA-256 if the key signs the whole message. The options must have passed CheckSign.
// Errors: ErrDigestLength, and ErrHash for HashNone.
func (o Options) NamedDigest(t keystate.KeyType, input []byte) (string, error) {
	if t.MLDSA() || t == keystate.Ed25519 && !o.Prehashed {
		return SHA256.named(SHA256.Sum(input)), nil
	}
	if err := o.Hash.CheckSum(); err != nil {
		return "", fmt.Errorf("%w, because an approval covers only digests of a known algorithm", err)
	}
	sum, err := o.digest(t, input)
	return o.Hash.named(sum), err
}

// ParseNamedDigest returns text in the form of NamedDigest, if a signature by a key of type t can have that digest. It
// ignores case, accepts names such as "sha256", and takes a digest without a name for SHA-256.
func ParseNamedDigest(t keystate.KeyType, text string) (digest string, ok bool) {
	name, digits, named := strings.Cut(strings.ToLower(strings.TrimSpace(text)), ":")
	if !named {
		name, digits = string(SHA256), name
	}
	h := Hash(name)
	if bits, short := strings.CutPrefix(name, "sha"); short && !h.known() {
		h = Hash("sha2-" + strings.TrimPrefix(bits, "-"))
	}
	sum, err := hex.DecodeString(digits)
	signable := h == SHA256 || t.RSA() || t.ECDSA() || t == keystate.Ed25519 && h == SHA512
	return h.named(sum), err == nil && signable && h.CheckSum() == nil && len(sum) == h.std().Size()
}

func (h Hash) named(sum []byte) string { return string(h.orDefault()) + ":" + hex.EncodeToString(sum) }
