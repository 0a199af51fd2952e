package cosign_test

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/witness"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/test/harness/poll"
)

// outside is a witness of one log that can misbehave. test/interop/tlogjudges has the tests with a real one.
type outside struct {
	witness.Witness
	signer  *torchwood.CosignatureSigner
	instead atomic.Pointer[http.HandlerFunc]

	mu   sync.Mutex
	held tlog.Tree
}

func (o *outside) cosign(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	parts := strings.Split(string(body), "\n\n")
	lines := strings.Split(parts[0], "\n")
	var proof tlog.TreeProof
	for _, line := range lines[1:] {
		h, _ := tlog.ParseHash(line)
		proof = append(proof, h)
	}
	c, _ := torchwood.ParseCheckpoint(parts[1] + "\n")
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case lines[0] != fmt.Sprint("old ", o.held.N):
		http.Error(w, fmt.Sprint(o.held.N), http.StatusConflict)
	case o.held.N > 0 && tlog.CheckTree(proof, c.N, c.Hash, o.held.N, o.held.Hash) != nil:
		w.WriteHeader(http.StatusUnprocessableEntity)
	default:
		o.held = c.Tree
		signed, _ := note.Sign(&note.Note{Text: c.String()}, o.signer)
		_, _ = w.Write(signed[len(c.String())+1:])
	}
}

// answer replaces the witness's answers, or with nil restores them.
func (o *outside) answer(h http.HandlerFunc) { o.instead.Store(&h) }

type testNode struct {
	*kmstest.Node
	outside []*outside
}

// newNode returns a node whose log all its witnesses have cosigned.
func newNode(t *testing.T, names ...string) testNode {
	var n testNode
	var configured []witness.Witness
	for _, name := range names {
		o := new(outside)
		o.answer(nil)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if h := *o.instead.Load(); h != nil {
				h(w, r)
			} else {
				o.cosign(w, r)
			}
		}))
		t.Cleanup(server.Close)
		var err error
		o.signer, _ = torchwood.NewCosignatureSigner(name, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
		if o.Witness, err = witness.Configure(name, witness.Settings{URL: server.URL, Key: o.signer.Verifier().String()}); err != nil {
			t.Fatal(err)
		}
		n.outside, configured = append(n.outside, o), append(configured, o.Witness)
	}
	n.Node = kmstest.NewNode(t)
	n.Witnesses = configured
	n.Restart()
	n.until("")
	return n
}

// grow adds records, and returns the tree that has them.
func (n testNode) grow(records int) *auditstate.Tree {
	for range records {
		n.Succeeds(n.Core.Audit.Append(&audit.Record{Type: audit.TypeNode, Operation: "test", Outcome: audit.OutcomeOK}))
	}
	t, err := n.Checkpoints.Checkpoint(n.T.Context())
	n.Succeeds(err)
	return t
}

// until asks for checkpoints until the only warning has the given text, or for "" until there is none.
func (n testNode) until(warning string) wire.AuditLog {
	n.T.Helper()
	for deadline := time.Now().Add(poll.Timeout); ; {
		c := n.RootCall("sys/audit-log/checkpoint")
		out, err := n.Proof.Checkpoint(n.T.Context(), c, struct{}{})
		n.Succeeds(err)
		if l := out.Logs[0]; l.Why == "" && (warning == "" && c.Warned(errs.Normal) == nil || warning != "" && len(c.Warned(errs.Normal)) == 1 && strings.Contains(c.Warned(errs.Normal)[0], warning)) {
			return l
		}
		if time.Now().After(deadline) {
			n.T.Fatalf("the warnings are %q, want %q", c.Warned(errs.Normal), warning)
		}
	}
}

func (n testNode) file(id, name string) string {
	return filepath.Join(n.Dir, "audit", audit.TreeDir, id, name)
}

func unavailable(w http.ResponseWriter, _ *http.Request) {
	w.WriteHeader(http.StatusServiceUnavailable)
}

func TestLostAnswerIsNoForkAndKeepsItsTile(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	o := n.outside[0]
	o.answer(func(w http.ResponseWriter, r *http.Request) {
		o.cosign(httptest.NewRecorder(), r)
		unavailable(w, r)
	})
	n.grow(300)
	n.until("status 503")
	n.Restart()
	tree := n.grow(300)
	if w := n.until("status 503").Witnesses[0]; w.Waiting.IsZero() || w.Size == 0 || w.Time.IsZero() || w.Cosigned {
		t.Errorf("the witness is described as %+v", w)
	}
	o.mu.Lock()
	held := o.held.N
	o.mu.Unlock()
	if sizes := n.Checkpoints.HeldSizes(tree); !slices.Contains(sizes, held) {
		t.Errorf("the witness holds size %d, and pruning keeps the tiles of %v", held, sizes)
	}
	o.answer(nil)
	if l := n.until(""); l.Findings != nil || !l.Witnesses[0].Waiting.IsZero() || l.Witnesses[0].Error != "" {
		t.Errorf("%+v", l)
	}
}

