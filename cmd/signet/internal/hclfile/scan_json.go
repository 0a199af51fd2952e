package hclfile

import (
	"bytes"
	"slices"
	"unicode/utf8"

	hcljson "github.com/hashicorp/hcl/v2/json"
)

const jsonSpace = " \t\r\n"

// jsonScanner scans a file such as {"TYPE": {"LABEL": {…}, "LABEL": {…}}}. The labels of a type may also be spread over an array
// of objects. A part ends at a comma between two blocks: it closes the open brackets, and the next part reopens them.
type jsonScanner struct {
	*scanner
	open      []jsonBracket
	blockType []byte // the last string directly in the outermost object, with its quotes
}

type jsonBracket struct {
	closer byte
	line   int
}

// scan reads to the end of the file, or past the first comma between blocks after size bytes. It reports whether it found that comma.
func (s *jsonScanner) scan(size int) (cut bool) {
	for first := s.at; s.more(); {
		start, c := s.at, s.text[s.at]
		if s.at++; c == ' ' || c == '\t' || c == '\r' || c == '\n' {
			continue
		}
		if s.tokens == 0 {
			s.block = start
		}
		s.countToken()
		switch {
		case len(s.open) == 0 && s.tokens > 1: // there is more after the outermost value
			s.broken = true
		case c == '{' || c == '[':
			s.open = append(s.open, jsonBracket{c + '}' - '{', s.lineAt(start)}) // ] is as far from [ as } is from {
			s.enter()
		case c == '}' || c == ']':
			if s.broken = s.depth == 0 || s.open[s.depth-1].closer != c; !s.broken {
				s.depth--
				s.open = s.open[:s.depth]
			}
		case c == '"':
			s.quoted()
			s.checkString(start)
			if s.depth == 1 {
				s.blockType = s.text[start:s.at]
			}
		case isDigit(c):
			s.at = start
			s.number()
		case c == ',' && s.betweenBlocks():
			if s.beginBlock(); s.at-first > max(size, len(s.blockType)) { // each part repeats the type
				return true
			}
		}
	}
	return false
}

// betweenBlocks reports whether both sides of the comma before at are complete on their own. HCL rejects a type without labels, so
// an array isn't cut next to an empty object.
func (s *jsonScanner) betweenBlocks() bool {
	if s.depth > 3 || s.depth == 3 && (s.open[1].closer != ']' || s.open[2].closer != '}') {
		return false
	}
	before, after := bytes.TrimRight(s.text[:s.at-1], jsonSpace), bytes.TrimLeft(s.text[s.at:], jsonSpace)
	before, closed := bytes.CutSuffix(before, []byte("}"))
	if s.open[s.depth-1].closer == '}' {
		return (closed || bytes.HasSuffix(before, []byte("]"))) && bytes.HasPrefix(after, []byte(`"`))
	}
	after, opens := bytes.CutPrefix(after, []byte("{"))
	return closed && !bytes.HasSuffix(bytes.TrimRight(before, jsonSpace), []byte("{")) &&
		opens && bytes.HasPrefix(bytes.TrimLeft(after, jsonSpace), []byte(`"`))
}

// quoted scans a string after its opening quote.
func (s *jsonScanner) quoted() {
	for s.more() {
		c := s.text[s.at]
		if (c == '"' || s.next(`\"`) || s.next(`\\`)) && joinsNext(s.text[:s.at]) {
			s.broken = true
		}
		s.at++
		switch {
		case c == '"':
			return
		case c < ' ':
			s.broken = true
		case c == '\\' && (s.next(`"`) || s.next(`\`)) && !s.broken:
			s.at++
		}
	}
}

// joinsNext reports whether text ends in one of the few characters, such as U+0600, that form a grapheme cluster with the next one.
// HCL doesn't see a quote or backslash there, so it would read the contents of the following strings as brackets.
func joinsNext(text []byte) bool {
	last, _ := utf8.DecodeLastRune(text)
	if last < utf8.RuneSelf {
		return false
	}
	_, diags := hcljson.ParseExpression([]byte(`["`+string(last)+`"]`), "")
	return diags.HasErrors()
}

// reopen returns the text that opens the brackets around the next block.
func (s *jsonScanner) reopen() (prefix []byte) {
	for i, b := range s.open {
		if i == 1 {
			prefix = append(append(prefix, s.blockType...), ':')
		}
		prefix = append(prefix, b.closer-('}'-'{'))
	}
	return prefix
}

func (s *jsonScanner) appendClosers(text []byte) []byte {
	for _, b := range slices.Backward(s.open) {
		text = append(text, b.closer)
	}
	return text
}
