package hclfile

import (
	"bytes"
	"fmt"

	"github.com/hashicorp/hcl/v2"
)

// Limits on the text. They are far above what the server stores for one object.
const (
	maxDepth    = 64      // nested brackets, strings, and interpolations
	maxTokens   = 100_000 // in one block; each line of a heredoc is a token
	maxString   = 4 << 20 // bytes in one string, heredoc, or name
	maxDigits   = 1000    // characters in one number
	maxExponent = 999

	// maxOperators limits the brackets and operators in one block, which bounds the parser's recursion. maxDepth doesn't:
	// the parser also recurses for chains such as !!!a and a ? b : c ? d : e, and loses track of brackets after a syntax error.
	maxOperators = 10_000
)

// LimitSummary is the summary of every diagnostic about an exceeded limit.
const LimitSummary = "Limit exceeded"

func limitAt(at hcl.Range, format string, args ...any) *hcl.Diagnostic {
	return &hcl.Diagnostic{Severity: hcl.DiagError, Summary: LimitSummary, Detail: fmt.Sprintf(format, args...), Subject: &at}
}

// scanner has what the scans of both syntaxes share: the position and the limits.
type scanner struct {
	text []byte
	file string
	at   int // offset of the next byte

	counted, line int // an offset and its line, from which lineAt continues

	block             int // offset of the current block
	tokens, operators int // in the current block
	depth             int

	exceeded *hcl.Diagnostic
	// broken is set if the text before at has a syntax error. The scan can't tell how HCL would read the rest, so it stops,
	// and HCL describes the error from the text so far.
	broken bool
}

func newScanner(text []byte, file string, line int) *scanner {
	return &scanner{text: text, file: file, line: line}
}

func (s *scanner) more() bool { return s.at < len(s.text) && s.exceeded == nil && !s.broken }

func (s *scanner) next(prefix string) bool {
	return len(s.text)-s.at >= len(prefix) && string(s.text[s.at:s.at+len(prefix)]) == prefix
}

func (s *scanner) skipWhile(in func(byte) bool) {
	for s.at < len(s.text) && in(s.text[s.at]) {
		s.at++
	}
}

func (s *scanner) lineAt(offset int) int {
	if offset < s.counted {
		return s.line - bytes.Count(s.text[offset:s.counted], []byte("\n"))
	}
	s.counted, s.line = offset, s.line+bytes.Count(s.text[s.counted:offset], []byte("\n"))
	return s.line
}

func (s *scanner) rangeAt(offset int) hcl.Range {
	pos := hcl.Pos{Byte: offset, Line: s.lineAt(offset), Column: 1}
	return hcl.Range{Filename: s.file, Start: pos, End: pos}
}

func (s *scanner) exceed(offset int, format string, args ...any) {
	if s.exceeded == nil {
		s.exceeded = limitAt(s.rangeAt(offset), format, args...)
	}
}

// parse runs one of HCL's parsers on the scanned text, unless that exceeds a limit.
func (s *scanner) parse(parser func() hcl.Diagnostics) hcl.Diagnostics {
	if s.exceeded != nil {
		return hcl.Diagnostics{s.exceeded}
	}
	diags := parser()
	if s.broken && !diags.HasErrors() { // never drop the rest of a file silently
		at := s.rangeAt(s.at - 1)
		return hcl.Diagnostics{{Severity: hcl.DiagError, Summary: "Invalid syntax", Detail: "This line can't be parsed.", Subject: &at}}
	}
	return diags
}

func (s *scanner) beginBlock() { s.block, s.tokens, s.operators = s.at, 0, 0 }

func (s *scanner) countToken() {
	if s.tokens++; s.tokens > maxTokens {
		s.exceed(s.block, "the block that begins here has more than %d tokens; check that it is closed", maxTokens)
	}
}

func (s *scanner) countOperator() {
	if s.operators++; s.operators > maxOperators {
		s.exceed(s.block, "the block that begins here has more than %d brackets and operators; check that it is closed", maxOperators)
	}
}

func (s *scanner) enter() {
	if s.depth++; s.depth > maxDepth {
		s.exceed(s.at-1, "brackets and templates are nested more than %d levels deep", maxDepth)
	}
}

func (s *scanner) checkString(start int) {
	if s.at-start > maxString {
		s.exceed(start, "a string or name is longer than %d MiB", maxString>>20)
	}
}

const numberLimit = "a number has more than %d digits, or an exponent above %d"

// number scans a number without its sign. Parsing many digits takes quadratic time, and 1e999999999 takes a gigabyte to print.
func (s *scanner) number() {
	start, exponent := s.at, 0
	for {
		s.skipWhile(func(c byte) bool { return isDigit(c) || c == '.' })
		end := s.at
		if !s.next("e") && !s.next("E") {
			break
		}
		if s.at++; s.next("+") || s.next("-") {
			s.at++
		}
		if s.at == len(s.text) || !isDigit(s.text[s.at]) {
			s.at = end
			break
		}
		for ; s.at < len(s.text) && isDigit(s.text[s.at]); s.at++ {
			exponent = min(10*exponent+int(s.text[s.at]-'0'), maxExponent+1)
		}
	}
	if s.at-start > maxDigits || exponent > maxExponent {
		s.exceed(start, numberLimit, maxDigits, maxExponent)
	}
}

func isDigit(c byte) bool  { return c >= '0' && c <= '9' }
func isLetter(c byte) bool { return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_' }
