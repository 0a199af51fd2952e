package btree

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// checkShape verifies the layout of a subtree and returns its height.
func checkShape(t *testing.T, n *Node[int], root bool) (height int) {
	if size := len(n.entries); size > maxEntries || !root && size < minEntries || !isLeaf(n) && size < 2 {
		t.Fatalf("a node of %d entries", size)
	}
	for _, e := range n.entries[len(n.entries):cap(n.entries)] {
		if e.key != nil || e.child != nil {
			t.Fatalf("removed entry %q is still reachable", e.key)
		}
	}
	for i, e := range n.entries {
		below := 0
		if e.child != nil {
			below = checkShape(t, e.child, false)
			if !bytes.Equal(e.key, e.child.entries[0].key) {
				t.Fatalf("%q is not the smallest key of its child", e.key)
			}
		}
		if i > 0 && below != height {
			t.Fatal("leaves differ in depth")
		}
		height = below
	}
	return height + 1
}

// check compares the results of every read method with a model map.
func check(t *testing.T, tree *Tree[int], model map[string]int, probes ...string) {
	t.Helper()
	root, keys := tree.Root(), slices.Sorted(maps.Keys(model))
	checkShape(t, root, true)
	var got []string
	collect := func(key []byte, value int) bool {
		if found, ok := tree.Get(key); !ok || found != value || value != model[string(key)] {
			t.Fatalf("%q: walked %d, got %d, want %d", key, value, found, model[string(key)])
		}
		got = append(got, string(key))
		return false
	}
	if Walk(root, collect); !slices.Equal(got, keys) || tree.Len() != len(keys) {
		t.Fatalf("walked %d keys of %d, want %d", len(got), tree.Len(), len(keys))
	}
	first, _, hasFirst := Minimum(root)
	last, _, hasLast := Maximum(root)
	if some := len(keys) > 0; hasFirst != some || hasLast != some || some && (string(first) != keys[0] || string(last) != keys[len(keys)-1]) {
		t.Fatalf("minimum %q, maximum %q", first, last)
	}
	for _, probe := range probes {
		from, _ := slices.BinarySearch(keys, probe)
		got = nil
		WalkFrom(root, []byte(probe), func(key []byte, value int) bool { return collect(key, value) || len(got) == 40 })
		if want := keys[from:min(from+40, len(keys))]; !slices.Equal(got, want) {
			t.Fatalf("from %q: %q, want %q", probe, got, want)
		}
		to := from
		for to < len(keys) && strings.HasPrefix(keys[to], probe) {
			to++
		}
		got = nil
		if WalkPrefix(root, []byte(probe), collect); !slices.Equal(got, keys[from:to]) {
			t.Fatalf("under %q: %q, want %q", probe, got, keys[from:to])
		}
	}
}

// The test grows and shrinks trees, and sometimes continues from an earlier tree. It checks them
// all at the end, to detect any change to a tree that was already committed.
func TestEveryCommittedTreeEqualsItsMap(t *testing.T) {
	t.Parallel()
	for _, space := range []int{20, 300, 4000} {
		random := rand.New(rand.NewPCG(1, uint64(space)))
		// Decimal keys cover two edge cases: some are prefixes of others ("1" and "12"), and 0
		// becomes the empty key.
		anyKey := func() string { return strings.TrimPrefix(strconv.Itoa(random.IntN(space)), "0") }
		var trees []*Tree[int]
		var models []map[string]int
		tx, model := Begin(New[int]()), map[string]int{}
		for round := range 40 {
			for range space / 2 {
				key := anyKey()
				want, existed := model[key]
				var old int
				var ok bool
				if random.IntN(10) < []int{9, 0, 5, 1}[round/10] {
					model[key] = random.Int()
					old, ok = tx.Insert([]byte(key), model[key])
				} else {
					delete(model, key)
					old, ok = tx.Delete([]byte(key))
				}
				if old != want || ok != existed {
					t.Fatalf("%q had %d, %t; want %d, %t", key, old, ok, want, existed)
				}
			}
			trees, models = append(trees, tx.Commit()), append(models, maps.Clone(model))
			if round%7 == 6 {
				tx, model = Begin(trees[round-1]), maps.Clone(models[round-1])
			}
		}
		for i, tree := range trees {
			check(t, tree, models[i], "", "!", "1", "~", anyKey(), anyKey(), anyKey()+"!")
		}
	}
}

func TestFromSortedAndEmptiedFromEitherEnd(t *testing.T) {
	t.Parallel()
	for _, count := range []int{0, 1, 16, 17, 33, 256, 257, 4097} {
		model := map[string]int{}
		tree := FromSorted(count, func(i int) ([]byte, int) {
			key := fmt.Sprintf("%04d", i)
			model[key] = i
			return []byte(key), i
		})
		for _, end := range []func(*Node[int]) ([]byte, int, bool){Minimum[int], Maximum[int]} {
			tx := Begin(tree)
			for i := range count {
				key, _, _ := end(tx.Root())
				tx.Delete(key)
				if i%97 == 0 {
					checkShape(t, tx.Commit().Root(), true)
				}
			}
			check(t, tx.Commit(), nil, "0")
		}
		check(t, tree, model, "001")
	}
}

// The root pointer must change if and only if the tree's content changes. Callers compare root
// pointers to decide whether cached data, such as compiled policies, is still valid.
func TestTheRootChangesExactlyWithTheContent(t *testing.T) {
	t.Parallel()
	tx := Begin(New[int]())
	tx.Insert([]byte("a"), 1)
	before := tx.Commit().Root()
	if tx.Delete([]byte("b")); tx.Commit().Root() != before {
		t.Error("deleting nothing changed the root")
	}
	if tx.Insert([]byte("a"), 2); tx.Commit().Root() == before {
		t.Error("a new value kept the root")
	}
}
