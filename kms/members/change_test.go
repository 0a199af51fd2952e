package members_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/members"
)

// Autopilot must not promote a node that was removed or demoted after the last poll. Promoting a
// removed node would add it back to raft's configuration.
func TestAutopilotDoesNotPromoteRemovedNode(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	n.Members.AutopilotPromote(ctx, "removed")
	if servers, err := n.Core.Store.Servers(); err != nil || len(servers) != 1 {
		t.Errorf("raft has the nodes %+v, %v", servers, err)
	}
}

// A promotion is on record before it happens, so a crash cannot leave a voter that the log doesn't explain.
func TestAutopilotRecordsPromotionFirst(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Members.AutopilotPromote(t.Context(), n.Core.Store.Identity().NodeID)
	var outcomes []string
	n.Succeeds(audit.Read(bytes.NewReader(n.AuditLog()), func(_ []byte, r audit.Parsed) error {
		if r.Operation == "cluster/promote" {
			outcomes = append(outcomes, r.Outcome)
		}
		return nil
	}))
	if got := strings.Join(outcomes, " "); got != "begun ok" {
		t.Errorf("the records have the outcomes %q", got)
	}
}

// min_quorum is checked again at removal, since a voter may have left after autopilot's poll.
func TestVoterRemovalRechecksMinQuorum(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	change := &members.MemberChange{Kind: members.MemberRemove, NodeID: n.Core.Store.Identity().NodeID, Proposal: random.ProposalID()}
	change.SetMinVoters(3)
	if _, err := members.ChangeAsLeader(n.Members, t.Context(), change); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "min_quorum is 3") {
		t.Errorf("%v", err)
	}
	change.SetMinVoters(0)
	if _, err := members.ChangeAsLeader(n.Members, t.Context(), change); err == nil || strings.Contains(err.Error(), "min_quorum") {
		t.Errorf("asked by an operator: %v", err)
	}
}
