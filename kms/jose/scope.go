package jose

import (
	"errors"
	"slices"
	"strings"
)

// maxScopes is the maximum number of scopes in a request.
const maxScopes = 256

var errScopeList = errors.New("must be scopes with one space between them, each of printable ASCII without \" and \\ (RFC 6749, section 3.3)")

// checkScope reports whether s is a scope-token of RFC 6749, section 3.3.
func checkScope(s string) bool {
	if s == "" || len(s) > MaxClaimName {
		return false
	}
	for i := 0; i < len(s); i++ {
		if c := s[i]; c <= ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}

// checkScopes validates a list of scopes separated by single spaces.
func checkScopes(list string) error {
	for more := true; more; {
		var one string
		one, list, more = strings.Cut(list, " ")
		if !checkScope(one) {
			return errScopeList
		}
	}
	return nil
}

// scopesOf converts a scope claim to a space-separated list, which may be empty. It accepts a
// string (RFC 9068, section 2.2.3) or an array, which many issuers use.
func scopesOf(value []byte) (string, bool) {
	if text, ok := textOf(value); ok {
		return text, ValidScopes(text)
	}
	list, ok := textsOf(value)
	if !ok || slices.ContainsFunc(list, func(s string) bool { return !checkScope(s) }) {
		return "", false
	}
	return strings.Join(list, " "), true
}

// ValidScopes reports whether list is empty or consists of scopes separated by single spaces (RFC
// 6749, section 3.3). A valid list needs no escaping in a quoted string.
func ValidScopes(list string) bool { return list == "" || checkScopes(list) == nil }

// cutScope splits a space-separated list into its first scope and the rest.
func cutScope(list string) (one, rest string) {
	one, rest, _ = strings.Cut(list, " ")
	return one, rest
}

// scopeIn reports whether list contains exactly this scope.
func scopeIn(list, scope string) bool {
	for list != "" {
		var one string
		if one, list = cutScope(list); one == scope {
			return true
		}
	}
	return false
}
