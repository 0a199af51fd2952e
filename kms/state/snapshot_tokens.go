package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/btree"
)

// There may be hundreds of thousands of tokens, and somebody waits for the unseal
// that reads them. So they lie in a snapshot in pages, which are decoded side by
// side, and the trees over them are built from their sorted keys.

// tokenPage is how many tokens a page holds; the last one may hold fewer.
const tokenPage = 256

func writeTokens(enc *codec.Encoder, t *btree.Tree[*Token]) (err error) {
	var page pageWriter
	left, inPage := t.Len(), 0
	t.Root().Walk(func(_ []byte, v *Token) bool {
		page.token(v)
		left--
		if inPage++; inPage == tokenPage || left == 0 {
			err = enc.Encode(page.buf)
			page.buf, inPage = page.buf[:0], 0
			clear(page.texts)
		}
		return err != nil
	})
	return err
}

// Runner runs tasks that do not depend on each other, one after the other or side
// by side, and returns when all have ended. What comes out is the same.
type Runner func(tasks ...func())

// Sequential runs tasks one after the other.
func Sequential(tasks ...func()) {
	for _, task := range tasks {
		task()
	}
}

// readTokens reads what writeTokens wrote, or the single tokens of format 1, and
// makes the indexes over them.
func (tx *txn) readTokens(dec *codec.Decoder, h *header, run Runner) error {
	read := readTokenPages
	if h.Format == oldestSnapshot {
		read = readSingleTokens
	}
	all, err := read(dec, h.Format, h.Tokens, run)
	if err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b *Token) int { return bytes.Compare(a.Hash, b.Hash) }) // one pass: Write sorts them
	for i := 1; i < len(all); i++ {
		if bytes.Equal(all[i-1].Hash, all[i].Hash) {
			return corrupt("a token is there twice")
		}
	}
	run(func() {
		tx.tokens = btree.FromSorted(len(all), func(i int) ([]byte, *Token) { return all[i].Hash, all[i] }).Txn()
		for _, t := range all {
			if !selfNamed(t.Accessor, t.Hash) {
				tx.accessors.Insert([]byte(t.Accessor), t.Hash)
			}
		}
	}, func() {
		tx.expiries = tokenIndex(all, func(t *Token) []byte {
			if t.Expire == 0 {
				return nil
			}
			return expiryPath(t.Expire, t.Hash)
		})
	}, func() {
		tx.children = tokenIndex(all, func(t *Token) []byte {
			if len(t.Parent) == 0 {
				return nil
			}
			return childPath(t.Parent, t.Hash)
		})
	})
	return nil
}

// tokenIndex builds an index. path is nil for a token that is not in it, and differs
// between any two others.
func tokenIndex(all []*Token, path func(*Token) []byte) *btree.Txn[struct{}] {
	type sortKey struct {
		head uint64 // the first bytes of path: they decide most comparisons without a cache miss
		path []byte
	}
	keys := make([]sortKey, 0, len(all))
	for _, t := range all {
		if p := path(t); p != nil {
			var head [8]byte
			copy(head[:], p)
			keys = append(keys, sortKey{binary.BigEndian.Uint64(head[:]), p})
		}
	}
	slices.SortFunc(keys, func(a, b sortKey) int {
		if a.head != b.head {
			return cmp.Compare(a.head, b.head)
		}
		return bytes.Compare(a.path, b.path)
	})
	return btree.FromSorted(len(keys), func(i int) ([]byte, struct{}) { return keys[i].path, struct{}{} }).Txn()
}

func readTokenPages(dec *codec.Decoder, format, count int, run Runner) ([]*Token, error) {
	var pages [][]byte
	for left := count; left > 0; left -= tokenPage {
		var page []byte
		if err := decodeNext(dec, &page); err != nil {
			return nil, err
		}
		pages = append(pages, page)
	}
	// A few tasks of many pages each: there are but a few processors.
	const tasks = 8
	of := func(i int) (from, to int) { return i * len(pages) / tasks, (i + 1) * len(pages) / tasks }
	var parts [tasks][]*Token
	var errs [tasks]error
	var work [tasks]func()
	for i := range work {
		work[i] = func() {
			from, to := of(i)
			parts[i], errs[i] = readPages(pages[from:to], format)
		}
	}
	run(work[:]...)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, err
	}
	all := slices.Concat(parts[:]...)
	if len(all) != count {
		return nil, corrupt("%d tokens, not %d", len(all), count)
	}
	return all, nil
}

func readPages(pages [][]byte, format int) ([]*Token, error) {
	var all []*Token
	for _, page := range pages {
		tokens, err := readPage(page, format)
		if err != nil {
			return nil, err
		}
		all = append(all, tokens...)
	}
	return all, nil
}

// readSingleTokens reads tokens as format 1 has them.
func readSingleTokens(dec *codec.Decoder, _, count int, _ Runner) ([]*Token, error) {
	var all []*Token
	for range count {
		t := new(Token)
		if err := decodeNext(dec, t); err != nil {
			return nil, err
		}
		t.derive() // not visible to anybody yet
		all = append(all, t)
	}
	return all, nil
}
