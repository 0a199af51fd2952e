package jose

import "encoding/hex"

// SmallOrder reports whether a 32-byte Ed25519 public key encodes, canonically or not, one of the
// curve's eight points of small order. Anyone can forge signatures for such a key.
func SmallOrder(key []byte) bool {
	if len(key) != 32 {
		return false
	}
	y := [32]byte(key)
	y[31] &= 0x7f // the key encodes a point's y coordinate, with the sign of x in the top bit; keep only y
	for _, small := range [...]string{
		"0000000000000000000000000000000000000000000000000000000000000000", // points of order 4
		"0100000000000000000000000000000000000000000000000000000000000000", // the identity point
		"26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05", // points of order 8
		"c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a", // points of order 8
		"ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", // y = p-1 (p = 2^255-19), the point of order 2
		"edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", // y = p, a non-canonical encoding of 0
		"eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f", // y = p+1, a non-canonical encoding of 1
	} {
		if hex.EncodeToString(y[:]) == small {
			return true
		}
	}
	return false
}
