package rest

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// These functions extract a credential from stray text around it, such as a header name or the rest of
// a file. Only PastedCredential, which searches nothing, serves to authenticate a caller.
//
// Revoking an unknown credential succeeds, in both RFC 7009 and Vault. Without the extraction, a
// badly pasted credential would be reported as revoked but stay valid.

// wholeCredential matches a server-generated token, join token or secret id, and nothing else.
var wholeCredential = regexp.MustCompile(`^sg(?:[tsbw]|j1)\.[\w.-]{43,}$`)

// PastedCredential removes what [savedtext.Secret] removes from around a credential that Signet
// generated. Any other may be of the user's choice, so it loses only what no credential can contain.
func PastedCredential(text string) string {
	if len(text) > maxPasted || IsBareToken(text) {
		return text
	}
	if secret := savedtext.Secret(text); wholeCredential.MatchString(secret) {
		return secret
	}
	return cmp.Or(strings.TrimSpace(savedtext.Plain(text)), text) // an empty credential may select another action
}

const maxPasted = 8 << 10 // bytes; twice the longest token

// cleanCredentials reads the tokens, secret ids and accessors of a decoded request as they were pasted.
func cleanCredentials(request any) {
	switch in := request.(type) {
	case *wire.TokenRequest:
		cleanSecret(&in.Token)
	case *wire.AccessorRequest:
		cleanAccessor(&in.Accessor)
	case *wire.RenewRequest:
		cleanSecret(&in.Token)
		cleanAccessor(&in.Accessor)
	case *wire.TokenCapabilitiesRequest:
		cleanSecret(&in.Token)
	case *wire.AccessorCapabilitiesRequest:
		cleanAccessor(&in.Accessor.Value)
	case *wire.PolicyCheckRequest:
		cleanSecret(&in.Token)
		cleanAccessor(&in.Accessor.Value)
	case *wire.SecretIDRequest:
		cleanSecret(&in.SecretID)
	case *wire.SecretIDRef:
		cleanSecret(&in.SecretID)
		cleanAccessor(&in.Accessor)
	case *wire.LoginRequest:
		cleanSecret(&in.SecretID)
	case *wire.JoinRequest:
		cleanSecret(&in.JoinToken)
	}
}

func cleanSecret(s *wire.Secret) {
	if !s.IsZero() {
		*s = wire.SecretOf(PastedCredential(s.Reveal()))
	}
}

func cleanAccessor(accessor *string) {
	if len(*accessor) <= maxPasted {
		*accessor = cmp.Or(savedtext.Secret(*accessor), *accessor)
	}
}

// generatedCredential matches a server-generated auth or wrapping token or secret id. It never matches part of
// a custom secret id, because registration refuses ids that contain this pattern.
var generatedCredential = regexp.MustCompile(`sg[tsbw]\.[\w-]{43,}`)

// CredentialToRevoke extracts the auth token or secret id from pasted text. If it finds none or
// several, it returns the text unchanged.
func CredentialToRevoke(text string) string {
	if found := generatedCredential.FindAllString(savedtext.Plain(text), 2); len(found) == 1 {
		return found[0]
	}
	return strings.TrimPrefix(text, ByteOrderMark)
}

// IsBareToken reports whether text has only the characters of a token, or is too long to search.
func IsBareToken(text string) bool {
	return len(text) > FormBody || !strings.ContainsFunc(text, func(r rune) bool {
		switch {
		case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9', r == '-', r == '_', r == '.':
			return false
		}
		return true
	})
}
