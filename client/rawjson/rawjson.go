// Package rawjson checks and walks JSON text in place, so that the values of claims keep their exact
// bytes. Packages jose and profile share it, and so apply the same limits.
//
// Only [CheckObject] and [CheckShape] take untrusted input. The other functions assume valid JSON.
package rawjson

import (
	"bytes"
	"errors"

	"github.com/go-json-experiment/json/jsontext"
)

// Limits on the JSON of a token's claims, of the claims that a caller sends, and of a profile's
// schema.
const (
	MaxSize  = 64 << 10 // maximum size of the JSON, in bytes
	MaxDepth = 32       // maximum nesting depth of objects and arrays
	MaxName  = 256      // maximum length of any member name in bytes, before unescaping
)

// Errors of CheckObject and CheckShape. Each text continues a sentence that names the input.
var (
	ErrNotObject = errors.New("must be one JSON object in UTF-8, with no duplicate names at any depth")
	ErrTooLong   = errors.New("is longer than 64 KiB")
	ErrTooDeep   = errors.New("has objects or arrays more than 32 deep")
	errLongName  = errors.New("has a name longer than 256 bytes")
)

// CheckObject checks that text is a valid JSON object within the limits. Call it before Members
// or ValueEnd, which assume valid input.
func CheckObject(text []byte) error {
	if len(text) > MaxSize {
		return ErrTooLong
	}
	if err := CheckShape(text, MaxDepth); err != nil {
		return err
	}
	// IsValid rejects invalid UTF-8, unpaired surrogates, duplicate names (after unescaping) and
	// trailing data.
	if v := jsontext.Value(text); v.Kind() != '{' || !v.IsValid() {
		return ErrNotObject
	}
	return nil
}

// CheckShape limits nesting depth and the length of member names. It uses no recursion and
// tolerates invalid JSON, so it can run before the parser and keep deeply nested input away from
// it.
func CheckShape(text []byte, depth int) error {
	level := 0
	for i := 0; i < len(text); {
		switch text[i] {
		case '"':
			end := StringEnd(text, i)
			// MaxName limits member names but not string values. A string is a name if a colon
			// follows it.
			if end-i > MaxName+2 {
				if next := SkipSpace(text, end); next < len(text) && text[next] == ':' {
					return errLongName
				}
			}
			i = end
			continue
		case '{', '[':
			if level++; level > depth {
				return ErrTooDeep
			}
		case '}', ']':
			level--
		}
		i++
	}
	return nil
}

// Walk iterates in order over the top-level members of an object that passed CheckObject.
type Walk struct {
	text []byte
	at   int
}

// Members returns a walk over the members of an object.
func Members(object []byte) Walk { return Walk{object, bytes.IndexByte(object, '{') + 1} }

// Next returns the next member's quoted name and raw value. Both are slices of m.text.
func (m *Walk) Next() (name, value []byte, ok bool) {
	i := SkipSpace(m.text, m.at)
	if i < len(m.text) && m.text[i] == ',' {
		i = SkipSpace(m.text, i+1)
	}
	if i >= len(m.text) || m.text[i] != '"' {
		return nil, nil, false
	}
	end := StringEnd(m.text, i)
	name = m.text[i:end:end]
	i = SkipSpace(m.text, SkipSpace(m.text, end)+1) // skip the colon
	m.at = ValueEnd(m.text, i)
	return name, m.text[i:m.at:m.at], true
}

// ValueEnd returns the end offset of the valid JSON value that starts at i.
func ValueEnd(text []byte, i int) int {
	level := 0
	for i < len(text) {
		switch text[i] {
		case '"':
			if i = StringEnd(text, i); level == 0 {
				return i
			}
			continue
		case '{', '[':
			level++
		case '}', ']':
			if level == 0 {
				return i // this bracket closes the enclosing object or array, so the value ends here
			}
			if level--; level == 0 {
				return i + 1
			}
		case ',', ' ', '\t', '\r', '\n':
			if level == 0 {
				return i
			}
		}
		i++
	}
	return i
}

// StringEnd returns the offset just past the string that starts at i.
func StringEnd(text []byte, i int) int {
	for i++; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return i + 1
		}
	}
	return len(text)
}

// SkipSpace returns the offset of the first byte from i on that is not white space.
func SkipSpace(text []byte, i int) int {
	for i < len(text) && (text[i] == ' ' || text[i] == '\t' || text[i] == '\r' || text[i] == '\n') {
		i++
	}
	return i
}

// Text decodes a valid JSON string.
func Text(quoted []byte) (string, bool) {
	if len(quoted) < 2 || quoted[0] != '"' {
		return "", false
	}
	if bytes.IndexByte(quoted, '\\') < 0 {
		return string(quoted[1 : len(quoted)-1]), true
	}
	text, err := jsontext.AppendUnquote(nil, quoted)
	return string(text), err == nil
}

// Texts decodes a valid JSON array of non-empty strings. It returns nil for an empty array.
func Texts(array []byte) ([]string, bool) {
	if len(array) == 0 || array[0] != '[' {
		return nil, false
	}
	var out []string
	for i := SkipSpace(array, 1); array[i] != ']'; {
		end := ValueEnd(array, i)
		text, ok := Text(array[i:end])
		if !ok || text == "" {
			return nil, false
		}
		out = append(out, text)
		if i = SkipSpace(array, end); array[i] == ',' {
			i = SkipSpace(array, i+1)
		}
	}
	return out, true
}

// Name is like Text for a member name, but copies only if the name has escapes.
func Name(quoted []byte) []byte {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1]
	}
	text, _ := jsontext.AppendUnquote(nil, quoted)
	return text
}

// AppendText appends text as a JSON string. The caller must have checked that it is UTF-8.
func AppendText(dst []byte, text string) []byte {
	if Plain(text) {
		return append(append(append(dst, '"'), text...), '"')
	}
	dst, _ = jsontext.AppendQuote(dst, text)
	return dst
}

// Plain reports whether text is printable ASCII that needs no JSON escaping.
func Plain(text string) bool {
	for i := 0; i < len(text); i++ {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}
