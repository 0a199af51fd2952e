package profile

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/rawjson"
)

// Audiences, scopes and redirect URIs match exactly. These functions say why one that looks right does
// not. A hint begins with "; ", to follow a message, and never quotes a value.

// NearMiss returns a hint if value is one of expected but for a common slip, and otherwise "".
func NearMiss(value string, expected []string) string {
	if len(value) > 4*maxTokenText {
		return ""
	}
	unescape := func(s string) string {
		if plain, err := url.QueryUnescape(s); err == nil {
			return plain
		}
		return s
	}
	for _, slip := range []struct {
		name    string
		without func(string) string
	}{
		{"a trailing slash", func(s string) string { return strings.TrimSuffix(s, "/") }},
		{"upper and lower case", strings.ToLower},
		{"white space or an invisible character", func(s string) string {
			return strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == ' ' || Invisible(r) }), "")
		}},
		{"quotes", func(s string) string { return strings.Trim(s, `"'`) }},
		{"percent-encoding", unescape},
		{"http and https", func(s string) string { return strings.Replace(s, "http://", "https://", 1) }},
		{"localhost and 127.0.0.1", func(s string) string { return strings.Replace(s, "//localhost", "//127.0.0.1", 1) }},
		{"its query", func(s string) string { s, _, _ = strings.Cut(s, "?"); return s }},
	} {
		bare := slip.without(value)
		if slices.ContainsFunc(expected, func(e string) bool { return e != value && slip.without(e) == bare }) {
			return "; it must match exactly, and differs only in " + slip.name
		}
	}
	parts := strings.FieldsFunc(value, func(r rune) bool { return r == ',' || r == ' ' })
	if len(parts) > 1 && slices.Contains(expected, parts[0]) {
		return "; it has several values in one string, but is compared as a single value"
	}
	return ""
}

// Invisible reports whether r shows as nothing or as a space, and is not the ASCII space.
func Invisible(r rune) bool {
	return r != ' ' && (unicode.IsSpace(r) || unicode.IsControl(r) || unicode.Is(unicode.Cf, r))
}

// ScopeHint returns a hint about the spelling of the list's first scope that isn't granted, or "". A comma and a plus
// are valid within a scope (RFC 6749, section 3.3), so they cannot be taken for separators.
func ScopeHint(list string, granted []string) string {
	for scope := range strings.SplitSeq(list, " ") {
		switch {
		case scope == "" || slices.Contains(granted, scope):
		case strings.Contains(scope, ","):
			return "; scopes are separated by spaces, not commas"
		case strings.Contains(scope, "+"), strings.Contains(scope, "%20"):
			return "; scopes are separated by spaces: a + or %20 between them was encoded once too often"
		default:
			return NearMiss(scope, granted)
		}
	}
	return ""
}

// UngrantedHint is ScopeHint for one scope that no profile grants. It also explains the scopes that ask for other tokens.
func UngrantedHint(scope string, granted []string) string {
	switch scope {
	case OpenID:
		return "; ID tokens require a user's login and a profile with the openid scope"
	case OfflineAccess:
		return "; a client with the grant type refresh_token gets refresh tokens without it"
	}
	return ScopeHint(scope, granted)
}

// ScopeFault names the rule of RFC 6749, section 3.3, or the limit, that a list of scopes breaks. It
// continues a sentence that begins with "scope".
func ScopeFault(list string) string {
	n := 0
	for scope := range strings.SplitSeq(list, " ") {
		if at := strings.IndexFunc(scope, func(r rune) bool { return !jose.ValidScope(string(r)) }); at >= 0 {
			return fmt.Sprintf("has the character %U, which no scope may have: send plain scopes with spaces between them (RFC 6749, section 3.3)", []rune(scope[at:])[0])
		}
		if len(scope) > rawjson.MaxName {
			return fmt.Sprintf("has a scope of %d bytes, and the limit for one is %d: put spaces between scopes", len(scope), rawjson.MaxName)
		}
		if scope != "" {
			n++
		}
	}
	if n > maxScopes {
		return fmt.Sprintf("must have at most %d scopes, but has %d", maxScopes, n)
	}
	return "must be scopes with one space between them, and none before or after (RFC 6749, section 3.3)"
}

// Audiences returns the audiences that the profile allows; none means any. The result must not be modified.
func (r *Rules) Audiences() []string { return r.audience }

// Scopes returns the scopes that the profile grants. The result must not be modified.
func (r *Rules) Scopes() []string { return r.scopes }
