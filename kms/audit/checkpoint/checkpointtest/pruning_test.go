package checkpointtest

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// checkedNode returns a node whose self-check is over, so that only the test makes comparisons.
func checkedNode(t *testing.T) *kmstest.Node {
	n := kmstest.NewNode(t)
	awaitSelfCheck(n)

	return n
}

func awaitSelfCheck(n *kmstest.Node) {
	id := n.Checkpoint().ID
	n.Eventually("the self-check is over", func() bool { return n.Checkpoints.LastCheck(id) != nil })
}

// pruneTo has all closed segments pruned, and their tiles. active is the first seq of the active segment.
func pruneTo(n *kmstest.Node, active uint64) {
	n.Core.Audit.SetRetention(audit.Retention{KeepSize: 1})
	n.Eventually("the segments are pruned", func() bool { return n.Core.Audit.Extent().From == active })
	n.Checkpoint()
}

func finding(kind string, from, to uint64) string {
	return fmt.Sprint(kind, " ", wire.AuditSeqs{From: from, To: to})
}

func TestAComparisonThatPruningOvertakesReportsWhatItSaw(t *testing.T) {
	t.Parallel()
	for name, edited := range map[string]int{"no edit": -1, "an edit that is pruned": 0, "an edit that stays": 3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := checkedNode(t)

			var want []string
			var active uint64
			for segment := range 4 {
				active = n.RotateAuditLog()
				seq := n.AddRecords(600) - 550
				if segment == edited {
					n.ChangeRecord(seq)
					want = append(want, finding(wire.AuditChanged, seq, seq))
				}
			}

			prune := sync.OnceFunc(func() { pruneTo(n, active) })
			visit := func(seq uint64, _ []byte) {
				if seq == 300 {
					prune()
				}
			}
			c, err := n.Checkpoints.Check(t.Context(), n.Checkpoint(), checkpoint.Options{Visit: visit})
			n.Succeeds(err)

			if len(c.Problems) != len(want) {
				t.Errorf("got the problems %v, want %v", c.Problems, want)
			}
			if c.Seqs.From != active {
				t.Errorf("the compared seqs begin at %d, want %d", c.Seqs.From, active)
			}
			wantFindings(n, want...)
		})
	}
}

func TestPruningDoesNotCoverUpARemovedSegment(t *testing.T) {
	t.Parallel()
	n := checkedNode(t)
	second := n.RotateAuditLog()
	n.AddRecords(3)
	active := n.RotateAuditLog()
	n.Checkpoint()
	n.Eventually("the segments are compressed", func() bool { return len(n.Core.Audit.Archived()) == 2 })

	files, err := filepath.Glob(n.AuditPath("audit-00000000000000000001.*"))
	n.Succeeds(err)
	for _, name := range files {
		n.Succeeds(os.Remove(name))
	}
	n.Core.Audit.SetRetention(audit.Retention{KeepSize: 1})
	n.Eventually("pruning has begun", func() bool { return n.Core.Audit.Stats().Pruned > 0 })
	pruneTo(n, active)

	wantFindings(n, finding(wire.AuditRemoved, 1, second-1))
}
