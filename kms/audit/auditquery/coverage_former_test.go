package auditquery

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/raftstore"
)

// sinceRemoval returns a time relative to the removal of node b.
func sinceRemoval(d time.Duration) time.Time {
	return time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC).Add(d)
}

func formerMembers() map[string]raftstore.Member {
	return map[string]raftstore.Member{
		"removed":             {NodeID: "b", Removed: true},
		"replaced":            {NodeID: "b", Rejoined: sinceRemoval(time.Minute).UnixNano()},
		"replaced much later": {NodeID: "b", Rejoined: sinceRemoval(24 * time.Hour).UnixNano()},
	}
}

// searchWithout returns a search that node a has finished, an hour after the removal of former.
func searchWithout(t *testing.T, former raftstore.Member, text string) *fanout {
	t.Helper()
	q, err := parseQuery(text, false)
	if err != nil {
		t.Fatal(err)
	}

	f := &fanout{call: new(node.Call), query: q, filter: q.Filter, cursor: &cursor{Began: sinceRemoval(time.Hour)}}
	f.parts = []*part{{id: "a", position: new(position), answer: &answer{Rules: matchRules}}}
	f.checkMember(raftstore.Member{NodeID: "a"}, sinceRemoval(0))
	f.checkMember(former, sinceRemoval(0))
	return f
}

func TestFormerNodeAffectsOnlyItsOwnPeriod(t *testing.T) {
	t.Parallel()
	for name, member := range formerMembers() {
		for text, want := range map[string]struct{ incomplete, noted bool }{
			"":                                     {incomplete: true},
			"to=2026-02-01T00:00:00Z":              {incomplete: true},
			"from=2026-03-01T00:00:30Z":            {incomplete: true},
			"from=2026-03-01T00:02:00Z":            {noted: member.Removed},
			"from=2026-03-01T00:02:00Z&outcome=ok": {},
			"follow=true":                          {noted: member.Removed},
			"skip_removed=true":                    {},
		} {
			f := searchWithout(t, member, text)
			page := f.advance()
			f.warnOfRemovedNodes(page)

			if page.Incomplete != want.incomplete {
				t.Errorf("%s, %q: got %+v, want incomplete to be %t", name, text, page, want.incomplete)
			}
			if listed := len(page.Nodes) == 2; listed != (want.incomplete && member.Removed) {
				t.Errorf("%s, %q: got the nodes %+v, want a removed one only if it matters", name, text, page.Nodes)
			}
			if noted := len(f.call.Warned()) > 0; noted != want.noted {
				t.Errorf("%s, %q: got the warnings %q, want one: %t", name, text, f.call.Warned(), want.noted)
			}
		}
	}
}

func TestFormerNodeInAQueryWithoutAStart(t *testing.T) {
	t.Parallel()
	before, after := sinceRemoval(-time.Hour), sinceRemoval(time.Hour)
	prunedUntil := func(oldest time.Time) func(*fanout) {
		return func(f *fanout) { f.parts[0].position = &position{FirstSeq: 9, Oldest: oldest} }
	}
	pageEndsAt := func(last time.Time) func(*fanout) {
		return func(f *fanout) {
			f.parts[0].answer.Hits = []search.Hit{{Seq: 9, Time: last}}
			f.parts[0].answer.Progress.Stopped = search.StoppedLimit
			f.parts[0].used = 1
		}
	}
	tokenCreatedAt := func(created time.Time) func(*fanout) {
		return func(f *fanout) { f.query.period.from = created }
	}

	for name, member := range formerMembers() {
		for start, at := range map[string]func(time.Time) func(*fanout){
			"retention": prunedUntil, "page": pageEndsAt, "token": tokenCreatedAt,
		} {
			for moment, want := range map[time.Time]bool{before: true, after: false} {
				f := searchWithout(t, member, "")
				at(moment)(f)
				f.parts[0].answer.Progress.Covers.FirstSeq = f.parts[0].FirstSeq
				if got := f.advance(); got.Incomplete != want {
					t.Errorf("%s, %s from %s: got %+v, want incomplete to be %t", name, start, moment, got, want)
				}
			}
		}
	}
}

func TestHistoryPageEndsBeforeADeparture(t *testing.T) {
	t.Parallel()
	f := searchWithout(t, formerMembers()["removed"], "")
	f.parts[0].answer.Hits = []search.Hit{{Seq: 9, Time: sinceRemoval(time.Hour)}, {Seq: 8, Time: sinceRemoval(0)}}
	if got := f.mergeUpToGap(); len(got) != 1 {
		t.Errorf("got %+v, want only the record after the removal", got)
	}
	if got := f.advance(); got.Incomplete {
		t.Errorf("got %+v, want a complete page", got)
	}
}

func TestHoleBeforeATokenMattersOnlyIfItIsUndated(t *testing.T) {
	t.Parallel()
	for _, exact := range []bool{true, false} {
		f := searchWithout(t, raftstore.Member{}, "")
		f.query.period.from = sinceRemoval(time.Hour)
		f.parts[0].answer.Progress.Holes = []search.Hole{{Latest: sinceRemoval(0), Exact: exact}}
		if got := f.advance(); got.Incomplete == exact {
			t.Errorf("got %+v, want incomplete to be %t", got, !exact)
		}
	}
}

func TestFormerNodeAffectsOnlyEarlierKeysAndPeriods(t *testing.T) {
	t.Parallel()
	for name, member := range formerMembers() {
		for _, tc := range []struct {
			from, created time.Duration // since the node left
			want          string
		}{
			{-time.Hour, -time.Hour, wire.UsageUnknown},
			{-time.Hour, time.Second, wire.UsageUnknown},
			{-time.Hour, time.Hour, wire.UsageNever},
			{time.Hour, -time.Hour, wire.UsageUnused},
		} {
			f := searchWithout(t, member, "skip_removed=true")
			f.filter.From = sinceRemoval(tc.from)

			inventory := wire.AuditInventory{
				Keys:  []wire.AuditKey{{Name: "idle", Created: sinceRemoval(tc.created)}},
				Usage: wire.AuditUsage{From: f.filter.From},
			}
			counts := keyusage.Counts{FormerNodesUntil: f.formerLogsOnPage(false).keysUntil}
			counts.Apply(&inventory, false)
			if got := inventory.Keys[0].Usage.Status; got != tc.want {
				t.Errorf("%s, from %s, created %s: got %s, want %s", name, tc.from, tc.created, got, tc.want)
			}
		}
	}
}

func TestUndatedRemovalCountsAsRecent(t *testing.T) {
	t.Parallel()
	now := time.Unix(9, 0)
	st := new(state.State)
	st.Trees = auditstate.NewTable()
	if got := lastRemoval(st, 0, now); !got.Equal(now) {
		t.Errorf("without a date: got %s, want the current time", got)
	}

	st.Membership.Departed = 1
	if got := lastRemoval(st, 1, now); !got.Equal(now) {
		t.Errorf("with a member list that is newer than the state: got %s, want the current time", got)
	}
}
