package hclfile

import (
	"bytes"
	"regexp"

	"github.com/signet-kms/signet/client/savedtext"
)

var (
	// framed matches a file that begins with a Markdown fence or a quotation, as no valid one does.
	framed       = regexp.MustCompile("^\\s*(?:```|~~~|>)")
	heredocStart = regexp.MustCompile(`<<-?([\w-]+)([ \t]*)\r?\n$`)
	// leadingComments matches the comments and white space at the start of a file.
	leadingComments = regexp.MustCompile(`^(?:\s|(?:#|//).*|/\*(?s:.*?)\*/)*`)
)

// Pasted returns a file without a Markdown fence or quotation around it, and without white space after the start of a
// heredoc, which HCL rejects although nobody can see it. Lines keep their numbers, and a valid file keeps its meaning.
// It also removes the comments in front of a JSON object.
func Pasted(text []byte) []byte {
	if framed.Match(text) {
		return withoutCommentsBeforeJSON(savedtext.Pasted(text))
	}
	text = withoutCommentsBeforeJSON(text)
	out := make([]byte, 0, len(text))
	var marker []byte // ends the current heredoc
	for line := range bytes.Lines(text) {
		if marker != nil {
			if bytes.Equal(bytes.TrimSpace(line), marker) {
				marker = nil
			}
		} else if at := heredocStart.FindSubmatchIndex(line); at != nil {
			out, marker, line = append(out, line[:at[4]]...), line[at[2]:at[3]], line[at[5]:]
		}
		out = append(out, line...)
	}
	return out
}

// withoutCommentsBeforeJSON replaces a header such as "# Managed by Ansible" with spaces, if JSON follows it.
func withoutCommentsBeforeJSON(text []byte) []byte {
	end := len(leadingComments.Find(text))
	if IsJSON(text) || !IsJSON(text[end:]) {
		return text
	}

	text = bytes.Clone(text)
	for i := range end {
		if text[i] != '\n' {
			text[i] = ' '
		}
	}
	return text
}
