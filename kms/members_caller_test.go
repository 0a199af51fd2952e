package kms

import (
	"errors"
	"testing"
	"time"
)

// Nothing is written when a token expires, so the state of an idle cluster still has it.
func TestAnExpiredTokenChangesNoMember(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	token, info := n.token(TokenRequest{Policies: []string{"root"}, TTL: time.Second})
	hash := tokenHash(token)
	change := &memberChange{What: memberPromote, NodeID: n.store.Identity().NodeID, Proposal: newProposal(), Caller: hash[:]}
	time.Sleep(time.Until(info.Expires))
	if err := n.leadFor(t.Context(), change); !errors.Is(translate(err), ErrInvalidToken) {
		t.Errorf("a transfer of leadership: %v", err)
	}
	if _, err := n.changeHere(t.Context(), change); !errors.Is(translate(err), ErrInvalidToken) {
		t.Errorf("a promotion: %v", err)
	}
}

// A change waits for those before it, so its caller is checked under the lock.
func TestAWaitingMemberChangeNeedsItsCaller(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	token, info := n.token(TokenRequest{Policies: []string{"root"}})
	change := n.call(token, "POST", "sys/storage/raft/promote").memberChange(memberPromote, n.store.Identity().NodeID)
	change.Proposal = newProposal()
	n.succeeds(n.RevokeToken(t.Context(), n.rootCall("auth/token/revoke-accessor"), TokenRef{Accessor: info.Accessor}, false))
	if _, err := n.changeOnce(t.Context(), change); !errors.Is(translate(err), ErrInvalidToken) {
		t.Errorf("a promotion: %v", err)
	}
}
