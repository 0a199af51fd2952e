//go:build slow

package vectors

// deviation is a reason why the node does not answer a vector as Wycheproof does. The zero value
// means that there is none.
type deviation struct {
	effect effect
	reason string
}

// effect is what a deviation does to the vectors that it covers.
type effect int

const (
	keyRefused     effect = iota + 1 // the import of the key fails
	requestRefused                   // the key is imported, and the vector fails even if it is valid
)

// All deviations. Each is a refusal: none excuses an invalid vector that is accepted.
var (
	rsaSize      = deviation{keyRefused, "RSA keys have 2048, 3072 or 4096 bits"}
	rsaExponent  = deviation{keyRefused, "the public exponent must be 65537"}
	rsaPrimes    = deviation{keyRefused, "an RSA key must have two primes"}
	pssKey       = deviation{keyRefused, "a key with the algorithm id-RSASSA-PSS has restrictions that a transit key cannot keep"}
	aes192       = deviation{keyRefused, "there is no key type for AES-192"}
	shortHMACKey = deviation{keyRefused, "an HMAC key has at least 32 bytes"}

	unknownHash  = deviation{requestRefused, "SHA-512/224, SHA-512/256 and SHAKE are not offered"}
	makesNoSHA1  = deviation{requestRefused, "SHA-1 only verifies"}
	mgfHash      = deviation{requestRefused, "MGF1 uses the hash of the message"}
	oaepHash     = deviation{requestRefused, "OAEP and its MGF1 use SHA-256"}
	oaepLabel    = deviation{requestRefused, "OAEP has no label"}
	nonceSize    = deviation{requestRefused, "the nonce has the standard length"}
	truncatedTag = deviation{requestRefused, "a truncated HMAC does not verify"}
)

// deviate gives the vector a deviation if the condition holds and it has none yet. The deviations
// of the key therefore come first.
func (v *vector) deviate(condition bool, d deviation) {
	if condition && v.deviation == (deviation{}) {
		v.deviation = d
	}
}
