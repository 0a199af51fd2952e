package savedtext

import (
	"bytes"
	"strings"
)

// WithoutCommentedBlocks removes the PEM or OpenPGP blocks whose BEGIN is commented out with "#". The "#" stays, so
// that the result is never empty, which would select the system's CAs. The result is the only copy that is made.
func WithoutCommentedBlocks(text []byte) []byte {
	boundaries := boundary.FindAllSubmatchIndex(text, -1)
	commented := findCommented(text, boundaries)
	isBegin := func(i int) bool { return text[boundaries[i][2]] == 'B' }

	out := make([]byte, 0, len(text))
	done := 0
	for i, at := range boundaries {
		if !isBegin(i) || !commented[i] {
			continue
		}

		out = append(out, text[done:at[0]]...)
		done = at[1]

		// Without an END, the comment may only mention a boundary, so what follows must stay.
		if next := i + 1; next < len(boundaries) && !isBegin(next) {
			done = boundaries[next][1]
			out = append(out, '\n') // or the "#" would apply to a block that follows on the same line
		}
	}
	return append(out, text[done:]...)
}

// findCommented reports for each boundary whether its line starts with "#", or a "#" comes directly before it. Only
// the second rule applies to text that has lost its line breaks, because nothing shows where its comments end.
func findCommented(text []byte, boundaries [][]int) []bool {
	lineBreak := lineBreakOf(text)
	commented := make([]bool, len(boundaries))

	inComment := false
	done := 0
	for i, at := range boundaries {
		before := text[done:at[0]]
		done = at[1]

		if lineBreak != nil {
			if last := bytes.LastIndex(before, lineBreak); last >= 0 {
				inComment = isComment(before[last+len(lineBreak):])
			} else if i == 0 {
				inComment = isComment(before)
			}
		}
		commented[i] = inComment || endsWithHash(before)
	}
	return commented
}

// lineBreakOf returns what separates the lines of text, or nil.
func lineBreakOf(text []byte) []byte {
	for _, lineBreak := range [][]byte{[]byte("\n"), []byte("\r"), []byte(`\n`)} {
		if bytes.Contains(text, lineBreak) {
			return lineBreak
		}
	}
	return nil
}

func isComment(line []byte) bool {
	isMargin := func(r rune) bool { return isBlank(r) || strings.ContainsRune(`>"'`, r) }
	return bytes.HasPrefix(bytes.TrimLeftFunc(line, isMargin), []byte("#"))
}

func endsWithHash(text []byte) bool {
	return bytes.HasSuffix(bytes.TrimRight(text, " \t"), []byte("#"))
}
