package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// Report is the result of Verify.
type Report struct {
	Files       int
	Records     uint64  // number of distinct seqs
	First, Last uint64  // lowest and highest seq; 0 if there are no records
	Pruned      uint64  // the node has pruned the records up to this seq
	Missing     []Gap   // seqs that were neither found nor pruned
	Damage      []error // first error in each damaged file; wraps ErrCorrupt and names the file
	Torn        bool    // the active segment ends within a record, which was not acknowledged
	Rotated     bool    // the log rotated during Verify, so a gap may disappear on retry
}

// Gap is a range of missing seqs.
type Gap struct {
	Span
	Recorded bool // the log records that another program moved or truncated them
}

// Err is nil for a log without damage or gaps, and otherwise wraps ErrCorrupt.
func (r *Report) Err() error {
	errs := slices.Clone(r.Damage)
	for _, gap := range r.Missing {
		errs = append(errs, fmt.Errorf("%w: seqs %s are in no file", ErrCorrupt, gap.Span))
	}
	return errors.Join(errs...)
}

// Verify checks the log in dir, which may be in use, together with any plain or gzip copies such as
// those made by logrotate. Every line must be a valid record, and lines with the same seq must be
// identical. If fn is not nil, it is called once per seq, in order, as in Read.
//
// Damage and gaps go into the report. Verify returns an error if a file cannot be opened or fn
// fails, and fs.ErrNotExist if there is no log.
func Verify(dir string, copies []string, fn func(line []byte, rec Parsed) error) (*Report, error) {
	m := &merger{report: new(Report)}
	defer m.close()
	// Read the position, then open the active segment, then list the rotated segments. In this
	// order a concurrent rotation cannot hide a segment.
	synced := syncedIn(dir)
	if err := m.addActive(filepath.Join(dir, fileName)); err != nil {
		return nil, err
	}
	if err := m.addSegments(dir); err != nil {
		return nil, err
	}
	for _, path := range copies {
		if err := m.addCopy(path); err != nil {
			return nil, err
		}
	}
	if m.report.Files == 0 {
		return nil, fmt.Errorf("%s holds no audit log: %w", dir, fs.ErrNotExist)
	}
	r := m.report
	var gaps, recorded spans
	err := m.forEachRecord(func(line []byte, rec *Parsed) error {
		if rec.Seq > r.Last+1 {
			gaps = append(gaps, Span{r.Last + 1, rec.Seq - 1})
		}
		r.First, r.Last = cmp.Or(r.First, rec.Seq), rec.Seq
		r.Records++
		if rec.is(opSegment) || rec.is(opCut) {
			recorded = append(recorded, parseSpans(rec.Fields["missing"])...)
		} else if rec.is(opPrune) {
			for _, s := range parseSpans(rec.Fields["pruned"]) {
				r.Pruned = max(r.Pruned, s.To)
			}
		}
		if fn == nil {
			return nil
		}
		return fn(line[:len(line)-1], *rec)
	})
	for _, gap := range gaps.with(r.Last+1, synced.seq) {
		if gap.From = max(gap.From, r.Pruned+1); gap.From <= gap.To {
			r.Missing = append(r.Missing, Gap{gap, slices.ContainsFunc(recorded, func(s Span) bool { return s.From <= gap.From && gap.To <= s.To })})
		}
	}
	r.Rotated = syncedIn(dir).segment != synced.segment
	return r, err
}

// syncedIn returns how far the log in a directory is synced, or a zero mark.
func syncedIn(dir string) mark {
	text, _ := os.ReadFile(filepath.Join(dir, positionName))
	return decodePosition(text).synced
}
