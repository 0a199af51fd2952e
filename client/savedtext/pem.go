package savedtext

import (
	"bytes"
	"regexp"
	"unicode/utf8"
)

// boundary matches the first or last line of a PEM block, also after a word processor has replaced
// its hyphens or spaces, or a mail program has wrapped it.
var boundary = regexp.MustCompile(dashes + `(BEGIN|END)((?:[\s\p{Zs}]+[A-Z0-9.#]+)+)` + dashes)

const dashes = `(?:-----|[‐‑−]{5}|-{0,3}[–—]{1,2}-{0,3})`

// PEM repairs PEM text so that it has the line format of RFC 7468. It undoes a byte order mark,
// UTF-16, indentation (from YAML), escapes (from JSON or an environment variable), the loss of line
// breaks, enclosing quotes, what [Pasted] removes, typographic dashes and invisible characters. A
// label in front of a block gets a line of its own, and a block that is commented out is removed.
// Text that is not PEM is returned unchanged. No intermediate copies are left in memory, because
// the text may be a private key.
func PEM(text []byte) []byte { return repairPEM(text, WithoutCommentedBlocks) }

// repairPEM is like [PEM], but leaves the removal of blocks to filter, which must return a copy.
func repairPEM(text []byte, filter func([]byte) []byte) []byte {
	from := text
	if order, rest := utf16Order(text); order != nil {
		from, _ = decode16(rest, order)
		defer clear(from)
	}
	from = Pasted(from)
	defer clear(from)
	from = bytes.TrimFunc(from, isBlank)
	if n := len(from); n > 1 && from[0] == from[n-1] && (from[0] == '"' || from[0] == '\'') {
		from = from[1 : n-1]
	}
	if !boundary.Match(from) {
		return text
	}
	from = filter(from)
	defer clear(from)
	boundaries := boundary.FindAllSubmatchIndex(from, -1)
	out := make([]byte, 0, len(from)+12*len(boundaries)+1) // never grows, so that no copy is left behind
	done := 0
	for _, at := range boundaries {
		if endsWithHash(from[done:at[0]]) {
			continue // a line of its own would take it out of its comment
		}
		out = append(appendLines(out, from[done:at[0]]), "-----"...)
		out = append(out, bytes.Join(bytes.Fields(from[at[2]:at[5]]), []byte(" "))...)
		out, done = append(out, "-----\n"...), at[1]
	}
	return appendLines(out, from[done:])
}

// appendLines appends the repaired lines of text, without empty ones.
func appendLines(out, text []byte) []byte {
	atLineStart := func() bool { return len(out) == 0 || out[len(out)-1] == '\n' }
	endLine := func() {
		if out = bytes.TrimRight(out, " "); !atLineStart() {
			out = append(out, '\n')
		}
	}
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		if r == '\\' { // the text may have been escaped more than once
			if size = len(text) - len(bytes.TrimLeft(text, `\`)); size < len(text) && (text[size] == 'n' || text[size] == 'r') {
				r, size = '\n', size+1
			}
		}
		switch {
		case r == '\n' || r == '\r':
			endLine()
		case r == '\\' && size < len(text) && text[size] == '/', isInvisible(r):
		case atLineStart() && (isBlank(r) || r == '>'):
		case isBlank(r):
			out = append(out, ' ')
		default:
			out = append(out, text[:size]...)
		}
		text = text[size:]
	}
	endLine()
	return out
}
