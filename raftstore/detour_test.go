package raftstore

import (
	"context"
	"testing"

	"github.com/signet-kms/signet/test/harness/link"
)

func linkTo(t *testing.T, address string) *link.Link {
	t.Helper()
	l, err := link.To(address)
	must(t, err)
	t.Cleanup(l.Close)
	return l
}

// listAtDeadAddress makes node0 list node1 at a new address, which refuses connections.
func listAtDeadAddress(t *testing.T, c *mesh) {
	t.Helper()
	list := c.stores[0].MemberList()
	moved := *list.Member("node1")
	dead := linkTo(t, moved.Address)
	dead.Refuse()

	moved.Address = dead.Address()
	must(t, c.stores[0].SetMemberList(list.With(moved)))
}

func hasDetour(s *Store) bool {
	_, ok := s.port.detourTo(s.MemberList().Member("node1"))
	return ok
}

func TestDetourLastsUntilTheListChanges(t *testing.T) {
	t.Parallel()
	c, actual := linkedReplica(t, Options{})
	c.stores[1].HandlePeers(func(context.Context, string, string, []byte) ([]byte, error) { return nil, nil })
	listAtDeadAddress(t, c)
	wantErr(t, callWithin(t, c.stores[0], testTimeout, "op"), ErrNotDelivered)

	c.stores[0].SuggestAddress(t.Context(), "node1", actual.Address())
	must(t, callWithin(t, c.stores[0], testTimeout, "op"))

	listAtDeadAddress(t, c)
	wantErr(t, callWithin(t, c.stores[0], testTimeout, "op"), ErrNotDelivered)
}

func TestDetourEndsWhenItFails(t *testing.T) {
	t.Parallel()
	c, actual := linkedReplica(t, Options{})
	s := c.stores[0]
	listAtDeadAddress(t, c)
	s.SuggestAddress(t.Context(), "node1", actual.Address())
	if !hasDetour(s) {
		t.Fatal("the member's actual address wasn't accepted")
	}

	actual.Refuse()
	if _, err := s.port.dial(t.Context(), "node1", alpnPeer); err == nil {
		t.Fatal("connected to an address that refuses connections")
	}
	if hasDetour(s) {
		t.Error("the detour outlived a failed connection")
	}
}

func TestSuggestionCannotDivertAWorkingAddress(t *testing.T) {
	t.Parallel()
	c, listed := linkedReplica(t, Options{})
	relay := linkTo(t, listed.Address())

	c.stores[0].SuggestAddress(t.Context(), "node1", relay.Address())
	if hasDetour(c.stores[0]) {
		t.Error("a relay replaced an address at which the member responds")
	}
}

func TestSuggestionNeedsTheMembersKey(t *testing.T) {
	t.Parallel()
	c, _ := linkedReplica(t, Options{})
	listAtDeadAddress(t, c)

	anotherMember := c.memberList.Member("node0").Address
	for _, address := range []string{anotherMember, "", "no port"} {
		c.stores[0].SuggestAddress(t.Context(), "node1", address)
		if hasDetour(c.stores[0]) {
			t.Errorf("%q was accepted as the address of node1", address)
		}
	}
}
