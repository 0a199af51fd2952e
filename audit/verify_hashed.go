package audit

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// Hashed says which part of a log the caller compares with hash trees.
type Hashed struct {
	Seqs   []Span        // what the trees prove
	Pruned func() uint64 // returns the highest seq that may be absent by now; prune records count for nothing

	// Line gets the lines as they stand in the files, well-formed or not, without their line breaks.
	// seq is the number with which a line begins, or 0. Copies supply only what lies between the files
	// of the directory.
	Line func(seq uint64, line []byte)
	// Progress is called after each record that is in its place. An error ends the verification.
	Progress func(seq uint64) error
}

// VerifyHashed is Verify for a log with hash trees. It leaves h.Seqs to the caller: it neither parses
// their lines nor reports their gaps and bad lines. It reads on after a bad line.
func VerifyHashed(dir string, copies []string, h Hashed) (*Report, error) {
	return verify(dir, copies, &h, nil)
}

// has reports whether one tree proves all seqs from from to to.
func (h *Hashed) has(from, to uint64) bool {
	for _, s := range h.Seqs {
		if s.From <= from && from <= to && to <= s.To {
			return true
		}
	}
	return false
}

// scanHashed is scanner.scan for VerifyHashed. It passes on the lines that are out of sequence or
// malformed, and stops at the next that is neither.
func (m *merger) scanHashed(p *part) bool {
	for {
		line, size, err := p.readLine()
		if err == io.EOF && size > 0 {
			p.err = fmt.Errorf("%w: %d bytes after line %d", ErrTorn, size, p.lines)
		} else if err != io.EOF {
			p.err = err
		}
		if err != nil {
			return false
		}
		seq, why := seqOf(line), ""
		switch {
		case size > MaxRecord:
			why = "the line exceeds the maximum record size"
			seq, line = 0, []byte("\n") // this may be only its end, and that a true record
		case m.hashed.has(seq, seq) && !isNodeRecord(line):
			p.rec.Seq, p.rec.Type = seq, ""
		default:
			p.rec, why = jsonl.Parse(line[:len(line)-1])
		}
		afterTree := p.kind != copiedPart && m.hashed.has(p.next, seq-1) && !m.hashed.has(seq, seq) // which reports its absent end
		if why == "" && (seq == 0 || p.next != 0 && seq != p.next && !afterTree) {
			if why = fmt.Sprintf("its seq is %d", seq); p.kind != copiedPart && seq > m.report.Last {
				m.report.Records++ // such as the one after a removed line
			}
		}
		// Only a line between two of its own is sure to be noticed by a tree.
		if why != "" && (p.kind == copiedPart || !m.hashed.has(p.next-1, p.next)) {
			m.noteDamage(p, &CorruptError{Line: p.lines + 1, Seq: p.next, Offset: p.offset, Reason: why})
		}
		if p.lines, p.offset = p.lines+1, p.offset+size; seq != 0 {
			p.next = seq + 1
		}
		if why == "" {
			p.line = line
			return true
		}
		if p.first != 0 { // else the file is only being opened, long before its turn
			m.pass(p, seq, line)
		}
	}
}

// pass gives a line of p to the caller, unless p is a copy and a file of the directory has that place.
func (m *merger) pass(p *part, seq uint64, line []byte) {
	if p.kind == copiedPart && slices.ContainsFunc(m.reading, func(own *part) bool { return own.kind != copiedPart && own.first < p.next }) {
		return
	}
	m.hashed.Line(seq, line[:len(line)-1])
}

// isNodeRecord reports whether line begins like a record of TypeNode.
func isNodeRecord(line []byte) bool {
	at := bytes.IndexByte(line, ',') + len(`,"time":""`) + len(jsonl.TimeLayout)
	return at < len(line) && bytes.HasPrefix(line[at:], []byte(`,"type":"node"`))
}

// without returns the parts of s that are in none of others.
func (s spans) without(others []Span) spans {
	for _, o := range others {
		var rest spans
		for _, span := range s {
			if span.From < o.From {
				rest = append(rest, Span{span.From, min(span.To, o.From-1)})
			}
			if span.To > o.To {
				rest = append(rest, Span{max(span.From, o.To+1), span.To})
			}
		}
		s = rest
	}
	return s
}
