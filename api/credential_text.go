package api

import (
	"cmp"
	"net/http"
	"regexp"
	"strings"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// These functions extract a credential from stray text around it, such as a header name or the rest of
// a file. Only pastedCredential, which searches nothing, serves to authenticate a caller.
//
// Revoking an unknown credential succeeds, in both RFC 7009 and Vault. Without the extraction, a
// badly pasted credential would be reported as revoked but stay valid.

// wholeCredential matches a server-generated token, join token or secret id, and nothing else.
var wholeCredential = regexp.MustCompile(`^sg(?:[tsbw]|j1)\.[\w.-]{43,}$`)

// pastedCredential removes what [savedtext.Secret] removes from around a credential that Signet
// generated. Any other may be of the user's choice, so it loses only what no credential can contain.
func pastedCredential(text string) string {
	if len(text) > maxPasted || isBareToken(text) {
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
		*s = wire.SecretOf(pastedCredential(s.Reveal()))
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

// credentialToRevoke extracts the auth token or secret id from pasted text. If it finds none or
// several, it returns the text unchanged.
func credentialToRevoke(text string) string {
	if found := generatedCredential.FindAllString(savedtext.Plain(text), 2); len(found) == 1 {
		return found[0]
	}
	return strings.TrimPrefix(text, byteOrderMark)
}

// grantToken matches a refresh token or an authorization code, and the words after it, which may be
// more of its lines. It does not match inside a JWT.
var grantToken = regexp.MustCompile(`(?:^|[^\w.-])(sg[rc]\.[\w-]+(?:\s+[\w-]+)*)`)

// jwtStart matches a JWT or its opaque form, or the first line of a wrapped one.
var jwtStart = regexp.MustCompile(`(?:^|[^\w.-])(eyJ[\w-]+\.[\w.-]*|sgo\.[\w-]+)`)

var errSeveralTokens = errs.New(http.StatusBadRequest, wire.BadRequest, "the parameter holds more than one token: send one token in each request")

// isBareToken reports whether text has only the characters of a token, or is too long to search.
func isBareToken(text string) bool {
	return len(text) > formBody || !strings.ContainsFunc(text, func(r rune) bool {
		return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || r == '-' || r == '_' || r == '.')
	})
}

// withoutFullStop removes the dots after a refresh token or a code that ended a sentence. A JWT keeps
// them, because its last part may be empty.
func withoutFullStop(text string) string {
	if strings.HasPrefix(text, "sg") {
		return strings.TrimRight(text, ".")
	}
	return text
}

// grantTokenIn returns the refresh token or code in text, or "" if there is none. It leaves the
// joining of wrapped lines to package jwt. Error: errSeveralTokens.
func grantTokenIn(text string) (string, error) {
	if len(savedtext.GrantTokens(text)) > 1 {
		return "", errSeveralTokens
	}
	if found := grantToken.FindStringSubmatch(savedtext.Plain(text)); found != nil {
		return found[1], nil
	}
	return "", nil
}

// tokenToExchange extracts the refresh token or code from a parameter of the token endpoint. There,
// a token that is not recognized makes the client log its user out. Error: errSeveralTokens.
func tokenToExchange(text string) (string, error) {
	if isBareToken(text) {
		return withoutFullStop(text), nil
	}
	if found, err := grantTokenIn(text); found != "" || err != nil {
		return found, err
	}
	return jwtIn(text), nil
}

// jwtToRevoke extracts the refresh token, code or JWT from text, or returns text if it finds none.
// From a token response it takes the refresh token, whose revocation covers the access token. Without
// such labels, the two may belong to different users. Error: errSeveralTokens.
func jwtToRevoke(text string) (string, error) {
	if isBareToken(text) {
		return withoutFullStop(strings.TrimSpace(text)), nil
	}
	found, err := grantTokenIn(text)
	jwts := map[string]bool{}
	for _, match := range jwtStart.FindAllStringSubmatch(text, -1) {
		jwts[match[1]] = true
	}
	switch {
	case err != nil, found != "" && len(jwts) > 0 && !strings.Contains(strings.ToLower(text), "refresh"):
		return "", errSeveralTokens
	case found != "":
		return found, nil
	}
	if found = jwtIn(text); len(jwts) > 1 && !isBareToken(found) {
		return "", errSeveralTokens
	}
	return found, nil
}

// jwtIn returns the JWT in text if there is exactly one, and otherwise text itself.
func jwtIn(text string) string {
	text = strings.TrimSpace(savedtext.Plain(text))
	if !strings.ContainsAny(text, " \t\r\n\"'`=:,;") { // no separator that could set a JWT off from other text
		return text
	}
	return savedtext.JWT(text)
}
