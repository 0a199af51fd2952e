package tlogjudges

import (
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"filippo.io/torchwood"
	"github.com/transparency-dev/tessera/client"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/test/harness/poll"
)

// cosigned returns a receipt that came without a warning.
func (n *node) cosigned() (receipt string) {
	n.t.Helper()
	poll.Eventually(n.t, "all witnesses cosign", func() bool {
		var warnings []string
		receipt, warnings = n.prove()
		return len(warnings) == 0
	})
	return receipt
}

// witnessed returns a node whose log a witness has cosigned.
func witnessed(t *testing.T, auditHCL string) (*node, *litewitness) {
	w := startWitness(t, "witness.test")
	n := startNode(t, auditHCL+w.hcl())
	w.register(n.status())
	n.cosigned()
	return n, w
}

func verifyProof(trust, receipt string) error {
	policy, err := torchwood.ParsePolicy([]byte(trust))
	if err != nil {
		return err
	}
	extra, err := torchwood.ProofExtraData([]byte(receipt))
	if err != nil {
		return err
	}
	record, _, _ := bytes.Cut(extra, []byte("\n"))
	return torchwood.VerifyProof(policy, tlog.RecordHash(record), []byte(receipt))
}

func TestReceiptsHaveTheCosignaturesThatTheTrustFileDemands(t *testing.T) {
	t.Parallel()
	a, b := startWitness(t, "a.test"), startWitness(t, "b.test/w")
	n := startNode(t, a.hcl()+b.hcl())
	l := n.status()
	trust, _ := n.cli("audit", "trust")
	trustFile := save(t, trust)

	a.register(l)
	b.ctl("add-log", "-origin", l.Origin)
	var receipt string
	var warnings []string
	poll.Eventually(t, "one witness cosigns and the other refuses", func() bool {
		receipt, warnings = n.prove()
		return len(warnings) == 1 && n.status().Witnesses[1].Unregistered
	})
	if out, _ := n.cli("audit", "verify"); !strings.Contains(out, "register the origin "+l.Origin+" with the key "+l.Key) {
		t.Error("verify does not say what to register")
	}
	if _, code := n.cli("audit", "check-receipt", save(t, receipt), "--trust", trustFile); code == 0 || verifyProof(trust, receipt) == nil {
		t.Errorf("a receipt with the warning %q satisfies the trust file", warnings)
	}

	b.ctl("add-key", "-origin", l.Origin, "-key", l.Key)
	receipt = n.cosigned()
	check(t, verifyProof(trust, receipt))
	if out, code := n.cli("audit", "check-receipt", save(t, receipt), "--trust", trustFile); code != 0 || !strings.Contains(out, b.name) {
		t.Errorf("check-receipt exits with %d", code)
	}

	// Each receipt moves the head, and still needs both cosignatures on its own.
	var provers sync.WaitGroup
	for range 4 {
		provers.Go(func() {
			for range 10 {
				if err := verifyProof(trust, n.cosigned()); err != nil {
					t.Error(err)
				}
			}
		})
	}
	provers.Wait()

	fetcher, key := n.monitor(l)
	poll.Eventually(t, "a monitor gets the cosignatures", func() bool {
		_, _, signed, err := client.FetchCheckpoint(t.Context(), fetcher.ReadCheckpoint, key, l.Origin)
		check(t, err)
		return len(signed.UnverifiedSigs) == 2
	})

	poll.Eventually(t, "the last checkpoint before a stop is cosigned", func() bool { // a stop waits only two seconds
		n.write(1)
		n.stop()
		out, code := n.cli("audit", "verify", filepath.Join(n.dir, "audit"), "--trust", trustFile)
		n.start()
		return code == 0 && strings.Contains(out, a.name) && strings.Contains(out, b.name)
	})
}

