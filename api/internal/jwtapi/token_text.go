package jwtapi

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// grantToken matches a refresh token or an authorization code, and the words after it, which may be
// more of its lines. It does not match inside a JWT.
var grantToken = regexp.MustCompile(`(?:^|[^\w.-])(sg[rc]\.[\w-]+(?:\s+[\w-]+)*)`)

// jwtStart matches a JWT or its opaque form, or the first line of a wrapped one.
var jwtStart = regexp.MustCompile(`(?:^|[^\w.-])(eyJ[\w-]+\.[\w.-]*|sgo\.[\w-]+)`)

var errSeveralTokens = errs.New(http.StatusBadRequest, wire.BadRequest, "the parameter contains more than one "+
	"token: send one token in each request")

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
	if rest.IsBareToken(text) {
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
	if rest.IsBareToken(text) {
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
	if found = jwtIn(text); len(jwts) > 1 && !rest.IsBareToken(found) {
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
