package changes

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/audit/safeurl"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Secret returns the value of a stored secret for [Object.More]. The record gets an HMAC of that value, which shows
// when the secret was replaced.
func Secret(secret stored.Secret) string {
	if len(secret) == 0 {
		return ""
	}
	return Fingerprint([]byte(string(secret)))
}

// HideSecrets returns a setting's text as [Note] would record it, for an operation that records the setting itself.
// The object is the same as [Object.ID].
func HideSecrets(a *gate.Admission, object, name, text string) string {
	f := flattened{hash: func(name, value string) string { return a.HashSetting(object, name, value) }}
	return f.hideInText(name, text)
}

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

	// An HMAC shows when a credential was replaced, which the audit log's own redaction would hide.
	hash := func(secret string) string { return f.hash(name, secret) }

	// If the whole setting is a URL, its query ends only with the text, even if it has a space or a quotation mark.
	address, query, hasQuery := strings.Cut(text, "?")
	if hasQuery && strings.HasSuffix(name, "_url") {
		return safeurl.Replace(gate.Scrub(address), hash) + "?" + hash(query)
	}
	return safeurl.Replace(gate.Scrub(text), hash)
}

// fingerprints returns the fingerprint of each PEM block, or of the whole text if it has no valid block.
func fingerprints(text string) string {
	var all []string
	blocks, _ := savedtext.StoredBlocks([]byte(text))
	for _, block := range blocks {
		all = append(all, Fingerprint(block.Bytes))
	}
	if all == nil {
		return Fingerprint([]byte(text))
	}
	return strings.Join(all, " ")
}

// Fingerprint returns the text that stands for a certificate, a public key, or a CRL in a record.
func Fingerprint(der []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(der)) }
