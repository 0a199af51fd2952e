package policy

import (
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// tokenKind is the kind of an HCL token: a punctuation character or one of the constants below.
type tokenKind byte

const (
	tokenEnd    tokenKind = 0
	tokenWord   tokenKind = 'a'
	tokenString tokenKind = '"'
)

type token struct {
	kind tokenKind
	at   int
	text string // text of a word, or content of a string without its quotes
}

// isName reports whether the token can be a name. Vault also accepts quoted names.
func (t token) isName() bool { return t.kind == tokenWord || t.kind == tokenString }

// hclReader reads a policy in HCL token by token.
type hclReader struct {
	*parser
	next int   // offset at which scanning resumes
	tok  token // the current token
}

// advance reads the next token into tok.
func (h *hclReader) advance() error {
	if err := h.skipSpace(); err != nil {
		return err
	}
	at := h.next
	h.tok = token{at: at}
	if at == len(h.text) {
		return nil
	}
	switch c := h.text[at]; {
	case strings.IndexByte("{}[],=", c) >= 0:
		h.tok.kind = tokenKind(c)
		h.next++
	case c == '"':
		return h.quoted()
	case isLetter(c):
		h.tok.kind = tokenWord
		for h.next < len(h.text) && (isLetter(h.text[h.next]) || strings.IndexByte("0123456789-.", h.text[h.next]) >= 0) {
			h.next++
		}
		h.tok.text = h.text[at:h.next]
	default:
		return h.errorAt(at, "%s", refusedText(h.text[at:]))
	}
	return nil
}

// skipSpace skips whitespace and all three comment styles.
func (h *hclReader) skipSpace() error {
	for h.next < len(h.text) {
		rest := h.text[h.next:]
		r, size := utf8.DecodeRuneInString(rest)
		switch {
		case unicode.IsSpace(r): // includes the non-breaking spaces in text copied from web pages
			h.next += size
		case r == '#' || strings.HasPrefix(rest, "//"):
			end := strings.IndexByte(rest, '\n')
			if end < 0 {
				end = len(rest)
			}
			h.next += end
		case strings.HasPrefix(rest, "/*"):
			end := strings.Index(rest[2:], "*/")
			if end < 0 {
				return h.errorAt(h.next, "the comment isn't closed: */ is missing")
			}
			h.next += end + 4
		default:
			return nil
		}
	}
	return nil
}

// quoted scans a string with Go escape sequences.
func (h *hclReader) quoted() error {
	at := h.next
	for i := at + 1; i < len(h.text); i++ {
		switch h.text[i] {
		case '\\':
			i++
		case '\n':
			if other := strings.IndexAny(h.text[at:i], otherQuotes); other >= 0 {
				// The unterminated string contains one of otherQuotes, which was probably meant to
				// close it. Point the error there.
				return h.errorAt(at+other, "%s", refusedText(h.text[at+other:]))
			}
			return h.errorAt(at, "the string isn't closed on this line: a quote is missing")
		case '$':
			// Reject "${". HCL 1 treats it as an interpolation that runs to the closing brace, even
			// past quotes, so Vault could see the string end elsewhere.
			if strings.HasPrefix(h.text[i:], "${") {
				return h.errorAt(i, "%s", refusedText(h.text[i:]))
			}
		case '"':
			text, err := strconv.Unquote(h.text[at : i+1])
			if err != nil {
				return h.errorAt(at, `the string contains an unknown escape sequence; to write a backslash, use \\`)
			}
			h.tok.kind, h.tok.text, h.next = tokenString, text, i+1
			return nil
		}
	}
	return h.errorAt(at, "the string isn't closed: a quote is missing")
}

func isLetter(c byte) bool { return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '_' }

// otherQuotes are characters that editors, chat tools and other languages use instead of '"'.
const otherQuotes = "“”„‟«»‘’‚‛'"

// refusedText returns the error message for invalid syntax at the start of text, in HCL or JSON. It
// recognises common damage from editors, chat tools and templating.
func refusedText(text string) string {
	switch r, size := utf8.DecodeRuneInString(text); {
	case strings.ContainsRune(otherQuotes, r):
		return string(r) + ` is not a valid quote: use a straight double quote, "`
	case strings.HasPrefix(text, "<<"):
		return "a heredoc is not allowed in a policy; write the string in quotes"
	case strings.HasPrefix(text, "${"):
		return `"${" is not allowed, because policies don't support templates; replace it with a literal value`
	default:
		return quote(text[:size]) + " is not allowed here; a policy can contain only words, strings in double quotes, commas, and { } [ ] ="
	}
}
