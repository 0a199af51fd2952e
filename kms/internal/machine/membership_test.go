package machine

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// membershipPart returns an authenticated membership record with one member.
func (b *fixture) membershipPart(version uint64, member string) logentry.Part {
	b.t.Helper()
	r := &raftstore.MemberList{ClusterID: "cluster", Epoch: 1, Version: version, Members: []raftstore.Member{{NodeID: member, Incarnation: "i", TLSKey: []byte{1}, Suffrage: raftstore.Voter}}}
	body, err := r.Marshal()
	if err != nil {
		b.t.Fatal(err)
	}
	mac, err := b.live.opened.Barrier().MAC(MACMembership, body)
	if err != nil {
		b.t.Fatal(err)
	}
	return logentry.Part{Kind: logentry.PartMembership, Data: ClearRecord{body, mac}.Encode()}
}

// watchMembership records each membership that m reports, as comma-separated node ids.
func watchMembership(m *Machine) *[]string {
	var list []string
	m.onMembership = func(r *raftstore.MemberList) {
		names := []string{}
		for _, m := range r.Members {
			names = append(names, m.NodeID)
		}
		list = append(list, strings.Join(names, ","))
	}
	return &list
}

// confirmMembership reads the active membership from the unsealed machine "by" and passes it to
// sealed.ConfirmMembership.
func (b *fixture) confirmMembership(sealed, by *Machine) {
	b.t.Helper()
	sum, index, err := by.MembershipHash()
	if err != nil {
		b.t.Fatal(err)
	}
	if err := sealed.ConfirmMembership(sum, index); err != nil {
		b.t.Fatal(err)
	}
}

// applyRefusedMembership submits a membership change with an invalid join token, and checks that
// the state machine refuses it. The next change can reuse the refused change's version number.
func applyRefusedMembership(b *fixture) {
	b.t.Helper()
	got := b.entry(&clusterstate.SetMembership{Version: 1, JoinToken: "used", Incarnation: "i"}, b.membershipPart(1, "outsider"))
	if refusal, _ := got.(error); !errors.Is(refusal, stateerr.ErrJoinToken) {
		b.t.Fatalf("got %v, want ErrJoinToken", got)
	}
}

func (b *fixture) admit(version uint64, member string) {
	b.t.Helper()
	if got, ok := b.entry(&clusterstate.SetMembership{Version: version}, b.membershipPart(version, member)).(Applied); !ok {
		b.t.Fatalf("version %d: %v", version, got)
	}
}

// A sealed machine never adopts a membership change that was refused, even after ConfirmMembership
// or a restart. It does adopt later changes that were accepted.
func TestSealedMachineIgnoresRefusedMembership(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	list := watchMembership(b.late)
	applyRefusedMembership(b)
	if len(*list) != 0 {
		t.Fatalf("adopted %v without confirmation", *list)
	}
	b.confirmMembership(b.late, b.live)
	if len(*list) != 0 || b.late.UnconfirmedIndex.Load() != 0 {
		t.Fatalf("adopted %v, unconfirmed index %d", *list, b.late.UnconfirmedIndex.Load())
	}
	b.admit(1, "member")
	b.admit(2, "another")
	taken, err := b.late.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	b.confirmMembership(b.late, b.live)
	if len(*list) != 1 || (*list)[0] != "another" {
		t.Errorf("adopted %v", *list)
	}

	// Simulate a restart by restoring a new machine from the snapshot.
	again := NewDetached()
	list = watchMembership(again)
	if err := again.Restore(bytes.NewReader(b.bytes(taken))); err != nil {
		t.Fatal(err)
	}
	if len(*list) != 1 || (*list)[0] != "" || again.UnconfirmedIndex.Load() == 0 {
		t.Errorf("after a restart: adopted %q, unconfirmed index %d", *list, again.UnconfirmedIndex.Load())
	}
	b.confirmMembership(again, b.live)
	if len(*list) != 2 || (*list)[1] != "another" {
		t.Errorf("after a restart: adopted %v", *list)
	}

	// Once unsealed, a machine finds the right membership without ConfirmMembership.
	b.checkAgreement()
	list = watchMembership(again)
	b.unseal(again)
	if len(*list) != 1 || (*list)[0] != "another" || !bytes.Equal(again.membership.Body, b.live.membership.Body) {
		t.Errorf("at unseal: adopted %v", *list)
	}
}

// A peer can confirm only a membership that is in the sealed machine's own log. An unknown hash
// leaves the pending changes unconfirmed.
func TestSealedMachineConfirmsOnlyLoggedMembership(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	list := watchMembership(b.late)
	b.admit(1, "member")
	at := b.late.UnconfirmedIndex.Load()
	b.admit(2, "another")
	for _, upTo := range []uint64{at, 1 << 60} {
		if err := b.late.ConfirmMembership(sha256.Sum256([]byte("made up, or later than this log")), upTo); !errors.Is(err, errMembershipAhead) || len(*list) != 0 {
			t.Errorf("adopted %v: %v", *list, err)
		}
	}
	if len(b.late.unconfirmed) != 2 || b.late.UnconfirmedIndex.Load() == 0 {
		t.Error("unconfirmed memberships were dropped")
	}
	if _, _, err := b.late.MembershipHash(); !errors.Is(err, errs.Sealed) {
		t.Errorf("MembershipHash while sealed: %v", err)
	}
	b.confirmMembership(b.late, b.live)
	if len(*list) != 1 || (*list)[0] != "another" {
		t.Errorf("adopted %v", *list)
	}
	// A membership record without a command is ignored.
	b.entry(nil, b.membershipPart(3, "outsider"))
	if b.late.UnconfirmedIndex.Load() != 0 {
		t.Error("a membership record without a command awaits confirmation")
	}
	// Unsealing calls onMembership even if nothing changed, because the node's membership on disk
	// may differ.
	b.unseal(b.late)
	if len(*list) != 2 || (*list)[1] != "another" {
		t.Errorf("at unseal: adopted %v", *list)
	}
}
