package auditquery

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/raftstore"
)

func TestFormerNodeAffectsOnlyEarlierKeysAndPeriods(t *testing.T) {
	t.Parallel()
	left := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	for _, member := range []raftstore.Member{{Removed: true}, {Rejoined: left.UnixNano()}} {
		for _, tc := range []struct {
			from, created time.Duration // since the node left
			want          string
		}{
			{-time.Hour, -time.Hour, wire.UsageUnknown},
			{-time.Hour, time.Second, wire.UsageUnknown},
			{-time.Hour, time.Hour, wire.UsageNever},
			{time.Hour, -time.Hour, wire.UsageUnused},
		} {
			f := &fanout{query: new(query), cursor: &cursor{Nodes: map[string]*position{}}}
			f.filter.From = left.Add(tc.from)
			f.parts = []*part{{position: f.positionOf(member)}}
			f.checkMember(member)

			inventory := wire.AuditInventory{
				Keys:  []wire.AuditKey{{Name: "idle", Created: left.Add(tc.created)}},
				Usage: wire.AuditUsage{From: f.filter.From},
			}
			counts := keyusage.Counts{FormerNodesUntil: f.formerLogs(left).until}
			counts.Apply(&inventory, false)
			if got := inventory.Keys[0].Usage.Status; got != tc.want {
				t.Errorf("removed %t, from %s, created %s: got %s, want %s",
					member.Removed, tc.from, tc.created, got, tc.want)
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
