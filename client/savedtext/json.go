package savedtext

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"
)

// DescribeJSONError explains, with line and column, why the input is not a single JSON value. It
// returns "" for valid JSON; duplicate names are allowed. The message quotes only brackets from the
// input, so it cannot leak a secret.
func DescribeJSONError(text []byte) string {
	dec := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	err := dec.SkipValue()
	at := int(dec.InputOffset())
	if err == nil {
		if err = dec.SkipValue(); err == io.EOF {
			return ""
		}
		for at < len(text) && unicode.IsSpace(rune(text[at])) {
			at++
		}
		return withPosition(text, at, "unexpected data after the value")
	}
	if syntax := (*jsontext.SyntacticError)(nil); errors.As(err, &syntax) {
		at = min(int(syntax.ByteOffset), len(text))
		if at < len(text) && text[at] == '\t' && strings.Contains(syntax.Error(), "in string") {
			return withPosition(text, at, `a tab in a string must be written as \t`)
		}
	}
	if bad := firstInvalidUTF8(text); bad >= 0 && bad <= at {
		return withPosition(text, bad, "a character is not in UTF-8")
	}
	at = min(at, len(text))
	if after, ok := bytes.CutPrefix(text[at:], []byte(",")); ok {
		at = len(text) - len(bytes.TrimLeftFunc(after, unicode.IsSpace)) // the offset points at a comma; report the text after it
	}
	for at < len(text) && unicode.IsSpace(rune(text[at])) && text[at] != '\n' {
		at++
	}
	return withPosition(text, at, describeSyntaxError(text, at))
}

// DescribeDuplicateName returns a message that locates the first duplicate name in an object, or ""
// if there is none. text must be valid JSON. The message omits the name, which may be a secret.
func DescribeDuplicateName(text []byte) string {
	err := jsontext.NewDecoder(bytes.NewReader(text)).SkipValue()
	syntax := (*jsontext.SyntacticError)(nil)
	if !errors.Is(err, jsontext.ErrDuplicateName) || !errors.As(err, &syntax) {
		return ""
	}
	return withPosition(text, nextMember(text, int(syntax.ByteOffset)), "duplicate name in this object")
}

// nextMember returns the offset of the next JSON object member, skipping commas and whitespace.
func nextMember(text []byte, at int) int {
	at = min(at, len(text))
	return len(text) - len(bytes.TrimLeft(text[at:], ", \t\r\n"))
}

func withPosition(text []byte, at int, msg string) string {
	line, column := Position(text, at)
	return fmt.Sprintf("line %d, column %d: %s", line, column, msg)
}

// describeSyntaxError explains the JSON syntax error at the given offset.
func describeSyntaxError(text []byte, at int) string {
	rest := bytes.TrimLeftFunc(text[at:], unicode.IsSpace)
	if len(bytes.TrimSpace(text)) == 0 {
		return "it is empty"
	}
	if len(rest) == 0 {
		return "it ends too early: a bracket or a quote is missing"
	}
	before := bytes.TrimRightFunc(text[:at], unicode.IsSpace)
	switch r, _ := utf8.DecodeRune(rest); {
	case (r == '}' || r == ']') && bytes.HasSuffix(before, []byte(",")):
		return fmt.Sprintf("remove the trailing comma before %c", r)
	case r == '“' || r == '”' || r == '„' || r == '‟':
		return "replace the curly quote with a straight one (\")"
	case r == '\'' || r == '‘' || r == '’':
		return `strings need double quotes, ", not single quotes`
	case r == '`':
		return "remove the lines with ```, which are Markdown"
	case r == '#' || r == '/':
		return "JSON doesn't allow comments"
	case text[min(at, len(text)-1)] == '\n' || text[min(at, len(text)-1)] == '\r':
		return `a quote is missing, or a line break in a string must be written as \n`
	case bytes.HasPrefix(rest, []byte("True")), bytes.HasPrefix(rest, []byte("False")), bytes.HasPrefix(rest, []byte("None")):
		return "true, false, and null must be spelled this way, in lowercase"
	case unicode.IsLetter(r) || r == '_':
		return "names and strings need double quotes"
	case r == '"':
		return "a comma or a colon is missing before this"
	}
	return "this is not valid JSON"
}
