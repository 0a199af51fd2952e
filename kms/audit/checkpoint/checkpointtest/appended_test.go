package checkpointtest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// quietNode returns a node that writes no more records on its own, and the seq of its last.
func quietNode(t *testing.T) (*kmstest.Node, uint64) {
	n := kmstest.NewNode(t)
	n.Checkpoint()
	return n, n.AddRecords(3)
}

// plant appends two well-formed records after seq last, which AddRecords wrote.
func plant(n *kmstest.Node, last uint64) {
	lines := slices.Collect(bytes.Lines(n.AuditLog()))
	_, rest, _ := bytes.Cut(lines[len(lines)-1], []byte(","))
	f, err := os.OpenFile(n.AuditPath("audit.log"), os.O_WRONLY|os.O_APPEND, 0)
	n.Succeeds(err)
	_, err = fmt.Fprintf(f, `{"seq":%d,%s{"seq":%d,%[2]s`, last+1, rest, last+2)
	n.Succeeds(errors.Join(err, f.Close()))
}

// copyDirectory replaces the audit directory of a running node with a copy, which edit may change first.
func copyDirectory(n *kmstest.Node, edit func(staged *kmstest.Node)) {
	n.Checkpoint()
	staged := &kmstest.Node{T: n.T, Dir: n.T.TempDir()}
	n.Eventually("a copy is made", func() bool { // it fails if a temporary file disappears
		return os.RemoveAll(staged.AuditPath()) == nil && os.CopyFS(staged.AuditPath(), os.DirFS(n.AuditPath())) == nil
	})
	edit(staged)
	n.Succeeds(os.Rename(n.AuditPath(), n.AuditPath()+".away"))
	n.Succeeds(os.Rename(staged.AuditPath(), n.AuditPath()))
}

// restartFailed restarts a node whose audit log has failed. It makes the last checkpoint itself, because
// Close gives up on that after two seconds.
func restartFailed(n *kmstest.Node) {
	n.Checkpoint()
	if n.Close() == nil {
		n.T.Fatal("the audit log did not fail")
	}
	n.Open()
	n.Unseal()
	n.Checkpoint()
}

func TestRecordsPlantedInARunningLogGetAFindingAndNoReceipt(t *testing.T) {
	t.Parallel()
	for name, tamper := range map[string]func(n *kmstest.Node, last uint64){
		"just before a checkpoint": plant,
		"in an idle log": func(n *kmstest.Node, last uint64) {
			plant(n, last)
			n.Eventually("a finding", func() bool { return len(findings(n)) > 0 })
		},
		"in a copy of the directory": func(n *kmstest.Node, last uint64) {
			copyDirectory(n, func(staged *kmstest.Node) { plant(staged, last) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, last := quietNode(t)
			tamper(n, last)
			restartFailed(n)
			wantFindings(n, fmt.Sprint("inserted seq ", last+1))
			if f := n.Checkpoint().Findings[0]; f.Repaired != nil {
				t.Errorf("the lines are still there, but the finding has the repair %+v", f.Repaired)
			}
			for seq, want := range map[uint64]error{last: nil, last + 1: errs.NotFound, last + 2: errs.NotFound, last + 3: nil} {
				req := wire.AuditReceiptRequest{Node: n.Core.Store.Identity().NodeID, Seq: seq}
				if _, err := n.Proof.Receipt(t.Context(), n.RootCall("sys/audit-log/receipt"), req); !errors.Is(err, want) {
					t.Errorf("the receipt for seq %d, where the node stopped at %d: %v, want %v", seq, last, err, want)
				}
			}
		})
	}
}

func TestASearchWarnsAboutEveryPlantedRecord(t *testing.T) {
	t.Parallel()
	n, last := quietNode(t)
	plant(n, last)
	restartFailed(n)
	acknowledge(n, 1)
	after := n.AddRecords(1)
	for seq, want := range map[uint64]bool{last - 1: false, last + 1: true, last + 2: true, after: false} {
		query := fmt.Sprintf("node=%s&from_seq=%d&to_seq=%[2]d", n.Core.Store.Identity().NodeID, seq)
		out, err := n.AuditQuery.Search(t.Context(), n.RootCall("sys/audit/search"), query)
		n.Succeeds(err)
		if warns := strings.Contains(fmt.Sprint(out.AuditCoverage), "do not rely"); len(out.Records) != 1 || warns != want {
			t.Errorf("seq %d, where the node stopped at %d: %d records, %+v", seq, last, len(out.Records), out.AuditCoverage)
		}
	}
}

func TestAnUnchangedCopyOfARunningLogIsNoFinding(t *testing.T) {
	t.Parallel()
	n, _ := quietNode(t)
	copyDirectory(n, func(*kmstest.Node) {})
	restartFailed(n)
	wantFindings(n)
}

func TestRecordsCutOffARunningLogAreFoundAfterTheRestart(t *testing.T) {
	t.Parallel()
	n, last := quietNode(t)
	cutAt(n, last)
	restartFailed(n)
	wantFindings(n, fmt.Sprint("cut seq ", last))
}
