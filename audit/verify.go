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
	Records     uint64  // number of records, not counting duplicates
	First, Last uint64  // lowest and highest sequence number found; 0 if there are no records
	Pruned      uint64  // highest sequence number that the node has pruned
	Missing     []Gap   // sequence numbers that are in no file, although the node did not prune them
	Listed      []Span  // sequence numbers that the log itself lists as missing, whether or not a copy has them
	Damage      []error // first error in each damaged file; wraps ErrCorrupt and names the file
	Torn        bool    // true if the active segment ends in a partial, unacknowledged record
	Rotated     bool    // true if the log rotated during Verify; a reported gap may then be spurious
}

// Gap is a range of missing sequence numbers.
type Gap struct {
	Span
	Recorded bool // true if the log itself notes that another program removed these records
}

// DifferenceError means that two files have different lines for one seq. It does not tell which is true.
type DifferenceError struct {
	Seq         uint64
	Used, Other string // paths; Other is read no further
}

func (e *DifferenceError) Error() string {
	return fmt.Sprintf("seq %d differs between %s and %s", e.Seq, e.Used, e.Other)
}

// Unwrap returns ErrCorrupt.
func (e *DifferenceError) Unwrap() error { return ErrCorrupt }

// Err is nil for a log without damage or gaps, and otherwise wraps ErrCorrupt.
func (r *Report) Err() error {
	errs := slices.Clone(r.Damage)
	for _, gap := range r.Missing {
		errs = append(errs, fmt.Errorf("%w: seqs %s are in no file", ErrCorrupt, gap.Span))
	}
	return errors.Join(errs...)
}

// Verify checks the audit log in dir, which may be in use. The copies argument lists more files of
// the same log, plain or gzipped, such as those made by logrotate. Every line must be a valid
// record, and lines with the same sequence number must be identical. If fn is not nil, it is called
// once per sequence number, in order, as in Read.
//
// Damage and gaps go into the report. Verify itself fails if a file cannot be opened or fn fails.
// If there is no log, the error is fs.ErrNotExist.
func Verify(dir string, copies []string, fn func(line []byte, rec Parsed) error) (*Report, error) {
	return verify(dir, copies, nil, fn)
}

func verify(dir string, copies []string, hashed *Hashed, fn func(line []byte, rec Parsed) error) (*Report, error) {
	m := &merger{report: new(Report), hashed: hashed}
	defer m.close()
	// Read the position file, then open the active segment, then list the rotated segments. In this
	// order a concurrent rotation cannot hide a segment.
	synced := syncedIn(dir)
	if err := m.addActive(filepath.Join(dir, fileName)); err != nil {
		return nil, err
	}
	if err := m.addSegments(dir, 0); err != nil {
		return nil, err
	}
	for _, path := range copies {
		if err := m.addCopy(path); err != nil {
			return nil, err
		}
	}
	if m.report.Files == 0 {
		return nil, fmt.Errorf("%s contains no audit log: %w", dir, fs.ErrNotExist)
	}
	r := m.report
	var gaps spans
	err := m.forEachRecord(func(line []byte, rec *Parsed) error {
		if rec.Seq > r.Last+1 {
			gaps = append(gaps, Span{r.Last + 1, rec.Seq - 1})
		}
		r.First, r.Last = cmp.Or(r.First, rec.Seq), max(r.Last, rec.Seq)
		r.Records++
		if isOwn(rec, opSegment) || isOwn(rec, opCut) {
			r.Listed = append(r.Listed, parseSpans(rec.Fields["missing"])...)
		}
		r.Pruned = max(r.Pruned, prunedBy(rec))
		if hashed != nil {
			return hashed.Progress(rec.Seq)
		}
		if fn == nil {
			return nil
		}
		return fn(line[:len(line)-1], *rec)
	})

	gaps = gaps.with(r.Last+1, synced.seq)
	r.Rotated = syncedIn(dir).segment != synced.segment
	if hashed != nil {
		gaps = gaps.without(hashed.Seqs)
		r.Pruned = hashed.Pruned()
	} else if r.Rotated && len(gaps) > 0 && err == nil {
		r.Pruned = max(r.Pruned, prunedAfter(dir, r.Last))
	}

	for _, gap := range gaps {
		if gap.From = max(gap.From, r.Pruned+1); gap.From <= gap.To {
			r.Missing = append(r.Missing, Gap{gap, slices.ContainsFunc(r.Listed, func(s Span) bool { return s.From <= gap.From && gap.To <= s.To })})
		}
	}
	return r, err
}

// prunedBy returns the highest seq that a record declares as pruned, or 0.
func prunedBy(rec *Parsed) (seq uint64) {
	if isOwn(rec, opPrune) {
		for _, s := range parseSpans(rec.Fields["pruned"]) {
			seq = max(seq, s.To)
		}
	}
	return seq
}

// prunedAfter returns the highest seq that the segments after seq declare as pruned. A running node may have deleted a
// segment before a verification reached it, and recorded that in a file that didn't exist at the start.
func prunedAfter(dir string, seq uint64) (pruned uint64) {
	m := &merger{report: new(Report)}
	defer m.close()

	// A file that can't be read excuses nothing.
	_ = m.addActive(filepath.Join(dir, fileName))
	_ = m.addSegments(dir, seq)
	_ = m.forEachRecord(func(_ []byte, rec *Parsed) error {
		pruned = max(pruned, prunedBy(rec))
		return nil
	})
	return pruned
}

// syncedIn returns the point up to which the log in dir is synced to disk, or the zero mark if
// unknown.
func syncedIn(dir string) mark {
	text, _ := os.ReadFile(filepath.Join(dir, positionName))
	return decodePosition(text).synced
}
