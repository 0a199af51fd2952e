//go:build slow

package auditlog_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Exit codes of the CLI.
const (
	exitFailed     = 4
	exitIncomplete = 5
)

// fullLog is a node whose audit log has reached its retention limit.
type fullLog struct {
	*apitest.Node
	t      *testing.T
	random *rand.Rand
	dir    string // has the files that commands read
	edited uint64 // seq of the last record that was edited, or 0
}

// signet runs a command that must exit with one of the given codes, and returns its output.
func (l *fullLog) signet(command string, codes ...int) []byte {
	l.t.Helper()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(l.t.Context(), apitest.Binary(l.t), strings.Fields(command)...)
	cmd.Dir = l.dir
	cmd.Env = []string{"SIGNET_ADDR=" + l.URL(), "SIGNET_TOKEN=" + l.Root(), "HOME=" + l.dir}
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if !slices.Contains(codes, cmd.ProcessState.ExitCode()) {
		l.t.Fatalf("signet %s: got %v, want one of the exit codes %v\n%s%s", command, err, codes, out, &stderr)
	}
	return out
}

func (l *fullLog) save(name string, content []byte) {
	fixture.WriteFile(l.t, filepath.Join(l.dir, name), content)
}

// editNewestSegment changes the time of one record, and keeps the record well formed.
func (l *fullLog) editNewestSegment() {
	name := slices.Max(filesMatching(l.t, l.Node, "*.gz"))
	lines := changeFourthLine(segmentLines(l.t, name))
	record, err := audit.ParseLine(bytes.TrimSpace(lines[3]))
	apitest.NoError(l.t, err)

	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err = w.Write(bytes.Join(lines, nil))
	apitest.NoError(l.t, errors.Join(err, w.Close()))
	apitest.NoError(l.t, os.Rename(fixture.WriteFile(l.t, name+".new", zipped.Bytes()), name))

	l.edited = record.Seq
}

// verify runs a verification that must name the edited record, or pass if there is none.
func (l *fullLog) verify(command string) {
	if l.edited == 0 {
		l.signet(command, 0)
		return
	}

	out := l.signet(command, exitFailed)
	if want := fmt.Sprintf(" %d: changed", l.edited); !bytes.Contains(out, []byte(want)) {
		l.t.Errorf("signet %s doesn't print %q:\n%s", command, want, out)
	}
}

// query runs a command that may find records pruned, but neither missing nor damaged.
func (l *fullLog) query(command string) {
	out := string(l.signet(command+" -o json", 0, exitIncomplete))

	for _, cause := range []string{audit.HoleMissing, audit.HoleDamaged} {
		if strings.Contains(out, `: "`+cause+`"`) {
			l.t.Errorf("signet %s reports %s records:\n%s", command, cause, out)
		}
	}
}

// proveOldest asks for proofs of the records that will be pruned next.
func (l *fullLog) proveOldest() {
	tree := activeLog(l.t, l.Node)
	seq := tree.Pruned + 1 + l.random.Uint64N(2) // the edited records are further from a segment's start

	receipt := l.Post("sys/audit-log/receipt", l.Root(), object{"node": tree.NodeID, "seq": seq})
	tile := l.Get(fmt.Sprintf("sys/audit-tiles/%s/tile/0/%03d.p/1", tree.ID, (seq-1)/256), l.Root())
	for _, r := range []apitest.Reply{receipt, tile} {
		if r.Status != 200 && !strings.Contains(r.Errors(), "pruned") {
			l.t.Errorf("got %s for seq %d, want a proof or pruned records", r, seq)
		}
	}

	consistency := l.Must("sys/audit-log/consistency", object{"tree": tree.ID, "from": seq, "to": tree.Size})
	if why := consistency.Text("data", "why"); why != "" && why != wire.AuditPruned {
		l.t.Errorf("got %s for size %d, want a proof or pruned records", consistency, seq)
	}
}

func (l *fullLog) runEveryOperation() {
	operations := []func(){
		func() { l.verify("audit verify --trust trust --since checkpoints") },
		func() { l.verify("audit verify audit --trust trust --since checkpoints") },
		func() { l.signet("audit verify audit", 0) },
		func() { l.query("audit search --key web --limit 0") },
		func() { l.query("audit count --by operation") },
		func() { l.query("audit history all") },
		func() { l.query("audit report") },
		func() { l.query("jwt status acme token") },
		l.proveOldest,
	}

	for _, i := range l.random.Perm(len(operations)) {
		operations[i]()
	}
}

// Each round pushes some segments out of the log, and repeats all operations until those have been pruned.
func TestEveryAuditOperationWhileRetentionPrunes(t *testing.T) {
	t.Parallel()
	const rounds = 3

	for name, tampered := range map[string]bool{"honest": false, "edited": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := &fullLog{t: t, random: rand.New(rand.NewPCG(1, 2)), dir: t.TempDir()}
			l.Node = fixture.NodeWithKeys(t, apitest.Durability("os"), apitest.AuditDir(filepath.Join(l.dir, "audit")),
				apitest.AuditBlock(`keep_size = "1MiB"`))
			fixture.NewIssuerWithProfile(l.Node, "acme", "ES256", object{"audience": []string{"api://orders"}})
			l.save("token", []byte(fixture.IssueJWT(l.Node, "alice")))
			l.save("checkpoints", l.signet("audit checkpoint", 0))
			l.save("trust", l.signet("audit trust", 0))

			addSegments := func(count int) {
				for range count {
					for range 20 + l.random.IntN(20) {
						fixture.Sign(l.Node, "web")
					}
					addSegment(l.Node, 500+l.random.IntN(500))
				}
			}
			addSegments(20)
			poll.Eventually(t, "the log is full", func() bool { return prunedSegments(l.Node) > 0 })

			var want []uint64
			for range rounds {
				awaitCompression(t, l.Node)
				before := activeLog(t, l.Node).Pruned
				if tampered {
					l.Tampers()
					l.editNewestSegment()
					want = append(want, l.edited)
				}

				addSegments(4)
				poll.Eventually(t, "more records are pruned", func() bool {
					l.runEveryOperation()
					return activeLog(t, l.Node).Pruned > before
				})
			}

			var got []uint64
			for _, f := range fixture.FindingsAfterVerify(t, l.Node) {
				got = append(got, f.From)
			}
			if !slices.Equal(got, want) {
				t.Errorf("got findings for the seqs %v, want %v", got, want)
			}
		})
	}
}
