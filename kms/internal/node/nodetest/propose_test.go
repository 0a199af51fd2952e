package nodetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// impatient is a context whose Err is nil but whose Done channel is closed. A proposal is therefore
// submitted, but the wait for its outcome ends at once.
type impatient struct{ context.Context }

func (impatient) Done() <-chan struct{} {
	over := make(chan struct{})
	close(over)
	return over
}

func TestAProposalSentAgainHasOneEffect(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	id, from := random.ProposalID(), uint32(1)
	for i := range 2 {
		k := n.Core.Replica.View().Key(n.MountUUID(), "web")
		v := *n.Core.Replica.View().Version(k.Mount, k.Name, from)
		v.Number = from + 1
		done, err := n.Core.Proposer.Submit(t.Context(), &state.Numbered{Proposal: id, Again: i > 0, Command: &keystate.RotateKey{Version: v}})
		if got, ok := done.Result.(*keystate.Key); err != nil || !ok || got.Latest != 2 || done.Replayed {
			t.Fatalf("attempt %d: %+v, %v", i, done.Result, err)
		}
	}
}

// A node may resend a command after a leadership change. The result must not be marked as replayed,
// because that mark means that a client repeated its request. The resent command succeeds even if
// its transit key has since been destroyed.
func TestResentProposalIsNotMarkedReplayed(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("box", "aes256-gcm96")
	mount := n.MountUUID()
	id := random.ProposalID()
	reserve := &keystate.ReserveEncryptions{Mount: mount, Name: ref.Name, Number: 1, Count: 1}
	if _, err := n.Core.Proposer.Propose(t.Context(), id, reserve); err != nil {
		t.Fatal(err)
	}
	done, err := n.Core.Proposer.Submit(t.Context(), &state.Numbered{Proposal: id, Again: true, Command: reserve})
	if v, ok := done.Result.(*keystate.KeyVersion); err != nil || !ok || v.Encryptions != 1 || done.Replayed {
		t.Fatalf("%+v, %v", done.Result, err)
	}
	yes, none := true, time.Duration(0)
	if _, err := n.Transit.ConfigKey(t.Context(), n.RootCall("transit/keys/box/config"), ref, wire.KeyConfigRequest{DeletionAllowed: wire.BoolOf(yes)}); err != nil {
		t.Fatal(err)
	}
	if err := n.Delete(ref, &none); err != nil {
		t.Fatal(err)
	}
	if done, err = n.Core.Proposer.Submit(t.Context(), &state.Numbered{Proposal: id, Again: true, Command: reserve}); err != nil || done.Result != nil {
		t.Fatalf("%+v, %v", done.Result, err)
	}
}

func TestUnknownOutcomeIsNeitherSuccessNorFailure(t *testing.T) {
	// This test is not parallel, because Submit must start waiting before raft commits the
	// proposal.
	n := kmstest.NewNode(t)
	_, err := n.Core.Proposer.Submit(impatient{t.Context()}, &state.Numbered{Proposal: random.ProposalID(), Command: &clusterstate.Tick{}})
	if !errors.Is(err, errs.OutcomeUnknown) || translate.Outcome(err) != audit.OutcomeUnknown {
		t.Fatalf("got %v (%s)", err, translate.Outcome(err))
	}
}
