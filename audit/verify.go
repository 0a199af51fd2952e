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
	Records     uint64  // each seq counts once
	First, Last uint64  // seqs; 0 without records
	Pruned      uint64  // the node has pruned the records up to this seq
	Missing     []Gap   // in no file, and not pruned
	Damage      []error // each wraps ErrCorrupt, names a file and ends the reading of it
	Torn        bool    // the active segment ends within a record, which was not acknowledged
	Rotated     bool    // while it was read: a gap may be gone at a second reading
}

// Gap is a range of seqs that no file has.
type Gap struct {
	Span
	Recorded bool // the node has recorded that another program moved or cut them away
}

// Err is nil for a log without damage or gaps, and otherwise wraps ErrCorrupt.
func (r *Report) Err() error {
	errs := slices.Clone(r.Damage)
	for _, gap := range r.Missing {
		errs = append(errs, fmt.Errorf("%w: seqs %s are in no file", ErrCorrupt, gap.Span))
	}
	return errors.Join(errs...)
}

// Verify reads the log in a directory, which a node may be writing, together with
// copies of parts of it such as logrotate makes, plain or gzip. Every line must be
// a record, and lines of one seq must be equal. fn, unless nil, is called once for
// each seq, in order, as by Read.
//
// Faults of the log are in the report. Errors: those of opening a file, and of fn;
// fs.ErrNotExist if there is no log.
func Verify(dir string, copies []string, fn func(line []byte, rec Parsed) error) (*Report, error) {
	m := &merger{report: new(Report)}
	defer m.close()
	// In this order a rotation in between hides nothing.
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
	err := m.each(func(line []byte, rec *Parsed) error {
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
