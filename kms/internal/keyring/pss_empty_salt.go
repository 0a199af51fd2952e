package keyring

import (
	"bytes"
	"crypto/rsa"
	"math/big"
)

// hasEmptySalt reports whether sig, which crypto/rsa has accepted as a PSS signature of digest with
// some salt, has an empty one. crypto/rsa cannot demand that, because its length 0 means any length.
//
// The encoded message ends in Hash(eight zero bytes || digest || salt) and one more byte (RFC 8017,
// section 9.1.1, steps 5, 6 and 12). All inputs are public.
func hasEmptySalt(key *rsa.PublicKey, h Hash, digest, sig []byte) bool {
	s := new(big.Int).SetBytes(sig)
	encoded := s.Exp(s, big.NewInt(int64(key.E)), key.N).FillBytes(make([]byte, key.Size()))
	return bytes.HasSuffix(encoded[:len(encoded)-1], h.Sum(append(make([]byte, 8), digest...)))
}
