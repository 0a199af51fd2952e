package credential

import (
	"crypto/hmac"
	"crypto/sha256"
	"strings"

	"github.com/signet-kms/signet/kms/state/stored"
)

// SecretIDText is a plaintext AppRole secret id. It is never stored, and prints as redacted. Call
// Reveal to get the text.
type SecretIDText struct{ Token }

// A generated secret id has the format of a token, with the prefix "sgs.". Any other text is a
// custom secret id.
const (
	SecretIDPrefix = "sgs."
	secretIDDomain = "signet secret id mac v1"

	MinCustomSecret = 16  // minimum characters in a custom secret id, so that it is hard to guess
	MaxCustomSecret = 512 // maximum bytes in a custom secret id
	MaxRoleID       = 256 // maximum bytes in a role id
)

// NewSecretID generates a secret id with a MAC under key.
func NewSecretID(key stored.Secret) SecretIDText {
	return SecretIDText{newText(key, SecretIDPrefix, secretIDDomain)}
}

// SecretIDFrom wraps a secret id that a caller sent.
func SecretIDFrom(text string) SecretIDText { return SecretIDText{TokenOf(strings.TrimSpace(text))} }

// WellFormed reports whether text could be a secret id. A generated one must have a valid MAC.
func WellFormed(key stored.Secret, text string) bool {
	if strings.HasPrefix(text, SecretIDPrefix) {
		return validText(key, text, SecretIDPrefix, secretIDDomain)
	}
	return text != "" && len(text) <= MaxCustomSecret
}

// Hash returns the stored form of a role's secret id. The hash is keyed to prevent offline
// guessing: a custom secret id may be weak, and its accessor reveals half of the hash.
func (t SecretIDText) Hash(key stored.Secret, role string) []byte {
	m := hmac.New(sha256.New, key.Reveal())
	m.Write([]byte("signet secret id v1\x00" + role + "\x00"))
	m.Write([]byte(t.Reveal()))
	return m.Sum(nil)
}
