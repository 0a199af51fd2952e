package changes

import (
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/internal/gate"
)

// hideSecrets returns a copy of a JSON value without the secrets that people put into ordinary settings.
func (f *flattened) hideSecrets(name string, value any) any {
	switch v := value.(type) {
	case string:
		return f.hideInText(name, v)
	case []any:
		items := make([]any, len(v))
		for i, item := range v {
			items[i] = f.hideSecrets(name, item)
		}
		return items
	case map[string]any:
		fields := map[string]any{}
		for key, inner := range v {
			fields[gate.Scrub(key)] = f.hideSecrets(key, inner)
		}
		return fields
	}
	return value
}

func (f *flattened) hideInText(name, text string) string {
	// A file of certificates is long, and sometimes has the private key in it.
	if strings.Contains(text, "-----BEGIN") {
		return fingerprints(text)
	}

	// Some providers expect an API key in the query of their JWKS URL.
	address, query, hasQuery := strings.Cut(text, "?")
	if hasQuery && strings.HasSuffix(name, "_url") {
		return gate.Scrub(address) + "?" + f.hash(name, query)
	}
	return gate.Scrub(text)
}

// fingerprints returns the fingerprint of each PEM block, or of the whole text if it has no valid block.
func fingerprints(text string) string {
	var all []string
	for block, rest := pem.Decode(savedtext.PEM([]byte(text))); block != nil; block, rest = pem.Decode(rest) {
		all = append(all, Fingerprint(block.Bytes))
	}
	if all == nil {
		return Fingerprint([]byte(text))
	}
	return strings.Join(all, " ")
}

// Fingerprint returns the text that stands for a certificate, a public key, or a CRL in a record.
func Fingerprint(der []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(der)) }
