package checkpointtest

import (
	"bytes"
	"context"
	"errors"
	"os"
	"slices"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

const partSize = 100

// checkBriefly interrupts a check in parts after so many records, and returns their seqs.
func checkBriefly(n *kmstest.Node, records int) (seqs []uint64) {
	ctx, cancel := context.WithCancel(n.T.Context())
	defer cancel()

	_, err := n.Checkpoints.CheckInParts(ctx, partSize, checkpoint.Options{Visit: func(seq uint64, _ []byte) {
		seqs = append(seqs, seq)
		if len(seqs) == records {
			cancel()
		}
	}})
	if !errors.Is(err, context.Canceled) {
		n.T.Fatalf("the interrupted check returned %v", err)
	}
	return seqs
}

func TestANodeThatRestartsOftenChecksEveryRecord(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	last := n.AddRecords(30 * partSize)

	checked := map[uint64]bool{}
	for range 5 {
		n.Restart()
		n.Checkpoint()
		for _, seq := range checkBriefly(n, 8*partSize) {
			checked[seq] = true
		}
	}

	for seq := uint64(1); seq <= last; seq++ {
		if !checked[seq] {
			t.Fatalf("record %d was never checked", seq)
		}
	}
}

func TestForgedProgressDoesNotSteerTheSelfCheck(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.AddRecords(10 * partSize)
	id := n.Checkpoint().ID
	checkBriefly(n, 1)

	file := n.AuditPath("tree", id, "self-check")
	genuine, err := os.ReadFile(file)
	n.Succeeds(err)
	forged := append([]byte(id+"/1"), genuine[bytes.IndexByte(genuine, ' '):]...)

	starts := map[uint64]bool{}
	for range 20 {
		n.Succeeds(os.WriteFile(file, forged, 0o600))
		starts[checkBriefly(n, 1)[0]] = true
	}
	if len(starts) == 1 {
		t.Errorf("every check began at %v, want random parts", starts)
	}
}

func TestACheckInPartsRecordsAFindingAndItsRepair(t *testing.T) {
	t.Parallel()
	n := checkedNode(t)
	n.AddRecords(5 * partSize)
	n.Checkpoint()
	checkAll := func() {
		_, err := n.Checkpoints.CheckInParts(t.Context(), partSize, checkpoint.Options{})
		n.Succeeds(err)
	}

	const shared = 3 * partSize // the last record of one part, and the first of the next
	intact := n.AuditLog()
	n.ChangeRecord(shared)
	checkAll()
	if got, want := findings(n), []string{finding(wire.AuditChanged, shared, shared)}; !slices.Equal(got, want) {
		t.Fatalf("got the findings %q, want %q", got, want)
	}

	overwriteLog(n, intact)
	checkAll()
	if n.Checkpoint().Findings[0].Repaired == nil {
		t.Error("the repair wasn't recorded")
	}
}

func TestAFindingAcrossTwoPartsHidesNoLaterEdit(t *testing.T) {
	t.Parallel()
	n := checkedNode(t)
	n.AddRecords(3 * partSize)
	n.Checkpoint()
	for seq := uint64(partSize - 1); seq <= partSize+1; seq++ {
		n.ChangeRecord(seq)
	}
	changed := finding(wire.AuditChanged, partSize-1, partSize+1)
	wantFindings(n, changed)

	overwriteLog(n, bytes.ReplaceAll(n.AuditLog(), []byte("killer"), []byte("miller")))
	_, err := n.Checkpoints.CheckInParts(t.Context(), partSize, checkpoint.Options{})
	n.Succeeds(err)

	if got, want := findings(n), []string{changed, changed}; !slices.Equal(got, want) {
		t.Errorf("got the findings %q, want %q", got, want)
	}
}

// overwriteLog doesn't truncate the active segment, which the node would take for a rotation.
func overwriteLog(n *kmstest.Node, text []byte) {
	log, err := os.OpenFile(n.AuditPath("audit.log"), os.O_WRONLY, 0)
	n.Succeeds(err)
	_, err = log.Write(text)
	n.Succeeds(errors.Join(err, log.Close()))
}
