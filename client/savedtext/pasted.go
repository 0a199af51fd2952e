package savedtext

import (
	"bytes"
	"regexp"
)

var (
	// fence matches a line that opens or closes a Markdown code block, with the name of a language.
	fence = regexp.MustCompile("^(?:`{3,}|~{3,}) ?(?:[A-Za-z][A-Za-z0-9-]{0,13})?$")
	// quoteMarks matches what mail and Markdown put in front of a quoted line.
	quoteMarks = regexp.MustCompile(`^(?:[\s\p{Zs}]*>+(?:[\t\p{Zs}]|$))+`)
)

// Pasted removes what a ticket, a chat, or a mail adds to UTF-8 text: Markdown code fences, "> " in front of lines, and
// white space at their ends, including the CR of CRLF. Lines keep their numbers and their indentation. The result is
// the only copy that is made, so that the caller can zero it. Never use it on data to sign or encrypt.
func Pasted(text []byte) []byte {
	const ticks = "```"
	out := make([]byte, 0, len(text))
	for whole := range bytes.Lines(text) {
		line := bytes.TrimRightFunc(whole, isBlank)
		line = line[len(quoteMarks.Find(line)):]
		if content := bytes.TrimLeftFunc(line, isBlank); !fence.Match(content) {
			if rest, ok := bytes.CutPrefix(content, []byte(ticks)); ok { // chat programs need no line break at a fence
				line = rest
			}
			out = append(out, bytes.TrimSuffix(line, []byte(ticks))...)
		}
		if bytes.HasSuffix(whole, []byte("\n")) {
			out = append(out, '\n')
		}
	}
	return out
}

// plainPasted applies both [Plain] and [Pasted].
func plainPasted(text string) string { return string(Pasted([]byte(Plain(text)))) }
