package jose

import (
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/rawjson"
)

// ValidScope reports whether s is a scope-token of RFC 6749, section 3.3.
func ValidScope(s string) bool {
	if s == "" || len(s) > rawjson.MaxName {
		return false
	}
	for i := 0; i < len(s); i++ {
		if c := s[i]; c <= ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// scopesOf converts a scope claim to a space-separated list, which may be empty. It accepts a
// string (RFC 9068, section 2.2.3) or an array, which many issuers use.
func scopesOf(value []byte) (string, bool) {
	if text, ok := rawjson.Text(value); ok {
		return text, ValidScopes(text)
	}
	list, ok := rawjson.Texts(value)
	if !ok || slices.ContainsFunc(list, func(s string) bool { return !ValidScope(s) }) {
		return "", false
	}
	return strings.Join(list, " "), true
}

// ValidScopes reports whether list is empty or consists of scopes separated by single spaces (RFC
// 6749, section 3.3). A valid list needs no escaping in a quoted string.
func ValidScopes(list string) bool {
	for more := list != ""; more; {
		var one string
		if one, list, more = strings.Cut(list, " "); !ValidScope(one) {
			return false
		}
	}
	return true
}

// ScopeIn reports whether list contains exactly this scope.
func ScopeIn(list, scope string) bool {
	for list != "" {
		var one string
		if one, list, _ = strings.Cut(list, " "); one == scope {
			return true
		}
	}
	return false
}
