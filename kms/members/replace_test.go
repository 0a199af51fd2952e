package members_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A removal for silence is decided before it gets its turn. By then another node may have the id, or
// the successor's token may be revoked.
func TestRemovalForSilenceIsCheckedAgain(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	self := n.Core.Store.Identity()
	for _, c := range []struct {
		incarnation, joinToken string
		want                   error
	}{{"an-earlier-one", "", errs.Busy}, {self.Incarnation, "revoked", stateerr.ErrJoinToken}} {
		change := &members.MemberChange{Kind: members.MemberRemove, NodeID: self.NodeID}
		change.SetSilent(c.incarnation, c.joinToken)
		if _, err := members.ChangeOnce(n.Members, t.Context(), change); !errors.Is(err, c.want) {
			t.Errorf("got %v, want %v", err, c.want)
		}
	}
}

func TestStandingTokenNeedsAClusterPort(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	_, err := n.Members.CreateStandingJoinToken(t.Context(), n.RootCall("sys/storage/raft/standing-join-token"), wire.StandingJoinTokenRequest{NodeIDs: []string{"a"}})
	if !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "cluster_addr") {
		t.Errorf("got %v", err)
	}
}
