//go:build slow

package auditlog_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// stoppedLog is the audit directory of a stopped node. Its last closed segment and its active one
// each have a header and at least five records, all in a checkpoint.
type stoppedLog struct {
	t           *testing.T
	dir         string
	earlier     string // a copy of dir from before those segments
	tree        wire.AuditTree
	old, active uint64 // first seqs of the segments
}

func (f stoppedLog) path(first uint64) string {
	if first == f.active {
		return filepath.Join(f.dir, "audit.log")
	}
	return filepath.Join(f.dir, fmt.Sprintf("audit-%020d.log.gz", first))
}

func segmentLines(t *testing.T, path string) [][]byte {
	text := fixture.ReadFile(t, path)
	if strings.HasSuffix(path, ".gz") {
		z, err := gzip.NewReader(bytes.NewReader(text))
		apitest.NoError(t, err)
		text, err = io.ReadAll(z)
		apitest.NoError(t, err)
	}
	return slices.Collect(bytes.Lines(text))
}

func (f stoppedLog) edit(first uint64, change func(lines [][]byte) [][]byte) {
	text := bytes.Join(change(segmentLines(f.t, f.path(first))), nil)
	if first != f.active {
		var zipped bytes.Buffer
		z := gzip.NewWriter(&zipped)
		_, err := z.Write(text)
		apitest.NoError(f.t, err, z.Close())
		text = zipped.Bytes()
	}
	fixture.WriteFile(f.t, f.path(first), text)
}

// retile makes the tiles fit the lines.
func (f stoppedLog) retile() {
	root, err := os.OpenRoot(f.dir)
	apitest.NoError(f.t, err)
	defer root.Close()
	store, edge := merkle.Store{Root: root, Dir: "tree/" + f.tree.ID, Access: func(*os.File) error { return nil }}, new(merkle.Edge)
	closed, _ := filepath.Glob(filepath.Join(f.dir, "audit-*.log.gz"))
	for _, path := range append(closed, f.path(f.active)) {
		for _, line := range segmentLines(f.t, path) {
			line = line[:len(line)-1]
			if r, _ := audit.ParseLine(line); r.Seq >= f.tree.FirstSeq {
				apitest.NoError(f.t, edge.Add(tlog.RecordHash(line), store.Save))
			}
		}
	}
	apitest.NoError(f.t, store.SaveEdge(edge))
}

func changeFourthLine(lines [][]byte) [][]byte {
	// Only the time is in every record: an event of the node may have taken the place of a request.
	digit := &lines[3][bytes.Index(lines[3], []byte(`Z"`))-1]
	if *digit == '1' {
		*digit = '2'
	} else {
		*digit = '1'
	}
	return lines
}

func keepThreeLines(lines [][]byte) [][]byte { return lines[:3] }

// replaceDirectory makes to a copy of from.
func replaceDirectory(t *testing.T, to, from string) {
	t.Helper()
	apitest.NoError(t, os.RemoveAll(to), exec.Command("cp", "-a", from, to).Run())
}

// discardAuditLog stops a node and gives it a new audit log, since CheckAll demands an intact one.
func discardAuditLog(t *testing.T, n *apitest.Node) {
	n.Kill()
	apitest.NoError(t, os.RemoveAll(n.AuditDir()))
	n.Forget()
	n.Start()
	n.Stop()
}

// activeLog has all nodes make a checkpoint, and returns that of n.
func activeLog(t *testing.T, n *apitest.Node) (l wire.AuditLog) {
	t.Helper()
	poll.Eventually(t, n.ID()+" makes a checkpoint", func() bool {
		logs, _ := n.Client(n.Root()).Sys().CheckpointAudit(t.Context())
		return slices.ContainsFunc(logs.Logs, func(found wire.AuditLog) bool {
			l = found
			return l.State == wire.AuditTreeActive && l.Why == "" && (l.NodeID == n.ID() || n.ID() == "")
		})
	})
	return l
}

