package members

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore"
)

func TestRejoinIsRecordedOnlyWhenAllNodesCanReadIt(t *testing.T) {
	t.Parallel()
	list := &raftstore.MemberList{Level: feature.RejoinedMembers, Members: []raftstore.Member{{NodeID: "removed", Removed: true}, {NodeID: "again", Rejoined: 5}}}
	for id, want := range map[string]int64{"new": 0, "removed": 9, "again": 5} {
		if got := rejoined(list, id, 9); got != want {
			t.Errorf("%s: %d, want %d", id, got, want)
		}
	}
	if list.Level--; rejoined(list, "removed", 9) != 0 {
		t.Error("nodes of the earlier level refuse a member list with this field")
	}
}