func TestDamagedTilesAreNoFork(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	for id := n.grow(0).ID; n.Checkpoints.LastCheck(id) == nil; { // the check after the unseal would repair them
		time.Sleep(10 * time.Millisecond)
	}
	n.outside[0].answer(unavailable)
	tree := n.grow(300)
	n.until("status 503")
	n.Succeeds(os.WriteFile(n.file(tree.ID, "tile/0/000"), make([]byte, 8192), 0o600))
	n.outside[0].answer(nil)
	n.until("hashes are damaged or pruned")
	_, err := n.Checkpoints.Check(t.Context(), tree, checkpoint.Options{})
	n.Succeeds(err)
	if l := n.until(""); l.Findings != nil {
		t.Errorf("%+v", l.Findings)
	}
}

func TestWitnessThatHangsHoldsUpNoOther(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a", "b")
	release := make(chan struct{})
	defer close(release)
	n.outside[0].answer(func(http.ResponseWriter, *http.Request) { <-release })
	for range 3 {
		if l := n.until("witness a: the witness"); strings.Contains(l.Checkpoint, "— a ") || !strings.Contains(l.Checkpoint, "— b ") {
			t.Errorf("the checkpoint is %s", l.Checkpoint)
		}
	}
}

func TestWitnessCausesOneFindingWhateverItClaims(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	var size atomic.Int64
	n.outside[0].answer(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, fmt.Sprint(size.Add(1000)), http.StatusConflict)
	})
	for range 3 {
		if l := n.until("this log was shorter"); len(l.Findings) != 1 || l.Findings[0].Kind != wire.AuditForked {
			t.Fatalf("%+v", l.Findings)
		}
	}
}

func TestASecondForkAfterTheWitnessWasResetIsANewFinding(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	n.Succeeds(n.Core.Replica.AwaitFeatureLevel(t.Context(), feature.AuditRepairs))
	for number := range uint64(2) {
		n.outside[0].answer(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "100000", http.StatusConflict) })
		if l := n.until("this log was shorter"); len(l.Findings) != int(number+1) {
			t.Fatalf("after fork %d: %+v", number+1, l.Findings)
		}
		req := wire.AuditAcknowledgeRequest{Findings: []uint64{number + 1}, Reason: "the witness was reset"}
		n.Succeeds(n.Proof.Acknowledge(t.Context(), n.RootCall("sys/audit-log/acknowledge"), req))
		n.outside[0].answer(nil)
		n.Eventually("the fork is marked", func() bool { return n.until("").Findings[number].Repaired != nil })
	}
}

func TestWitnessThatKeepsChangingItsSizeIsGivenUp(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	var size atomic.Int64
	n.outside[0].answer(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, fmt.Sprint(size.Add(1)%2), http.StatusConflict)
	})
	if l := n.until("different checkpoint size"); l.Findings != nil {
		t.Errorf("%+v", l.Findings)
	}
}

func TestKeptCosignatureCountsOnlyIfItVerifies(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	n.outside[0].answer(unavailable)
	l := n.until("status 503")
	n.Succeeds(n.Close())
	kept, err := os.ReadFile(n.file(l.ID, "witnesses"))
	n.Succeeds(err)
	n.Succeeds(os.WriteFile(n.file(l.ID, "witnesses"), bytes.Replace(kept, fmt.Appendf(nil, `\n%d\n`, l.Witnesses[0].Size), []byte(`\n999\n`), 1), 0o600))
	n.Open()
	n.Unseal()
	if w := n.until("status 503").Witnesses[0]; w.Size != 0 {
		t.Errorf("the witness is described as %+v", w)
	}
}

func TestLastCheckpointIsCosignedAfterTheSeal(t *testing.T) {
	t.Parallel()
	n := newNode(t, "a")
	n.outside[0].answer(unavailable)
	tree := n.grow(1)
	n.Succeeds(n.Sealing.Seal(n.RootCall("sys/seal")))
	n.outside[0].answer(nil)
	n.Eventually("the checkpoint file has the cosignature", func() bool {
		text, _ := os.ReadFile(n.file(tree.ID, "checkpoint"))
		return bytes.Contains(text, []byte("— a "))
	})
}
