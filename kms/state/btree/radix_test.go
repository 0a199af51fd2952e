package btree

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	iradix "github.com/hashicorp/go-immutable-radix/v2"
)

// The B+ tree must give the same results as a radix tree, because during a rolling upgrade some
// nodes run earlier releases, which keep the state in radix trees.
func TestSameResultsAsARadixTree(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	ours, theirs := Begin(New[int]()), iradix.New[int]().Txn()
	same := func(got, want string) {
		t.Helper()
		if got != want {
			t.Fatalf("%s, want %s", got, want)
		}
	}
	for i := range 5000 {
		key := make([]byte, random.IntN(7))
		for k := range key {
			key[k] = "\x00/a\xff"[random.IntN(4)]
		}
		if random.IntN(3) == 0 {
			same(fmt.Sprint(ours.Delete(key)), fmt.Sprint(theirs.Delete(key)))
		} else {
			same(fmt.Sprint(ours.Insert(key, i)), fmt.Sprint(theirs.Insert(key, i)))
		}
		same(fmt.Sprint(Minimum(ours.Root())), fmt.Sprint(theirs.Root().Minimum()))
		same(fmt.Sprint(Maximum(ours.Root())), fmt.Sprint(theirs.Root().Maximum()))
		var got, want []int
		WalkPrefix(ours.Root(), key, func(_ []byte, v int) bool { got = append(got, v); return false })
		theirs.Root().WalkPrefix(key, func(_ []byte, v int) bool { want = append(want, v); return false })
		if !slices.Equal(got, want) {
			t.Fatalf("under %q: %v, want %v", key, got, want)
		}
	}
}
