package policy

import "strings"

// HasJSONHeader reports whether text is a JSON policy with a header, such as a comment, that release 0.6.0 can't parse.
func HasJSONHeader(text string) bool {
	header, isJSON := jsonHeader(strings.TrimPrefix(text, "\ufeff"))
	return isJSON && strings.Trim(header, " \t\r\n") != ""
}

// jsonHeader returns the comments and white space at the start of text, and reports whether a JSON object follows.
func jsonHeader(text string) (header string, isJSON bool) {
	h := hclReader{parser: &parser{text: text}}
	if h.skipSpace() != nil {
		return "", false
	}
	return text[:h.next], strings.HasPrefix(text[h.next:], "{")
}

// blanked replaces everything but line breaks with spaces, so that errors keep their lines and columns.
func blanked(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' {
			return r
		}
		return ' '
	}, text)
}
