package state

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Nodes of different releases must store the same bytes for a refusal, whatever they tell the user.
func TestRefusalIsStoredWithoutItsMessage(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	number := m.inState("orders", false, keystate.Compromised)

	_, err := m.send(&Numbered{
		Proposal: []byte("activate"),
		Command:  &SetVersionState{Mount: testMount, Name: "orders", Number: number, State: keystate.Active},
	})
	message := fmt.Sprintf(`can't activate version %d of "orders" because it is compromised`, number)
	if !strings.HasPrefix(fmt.Sprint(err), message) {
		t.Errorf("got the error %q, want %q", err, message)
	}

	var recorded string
	btree.Walk(m.s.Dedup.Proposals.Root(), func(_ []byte, page *dedup.Page) bool {
		_ = page.Each(func(_ int64, _ []byte, refusal stateerr.Refusal) { recorded = string(refusal) })
		return false
	})
	if want := "a version in this state cannot be put into that one"; recorded != want {
		t.Errorf("stored %q, want %q", recorded, want)
	}
}
