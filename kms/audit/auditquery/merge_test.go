package auditquery

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/raftstore"
)

// entry is a record of a model log: a hit, a hole, or neither.
type entry struct {
	hit, hole bool
	time      time.Time
}

// modelAnswer examines at most steps records of a model log.
func modelAnswer(log []entry, p *position, m mode, steps int) *answer {
	a := &answer{LastSeq: uint64(len(log)), Time: time.Unix(1, 0)}
	if steps == 0 {
		a.Progress.Stopped = stoppedBusy
		return a
	}
	var seqs []uint64
	for seq := p.After + 1; seq < cmp.Or(p.Before, a.LastSeq+1); seq++ {
		seqs = append(seqs, seq)
	}
	if m == newestFirst {
		slices.Reverse(seqs)
	}
	if len(seqs) > steps {
		seqs, a.Progress.Stopped = seqs[:steps], search.StoppedDeadline
	}
	for _, seq := range seqs {
		if a.Progress.Cursor = seq; log[seq-1].hit {
			a.Hits = append(a.Hits, search.Hit{Seq: seq, Time: log[seq-1].time})
		} else if log[seq-1].hole {
			a.Progress.Holes = append(a.Progress.Holes, search.Hole{Hole: audit.Hole{From: seq, To: seq}})
		}
	}
	return a
}

func TestPagingYieldsEveryHitAndGapOnce(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		draw := func(least, most int) int { return rapid.IntRange(least, most).Draw(t, "") }
		q, backStep := &query{terms: terms{Mode: []mode{newestFirst, oldestFirst}[draw(0, 1)]}}, draw(0, 1)*3
		ids, logs := []string{"a", "b", "c"}, map[string][]entry{}
		var want, got []string
		for _, id := range ids {
			at := 1000
			for seq := range draw(0, 25) {
				kind := draw(0, 3)
				at += draw(-backStep, 4)
				if logs[id] = append(logs[id], entry{kind < 2, kind == 2, time.Unix(int64(at), 0)}); kind < 3 {
					want = append(want, fmt.Sprint(id, seq+1, kind == 2))
				}
			}
		}
		var times []time.Time
		for page, gaps := 0, false; page == 0 || q.after != ""; page++ {
			cur, err := cursorOf(q)
			if err != nil || page > 200 {
				t.Fatalf("page %d: %v", page, err)
			}
			f := &fanout{query: q, cursor: cur}
			for _, id := range ids {
				p := &part{id: id, position: f.positionOf(raftstore.Member{NodeID: id})}
				if f.parts = append(f.parts, p); p.wanted(q.Mode) {
					p.answer = modelAnswer(logs[id], p.position, q.Mode, draw(page%2, 8))
				}
				logs[id] = append(logs[id], entry{hit: true}) // newer than the search
			}
			for _, r := range merge(f.parts, q.Mode, draw(1, 6)) {
				got, times = append(got, fmt.Sprint(r.Node, r.Seq, false)), append(times, r.Time)
			}
			out := f.advance()
			for _, n := range out.Nodes {
				for _, g := range n.Gaps {
					got, gaps = append(got, fmt.Sprint(n.Node, g.From, true)), true
				}
			}
			if q.after = out.Next; out.Incomplete != gaps {
				t.Fatalf("incomplete is %v", out.Incomplete)
			}
		}
		if q.Mode == newestFirst {
			slices.Reverse(times)
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) || backStep == 0 && !slices.IsSortedFunc(times, time.Time.Compare) {
			t.Fatalf("got %v\nwant %v\nat %v", got, want, times)
		}
	})
}

func TestGapHasTheTimesOfItsHole(t *testing.T) {
	t.Parallel()
	h := search.Hole{Hole: audit.Hole{From: 57, To: 62, Cause: audit.HoleMissing}, Earliest: time.Unix(1, 0), Latest: time.Unix(2, 0), Exact: true}
	p := &part{position: &position{}, answer: &answer{Progress: search.Progress{Holes: []search.Hole{h}}}}
	if gaps := p.advance(terms{Mode: counting}); len(gaps) != 1 || !gaps[0].Earliest.Equal(h.Earliest) || !gaps[0].Latest.Equal(h.Latest) || !gaps[0].Exact {
		t.Errorf("%+v", gaps)
	}
}

func TestPrunedRecordsAreAGapIfAskedFor(t *testing.T) {
	t.Parallel()
	oldest := time.Unix(1000, 0)
	for name, tc := range map[string]struct {
		filter   search.Filter
		firstSeq uint64
		gaps     int
	}{
		"no times":         {},
		"from is kept":     {filter: search.Filter{From: oldest}},
		"from is pruned":   {filter: search.Filter{From: oldest.Add(-1)}, gaps: 1},
		"to is pruned":     {filter: search.Filter{To: oldest}, gaps: 1},
		"pruned meanwhile": {firstSeq: 10, gaps: 1},
	} {
		for _, m := range []mode{newestFirst, oldestFirst, counting} {
			p := prunedPart("a", oldest)
			p.FirstSeq = tc.firstSeq
			f := &fanout{query: &query{terms: terms{Mode: m}}, filter: tc.filter, cursor: new(cursor)}
			f.parts = []*part{p}
			if gaps := f.advance().Nodes[0].Gaps; len(gaps) != tc.gaps {
				t.Errorf("%s, %s: %v", name, m, gaps)
			}
		}
	}
}