func TestWitnessCatchesANodeThatIsRolledBack(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		records int
		detail  string
	}{
		"shorter":    {0, "this log was shorter"},
		"grown past": {400, "this log does not continue"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, w := witnessed(t, "")
			common := n.status().Witnesses[0].Size
			n.stop()
			check(t, exec.Command("cp", "-a", n.dir, n.dir+".copy").Run())
			n.start()
			n.write(300)
			n.cosigned()
			n.stop()
			w.kill()

			check(t, errors.Join(os.RemoveAll(n.dir), os.Rename(n.dir+".copy", n.dir)))
			n.start()
			n.write(c.records)
			if _, code := n.cli("audit", "verify"); code != 0 {
				t.Fatalf("without its witness the node cannot know, yet verify exits with %d", code)
			}
			w.start()
			poll.Eventually(t, "the witness causes a finding", func() bool {
				n.prove()
				return len(n.status().Findings) > 0
			})

			// It stays one finding, through a restart and while the log outgrows the witness's size.
			n.stop()
			n.start()
			n.write(400)
			poll.Eventually(t, "the witness refuses the proof", func() bool {
				_, warnings := n.prove()
				return len(warnings) == 1 && strings.Contains(warnings[0], "does not continue")
			})
			l := n.status()
			if f := l.Findings[0]; len(l.Findings) != 1 || f.Kind != "forked" || !strings.Contains(f.Detail, c.detail) || f.From <= common || f.From > common+20 || f.To < common+300 {
				t.Errorf("the histories share at least %d records, and the findings are %+v", common, l.Findings)
			}
			if out, code := n.cli("audit", "verify"); code != 4 || !strings.Contains(out, "witness witness.test holds") {
				t.Errorf("verify exits with %d", code)
			}
		})
	}
}

func (n *node) wantNoFindings() {
	n.t.Helper()
	n.cosigned()
	if out, code := n.cli("audit", "verify"); code != 0 || len(n.status().Findings) > 0 {
		n.t.Fatalf("verify exits with %d:\n%s", code, out)
	}
}

func TestRestartsAndKillsAreNoFork(t *testing.T) {
	t.Parallel()
	n, w := witnessed(t, "durability = \"os\"\n")
	for i := range 8 {
		l := n.status()
		var load sync.WaitGroup
		load.Go(func() { // until the node is gone, each request makes a checkpoint for the witness
			for n.Call(t.Context(), "POST", "sys/audit-log/checkpoint", nil, nil) == nil {
			}
		})
		poll.Eventually(t, "the witness moves on", func() bool { return n.status().Witnesses[0].Size > l.Committed })
		switch i % 4 {
		case 0:
			n.stop()
		case 1:
			w.kill()
			n.kill()
			w.start()
		default:
			n.kill()
		}
		load.Wait()
		n.start()
		n.wantNoFindings()
	}
}

// The state is older than the witness's checkpoint, and the records lead there again.
func TestOlderDataDirectoryUnderTheSameLogIsNoFork(t *testing.T) {
	t.Parallel()
	n, _ := witnessed(t, "")
	data := filepath.Join(n.dir, "data")
	n.stop()
	check(t, exec.Command("cp", "-a", data, data+".copy").Run())
	n.start()
	n.write(300)
	n.cosigned()
	n.stop()
	check(t, errors.Join(os.RemoveAll(data), os.Rename(data+".copy", data)))
	n.start()
	n.wantNoFindings()
}

func TestWitnessReturnsAfterItsRecordsWerePruned(t *testing.T) {
	t.Parallel()
	n, w := witnessed(t, "durability = \"os\"\nrotate_size = \"64KiB\"\nkeep_size = \"1MiB\"\n")
	n.write(520)
	n.cosigned()
	w.kill()
	held := n.status().Witnesses[0]
	n.write(520)
	poll.Eventually(t, "no earlier head keeps the tile of the witness's size", func() bool {
		if _, warnings := n.prove(); len(warnings) != 1 {
			t.Fatalf("without its witness a receipt has the warnings %q", warnings)
		}
		return !slices.ContainsFunc(n.status().Earlier, func(h struct{ Size uint64 }) bool { return h.Size/256 == held.Size/256 })
	})
	n.kill()
	n.start()
	if after := n.status().Witnesses[0]; after.Size != held.Size {
		t.Errorf("the last cosignature was of size %d, and after a restart of %d", held.Size, after.Size)
	}

	l := n.status()
	fetcher, _ := n.monitor(l)
	n.call("POST", "transit/keys/k", map[string]string{"type": "ed25519"}, nil)
	poll.Eventually(t, "pruning has passed the witness's tile", func() bool {
		batch := make([]map[string]string, 1000)
		for i := range batch {
			batch[i] = map[string]string{"input": rand.Text()[:24]}
		}
		n.call("POST", "transit/sign/k", map[string]any{"batch_input": batch}, nil)
		n.prove()

		// The node also keeps the tile of the size that it last sent to the witness, so try all later tiles.
		for tile, complete := held.Size/256+1, n.status().Size/256; tile < complete; tile++ {
			if _, err := fetcher.ReadTile(t.Context(), 0, tile, 0); errors.Is(err, os.ErrNotExist) {
				return true
			}
		}
		return false
	})
	w.start()
	n.wantNoFindings()
}
