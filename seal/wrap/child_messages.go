package wrap

import (
	"bytes"
	"slices"
	"strings"
	"sync"
)

// keptLines is how many lines a messageLog keeps at each end. A crash explains itself in its first lines, whereas a
// library usually gives its reason after some warnings.
const keptLines = 10

// A messageLog collects the stderr of a long-lived program. It is safe for concurrent use.
type messageLog struct {
	mu      sync.Mutex
	partial []byte   // the beginning of the current line
	lines   []string // filtered
	skipped bool     // lines are missing after the first keptLines
}

func (l *messageLog) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	for line := range bytes.Lines(p) {
		room := maxStderr - len(l.partial)
		l.partial = append(l.partial, line[:min(len(line), room)]...)
		if bytes.HasSuffix(line, []byte("\n")) {
			l.endLine()
		}
	}
	return len(p), nil
}

func (l *messageLog) endLine() {
	line := sanitizeStderr(l.partial)
	clear(l.partial)
	l.partial = l.partial[:0]
	if line == "" {
		return
	}

	if len(l.lines) == 2*keptLines {
		l.lines = slices.Delete(l.lines, keptLines, keptLines+1)
		l.skipped = true
	}
	l.lines = append(l.lines, line)
}

// take returns the lines as one text, and forgets them.
func (l *messageLog) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.endLine()
	lines := l.lines
	if l.skipped {
		lines = slices.Insert(lines, keptLines, "…")
	}
	l.lines = nil
	l.skipped = false
	return strings.Join(lines, " / ")
}
