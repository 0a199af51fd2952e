package authstate

import (
	"bytes"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/btree"
)

// A group selects the tokens of one role, auth method, application, or parent in Table.TokenGroupIndex. It is a
// prefix of that index's keys. A token's groups never change, except that an orphaned token leaves its parent's.
//
// To save memory, the index stores only the first four bytes of a token's hash, which we call its head. A group's
// heads are sorted and divided into chunks. The key of a chunk is the group, followed by the largest head that
// the chunk may contain. Tokens can have the same head, so a lookup finds candidates, which the caller filters.
type group []byte

// allTokens is the group that needs no index.
func allTokens() group { return nil }

// maxChunk is the number of heads above which a chunk is split. Each new token copies one chunk per group.
const maxChunk = 128

// The first byte of a group.
const (
	byTokenRole   = 'r' // followed by Token.Role
	byApplication = 'a' // followed by Token.Application
	byParent      = 'p' // followed by the first eight bytes of Token.Parent
	byLogin       = 'l' // followed by Token.Path and the name of the login role
)

// with appends a name. The name's length comes first, so that no name is a prefix of another.
func (g group) with(name string) group {
	return append(binary.AppendUvarint(g, uint64(len(name))), name...)
}

func (g group) withParent(hash []byte) group { return g.with(string(hash[:min(len(hash), 8)])) }

// namedGroup returns the group of a token role or an application. Tokens that have none aren't indexed.
func namedGroup(kind byte, name string) group {
	if name == "" {
		return allTokens()
	}
	return group{kind}.with(name)
}

// parentGroup returns the group of a token's children. Parents whose hashes start alike share a group.
func parentGroup(hash []byte) group { return group{byParent}.withParent(hash) }

// loginGroup returns the group of the logins at a path. It covers all roles if role is "".
func loginGroup(path, role string) group {
	switch {
	case !isLoginPath(path):
		return allTokens()
	case role == "":
		return group{byLogin}.with(path)
	}
	return group{byLogin}.with(path).with(role)
}

func isLoginPath(path string) bool { return strings.HasSuffix(path, "login") }

// eachGroup calls visit with each group under which t is indexed, ending with the one that says the most about t.
// It builds the groups in buf, so visit must not keep them.
func (t *Token) eachGroup(buf group, visit func(group)) {
	if t.Application != "" {
		visit(append(buf[:0], byApplication).with(t.Application))
	}
	if len(t.Parent) != 0 {
		visit(append(buf[:0], byParent).withParent(t.Parent))
	}
	if t.Role != "" {
		visit(append(buf[:0], byTokenRole).with(t.Role))
	}
	if isLoginPath(t.Path) {
		visit(append(buf[:0], byLogin).with(t.Path).with(t.Meta[LoginRole]))
	}
}

func (t *Token) head() uint32 { return binary.BigEndian.Uint32(t.Hash) }

// key returns the key of the chunk whose heads are at most bound.
func (g group) key(bound uint32) []byte { return binary.BigEndian.AppendUint32(slices.Clip(g), bound) }

// chunkFor returns the chunk of g in which head belongs. The chunk is empty if it doesn't exist yet.
func (tx *Txn) chunkFor(g group, head uint32) (key []byte, heads []uint32) {
	btree.WalkFrom(tx.tokenGroups.Root(), g.key(head), func(k []byte, chunk []uint32) bool {
		if bytes.HasPrefix(k, g) {
			key, heads = k, chunk
		}
		return true
	})
	if key == nil {
		key = g.key(math.MaxUint32)
	}
	return key, heads
}

// putChunk stores sorted heads under key, and splits them if there are too many. Equal heads stay in one chunk.
func putChunk(index *btree.Txn[[]uint32], key []byte, heads []uint32) {
	for len(heads) > maxChunk {
		n := maxChunk / 2
		for n < len(heads) && heads[n] == heads[n-1] {
			n++
		}
		if n == len(heads) {
			break
		}
		index.Insert(group(key[:len(key)-4]).key(heads[n-1]), slices.Clone(heads[:n]))
		heads = heads[n:]
	}
	if len(heads) == 0 {
		index.Delete(key)
		return
	}
	index.Insert(key, slices.Clone(heads))
}

// joinGroups adds a new token to the index.
func (tx *Txn) joinGroups(t *Token) {
	t.eachGroup(nil, func(g group) {
		key, heads := tx.chunkFor(g, t.head())
		i, _ := slices.BinarySearch(heads, t.head())
		putChunk(tx.tokenGroups, key, slices.Concat(heads[:i], []uint32{t.head()}, heads[i:]))
	})
}

// leaveGroups removes a deleted token from the index.
func (tx *Txn) leaveGroups(t *Token) {
	t.eachGroup(nil, func(g group) { tx.leaveGroup(g, t.head()) })
}

func (tx *Txn) leaveGroup(g group, head uint32) {
	key, heads := tx.chunkFor(g, head)
	if i, found := slices.BinarySearch(heads, head); found {
		putChunk(tx.tokenGroups, key, slices.Concat(heads[:i], heads[i+1:]))
	}
}

// groupIndex builds the index of tokens that are sorted by hash.
func groupIndex(all []*Token) *btree.Tree[[]uint32] {
	groups, buf := map[string]*[]uint32{}, make(group, 0, 512)
	for _, t := range all {
		t.eachGroup(buf, func(g group) {
			heads := groups[string(g)]
			if heads == nil {
				heads = new([]uint32)
				groups[string(g)] = heads
			}
			*heads = append(*heads, t.head())
		})
	}
	index := btree.Begin(btree.New[[]uint32]())
	for _, g := range slices.Sorted(maps.Keys(groups)) {
		putChunk(index, group(g).key(math.MaxUint32), *groups[g])
	}
	return index.Commit()
}

// candidates returns the tokens of g in the order of their hashes. The result may include other tokens, but its
// length is proportional to the size of the group.
func (s *Table) candidates(g group) (tokens []*Token) {
	if g == nil {
		return btree.Values(s.TokenTree, nil)
	}
	heads := slices.Concat(btree.Values(s.TokenGroupIndex, g)...)
	if len(heads) > s.TokenTree.Len()/4 { // a scan is faster than this many lookups
		return btree.Values(s.TokenTree, nil)
	}
	slices.Sort(heads) // an auth method's group has the chunks of several roles
	for _, head := range slices.Compact(heads) {
		tokens = append(tokens, btree.Values(s.TokenTree, binary.BigEndian.AppendUint32(nil, head))...)
	}
	return tokens
}
