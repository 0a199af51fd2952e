package members_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// The key of a node lies on its disk in clear, and lets whoever has it speak on the
// cluster port. It is not enough to change who belongs to the cluster.
func TestAMemberProvesThatItIsUnsealed(t *testing.T) {
	n := kmstest.NewNode(t)
	body, err := json.Marshal(members.MemberChange{What: members.MemberDemote, NodeID: n.Core.Store.Identity().NodeID, Proposal: random.ProposalID()})
	if err != nil {
		t.Fatal(err)
	}
	sealed := func(name barrier.Name) []byte {
		out, err := n.Core.Proposer.SealMessage(name, body)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	code := func(message []byte) string {
		_, err := n.Core.Replica.AnswerPeer(t.Context(), "another", members.OpMember, message)
		refusal := (*raftstore.PeerError)(nil)
		if !errors.As(err, &refusal) {
			t.Fatalf("%v", err)
		}
		return refusal.Code
	}
	for what, message := range map[string][]byte{"in clear": body, "sealed as a proposal": sealed(barrier.Name{Kind: "forwarded"}), "nothing": nil} {
		if got := code(message); got != replica.CodeNotProposed {
			t.Errorf("%s: %s", what, got)
		}
	}
	if got := code(sealed(members.MemberName)); got != errs.BadRequest.Code() { // the only voter
		t.Errorf("sealed: %s", got)
	}
	before := len(n.AuditLog())
	code(body)
	if len(n.AuditLog()) != before {
		t.Error("a request of nobody is in the audit log")
	}
}

// Autopilot found a node dead while there were enough voters, and one was removed since.
func TestAVoteIsNotTakenBelowMinQuorum(t *testing.T) {
	n := kmstest.NewNode(t)
	change := &members.MemberChange{What: members.MemberRemove, NodeID: n.Core.Store.Identity().NodeID, Proposal: random.ProposalID()}
	change.SetMinVoters(3)
	if _, err := members.ChangeHere(n.Members, t.Context(), change); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "min_quorum is 3") {
		t.Errorf("%v", err)
	}
	change.SetMinVoters(0)
	if _, err := members.ChangeHere(n.Members, t.Context(), change); err == nil || strings.Contains(err.Error(), "min_quorum") {
		t.Errorf("asked by an operator: %v", err)
	}
}
