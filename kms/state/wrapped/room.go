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
	_, err := t.findRoom(owner, maker, ended)
	return err
}

// findRoom returns the entries of ended makers that must be dropped before a maker adds one. There are
// none while the owner and the table are within their limits, and none if dropping would not help.
func (t Table) findRoom(owner string, maker []byte, ended Ended) (drop []*Entry, err error) {
	own, _ := t.charged.Get([]byte(owner))
	switch {
	case own < MaxPerOwner && t.total < MaxTotal:
		return nil, nil
	case ended == nil && own >= MaxPerOwner:
		return nil, stateerr.ErrWrappedByCaller
	case ended == nil:
		return nil, stateerr.ErrWrappedFull
	}
	siblings, mine := t.OwnedBy(owner), 0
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
	if t.total-freed >= MaxTotal && !free(btree.Values(t.owned, nil), t.total-MaxTotal) {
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
