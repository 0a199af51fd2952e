package audit

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// Committed returns the seq of the last acknowledged record.
func (l *Log) Committed() uint64 { return l.journal.committed().seq }

// Synced returns the seq of the last record known to survive a power failure. With DurabilityOS it
// is up to five seconds behind Committed.
func (l *Log) Synced() uint64 {
	end := l.journal.committed()
	if l.journal.sync {
		return end.seq
	}
	if m := l.journal.file.flushed.Load(); m != nil && m.seq >= end.segment {
		return m.seq
	}
	return max(end.segment, 1) - 1 // a rotation syncs the segment that it closes
}

func (j *journal) committed() mark {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.end
}

// Entry is a record or, if Hole is set, a range of records that cannot be read.
type Entry struct {
	Line   []byte // the log's own bytes, without the newline; valid until the next call of Next
	Record Parsed
	Hole   *Hole
}

// Reader reads committed records in order, across rotation, compression and pruning. Every seq is
// returned exactly once, as a record or in a hole. It is not safe for concurrent use.
type Reader struct {
	walk    walk
	next    uint64  // first seq after entries
	entries []Entry // of one member at most
	taken   int     // number of entries returned
	tail    mark    // the end of the log when the Reader last reached it
}

// NewReader returns a Reader that starts at seq from. With 0 it starts at the oldest record, and
// reports no hole before it. The Reader keeps no file open between calls, and needs no closing.
func (l *Log) NewReader(from uint64) *Reader { return &Reader{walk: walk{log: l}, next: from} }

// Next returns the next entry, or io.EOF if all committed records have been read. It does not wait
// for new ones. After io.EOF or any other error, a later call continues at the same seq.
func (r *Reader) Next(ctx context.Context) (Entry, error) {
	if r.taken == len(r.entries) {
		r.entries, r.taken = r.entries[:0], 0
		if err := r.fill(ctx); err != nil {
			return Entry{}, err
		}
		if len(r.entries) == 0 {
			return Entry{}, io.EOF
		}
	}
	r.taken++
	return r.entries[r.taken-1], nil
}

// fill reads the next member or hole, if there is one.
func (r *Reader) fill(ctx context.Context) error {
	w := &r.walk
	end := w.log.journal.committed()
	if r.next > end.seq || r.follow(end) {
		return nil
	}
	w.view = w.log.view()
	w.left = Span{cmp.Or(r.next, 1), end.seq}
	w.wants = func(*segmentReader, *member) bool { return true }
	w.pause = func() (int, error) { return 1, ctx.Err() }
	w.visit = func(p *piece) bool {
		switch {
		case r.next == 0 && p.To < w.view.first(0):
			return true
		case p.cause != "":
			r.entries = append(r.entries, Entry{Hole: &Hole{p.From, p.To, p.cause}})
		default:
			r.entries = appendEntries(r.entries, p.lines, p.member.First, p.Span)
		}
		r.next, r.tail = p.To+1, end
		return false
	}
	return w.run(ctx)
}

// follow is the shortcut for a Reader that keeps up: it reads only the bytes added since r.tail. It
// reports false if anything is unusual.
func (r *Reader) follow(end mark) bool {
	size := end.size - r.tail.size
	if r.tail.segment != end.segment || r.tail.seq+1 != r.next || size <= 0 || size > memberBytes {
		return false
	}
	f, err := r.walk.log.archive.dir.openToRead(fileName)
	if err != nil {
		return false
	}
	defer f.Close()
	b := &r.walk.buffers[0]
	b.lines = slices.Grow(b.lines[:0], int(size))[:size]
	if _, err := f.ReadAt(b.lines, r.tail.size); err != nil {
		return false
	}
	entries := appendEntries(r.entries, b.lines, r.next, Span{r.next, end.seq})
	if uint64(len(entries)) != end.seq-r.tail.seq || slices.ContainsFunc(entries, func(e Entry) bool { return e.Hole != nil }) {
		return false
	}
	r.entries, r.next, r.tail = entries, end.seq+1, end
	return true
}

// appendEntries parses the wanted ones of lines that are numbered from seq. A bad line is a hole.
func appendEntries(entries []Entry, lines []byte, seq uint64, wanted Span) []Entry {
	for line := range bytes.Lines(lines) {
		if wanted.From <= seq && seq <= wanted.To {
			line = line[: len(line)-1 : len(line)-1]
			if rec, why := jsonl.Parse(line); why == "" && rec.Seq == seq {
				entries = append(entries, Entry{Line: line, Record: rec})
			} else {
				entries = append(entries, Entry{Hole: &Hole{seq, seq, HoleDamaged}})
			}
		}
		seq++
	}
	return entries
}
