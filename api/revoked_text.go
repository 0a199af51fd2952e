package api

import (
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
)

// Revoking an unknown credential succeeds, in RFC 7009 as in Vault. So a revocation looks
// for the credential in what a file or a header has around it. Authentication does not.

const byteOrderMark = "\ufeff"

// generatedCredential is an auth token or a secret id that a node made. No custom secret id
// contains one: it is refused as looking like a secret.
var generatedCredential = regexp.MustCompile(`sg[ts]\.[\w-]{43,}`)

// credentialToRevoke returns the one auth token or secret id in a text, or else the text.
func credentialToRevoke(text string) string {
	if found := generatedCredential.FindAllString(text, 2); len(found) == 1 {
		return found[0]
	}
	return strings.TrimPrefix(text, byteOrderMark)
}

// jwtToRevoke returns the one JWT in a text, or else the text.
func jwtToRevoke(text string) string {
	text = strings.TrimSpace(strings.TrimPrefix(text, byteOrderMark))
	if len(text) > formBody || !strings.ContainsAny(text, " \t\r\n\"'=:,;") { // too long for a token, or a bare one
		return text
	}
	return savedtext.JWT(text)
}
