package backup

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/leveltest"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

// The seal record and the member list are also in the raft log.
func TestMembersOfBackupsHaveALevel(t *testing.T) {
	t.Parallel()
	leveltest.CheckJSON[Meta](t, "backup-meta")
	leveltest.CheckJSON[seal.Record](t, "seal-record")
	leveltest.CheckJSON[raftstore.MemberList](t, "member-list")
	leveltest.CheckJSON[TombstonesMeta](t, "tombstones-first-line")
	leveltest.CheckJSON[lastLine](t, "tombstones-last-line")
}
