package state

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
)

// withTokens is a state with orphans, siblings, and equal, different and no expiries.
func withTokens(t testing.TB, count int) (s *State, snapshot []byte) {
	hash := func(i int) []byte { sum := sha256.Sum256(fmt.Append(nil, i)); return sum[:] }
	tx := newTxn(New())
	for i := range count {
		token := Token{Hash: hash(i), Accessor: AccessorFor(hash(i), "12345678"), Policies: []string{"web"}, Expire: int64(i / 3)}
		if i >= 5 {
			token.Parent = hash(i % 5)
		}
		if err := tx.insertToken(token); err != nil {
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

func TestReadRebuildsTheIndexesOfTokens(t *testing.T) {
	t.Parallel()
	paths := func(s *State) (all []string) {
		add := func(path []byte, _ struct{}) bool { all = append(all, string(path)); return false }
		s.expiries.Root().Walk(add)
		s.children.Root().Walk(add)
		return all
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

// Heap objects decide the time of an unseal and of every garbage collection.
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
