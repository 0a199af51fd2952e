package nodetest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// If the node seals while a write is in flight, the write returns errs.OutcomeUnknown and is
// applied at unseal. The test simulates this by sealing only the state machine.
func TestSealDuringWriteGivesOutcomeUnknown(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	opened, err := n.Core.Machine.Seal()
	if err != nil {
		t.Fatal(err)
	}
	_, err = n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &authstate.PutPolicy{Policy: authstate.Policy{Name: "late", Text: "x"}})
	if !errors.Is(err, errs.OutcomeUnknown) {
		t.Fatalf("got %v", err)
	}
	if err := n.Core.Machine.Unseal(opened); err != nil {
		t.Fatal(err)
	}
	if n.Core.Replica.View().Policy("late") == nil {
		t.Fatal("the deferred entry was not applied at unseal")
	}
}

func TestAWriteThatWaitedTooLongIsNotBegun(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	before := n.LastChange()
	if _, err := n.Core.Proposer.Propose(ctx, random.ProposalID(), &clusterstate.Tick{}); !errors.Is(err, errs.Busy) {
		t.Fatalf("got %v", err)
	}
	if n.LastChange() != before {
		t.Fatal("the canceled proposal was committed")
	}
}

// A delayed write is dropped if its client has disconnected. Otherwise it could overwrite a newer
// change that the client made through another node.
func TestAWriteWhoseClientGaveUpIsNotBegun(t *testing.T) {
	testtier.SkipIfQuick(t, "waits for a timeout in real time")
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, gone := range []bool{true, false} {
		ctx, hangUp := context.WithCancel(t.Context())
		defer hangUp()
		_, err := n.Core.Write(ctx, n.RootCall("sys/policies/acl/p"), node.Operation{Name: "sys/policy/write", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
			time.Sleep(node.AbandonAfter) // stall long enough for the write to be abandoned if the client has hung up
			if gone {
				hangUp()
			}
			return &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "# late"}}, nil
		})
		if written := n.Core.Replica.View().Policy("p") != nil; errors.Is(err, errs.Busy) != gone || written == gone {
			t.Errorf("client disconnected: %v, written: %v, error: %v", gone, written, err)
		}
	}
}
