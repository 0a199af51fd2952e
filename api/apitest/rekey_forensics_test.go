package apitest_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/kms/backup"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/barrier"
)

// holder has a threshold of shares and a backup from their time, and therefore all barrier keys of
// that time. It searches raw files, including free pages, for anything that it can decrypt.
type holder struct {
	shares []string
	bar    *barrier.Barrier
	state  *state.State // the decrypted backup
}

func newHolder(t *testing.T, n *apitest.Node) *holder {
	t.Helper()
	h := &holder{shares: n.Shares()}
	b, err := backup.NewReader(bytes.NewReader(save(t, n)))
	must(t, err)
	h.bar = h.openRecord(b.Seal).Barrier()
	plain, err := h.bar.OpenStream(b, barrier.Name{Kind: "backup state", Name: fmt.Sprintf("%d.%d", b.Meta.CommandEpoch, b.Meta.CommandSeq), Version: b.Meta.Index})
	must(t, err)
	h.state, err = state.Read(plain, state.Sequential)
	must(t, err)
	return h
}

// openRecord unseals the seal record at the start of data, or returns nil.
func (h *holder) openRecord(data []byte) *seal.Opened {
	var record seal.Record
	if json.NewDecoder(bytes.NewReader(data)).Decode(&record) != nil {
		return nil
	}
	u := seal.NewUnsealing(&record)
	for _, share := range h.shares {
		if _, opened, _ := u.Submit(share); opened != nil {
			return opened
		}
	}
	return nil
}

// opensCommand reports whether data starts with a length and a command that h can decrypt.
func (h *holder) opensCommand(data []byte) bool {
	size, width := binary.Uvarint(data)
	if width <= 0 || size > uint64(len(data)-width) {
		return false
	}
	_, err := h.bar.Open(barrier.Name{Kind: "command"}, data[width:][:size])
	return err == nil
}

// opensSnapshot reports whether h can decrypt the state in the fields of a raft snapshot.
func (h *holder) opensSnapshot(fields []byte) bool {
	const fieldNumber, fieldState = 3, 4
	var name barrier.Name
	for r := bytes.NewBuffer(fields); r.Len() > 0; {
		kind, _ := r.ReadByte()
		size, _ := binary.ReadUvarint(r)
		field := bytes.NewReader(r.Next(int(min(size, uint64(r.Len())))))
		next := func() uint64 { n, _ := binary.ReadUvarint(field); return n }
		switch kind {
		case fieldNumber:
			name = barrier.Name{Kind: "state", Name: fmt.Sprintf("%d.%d", next(), next()), Version: next()}
		case fieldState:
			plain, err := h.bar.OpenStream(field, name)
			if err == nil {
				_, err = plain.Read(make([]byte, 1))
			}
			return err == nil
		}
	}
	return false
}

// loot counts the things that a holder decrypted.
type loot struct{ records, commands, snapshots int }

// search tries every offset of every file of a node.
func (h *holder) search(t *testing.T, n *apitest.Node) (found loot) {
	t.Helper()
	must(t, filepath.WalkDir(n.DataDir(), func(path string, _ fs.DirEntry, _ error) error {
		data, _ := os.ReadFile(path) // fails for directories, and for temporary files that are gone
		for ; len(data) > 0; data = data[1:] {
			switch {
			case data[0] == byte(logentry.PartCommand) && h.opensCommand(data[1:]):
				found.commands++
			case data[0] == '{' && bytes.HasPrefix(data, []byte(`{"format":`)) && h.openRecord(data) != nil:
				found.records++
			case data[0] == 'S' && bytes.HasPrefix(data, []byte("SIGNETS1")) && h.opensSnapshot(data[8:]):
				found.snapshots++
			}
		}
		return nil
	}))
	return found
}

func (h *holder) wantNothing(t *testing.T, nodes ...*apitest.Node) {
	t.Helper()
	for _, n := range nodes {
		if found := h.search(t, n); found != (loot{}) {
			t.Errorf("old shares open %+v in the files of %s", found, n.ID())
		}
	}
}

// privateKeys returns how many private keys in st the holder can decrypt.
func (h *holder) privateKeys(st *state.State) (count int) {
	try := func(v *keystate.KeyVersion) {
		if v == nil {
			return
		}
		if _, err := h.bar.Open(barrier.Name{Kind: "key-version", Name: v.ID(), Version: uint64(v.Number)}, v.Sealed); err == nil {
			count++
		}
	}
	st.Keys(func(k *keystate.Key) { st.EachVersion(k, try) })
	for _, m := range st.Mounts().All() {
		try(st.WrappingKey(m.UUID))
	}
	return count
}

// The first rekey leaves snapshots behind, so before the second one the search finds all three
// kinds of data. That shows that the search works.
func TestOldSharesOpenNothingAfterRekey(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Shares(5, 3))
	leader := c.Leader()
	leader.Must("transit/keys/box", nil)
	boxed := leader.Must("transit/encrypt/box", object{"plaintext": b64("hi")}).Text("data", "ciphertext")
	for round, at := range []*apitest.Node{leader, c.Followers()[0]} {
		leader.Must("sys/rotate", nil)
		sameOnAll(t, c)
		old := newHolder(t, leader)
		for _, n := range c.Nodes {
			if found := old.search(t, n); found.records == 0 || found.commands == 0 || found.snapshots < round {
				t.Fatalf("before the rekey, the search of %s finds only %+v", n.ID(), found)
			}
		}
		k := prepareRekey(t, at)
		var writers []func() ([]string, int)
		for _, n := range c.Nodes {
			writers = append(writers, writeKeys(t, n, fmt.Sprint(n.ID(), "-", round)))
		}
		k.finish(c.Nodes...)
		for _, stop := range writers {
			names, _ := stop()
			for _, name := range names[:min(len(names), 20)] { // the first keys are those created during the switch
				at.Must("transit/sign/"+name, object{"input": b64("hi")})
			}
		}
		awaitCleanup(t, leader)
		old.wantNothing(t, c.Nodes...)
		fresh := newHolder(t, leader)
		if _, all, _, _ := fresh.state.Counts(); old.privateKeys(fresh.state) != 0 || fresh.privateKeys(fresh.state) != all {
			t.Errorf("of %d private keys, old shares open %d and new shares %d", all, old.privateKeys(fresh.state), fresh.privateKeys(fresh.state))
		}
	}
	c.Join(c.Add("n4"), true)
	for _, n := range c.Nodes {
		if got := n.Must("transit/decrypt/box", object{"ciphertext": boxed}).Text("data", "plaintext"); got != b64("hi") {
			t.Errorf("%s decrypts %q", n.ID(), got)
		}
	}
	sameOnAll(t, c)
}
