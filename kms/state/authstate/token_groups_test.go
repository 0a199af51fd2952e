package authstate

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// groupedToken returns token number i. One in twenty has roles and an application, and some have the same head.
func groupedToken(i int) *Token {
	hash := sha256.Sum256(fmt.Append(nil, i))
	if i%7 == 0 {
		copy(hash[:], "same")
	}
	t := &Token{Hash: hash[:], Accessor: fmt.Sprint(i), Path: "auth/token/create", Renewable: true}
	if i%20 == 0 {
		name := []string{"a", "ab", "a"}[i%3]
		t.Path, t.Meta, t.Role, t.Application = "auth/ci/login", map[string]string{LoginRole: name}, name, name
	}
	return t
}

func withGroupedTokens(count int) (*Txn, *btree.Batch) {
	table, batch := NewTable(), new(btree.Batch)
	tx := Edit(batch, &table, new(clusterstate.Txn), nil)
	for i := range count {
		tx.indexToken(groupedToken(i))
	}
	return tx, batch
}

// checkGroups checks that the index finds the same tokens as a scan, in the same order, and that it has no other entries.
func checkGroups(t *testing.T, when string, s Table) {
	t.Helper()
	for _, c := range []struct {
		group    group
		selected func(*Token) bool
	}{
		{namedGroup(byTokenRole, "a"), func(t *Token) bool { return t.Role == "a" }},
		{namedGroup(byTokenRole, ""), func(t *Token) bool { return t.Role == "" }},
		{namedGroup(byApplication, "ab"), func(t *Token) bool { return t.Application == "ab" }},
		{loginGroup("auth/ci/login", "a"), func(t *Token) bool { return t.Meta[LoginRole] == "a" }},
		{loginGroup("auth/ci/login", ""), func(t *Token) bool { return t.Path == "auth/ci/login" }},
	} {
		other := func(t *Token) bool { return !c.selected(t) }
		got, want := slices.DeleteFunc(s.candidates(c.group), other), slices.DeleteFunc(btree.Values(s.TokenTree, nil), other)
		if !slices.Equal(got, want) {
			t.Errorf("%s: the group %q has %d tokens, and a scan finds %d", when, c.group, len(got), len(want))
		}
	}
	got, want := len(slices.Concat(btree.Values(s.TokenGroupIndex, nil)...)), 3*s.CountTokens(func(t *Token) bool { return t.Role != "" })
	if got != want {
		t.Errorf("%s: the index has %d heads, want %d", when, got, want)
	}
}

func TestGroupsAgreeWithAScan(t *testing.T) {
	t.Parallel()
	const count = 12_000
	tx, batch := withGroupedTokens(count)
	batch.Commit()
	first := *tx.Table
	checkGroups(t, "after inserting", first)

	random := rand.New(rand.NewPCG(1, 2))
	for round := range 4 {
		for range count {
			if token := groupedToken(random.IntN(2 * count)); tx.removeTree(token.Hash) == 0 {
				tx.indexToken(token)
			}
		}
		checkGroups(t, fmt.Sprint("after round ", round), *tx.Table)
		if round == 1 {
			tx.TokenGroupIndex = groupIndex(btree.Values(tx.TokenTree, nil))
			checkGroups(t, "after rebuilding", *tx.Table)
		}
	}
	checkGroups(t, "in an earlier state", first)

	tx.RevokeTokens(func(*Token) bool { return true })
	if n := tx.TokenGroupIndex.Len(); n != 0 {
		t.Errorf("%d chunks are left without tokens", n)
	}
}

func TestADeletionReadsOnlyItsGroup(t *testing.T) {
	t.Parallel()
	tx, _ := withGroupedTokens(0)
	for i := 1; i < 1000; i++ {
		if i%7 != 0 { // tokens with the same head would be read too
			tx.indexToken(groupedToken(i))
		}
	}
	for name, want := range map[string]int{"unused": 0, "ab": tx.CountTokens(func(t *Token) bool { return t.Role == "ab" })} {
		read := 0
		count := func(*Token) bool { read++; return false }
		tx.endRenewals(loginGroup("auth/ci/login", name), count)
		tx.endRenewals(namedGroup(byTokenRole, name), count)
		tx.revokeIn(namedGroup(byApplication, name), count)
		if read != 3*want {
			t.Errorf("%s: %d tokens were read, want %d", name, read, 3*want)
		}
	}
}

// A revocation finds descendants through the index, where both parents and children can collide.
func TestChildrenAgreeWithAScan(t *testing.T) {
	t.Parallel()
	const count = 3000
	tx, _ := withGroupedTokens(0)
	parents := [][]byte{hash("a"), hash("b"), groupedToken(1).Hash} // the first two share a group
	for i, parent := range parents {
		tx.indexToken(&Token{Hash: parent, Accessor: fmt.Sprint("parent-", i)})
	}
	for i := 2; i < count; i++ {
		token := groupedToken(i)
		if n := i % 10; n < len(parents) {
			token.Parent = parents[n]
		}
		tx.indexToken(token)
	}
	check := func(when string) {
		t.Helper()
		for i, parent := range parents {
			want := slices.DeleteFunc(btree.Values(tx.TokenTree, nil), func(t *Token) bool { return !slices.Equal(t.Parent, parent) })
			if got := tx.childrenOf(parent); !slices.Equal(got, want) {
				t.Errorf("%s: parent %d has %d children, and a scan finds %d", when, i, len(got), len(want))
			}
			if got := slices.Collect(tx.Children(parent)); !slices.Equal(got, want) {
				t.Errorf("%s: parent %d yields %d children, and a scan finds %d", when, i, len(got), len(want))
			}
		}
		rebuilt := groupIndex(btree.Values(tx.TokenTree, nil))
		if !slices.Equal(slices.Concat(btree.Values(tx.TokenGroupIndex, nil)...), slices.Concat(btree.Values(rebuilt, nil)...)) {
			t.Errorf("%s: the index differs from a rebuilt one", when)
		}
	}
	check("after inserting")
	tx.orphanChildren(parents[0], func(t *Token) bool { return t.Role != "" })
	check("after orphaning")
	for _, parent := range parents {
		want := 1 + tx.CountTokens(func(t *Token) bool { return slices.Equal(t.Parent, parent) })
		if got := tx.removeTree(parent); got != want || want < 100 {
			t.Errorf("%d tokens were removed, want %d", got, want)
		}
		check("after revoking")
	}
}
