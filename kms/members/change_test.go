package members_test

import (
	"context"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/members"
)

// The leader looks at its members first and gives a vote later. A node that was removed, or
// demoted, in between gets none: raft adds a node that it does not have.
func TestWhoWasRemovedGetsNoVote(t *testing.T) {
	n := kmstest.NewNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	members.Promote(n.Members, ctx, "removed")
	if servers, err := n.Core.Store.Servers(); err != nil || len(servers) != 1 {
		t.Errorf("raft has the nodes %+v, %v", servers, err)
	}
}
