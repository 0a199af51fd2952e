package safeurl

import (
	"bytes"
	"regexp"
	"strings"
)

const redacted = "[redacted]"

// In these patterns, a URL ends at white space or a quotation mark.
const (
	// A user name has no "|", so that a subject such as https://idp.example|ann@corp.example stays readable.
	plainUserinfo = `[^\s"/?#|:]*(?::[^\s"/?#]*)?`

	// A password may have an unescaped "/", "?", or "#". A colon that doesn't begin a port gives it away.
	unescapedUserinfo = `[^\s"/?#:@\[]*:(?:[0-9]*[^\s"/?#@0-9]|[/?#])[^\s"@]*`
)

var (
	userinfo = regexp.MustCompile(`://(` + plainUserinfo + `|` + unescapedUserinfo + `)@`)
	query    = regexp.MustCompile(`://[^\s"?#]*(?:\?([^\s"]+)|#([^\s"]*=[^\s"]*))`)

	alreadyHidden = regexp.MustCompile(`^(hmac-sha256:[0-9a-f]{64}|\[redacted\])$`)
	hmacInURL     = regexp.MustCompile(`(://|[?#])hmac-sha256:[0-9a-f]{64}`)
)

// MayNeedRedacting is a cheap test for a line that is already encoded. If it is false, [Redact] would change nothing.
func MayNeedRedacting(line []byte) bool {
	// The rare characters come first, because JSON is full of colons.
	hasMark := bytes.IndexByte(line, '?') >= 0 || bytes.IndexByte(line, '@') >= 0 || bytes.IndexByte(line, '#') >= 0
	return hasMark && bytes.Contains(line, []byte("://"))
}

// Redact replaces the credentials of every URL in text with "[redacted]".
func Redact(text string) string {
	return Replace(text, func(string) string { return redacted })
}

// IsRedacted reports whether text appears to have a URL that [Redact] has changed.
func IsRedacted(text string) bool {
	_, rest, _ := strings.Cut(text, "://")
	return strings.Contains(rest, redacted)
}

// RedactHMACs replaces the HMACs that stand for the credentials of URLs with "[redacted]".
func RedactHMACs(text string) string {
	if !strings.Contains(text, "://") {
		return text
	}
	return hmacInURL.ReplaceAllString(text, "${1}"+redacted)
}

// Replace replaces the credentials of every URL in text with the result of hide. It keeps a part that is already
// redacted, or that is an HMAC of the audit log.
func Replace(text string, hide func(secret string) string) string {
	if !strings.Contains(text, "://") || !strings.ContainsAny(text, "@?#") {
		return text
	}

	text = replaceGroups(text, userinfo, "", hide)

	// A URL in a sentence or a list is followed by punctuation, and one in nested JSON by an escaped quotation mark.
	return replaceGroups(text, query, `.,;:)'>\`, hide)
}

// replaceGroups hides the group of each match, apart from any of the characters in trailing at its end.
func replaceGroups(text string, pattern *regexp.Regexp, trailing string, hide func(string) string) string {
	var out strings.Builder
	copied := 0
	for _, at := range pattern.FindAllStringSubmatchIndex(text, -1) {
		start, end := at[2], at[3]
		if start < 0 {
			start, end = at[4], at[5]
		}

		secret := strings.TrimRight(text[start:end], trailing)
		if secret == "" || alreadyHidden.MatchString(secret) {
			continue
		}
		out.WriteString(text[copied:start])
		out.WriteString(hide(secret))
		copied = start + len(secret)
	}

	if copied == 0 {
		return text
	}
	return out.String() + text[copied:]
}
