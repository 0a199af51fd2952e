package state

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// withTokens returns a state with count tokens, and its snapshot. Five tokens are orphans and the
// rest are their children. Some tokens share an expiry, and some have none.
func withTokens(t testing.TB, count int) (s *State, snapshot []byte) {
	hash := func(i int) []byte { sum := sha256.Sum256(fmt.Append(nil, i)); return sum[:] }
	tx := newTxn(New())
	for i := range count {
		token := authstate.Token{Hash: hash(i), Accessor: authstate.AccessorFor(hash(i), "12345678"), Policies: []string{"web"}, Expire: int64(i / 3)}
		if i >= 5 {
			token.Parent = hash(i % 5)
		}
		if err := tx.auth.InsertToken(token); err != nil {
			t.Fatal(err)
		}
	}
	s = tx.commit()
	var buf bytes.Buffer
	if err := s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	return s, buf.Bytes()
}

// groupedHeads returns the entries of the index of groups. How they are divided into chunks depends on the state's history.
func groupedHeads(s *State) []uint32 { return slices.Concat(btree.Values(s.TokenGroupIndex, nil)...) }

func TestReadRebuildsTheIndexesOfTokens(t *testing.T) {
	t.Parallel()
	paths := func(s *State) (all []string) {
		add := func(path []byte, _ struct{}) bool { all = append(all, string(path)); return false }
		btree.Walk(s.TokenExpiryIndex.Root(), add)
		return append(all, fmt.Sprint(groupedHeads(s)))
	}
	s, snapshot := withTokens(t, 2000)
	read, err := Read(bytes.NewReader(snapshot), Sequential)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(paths(read), paths(s)) {
		t.Error("the indexes differ from those that the commands made")
	}
}

// Read must allocate few heap objects per token, because the number of objects determines how long
// unsealing and garbage collection take.
func TestReadAllocatesFewObjectsPerToken(t *testing.T) {
	const count = 2000
	_, snapshot := withTokens(t, count)
	objects := testing.AllocsPerRun(1, func() {
		if _, err := Read(bytes.NewReader(snapshot), Sequential); err != nil {
			t.Fatal(err)
		}
	})
	if objects > 12*count {
		t.Errorf("%.1f objects per token", objects/count)
	}
}

