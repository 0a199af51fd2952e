package checkpointtest

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/feature"
)

// segment is the first segment of a node's log, which is closed and covered by a checkpoint.
type segment struct {
	*kmstest.Node
	lines [][]byte // what the node wrote
}

const segmentFile = "audit-00000000000000000001.log.gz"

func newSegment(t *testing.T) segment {
	n := kmstest.NewNode(t)
	n.Succeeds(n.Core.Replica.AwaitFeatureLevel(t.Context(), feature.AuditRepairs))
	n.AddRecords(40)
	s := segment{Node: n, lines: slices.Collect(bytes.Lines(n.AuditLog()))}
	n.RotateAuditLog()
	n.Checkpoint()
	n.Eventually("the segment is compressed", func() bool {
		_, err := os.Stat(n.AuditPath("audit-00000000000000000001.log"))
		return err != nil
	})

	// The archiver rewrites an intact segment whose index it suspects, which could undo the test's next edit.
	// It can't while a directory has the name of its temporary file.
	n.Succeeds(os.MkdirAll(n.AuditPath(".audit-archiving", "occupied"), 0o700))
	return s
}

// write replaces the segment in one step. edit gets the true lines; that of seq 1 has index 0.
func (s segment) write(edit func(lines [][]byte) [][]byte) {
	content := bytes.Join(edit(slices.Clone(s.lines)), nil) // the reader goes by the content, not by the name
	s.Succeeds(os.WriteFile(s.AuditPath("edited"), content, 0o600))
	s.Succeeds(os.Rename(s.AuditPath("edited"), s.AuditPath(segmentFile)))
}

func intact(lines [][]byte) [][]byte { return lines }

func without(from, to int) func([][]byte) [][]byte {
	return func(lines [][]byte) [][]byte { return slices.Delete(lines, from-1, to) }
}

func acknowledge(n *kmstest.Node, numbers ...uint64) {
	req := wire.AuditAcknowledgeRequest{Findings: numbers, Reason: "a drill"}
	n.Succeeds(n.Proof.Acknowledge(n.T.Context(), n.RootCall("sys/audit-log/acknowledge"), req))
}

func TestDamageThatReturnsAfterARepairIsANewFinding(t *testing.T) {
	t.Parallel()
	s := newSegment(t)
	var want []string
	for _, c := range []struct {
		finding string
		edit    func([][]byte) [][]byte
	}{
		{"removed seqs 20-30", without(20, 30)},
		{"removed seq 25", without(25, 25)},
		{"reordered seq 21", func(l [][]byte) [][]byte { l[19], l[20] = l[20], l[19]; return l }},
		{"changed seq 20", func(l [][]byte) [][]byte { l[19] = bytes.Replace(l[19], []byte("time"), []byte("tide"), 1); return l }},
		{"inserted seq 20", func(l [][]byte) [][]byte { return slices.Insert(l, 19, []byte("x\n")) }},
	} {
		for range 2 {
			want = append(want, c.finding)
			s.write(c.edit)
			wantFindings(s.Node, want...)
			acknowledge(s.Node, uint64(len(want)))
			wantFindings(s.Node, want...)
			s.write(intact)
			wantFindings(s.Node, want...)
		}
	}
	before := s.LastChange()
	if wantFindings(s.Node, want...); s.LastChange() != before {
		t.Error("a repair was recorded again")
	}
}

func TestAPartlyRepairedFindingExplainsOnlyTheRest(t *testing.T) {
	t.Parallel()
	s := newSegment(t)
	s.write(without(10, 30))
	wantFindings(s.Node, "removed seqs 10-30")
	s.write(without(25, 27))
	wantFindings(s.Node, "removed seqs 10-30")
	wantFindings(s.Node, "removed seqs 10-30")
	f := checkpoint.Describe(s.Core.Replica.View().State, s.Checkpoint()).Findings[0]
	if f.Repaired == nil || fmt.Sprint(f.Repaired.Seqs) != "[seqs 10-24 seqs 28-30]" {
		t.Fatalf("the repair is %+v", f.Repaired)
	}
	s.write(without(24, 27))
	wantFindings(s.Node, "removed seqs 10-30", "removed seqs 24-27")
}

// checkWhile compares the log, and calls meanwhile when the given pass has read the segment's last line.
func (s segment) checkWhile(pass int, meanwhile func()) {
	visit := func(seq uint64, _ []byte) {
		if seq != uint64(len(s.lines)) {
			return
		}
		if pass--; pass == 0 {
			meanwhile()
		}
	}
	_, err := s.Checkpoints.Check(s.T.Context(), s.Checkpoint(), checkpoint.Options{Visit: visit})
	if s.Succeeds(err); pass > 0 {
		s.T.Fatal("the comparison made too few passes")
	}
}

func TestASlowComparisonDoesNotReportRepairedDamage(t *testing.T) {
	t.Parallel()
	s := newSegment(t)
	s.Eventually("the self-check has read the intact log", func() bool { return s.Checkpoints.LastCheck(s.Checkpoint().ID) != nil })
	s.write(without(10, 30))
	s.checkWhile(2, func() { // the second pass confirms the damage
		wantFindings(s.Node, "removed seqs 10-30")
		s.write(intact)
		wantFindings(s.Node, "removed seqs 10-30")
	})
	wantFindings(s.Node, "removed seqs 10-30")
}

func TestConcurrentComparisonsRecordARepairOnce(t *testing.T) {
	t.Parallel()
	s := newSegment(t)
	s.write(without(10, 30))
	wantFindings(s.Node, "removed seqs 10-30")
	s.write(intact)
	var repaired uint64
	s.checkWhile(1, func() {
		wantFindings(s.Node, "removed seqs 10-30")
		repaired = s.LastChange()
	})
	if s.LastChange() != repaired {
		t.Error("the repair was recorded again")
	}
}

// The finding for a replaced directory explains problems of every kind.
func TestADirectoryThatWasPutBackIsCheckedAgain(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	seq := n.AddRecords(30)
	n.Checkpoint()
	n.Succeeds(n.Close())
	dir := n.AuditPath()
	n.Succeeds(os.Rename(dir, dir+".away"))
	n.Open()
	n.Unseal()
	n.Checkpoint()
	n.Succeeds(n.Close())
	n.Succeeds(os.RemoveAll(dir))
	n.Succeeds(os.Rename(dir+".away", dir))
	n.Open()
	n.Unseal()
	n.Checkpoint()
	check(n)
	n.ChangeRecord(seq)
	if got := check(n); !slices.Contains(got, fmt.Sprint("changed seq ", seq)) {
		t.Errorf("findings %q", got)
	}
}
