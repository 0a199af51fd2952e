package alarm_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

func (n *watched) propose(c state.Command) {
	n.T.Helper()
	_, err := n.Core.Proposer.Propose(n.T.Context(), random.ProposalID(), c)
	n.Succeeds(err)
}

// gauge returns the sum of a metric's series, and whether it has any.
func (n *watched) gauge(name string) (sum float64, served bool) {
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(n.Alarms.Collector())
	families, err := registry.Gather()
	n.Succeeds(err)
	for _, f := range families {
		for _, m := range f.Metric {
			if f.GetName() == name {
				sum, served = sum+m.GetGauge().GetValue(), true
			}
		}
	}
	return sum, served
}

// The findings are against a node that is gone, so only the state can be the alarm's source.
func TestAlarmsFollowOpenFindings(t *testing.T) {
	n := watch(t)
	n.propose(&auditstate.BeginTree{ID: "log", Node: "gone", First: 1})
	n.after(time.Second)
	number := uint64(0)
	for kind, alarm := range map[string]string{
		wire.AuditChanged: "audit_tampered", wire.AuditRemoved: "audit_tampered", wire.AuditReordered: "audit_tampered",
		wire.AuditInserted: "audit_tampered", wire.AuditRewritten: "audit_tampered", wire.AuditCut: "audit_tampered",
		wire.AuditForked: "audit_tampered", "of a later release": "audit_tampered",
		wire.AuditReplaced: "audit_log_replaced", wire.AuditMissing: "audit_records_missing",
	} {
		n.propose(&auditstate.AddFindings{Tree: "log", Problems: []auditstate.Problem{
			{Kind: kind, Seqs: auditstate.Seqs{From: 3, To: 4}}, {Kind: kind, Seqs: auditstate.Seqs{From: 9, To: 9}},
		}})
		n.after(quiet, "raised "+alarm+" gone")
		if open, _ := n.gauge("signet_audit_open_findings"); open != 2 || n.fields["count"] != "2" || n.fields["reason"][:8] != "seqs 3-4" {
			t.Errorf("%s: %v open findings, and the fields %v", kind, open, n.fields)
		}
		for _, want := range [][]string{nil, {"cleared " + alarm + " gone"}} {
			number++
			n.propose(&auditstate.Acknowledge{Numbers: []uint64{number}, Reason: "a test"})
			n.after(time.Second, want...)
		}
	}
	if open, served := n.gauge("signet_audit_open_findings"); open != 0 || !served {
		t.Errorf("%v open findings; served: %t", open, served)
	}
}

func TestAFindingOutlastsRestartsAndTheDirectory(t *testing.T) {
	n := watch(t)
	n.propose(&auditstate.BeginTree{ID: "log", Node: "gone", First: 1})
	n.propose(&auditstate.AddFindings{Tree: "log", Problems: []auditstate.Problem{{Kind: wire.AuditChanged}}})
	n.after(time.Second, "raised audit_tampered gone")
	n.Succeeds(n.Close())
	n.Open()
	n.after(quiet) // sealed
	n.Unseal()
	n.after(quiet)

	_, err := n.Checkpoints.Checkpoint(t.Context())
	n.Succeeds(err)
	n.Succeeds(n.Close())
	n.Succeeds(os.RemoveAll(filepath.Join(n.Dir, "audit")))
	n.Open()
	n.Unseal()
	_, err = n.Checkpoints.Checkpoint(t.Context())
	n.Succeeds(err)
	n.seq = 0
	n.after(time.Second, "raised audit_log_replaced "+n.Core.Store.Identity().NodeID, "raised audit_tampered gone")
	if h := n.Sys.Health(); h.AuditFindings != 2 {
		t.Errorf("the health has %d findings", h.AuditFindings)
	}
}

func TestAnOldCheckpoint(t *testing.T) {
	n := watch(t)
	await := func(waiting bool) {
		n.Eventually(fmt.Sprintf("waiting is %t", waiting), func() bool {
			return n.Checkpoints.Waiting().IsZero() != waiting
		})
	}
	tree, err := n.Checkpoints.Checkpoint(t.Context())
	n.Succeeds(err)
	n.Succeeds(n.Close())
	// A directory in the place of the checkpoint's file makes every attempt fail.
	obstacle := filepath.Join(n.Dir, "audit", "tree", tree.ID, "checkpoint")
	n.Succeeds(os.Remove(obstacle))
	n.Succeeds(os.MkdirAll(filepath.Join(obstacle, "x"), 0o700))
	n.Open()
	n.Alarms.SetMaxStall(0)
	n.after(quiet) // a sealed node makes no checkpoints
	n.Alarms.SetMaxStall(time.Hour)
	n.Unseal()
	if _, err := n.Checkpoints.Checkpoint(t.Context()); err == nil {
		t.Fatal("the checkpoint was published")
	}
	await(true)
	n.after(quiet)
	n.Alarms.SetMaxStall(0)
	n.after(time.Second, "raised audit_checkpoint_old")
	// The alarm's own record gives the tree a new head. That is no progress while it cannot be published.
	if _, err := n.Checkpoints.Checkpoint(t.Context()); err == nil {
		t.Fatal("the checkpoint was published")
	}
	n.after(time.Second)
	if stalled, _ := n.gauge("signet_audit_checkpoint_stalled_seconds"); stalled <= 0 {
		t.Errorf("stalled for %v seconds", stalled)
	}
	n.Alarms.SetMaxStall(time.Hour)
	n.Succeeds(os.RemoveAll(obstacle))
	await(false)
	n.after(time.Second, "cleared audit_checkpoint_old")
}
