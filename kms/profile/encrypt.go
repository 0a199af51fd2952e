package profile

import (
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/rawjson"
)

// Encrypt configures how a profile's tokens are encrypted after signing (RFC 7519, section 11.2):
// to a recipient's public key, or with a transit key.
type Encrypt struct {
	Recipient  jsontext.Value `json:"recipient,omitzero"` // the recipient's public key, as a JWK
	TransitKey string         `json:"transit_key,omitempty"`
	Alg        string         `json:"alg"`
	Enc        string         `json:"enc"`
}

// EncryptionAlgs returns the key management algorithms that a profile may use.
func EncryptionAlgs() []string { return slices.Clone(declared("encrypt.alg").Enum) }

// EncryptionEncs returns the content encryption algorithms that a profile may use.
func EncryptionEncs() []string { return slices.Clone(declared("encrypt.enc").Enum) }

// check validates the structure of the settings, but not the keys. Callers must parse the
// recipient's key with jose.ParseJWK and check that it suits the algorithm. They must also check that
// the transit key exists, if one is named.
func (e *Encrypt) check() error {
	if e == nil {
		return nil
	}
	if !slices.Contains(EncryptionAlgs(), e.Alg) {
		return profileError("encrypt.alg", "must be one of %s", strings.Join(EncryptionAlgs(), ", "))
	}
	if !slices.Contains(EncryptionEncs(), e.Enc) {
		return profileError("encrypt.enc", "must be one of %s", strings.Join(EncryptionEncs(), ", "))
	}
	recipient := len(e.Recipient) > 0 && e.Recipient.Kind() != 'n'
	switch {
	case recipient == (e.TransitKey != ""):
		return profileError("encrypt", "must have exactly one of recipient (a public JWK) and transit_key")
	case recipient && rawjson.CheckObject(e.Recipient) != nil:
		return profileError("encrypt.recipient", "must be a JWK: one JSON object in UTF-8, with no duplicate names")
	case recipient && e.Alg == "dir":
		return profileError("encrypt.alg", "dir needs a shared key: use it with transit_key, not with a recipient's public key")
	case !recipient && !keyName(e.TransitKey):
		return profileError("encrypt.transit_key", "must be the name of a key: 1 to 128 of a-z, A-Z, 0-9, '.', '_' and '-', beginning with a letter or a digit")
	}
	return nil
}

func keyName(name string) bool {
	if name == "" || len(name) > 128 {
		return false
	}
	for i := 0; i < len(name); i++ {
		c := name[i]
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9'
		if !letter && (i == 0 || !strings.ContainsRune("._-", rune(c))) {
			return false
		}
	}
	return true
}