// prunedPart returns a node that has pruned its records before oldest, and found hits at the given times.
func prunedPart(id string, oldest time.Time, hits ...int64) *part {
	a := &answer{Rules: matchRules, LastSeq: 99}
	a.Progress.Covers = search.Coverage{FirstSeq: 50, Oldest: oldest}
	for i, at := range hits {
		a.Hits = append(a.Hits, search.Hit{Seq: uint64(99 - i), Time: time.Unix(at, 0)})
	}
	return &part{id: id, position: new(position), answer: a}
}

func TestUnevenPruningAffectsOnlyTheOlderChangesOfAHistory(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		changes    []int64 // on the quiet node; the busy one has pruned its records before 200
		shown      int
		more       bool
		incomplete bool
	}{
		{changes: []int64{300, 250}, shown: 2},
		{changes: []int64{300, 150}, shown: 1, more: true},
		{changes: []int64{150}, shown: 1, incomplete: true},
	} {
		f := &fanout{query: &query{terms: terms{Mode: newestFirst}, limit: defaultLimit}, cursor: new(cursor)}
		f.parts = []*part{prunedPart("busy", time.Unix(200, 0)), prunedPart("quiet", time.Unix(100, 0), tc.changes...)}

		records := f.mergeUpToGap()
		for _, r := range records {
			f.dependsOn(r.Time)
		}
		out := f.advance()
		if len(records) != tc.shown || (out.Next != "") != tc.more || out.Incomplete != tc.incomplete {
			t.Errorf("%+v: got %d records and %+v", tc, len(records), out)
		}
	}
}

func TestLogThatIsShorterThanItsCheckpointIsIncompleteBeforeItsFinding(t *testing.T) {
	t.Parallel()
	p := &part{position: new(position), checkpointed: 9, answer: &answer{LastSeq: 3, Time: time.Unix(1, 0)}}
	f := &fanout{query: &query{terms: terms{Mode: counting}}, cursor: new(cursor), parts: []*part{p}}

	want := []wire.AuditGap{{From: 4, To: 9, Cause: "lost", Latest: time.Unix(1, 0)}}
	if got := f.advance().Nodes[0].Gaps; !slices.Equal(got, want) {
		t.Errorf("got the gaps %v, want %v", got, want)
	}
}

func TestReplacedNodeIsNotAskedWithItsOldPosition(t *testing.T) {
	t.Parallel()
	f := &fanout{query: &query{}, cursor: &cursor{Nodes: map[string]*position{"a": {Incarnation: "old", After: 5}}}}
	if p := f.positionOf(raftstore.Member{NodeID: "a", Incarnation: "new"}); p.Why != wire.AuditNodeReplaced || p.wanted(following) {
		t.Errorf("%+v", p)
	}
}

// A lasting bound on the time would hide late records, and those of a clock that is behind.
func TestFollowingUsesTimeOnlyToFindItsStart(t *testing.T) {
	t.Parallel()
	f := &fanout{service: new(Service), call: new(node.Call), query: &query{terms: terms{Mode: following}}}
	f.cursor, _ = cursorOf(f.query)
	p := &part{position: f.positionOf(raftstore.Member{NodeID: "a"})}
	for _, stopped := range []string{stoppedBusy, search.StoppedDeadline, ""} {
		p.answer = &answer{Progress: search.Progress{Stopped: stopped}}
		p.advance(f.query.terms)
		if from := f.questionFor(p).Terms.Filter.From; from.IsZero() != (stopped == "") {
			t.Errorf("stopped %q: the next question is from %v", stopped, from)
		}
	}
}

func TestAnswersAreShortenedToOneMessage(t *testing.T) {
	t.Parallel()
	hits, groups := new(answer), new(answer)
	for seq := range uint64(40) {
		noise := make([]byte, 20_000)
		_, _ = rand.Read(noise)
		text := base64.StdEncoding.EncodeToString(noise)
		hits.Hits = append(hits.Hits, search.Hit{Seq: seq + 1, Line: text})
		groups.Counts.Groups = append(groups.Counts.Groups, wire.AuditGroup{Values: []string{text}, AuditTally: wire.AuditTally{Requests: 1}})
	}
	send := func(a *answer) *answer {
		b, err := a.pack(oldestFirst)
		if err == nil {
			a, err = unpack(b)
		}
		if err != nil || len(b) > maxPacked {
			t.Fatalf("%d bytes: %v", len(b), err)
		}
		return a
	}
	if a := send(hits); len(a.Hits) != 20 || a.Progress.Cursor != 20 || a.Progress.Stopped == "" {
		t.Errorf("%d hits, %+v", len(a.Hits), a.Progress)
	}
	var sum wire.AuditCounts
	if sum.Add(send(groups).Counts); len(sum.Groups) != 20 || sum.Other.Requests != 20 || !sum.Incomplete {
		t.Errorf("%d groups, other %+v", len(sum.Groups), sum.Other)
	}
}
