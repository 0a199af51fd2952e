package wrapped

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Ended reports whether an Entry.Maker is revoked, expired or exhausted. A nil Ended selects the rules
// below feature level 7, under which makers have no shares and no entry is dropped.
type Ended func(maker []byte) bool

// CheckRoom returns the refusal that Txn.Put would give a new entry: stateerr.ErrWrappedByCaller or
// stateerr.ErrWrappedFull. The entry's own size does not count, so that this can be asked before the
// response exists. A limit can therefore be exceeded by one entry.
func (t Table) CheckRoom(owner string, maker []byte, ended Ended) error {
	_, err := usage{t.owned.Root(), t.charged.Root(), t.total}.findRoom(owner, maker, ended)
	return err
}

// usage is what findRoom reads of a Table or a Txn.
type usage struct {
	owned   *btree.Node[*Entry]
	charged *btree.Node[int]
	total   int
}

// findRoom returns the entries of ended makers that must be dropped before a maker adds one. There are
// none while the owner and the table are within their limits, and none if dropping would not help.
func (u usage) findRoom(owner string, maker []byte, ended Ended) (drop []*Entry, err error) {
	own, _ := u.charged.Get([]byte(owner))
	switch {
	case own < MaxPerOwner && u.total < MaxTotal:
		return nil, nil
	case ended == nil && own >= MaxPerOwner:
		return nil, stateerr.ErrWrappedByCaller
	case ended == nil:
		return nil, stateerr.ErrWrappedFull
	}
	siblings, mine := ownedBy(u.owned, owner), 0
	for _, e := range siblings {
		if bytes.Equal(e.Maker, maker) {
			mine += e.Size()
		}
	}
	// A maker that has used up its own share displaces only those that exceeded theirs.
	limit, spared := MaxPerOwner, MakerShare
	if mine < MakerShare {
		limit, spared = MaxWithShares, 0
	}
	dropped, freed := map[*Entry]bool{}, 0
	free := func(entries []*Entry, excess int) (enough bool) {
		for _, e := range leftBehind(entries, spared, ended) {
			if freed <= excess && !dropped[e] {
				drop, dropped[e], freed = append(drop, e), true, freed+e.Size()
			}
		}
		return freed > excess
	}
	if own >= limit && !free(siblings, own-limit) {
		return nil, stateerr.ErrWrappedByCaller
	}
	if u.total-freed >= MaxTotal && !free(below(u.owned, nil), u.total-MaxTotal) {
		return nil, stateerr.ErrWrappedFull
	}
	return drop, nil
}

// leftBehind returns the entries of the ended makers that hold more than spared bytes, in the order in
// which they are dropped: the largest maker's first, and of these the one that would stay longest.
func leftBehind(entries []*Entry, spared int, ended Ended) (left []*Entry) {
	held := map[string]int{} // maker → bytes
	for _, e := range entries {
		held[string(e.Maker)] += e.Size()
	}
	for maker, size := range held {
		if maker == "" || size <= spared || !ended([]byte(maker)) {
			delete(held, maker)
		}
	}
	for _, e := range entries {
		if held[string(e.Maker)] != 0 {
			left = append(left, e)
		}
	}
	slices.SortFunc(left, func(a, b *Entry) int {
		return cmp.Or(cmp.Compare(held[string(b.Maker)], held[string(a.Maker)]), cmp.Compare(b.Expire(), a.Expire()), bytes.Compare(a.Hash, b.Hash))
	})
	return left
}
