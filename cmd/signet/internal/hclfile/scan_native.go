package hclfile

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// This file follows the lexer of the native syntax, hclsyntax/scan_tokens.rl. FuzzParts compares the two.

// code scans tokens up to and including closer, which is a newline outside of all brackets.
func (s *scanner) code(closer byte) {
	for s.more() {
		start, c := s.at, s.text[s.at]
		if s.at++; c == ' ' || c == '\t' {
			continue
		}
		s.countToken()
		switch {
		case c == closer:
			return
		case c == '#' || c == '/' && s.next("/"):
			s.skipWhile(func(c byte) bool { return c != '\n' })
		case c == '/' && s.next("*"):
			s.at++
			length := bytes.Index(s.text[s.at:], []byte("*/"))
			if s.broken = length < 0; !s.broken {
				s.at += length + len("*/")
			}
		case c == '(':
			s.bracket(')')
		case c == '[':
			s.bracket(']')
		case c == '{':
			s.bracket('}')
		case c == ')' || c == ']' || c == '}':
			s.broken = true
		case c == '"':
			s.quoted()
			s.checkString(start)
		case c == '<' && s.next("<"):
			s.heredoc()
			s.checkString(start)
		case isDigit(c):
			s.at = start
			s.number()
		case isLetter(c):
			s.skipWhile(isNameByte)
			s.checkString(start)
		case strings.IndexByte("!?.*/%+-<>&|", c) >= 0 || c == '=' && s.next("="):
			s.countOperator()
		}
	}
}

func isNameByte(c byte) bool { return isLetter(c) || isDigit(c) || c == '-' }

func (s *scanner) bracket(closer byte) {
	s.countOperator()
	s.enter()
	s.code(closer)
	s.depth--
}

// quoted scans a string after its opening quote.
func (s *scanner) quoted() {
	for s.more() {
		c := s.text[s.at]
		s.at++
		switch c {
		case '"':
			return
		case '\n', '\r':
			s.broken = true
		case '\\':
			if s.more() && !s.next("\n") && !s.next("\r") {
				s.at++
			}
		case '$', '%':
			s.sequence(c)
		}
	}
}

// sequence scans what follows a $ or % in a string: an interpolation, a directive, an escape such as $${, or nothing special.
func (s *scanner) sequence(sign byte) {
	s.countToken()
	if s.next("{") {
		s.at++
		s.bracket('}')
	} else if s.next(string(sign) + "{") {
		s.at += 2
	}
}

// heredoc scans a heredoc after its first <, up to the newline after the closing marker.
func (s *scanner) heredoc() {
	s.at++
	opened := s.at
	if s.next("-") {
		s.at++
	}
	start := s.at
	s.skipWhile(func(c byte) bool { return (isNameByte(c) || c >= utf8.RuneSelf) && s.at-start < maxTokens })
	marker := s.text[start:s.at]
	if s.next("\r\n") {
		s.at++
	}
	// ValidIdentifier would ignore a byte order mark.
	if !s.next("\n") || !hclsyntax.ValidIdentifier(string(marker)) || bytes.HasPrefix(marker, []byte("\ufeff")) {
		s.at, s.broken = opened, true
		return
	}
	s.at++
	s.heredocBody(marker)
}

// heredocBody scans lines up to the one that has only the marker, or all lines if marker is nil.
func (s *scanner) heredocBody(marker []byte) {
	for line := s.at; s.more(); {
		switch c := s.text[s.at]; {
		case c == '\n' && marker != nil && bytes.Equal(bytes.TrimSpace(s.text[line:s.at]), marker):
			return
		case c == '\n':
			s.at++
			line = s.at
			s.countToken()
		case c == '$' || c == '%':
			s.at++
			s.sequence(c)
		default:
			s.at++
		}
	}
}
