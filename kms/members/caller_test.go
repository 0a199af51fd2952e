package members_test

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/members"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A write that was authenticated before its token was revoked must not take effect afterwards.
// Otherwise the caller could escape the revocation by creating an orphan token.
func TestAWriteOfARevokedToken(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	begin := func(uses int64) (orphan, rotate, demote, stepDown *node.Call, revoke func()) {
		token, info, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Policies: []string{"root"}, Uses: uses})
		if err != nil {
			t.Fatal(err)
		}
		orphan = n.Call(token.Reveal(), "POST", "auth/token/create-orphan")
		rotate = n.Call(token.Reveal(), "POST", "transit/keys/web/rotate")
		demote = n.Call(token.Reveal(), "POST", "sys/storage/raft/demote")
		stepDown = n.Call(token.Reveal(), "POST", "sys/step-down")
		return orphan, rotate, demote, stepDown, func() {
			if err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: info.Accessor}, false); err != nil {
				t.Fatal(err)
			}
		}
	}
	orphan, rotate, demote, stepDown, revoke := begin(0)
	revoke()
	before := len(n.Core.Replica.View().Accessors())
	if _, _, err := n.Auth.CreateToken(t.Context(), orphan, auth.TokenRequest{Orphan: true}); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("an orphan token: %v", err)
	}
	if got := len(n.Core.Replica.View().Accessors()); got != before {
		t.Errorf("%d tokens, %d before", got, before)
	}
	if _, err := n.Transit.RotateKey(t.Context(), rotate, ref); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("a rotation: %v", err)
	}
	if err := n.Members.DemoteMember(t.Context(), demote, wire.MemberRequest{ServerID: n.Core.Store.Identity().NodeID}); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("a membership change: %v", err)
	}
	change := members.NewMemberChange(stepDown, members.MemberTransfer, "")
	if err := n.Members.TransferLeadership(t.Context(), stepDown, wire.StepDownRequest{}); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("a leadership transfer: %v", err)
	}
	if body, err := json.Marshal(change); err != nil {
		t.Error(err)
	} else if sealed, err := n.Core.Proposer.SealMessage(members.ChangeMessageName, body); err != nil {
		t.Error(err)
	} else if _, err := n.Core.Replica.AnswerPeer(t.Context(), "another", members.OpMember, sealed); errs.Code(err) == "" || err.Error() != errs.InvalidToken.Error() {
		t.Errorf("a forwarded leadership transfer: %v", err)
	}
	// begin(4) creates a token with four uses and starts four requests with it. That exhausts the
	// token, but the requests already started must still be able to complete.
	_, rotate, _, _, _ = begin(4)
	if _, err := n.Transit.RotateKey(t.Context(), rotate, ref); err != nil {
		t.Errorf("a request with a use-limited token: %v", err)
	}
}

// The leader checks policy again before it changes a member.
func TestMembershipChangeRechecksPolicy(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	put := func(text string) {
		t.Helper()
		if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/p"), "p", text); err != nil {
			t.Fatal(err)
		}
	}
	put(`path "sys/*" { capabilities = ["read", "update", "sudo"] }`)
	token, _ := n.Token(auth.TokenRequest{Policies: []string{"p"}})
	member := members.NewMemberChange(n.Call(token, "POST", "sys/storage/raft/demote"), members.MemberDemote, n.Core.Store.Identity().NodeID)
	put(`# nothing`)
	if _, err := members.ChangeAsLeader(n.Members, t.Context(), member); !errors.Is(err, stateerr.ErrStale) {
		t.Errorf("a membership change: %v", err)
	}
}

// Nothing is written to raft when a token expires, so an idle cluster still has the token in its
// state. Membership changes must reject the token anyway.
func TestAnExpiredTokenChangesNoMember(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.StopBackgroundWork()
	token, info := n.Token(auth.TokenRequest{Policies: []string{"root"}, TTL: time.Second})
	hash := credential.TokenHash(token)
	change := &members.MemberChange{Kind: members.MemberPromote, NodeID: n.Core.Store.Identity().NodeID, Proposal: random.ProposalID(), Caller: hash[:]}
	time.Sleep(time.Until(info.Expires))
	if n.Core.Replica.View().Token(hash[:]) == nil {
		t.Fatal("the expired token is no longer in the state")
	}
	if err := members.TransferForCaller(n.Members, t.Context(), change); !errors.Is(translate.Error(err), errs.InvalidToken) {
		t.Errorf("a transfer of leadership: %v", err)
	}
	if _, err := members.ChangeAsLeader(n.Members, t.Context(), change); !errors.Is(translate.Error(err), errs.InvalidToken) {
		t.Errorf("a promotion: %v", err)
	}
}

// A membership change may have to wait for other changes to release the lock. The caller's token
// must be checked after that wait.
func TestMembershipChangeRechecksTokenAfterLock(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	token, info := n.Token(auth.TokenRequest{Policies: []string{"root"}})
	change := members.NewMemberChange(n.Call(token, "POST", "sys/storage/raft/promote"), members.MemberPromote, n.Core.Store.Identity().NodeID)
	change.Proposal = random.ProposalID()
	n.Succeeds(n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke-accessor"), auth.TokenRef{Accessor: info.Accessor}, false))
	if _, err := members.ChangeOnce(n.Members, t.Context(), change); !errors.Is(translate.Error(err), errs.InvalidToken) {
		t.Errorf("a promotion: %v", err)
	}
}