// Each change is found by the node's own check after an unseal, and named by a verification. The
// changes add up on two followers.
func TestChangesToTheAuditLogAreFound(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	honest, victims := c.Leader(), c.Followers()
	honest.Must("transit/keys/web", object{"type": "ed25519"})
	sys, backup := honest.Client(honest.Root()).Sys(), fixture.SaveBackup(t, honest)
	copies := t.TempDir()
	for _, tc := range []struct {
		name   string
		victim int
		kind   string
		tamper func(f stoppedLog) (seq uint64)
	}{
		{"a segment removed, with a forged prune record", 0, wire.AuditRemoved, func(f stoppedLog) uint64 {
			apitest.NoError(t, os.Remove(f.path(1)), os.Remove(strings.Replace(f.path(1), ".log.gz", ".idx", 1)))
			log, err := audit.Open(audit.Options{Dir: f.dir, Node: f.tree.NodeID})
			apitest.NoError(t, err)
			forged := &audit.Record{Type: audit.TypeNode, Operation: "audit/prune", Outcome: audit.OutcomeOK, Fields: map[string]string{"pruned": fmt.Sprint("1-", f.old-1)}}
			apitest.NoError(t, log.Append(forged), log.Close())
			return 1
		}},
		{"a byte in a compressed segment", 0, wire.AuditChanged, func(f stoppedLog) uint64 {
			f.edit(f.old, changeFourthLine)
			return f.old + 3
		}},
		{"a record removed", 0, wire.AuditRemoved, func(f stoppedLog) uint64 {
			f.edit(f.old, func(lines [][]byte) [][]byte { return slices.Delete(lines, 3, 4) })
			return f.old + 3
		}},
		{"two records swapped", 0, wire.AuditReordered, func(f stoppedLog) uint64 {
			f.edit(f.old, func(lines [][]byte) [][]byte { lines[2], lines[3] = lines[3], lines[2]; return lines })
			return f.old + 3
		}},
		{"a byte in the active segment", 0, wire.AuditChanged, func(f stoppedLog) uint64 {
			f.edit(f.active, changeFourthLine)
			return f.active + 3
		}},
		{"the end cut off", 1, wire.AuditMissing, func(f stoppedLog) uint64 {
			f.edit(f.active, keepThreeLines)
			return f.active + 3
		}},
		{"an earlier copy put back", 1, wire.AuditCut, func(f stoppedLog) uint64 {
			replaceDirectory(t, f.dir, f.earlier)
			return f.old
		}},
		{"the end cut off, and the position removed", 1, wire.AuditCut, func(f stoppedLog) uint64 {
			f.edit(f.active, keepThreeLines)
			apitest.NoError(t, os.Remove(filepath.Join(f.dir, "position")))
			return f.active + 3
		}},
		{"the directory moved away", 1, wire.AuditReplaced, func(f stoppedLog) uint64 {
			apitest.NoError(t, os.Rename(f.dir, f.dir+".away"))
			return f.old
		}},
		{"a record and the tiles rewritten", 1, wire.AuditRewritten, func(f stoppedLog) uint64 {
			f.edit(f.old, changeFourthLine)
			f.retile()
			return f.old + 3
		}},
	} {
		t.Log(tc.name)
		n := victims[tc.victim]
		n.Tampers()
		f := stoppedLog{t: t, dir: n.AuditDir(), earlier: filepath.Join(copies, n.ID())}
		for _, first := range []*uint64{&f.old, &f.active} {
			rotated, err := n.Client(n.Root()).Sys().RotateAuditLog(t.Context())
			apitest.NoError(t, err)
			*first = rotated.FirstSeq
			for range 5 {
				apitest.WantStatus(t, n.DoRetrying("POST", "transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
			}
		}
		poll.Eventually(t, "the segment is compressed", func() bool {
			_, err := os.Stat(strings.TrimSuffix(f.path(f.old), ".gz"))
			return err != nil
		})
		f.tree = activeLog(t, n).AuditTree
		n.Kill()
		seq := tc.tamper(f)
		if tc.kind == wire.AuditMissing {
			replaceDirectory(t, f.earlier, f.dir)
		}
		n.Start()
		c.Unseal(n)

		var found []wire.AuditFinding
		poll.Eventually(t, tc.name+" is found by the node", func() bool {
			logs, _ := sys.AuditLogs(t.Context())
			return slices.ContainsFunc(logs.Logs, func(l wire.AuditLog) bool {
				found = l.Findings
				return l.ID == f.tree.ID && len(found) > len(f.tree.Findings)
			})
		})
		names := func(p wire.AuditProblem) bool { return p.Has(seq) }
		if fresh := found[len(f.tree.Findings):]; len(fresh) != 1 || fresh[0].Kind != tc.kind || !names(fresh[0].AuditProblem) {
			t.Errorf("%s: found %v, want %s at seq %d", tc.name, fresh, tc.kind, seq)
		}
		for _, l := range fixture.VerifyLogs(t, honest) {
			switch {
			case l.NodeID == honest.ID() && len(l.Problems)+len(l.Findings) > 0:
				t.Errorf("%s: the untouched node has %v, %v", tc.name, l.Problems, l.Findings)
			case l.ID != f.tree.ID:
			case l.NodeID != n.ID() || !reflect.DeepEqual(l.Findings, found) || tc.kind != wire.AuditReplaced && !slices.ContainsFunc(l.Problems, names):
				t.Errorf("%s: a verification of %s has the problems %v and the findings %v, after %v", tc.name, l.NodeID, l.Problems, l.Findings, found)
			}
		}
	}

	before := findingsOf(fixture.VerifyLogs(t, honest))
	if len(before) != 10 {
		t.Errorf("ten changes made the findings %v", before)
	}
	apitest.NoError(t, sys.AcknowledgeAuditFindings(t.Context(), []uint64{before[0].Number}, "a drill"))
	_, err := honest.Client(honest.Root()).Raft().Restore(t.Context(), bytes.NewReader(backup), client.RestoreOptions{})
	apitest.NoError(t, err)
	for _, n := range victims {
		n.Restart()
		c.Unseal(n)
		apitest.WantStatus(t, n.DoRetrying("POST", "transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	}
	logs := fixture.VerifyLogs(t, victims[0])
	after := findingsOf(logs)
	if len(after) == 0 || after[0].Acknowledged == nil || after[0].Acknowledged.Reason != "a drill" {
		t.Fatalf("the acknowledgement is lost: %v", after)
	}
	if after[0].Acknowledged = nil; !reflect.DeepEqual(after, before) {
		t.Errorf("after a restore and a restart the findings are %v, want %v", after, before)
	}
	if !slices.ContainsFunc(logs, func(l wire.AuditVerdict) bool { return slices.Contains(l.Problems, before[0].AuditProblem) }) {
		t.Errorf("a verification no longer names the acknowledged %v", before[0])
	}
	for _, n := range victims {
		discardAuditLog(t, n)
	}
}

func findingsOf(logs []wire.AuditVerdict) (findings []wire.AuditFinding) {
	for _, l := range logs {
		findings = append(findings, l.Findings...)
	}
	return findings
}

// A lone node that is rolled back with its data agrees with itself. Only a saved checkpoint shows it.
func TestASavedCheckpointShowsARollback(t *testing.T) {
	t.Parallel()
	n, copies := fixture.NodeWithKeys(t), t.TempDir()
	older := activeLog(t, n)
	n.Stop()
	replaceDirectory(t, copies+"/data", n.DataDir())
	replaceDirectory(t, copies+"/audit", n.AuditDir())
	n.Start()
	n.Unseal()
	saved := activeLog(t, n)
	n.Stop()
	replaceDirectory(t, n.DataDir(), copies+"/data")
	replaceDirectory(t, n.AuditDir(), copies+"/audit")
	n.Forget()
	n.NoteOfflineCommand() // for the start in the copy
	n.Start()
	n.Unseal()
	now := fixture.WantLogsWhole(t, n, 1)[0].AuditLog
	for now.Size <= saved.Size {
		now = activeLog(t, n)
	}
	for _, from := range []wire.AuditLog{older, saved} {
		answer, err := n.Client(n.Root()).Sys().AuditConsistency(t.Context(), wire.AuditConsistencyRequest{Tree: now.ID, From: from.Size, To: now.Size})
		apitest.NoError(t, err)
		var proof tlog.TreeProof
		for _, h := range answer.Proof {
			proof = append(proof, tlog.Hash(h))
		}
		err = tlog.CheckTree(proof, now.Size, auditproof.TreeOf(now.AuditTreeHead).Hash, from.Size, auditproof.TreeOf(from.AuditTreeHead).Hash)
		if answer.Why != "" || (err == nil) != (from.Size == older.Size) {
			t.Errorf("from size %d: %q, %v", from.Size, answer.Why, err)
		}
	}
}
