package node_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/transit"
)

func noop(*gate.Admission) error { return nil }

func TestResultIsWithheldWhenTheNodeSealsMeanwhile(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	c := n.RootCall("transit/sign/web")
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if err := n.Core.Confirm(c); !errors.Is(err, errs.Sealed) {
		t.Fatalf("a request begun before the seal may answer: %v", err)
	}
	n.Unseal()
	if err := n.Core.Confirm(c); err == nil {
		t.Fatal("a request from before the seal may answer after the next unseal")
	}
	if err := n.Core.Read(c, node.Operation{Name: "transit/sign", Need: policy.Update}, noop); err == nil {
		t.Fatal("act took up a request of another serving period")
	}
	err := n.Core.Read(n.RootCall("transit/sign/web"), node.Operation{Name: "transit/sign", Need: policy.Update}, func(*gate.Admission) error {
		if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
			t.Fatal(err)
		}
		n.Unseal()
		return nil
	})
	if err == nil {
		t.Fatal("act released a result of another serving period")
	}
	if !bytes.Contains(n.AuditLog(), []byte(`"outcome":"withheld"`)) {
		t.Fatal("the withheld result is not in the audit log")
	}
}

func TestNothingIsDoneWithoutAnAuditLog(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	c := n.RootCall("transit/sign/web")
	log := filepath.Join(n.Dir, "audit")
	if err := os.Rename(log, log+".gone"); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Transit.Sign(c, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("x")}}, false); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("sign without a log: %v", err)
	}
	if _, err := n.Core.Begin(node.Origin{}); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("begin without a log: %v", err)
	}
	if h := n.Sys.Health(); h.Serving || h.Reason != "audit_unavailable" || h.Why == "" {
		t.Fatalf("health without a log: %+v", h)
	}
	if err := os.Rename(log+".gone", log); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(10 * time.Second); n.Core.Audit.Err() != nil && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
	}
	if _, err := n.Sign(ref); err != nil {
		t.Fatalf("sign after the log came back: %v", err)
	}
}

func TestWriteHasIntentBeforeAndOutcomeAfter(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	var seen []string
	for line := range bytes.Lines(n.AuditLog()) {
		var rec struct{ Type, Operation, Proposal, Outcome string }
		if err := json.Unmarshal(line, &rec); err != nil {
			t.Fatal(err)
		}
		if rec.Operation == "transit/keys/create" {
			seen = append(seen, rec.Type+" "+rec.Outcome)
			if rec.Proposal == "" {
				t.Error("a record of a write without the proposal's id")
			}
		}
	}
	if got := strings.Join(seen, ","); got != "intent ,outcome ok" {
		t.Fatalf("records of a create: %s", got)
	}
}

// TestAWriteThatMeetsASealIsUnknown: the entry is kept, and applied at unseal.
func TestAWriteThatMeetsASealIsUnknown(t *testing.T) {
	n := kmstest.NewNode(t)
	opened, err := n.Core.Machine.Seal()
	if err != nil { // the machine alone: the proposal is under way
		t.Fatal(err)
	}
	_, err = n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &state.PutPolicy{Policy: stored.Policy{Name: "late", Text: "x"}})
	if !errors.Is(err, errs.OutcomeUnknown) {
		t.Fatalf("got %v", err)
	}
	if err := n.Core.Machine.Unseal(opened); err != nil {
		t.Fatal(err)
	}
	if n.Core.Replica.View().Policy("late") == nil {
		t.Fatal("what a sealed node kept was not applied at unseal")
	}
}

func TestAWriteThatWaitedTooLongIsNotBegun(t *testing.T) {
	n := kmstest.NewNode(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	before := n.Core.Replica.View().Index
	if _, err := n.Core.Proposer.Propose(ctx, random.ProposalID(), &state.Tick{}); !errors.Is(err, errs.Busy) {
		t.Fatalf("got %v", err)
	}
	if n.Core.Replica.View().Index != before {
		t.Fatal("it was written all the same")
	}
}

// A client that gave up may have changed the same thing at another node since.
func TestAWriteWhoseClientGaveUpIsNotBegun(t *testing.T) {
	n := kmstest.NewNode(t)
	for _, gone := range []bool{true, false} {
		ctx, hangUp := context.WithCancel(t.Context())
		defer hangUp()
		_, err := n.Core.Write(ctx, n.RootCall("sys/policies/acl/p"), node.Operation{Name: "sys/policy/write", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
			time.Sleep(node.Impatience) // the node is paused
			if gone {
				hangUp()
			}
			return &state.PutPolicy{Policy: stored.Policy{Name: "p", Text: "# late"}}, nil
		})
		if written := n.Core.Replica.View().Policy("p") != nil; errors.Is(err, errs.Busy) != gone || written == gone {
			t.Errorf("the client is gone: %v; written: %v, %v", gone, written, err)
		}
	}
}
