package hclfile

import (
	"bytes"
	"iter"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"
)

// partSize is the number of bytes after which a part ends at the next boundary between blocks.
const partSize = 2 << 10

// Part is a sequence of whole blocks. Its ranges have the line numbers of the file.
type Part struct {
	Body hcl.Body
	Text []byte // the text that the byte offsets of ranges refer to
	// Repeated is the length of the prefix of Text that reopens the JSON objects of the previous part. A diagnostic about
	// that prefix duplicates one about the previous part.
	Repeated int
}

// IsJSON reports whether a file is in HCL's JSON form. No file in the native syntax begins with a brace.
func IsJSON(text []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) }

// Parts parses a file in either syntax, a few blocks at a time. It stops after the first part that has a syntax error or exceeds
// a limit, and only the Text of that part is valid. Evaluating the expressions is charged to b.
func Parts(text []byte, file string, b *Budget) iter.Seq2[Part, hcl.Diagnostics] {
	return parts(text, file, b, partSize)
}

func parts(text []byte, file string, b *Budget, size int) iter.Seq2[Part, hcl.Diagnostics] {
	if IsJSON(text) {
		return jsonParts(text, file, size)
	}
	return func(yield func(Part, hcl.Diagnostics) bool) {
		s := newScanner(text, file, 1)
		for start := hcl.InitialPos; ; {
			for s.more() && s.at-start.Byte <= size {
				s.beginBlock()
				s.code('\n')
			}
			var body *hclsyntax.Body
			diags := s.parse(func() hcl.Diagnostics {
				parsed, diags := hclsyntax.ParseConfig(text[start.Byte:s.at], file, start)
				body = parsed.Body.(*hclsyntax.Body)
				return diags
			})
			if !diags.HasErrors() {
				b.watch(body)
			}
			if !yield(Part{Body: body, Text: text}, diags) || diags.HasErrors() || !s.more() {
				return
			}
			// The next part begins with this one's last newline, because HCL would ignore a byte order mark at its start.
			start = hcl.Pos{Byte: s.at - 1, Line: s.lineAt(s.at - 1), Column: 1}
		}
	}
}

func jsonParts(text []byte, file string, size int) iter.Seq2[Part, hcl.Diagnostics] {
	return func(yield func(Part, hcl.Diagnostics) bool) {
		s := &jsonScanner{scanner: newScanner(text, file, 1)}
		for {
			start, line, prefix := s.at, s.lineAt(s.at), s.reopen()
			cut := s.scan(size)
			p := Part{Repeated: len(prefix)}
			diags := s.parse(func() hcl.Diagnostics {
				if p.Text = append(prefix, text[start:s.at]...); cut {
					p.Text = s.appendClosers(p.Text[:len(p.Text)-1]) // without the comma
				}
				parsed, diags := hcljson.ParseWithStartPos(p.Text, file, hcl.Pos{Line: line, Column: 1})
				if p.Body = parsed.Body; diags.HasErrors() && diags[0].Subject.Start.Byte < p.Repeated && len(s.open) != 0 {
					diags[0].Subject.Start.Line = s.open[len(s.open)-1].line // an earlier part opened what the file leaves unclosed
				}
				return diags
			})
			if !yield(p, diags) || diags.HasErrors() || !cut {
				return
			}
		}
	}
}

// ParseConfig parses a whole file in the native syntax. The caller must limit its size. The body is nil if there are errors.
func ParseConfig(text []byte, file string, b *Budget) (*hclsyntax.Body, hcl.Diagnostics) {
	for p, diags := range parts(text, file, b, len(text)) {
		if diags.HasErrors() {
			return nil, diags
		}
		return p.Body.(*hclsyntax.Body), diags
	}
	panic("hclfile: a file has no part")
}

// ParseJSON parses a whole file as one JSON value. The caller must limit its size.
func ParseJSON(text []byte, file string) (value hcl.Expression, diags hcl.Diagnostics) {
	s := &jsonScanner{scanner: newScanner(text, file, 1)}
	s.scan(len(text))
	diags = s.parse(func() (diags hcl.Diagnostics) {
		value, diags = hcljson.ParseExpression(text[:s.at], file)
		return diags
	})
	return value, diags
}

// ParseTemplate parses the content of the string at the given range as a template. The result is never nil.
func ParseTemplate(text []byte, at hcl.Range, b *Budget) (template hclsyntax.Expression, diags hcl.Diagnostics) {
	s := newScanner(text, at.Filename, at.Start.Line)
	s.heredocBody(nil)
	diags = s.parse(func() (diags hcl.Diagnostics) {
		template, diags = hclsyntax.ParseTemplate(text[:s.at], at.Filename, at.Start)
		return diags
	})
	if diags.HasErrors() {
		return &hclsyntax.ExprSyntaxError{ParseDiags: diags, SrcRange: at}, diags
	}
	b.watch(template)
	return template, diags
}