func TestASnapshotOfFormat2Opens(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile(filepath.Join("testdata", "snapshots", "format-2.bin"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := Read(bytes.NewReader(b), Sequential)
	if err != nil {
		t.Fatal(err)
	}
	tok := s.TokenByAccessor("acc-b")
	if tok == nil || tok.Role != "ci" || tok.Uses != 5 || tok.BoundCIDRs[0] != "10.0.0.0/8" || tok.Application != "" || s.TokenByAccessor("acc-c").Meta["k"] != "v" {
		t.Errorf("token %+v", tok)
	}
	if s.Term != 2 || s.Rotation.Commands != 8 || s.TokenRole("ci") == nil || s.Quota("q") == nil || s.NextExpiry() != 900 || len(s.DeletedKeys(testMount)) != 1 || s.Once("acc", hash("key")) == nil {
		t.Error("records are missing")
	}
	m := &machine{t: t, s: s, index: s.Index, seq: s.Seq, now: s.Time}
	m.ok(application("web")) // the loaded state accepts commands
	var again bytes.Buffer
	if err := m.s.Write(&again); err != nil {
		t.Fatal(err)
	}
	if s, err = Read(&again, Sequential); err != nil || s.Application("web") == nil || s.TokenByAccessor("acc-b") == nil {
		t.Fatal(err)
	}
}

// TestEarlierSnapshotsOpen reads a snapshot written by an earlier build.
func TestEarlierSnapshotsOpen(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile(filepath.Join("testdata", "snapshots", "format-1.bin"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := Read(bytes.NewReader(b), Sequential)
	if err != nil {
		t.Fatal(err)
	}
	if s.Term != 1 || s.TermSince != s.Cluster.Created || s.RotationNow().Commands != clusterstate.DefaultRotationCommands {
		t.Errorf("term %d since %d", s.Term, s.TermSince)
	}
	if k := s.Key(testMount, "web"); k == nil || k.Latest != 2 || s.Version(testMount, "web", 1).Encryptions != 5 {
		t.Errorf("key %+v", k)
	}
	if s.Tombstone(testMount, "gone") == nil || s.TokenByAccessor("acc-a") == nil || s.Policy("p") == nil || s.NextExpiry() != 900 {
		t.Error("records are missing")
	}
}

func FuzzReadSnapshot(f *testing.F) {
	m := newMachine(f)
	m.ok(createKey("web", 1))
	m.ok(token("a", "root", 5))
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		f.Fatal(err)
	}
	f.Add(buf.Bytes())
	f.Add(snapshotBytes(f, withGrants(f).s))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := Read(bytes.NewReader(b), Sequential)
		if err == nil {
			if _, err := s.Digest(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestASnapshotOfFormat3Opens(t *testing.T) {
	t.Parallel()
	b, err := os.ReadFile(filepath.Join("testdata", "snapshots", "format-3.bin"))
	if err != nil {
		t.Fatal(err)
	}
	s, err := Read(bytes.NewReader(b), Sequential)
	if err != nil {
		t.Fatal(err)
	}
	if s.Term != 2 || s.SealRevision != 0 || s.Issuer("acme") == nil || s.Profile("acme", "access") == nil ||
		s.Application("web") == nil || s.AppRole("role") == nil || s.SecretID("role", hash("s")) == nil {
		t.Error("records are missing")
	}
	if all := s.CountIssued().All(); all != 1 {
		t.Errorf("%d revocations", all)
	}
	m := &machine{t: t, s: s, index: s.Index, seq: s.Seq, now: s.Time}
	m.ok(&clusterstate.MigrateSeal{Revision: 1, Term: 2}) // the loaded state accepts commands
	var again bytes.Buffer
	if err := m.s.Write(&again); err != nil {
		t.Fatal(err)
	}
	if s, err = Read(&again, Sequential); err != nil || s.SealRevision != 1 {
		t.Fatal(err)
	}
}

// TestStateIsDeterministicAcrossSnapshot checks that two state machines given the same random commands agree byte
// for byte, even after one is reloaded from a snapshot.
func TestStateIsDeterministicAcrossSnapshot(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := newMachine(t)
		twin := newMachine(t)
		if rapid.Bool().Draw(rt, "with grants") {
			m, twin = withGrants(t).machine, withGrants(t).machine
		}
		for range rapid.IntRange(1, 40).Draw(rt, "commands") {
			c := randomCommand(rt, m.s)
			if i := m.s.Issuer("acme"); i != nil && rapid.Bool().Draw(rt, "about grants") {
				c = randomGrantCommand(rt, m.s, i)
			}
			m.now += rapid.Int64Range(0, 50).Draw(rt, "dt")
			if rapid.IntRange(0, 15).Draw(rt, "leap") == 0 {
				m.now += 30e9 // jump 30 s, so that an issuer's pending key version can reach its activation time
			}
			twin.now = m.now
			_, err1 := m.do(c)
			_, err2 := twin.do(c)
			if fmt.Sprint(err1) != fmt.Sprint(err2) {
				rt.Fatalf("two machines differ: %v, %v", err1, err2)
			}
		}
		var buf bytes.Buffer
		if err := m.s.Write(&buf); err != nil {
			rt.Fatal(err)
		}
		read, err := Read(bytes.NewReader(buf.Bytes()), Sequential)
		if err != nil {
			rt.Fatal(err)
		}
		twin.s = read
		c := randomCommand(rt, m.s)
		_, _ = m.do(c)
		_, _ = twin.do(c)
		a, _ := m.s.Digest()
		b, _ := twin.s.Digest()
		if a != b {
			rt.Fatal("the reloaded state diverged")
		}
	})
}

func TestDamagedSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	m := withGrants(t)
	m.ok(createKey("web", 1))
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	whole := buf.Bytes()
	for cut := range len(whole) {
		if _, err := Read(bytes.NewReader(whole[:cut]), Sequential); err == nil {
			t.Fatalf("a snapshot cut at %d of %d was read", cut, len(whole))
		}
	}
	if _, err := Read(bytes.NewReader(append(bytes.Clone(whole), 0xc0)), Sequential); err == nil {
		t.Fatal("a snapshot with data behind it was read")
	}
}
