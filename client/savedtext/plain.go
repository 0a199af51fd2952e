package savedtext

import (
	"os"
	"strings"
	"unicode"
)

// isInvisible reports whether r is a formatting character, such as a byte order mark, a zero-width
// space, a soft hyphen or a mark of direction.
func isInvisible(r rune) bool { return r > unicode.MaxASCII && unicode.Is(unicode.Cf, r) }

func isBlank(r rune) bool { return unicode.IsSpace(r) || isInvisible(r) }

// Plain undoes the substitutions of word processors, chat programs and web pages. It drops invisible
// characters, and replaces typographic quotes, spaces and hyphens with those of ASCII.
func Plain(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r <= unicode.MaxASCII:
		case isInvisible(r):
			return -1
		case unicode.IsSpace(r):
			return ' '
		case strings.ContainsRune("“”„‟«»", r):
			return '"'
		case strings.ContainsRune("‘’‚", r):
			return '\''
		case r == '\u2010' || r == '\u2011':
			return '-'
		}
		return r
	}, text)
}

// Getenv returns an environment variable without surrounding white space and enclosing quotes, which
// cmd.exe and the env files of containers pass on.
func Getenv(name string) string {
	return unquoted(strings.TrimFunc(os.Getenv(name), isBlank))
}

// unquoted removes one pair of enclosing quotes or backticks, if the text has no others.
func unquoted(s string) string {
	if n := len(s); n > 1 && strings.IndexByte("\"'`", s[0]) >= 0 && strings.IndexByte(s[1:], s[0]) == n-2 {
		return s[1 : n-1]
	}
	return s
}
