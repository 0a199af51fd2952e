package merkle

import (
	"fmt"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
)

// overtaking describes a comparison that pruning overtakes. All numbers are indexes of leaves.
type overtaking struct {
	at      int // pruning happens when the comparison is about to read this line
	open    int // the lines before this one are in a file that is already open
	to      int // the lines before this one are pruned
	removed int // this line is missing, unless it is 0
}

func (l *testLog) compareOvertaken(t *testing.T, o overtaking) *Result {
	var pruned uint64
	c := l.Compare(firstSeq, firstSeq, l.heads)
	c.FollowPruning(func() uint64 { return pruned })

	for i, line := range l.lines {
		if i == o.at {
			pruned = uint64(firstSeq + o.to - 1)
			must(t, l.Prune(0, int64(o.to), nil))
		}

		gone := o.open <= i && i < o.to
		removed := o.removed != 0 && i == o.removed
		if !gone && !removed {
			c.Line(uint64(firstSeq+i), line)
		}
	}

	r, err := c.Finish()
	must(t, err)
	return r
}

func TestPruningNeitherHidesNorImitatesAChange(t *testing.T) {
	t.Parallel()
	const size = 2000
	random := rand.New(rand.NewPCG(1, 2))

	for round := range 60 {
		l := newTestLog(t, 1+random.Int64N(size-1), size)
		o := overtaking{at: 3 + random.IntN(700)}
		o.open = o.at + random.IntN(400)
		o.to = o.open + random.IntN(800)

		var want []wire.AuditProblem
		change := func(i int) {
			l.lines[i] = fmt.Appendf(nil, `{"seq":%d,"key":"other"}`, firstSeq+i)
			want = append(want, Changed(uint64(firstSeq+i), l.lines[i]))
		}
		switch round % 4 {
		case 1:
			change(random.IntN(o.at - 1)) // it is read, and then pruned
		case 2:
			change(o.to + random.IntN(size-o.to))
		case 3:
			o.removed = o.to
			seqs := wire.AuditSeqs{From: uint64(firstSeq + o.to), To: uint64(firstSeq + o.to)}
			want = append(want, wire.AuditProblem{Kind: wire.AuditRemoved, AuditSeqs: seqs})
		}

		r := l.compareOvertaken(t, o)
		if diff := cmp.Diff(want, r.Problems); diff != "" {
			t.Errorf("problems with %+v (-want +got):\n%s", o, diff)
		}
		if r.Stale {
			t.Errorf("with %+v, pruned tiles count as damaged", o)
		}
		if want := uint64(firstSeq + o.to); o.open < o.to && r.Seqs.From != want {
			t.Errorf("with %+v, the compared seqs begin at %d, want %d", o, r.Seqs.From, want)
		}
	}
}

func TestPruningMayOvertakeAWholeComparison(t *testing.T) {
	t.Parallel()
	r := newTestLog(t, 300, 1024).compareOvertaken(t, overtaking{to: 1024})

	if len(r.Problems) > 0 {
		t.Errorf("got the problems %v, want none", r.Problems)
	}
	if r.Seqs.From <= r.Seqs.To {
		t.Errorf("%v count as compared, want none", r.Seqs)
	}
}

func TestUpperTilesArePrunedLater(t *testing.T) {
	t.Parallel()
	const leaves = tileWidth * tileWidth // below one tile of level 1
	tile := func(n int) tlog.Tile { return tlog.Tile{H: tileHeight, L: 1, N: int64(n), W: tileWidth} }

	l := newTestLog(t)
	for n := range 4 {
		must(t, l.Save(tile(n), nil))
	}
	must(t, l.Keep(leaves+1000))

	must(t, l.Prune(upperLag, upperLag+4*leaves-1, []int64{2*leaves + 1}))

	for n, want := range []bool{false, true, true, true} {
		_, err := os.Stat(l.path(tileName(tile(n))))
		if got := err == nil; got != want {
			t.Errorf("tile %d exists: got %t, want %t", n, got, want)
		}
	}
}
