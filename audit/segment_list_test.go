package audit

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// scanned returns the seqs of the records that a scan visits, in ascending order, and its holes.
func scanned(t *testing.T, l *Log, s Scan) (seqs []uint64, holes []Hole) {
	s.Seqs = Span{1, l.Committed()}
	s.Visit = func(batch []Entry) bool {
		if hole := batch[0].Hole; hole != nil {
			holes = AddHole(holes, *hole)
		} else {
			seqs = append(seqs, batch[0].Record.Seq)
		}
		return true
	}
	must(t, l.Scan(t.Context(), s))

	slices.Sort(seqs)
	return seqs, holes
}

func TestAScanOpensOnlyTheSegmentsOfItsPeriod(t *testing.T) {
	t.Parallel()
	c := newClock()
	began := c.Now()
	l := archivedLog(t, Options{Now: c.Now}, 0)

	// The segments end at hours 1, 2, 3, 4, and 5. Then the clock goes back to 2, and on to 1 and 0.
	for _, hours := range []time.Duration{1, 1, 1, 1, 1, -3, -1, -1} {
		c.add(hours * time.Hour)
		mustAppend(t, l, &Record{})
		mustRotate(t, l)
	}
	archiveNow(t, l)

	// Opening any of these would reveal a hole.
	for _, first := range []uint64{1, 3, 7, 9, 13, 15} {
		must(t, os.WriteFile(segmentPath(l, first, gzipSuffix), []byte("damaged"), 0o600))
	}

	for _, backward := range []bool{false, true} {
		period := Scan{Since: began.Add(130 * time.Minute), Until: began.Add(3 * time.Hour), Backward: backward}
		seqs, holes := scanned(t, l, period)
		if diff := cmp.Diff([]uint64{5, 6, 11, 12}, seqs); diff != "" {
			t.Errorf("seqs with backward=%t (-want +got):\n%s", backward, diff)
		}
		if len(holes) > 0 {
			t.Errorf("the scan with backward=%t opened the segments of %v", backward, holes)
		}
	}
}

func TestAScanSeesWhatAnotherProgramMoves(t *testing.T) {
	t.Parallel()
	l := archivedLog(t, Options{}, 3)
	name := segmentPath(l, 3, gzipSuffix)

	must(t, os.Rename(name, name+".away"))
	for _, since := range []time.Time{{}, time.Now().Add(time.Hour)} {
		_, holes := scanned(t, l, Scan{Since: since})
		if diff := cmp.Diff([]Hole{{3, 4, HoleMissing}}, holes); diff != "" {
			t.Errorf("holes since %v (-want +got):\n%s", since, diff)
		}
	}

	must(t, os.Rename(name+".away", name))
	if _, holes := scanned(t, l, Scan{}); len(holes) > 0 {
		t.Errorf("got the holes %v after the segment was put back", holes)
	}
}
