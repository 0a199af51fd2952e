package api

import (
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
)

// Revoking an unknown credential succeeds, in both RFC 7009 and Vault, so stray text around a
// credential would silently leave it valid. Revocation therefore extracts the credential from
// surrounding text, such as a header name or file contents. Authentication does not.

const byteOrderMark = "\ufeff"

// generatedCredential matches a server-generated auth token or secret id. A custom secret id cannot
// contain one, because it would be refused at registration.
var generatedCredential = regexp.MustCompile(`sg[ts]\.[\w-]{43,}`)

// credentialToRevoke returns the auth token or secret id in text if there is exactly one, and
// otherwise text itself.
func credentialToRevoke(text string) string {
	if found := generatedCredential.FindAllString(text, 2); len(found) == 1 {
		return found[0]
	}
	return strings.TrimPrefix(text, byteOrderMark)
}

// jwtToRevoke returns the JWT in text if there is exactly one, and otherwise text itself.
func jwtToRevoke(text string) string {
	text = strings.TrimSpace(strings.TrimPrefix(text, byteOrderMark))
	if len(text) > formBody || !strings.ContainsAny(text, " \t\r\n\"'=:,;") { // too long to be a token, or nothing to strip
		return text
	}
	return savedtext.JWT(text)
}
