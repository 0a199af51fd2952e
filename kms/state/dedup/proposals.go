package dedup

import (
	"bytes"
	"encoding/binary"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Page records the outcomes of up to PageSize recent proposals, in the order they were applied.
// Every command adds a record, but only the rare retry looks one up. The layout therefore makes it
// cheap to append records and to drop or load whole pages, while a lookup is a linear scan. A Txn
// copies the last page once per batch and then appends in place.
//
// Each record is an 8-byte big-endian time, a one-byte ID length, the ID, a uvarint refusal length,
// and the refusal text, which is empty on success.
type Page struct {
	Number  uint64 `codec:"n"` // sequence number of the page
	Count   int    `codec:"c"`
	Last    int64  `codec:"t"` // time of the last proposal on the page
	Records []byte `codec:"r"`
}

// Limits on proposal records.
const (
	PageSize      = 64
	proposalKept  = 10 * 60 * 1e9 // how long a record is kept, in nanoseconds; far longer than a node retries a proposal
	MaxProposalID = 255           // maximum length of a proposal ID, in bytes
)

// PagePath returns a page's tree key.
func PagePath(number uint64) []byte { return binary.BigEndian.AppendUint64(nil, number) }

// AddProposal records a proposal's outcome at time now. refusal is empty on success.
func (tx *Txn) AddProposal(now int64, id []byte, refusal stateerr.Refusal) {
	page := tx.page
	if page == nil || page.Count >= PageSize {
		page = tx.nextPage()
	}
	page.Count, page.Last = page.Count+1, now
	page.Records = binary.BigEndian.AppendUint64(page.Records, uint64(now))
	page.Records = append(page.Records, byte(len(id)))
	page.Records = append(page.Records, id...)
	page.Records = binary.AppendUvarint(page.Records, uint64(len(refusal)))
	page.Records = append(page.Records, refusal...)
}

// proposalSize is the typical size of a proposal record in bytes: the time, the ID length, a
// 16-byte ID and the length of an empty refusal.
const proposalSize = 8 + 1 + 16 + 1

// nextPage returns a page to append to: a copy of the last page, or a new page if the last is full.
// The copy is needed because readers may hold the original.
func (tx *Txn) nextPage() *Page {
	page := &Page{Number: 1, Records: make([]byte, 0, PageSize*proposalSize)}
	if _, last, ok := btree.Maximum(tx.Proposals.Root()); ok {
		page.Number = last.Number + 1
		if last.Count < PageSize {
			page.Number, page.Count = last.Number, last.Count
			page.Records = append(page.Records, last.Records...)
		}
	}
	tx.Proposals.Insert(PagePath(page.Number), page)
	tx.page = page
	return page
}

// FindProposal returns the recorded outcome of a proposal, unless the record has expired by the
// given time.
func (tx *Txn) FindProposal(now int64, id []byte) (refusal stateerr.Refusal, known bool) {
	btree.Walk(tx.Proposals.Root(), func(_ []byte, page *Page) bool {
		_ = page.Each(func(at int64, other []byte, outcome stateerr.Refusal) {
			if at > now-proposalKept && bytes.Equal(other, id) {
				refusal, known = outcome, true
			}
		})
		return known
	})
	return refusal, known
}

// Each calls fn for each proposal on the page. It returns a *stateerr.Corruption if the page is
// malformed.
func (p *Page) Each(fn func(at int64, id []byte, refusal stateerr.Refusal)) error {
	b := p.Records
	for range p.Count {
		if len(b) < 9 || len(b) < 9+int(b[8]) {
			return stateerr.Corruptf("proposal page is truncated")
		}
		at, id := int64(binary.BigEndian.Uint64(b)), b[9:9+int(b[8])]
		b = b[9+len(id):]
		n, width := binary.Uvarint(b)
		if width <= 0 || n > uint64(len(b)-width) {
			return stateerr.Corruptf("proposal page is truncated")
		}
		fn(at, id, stateerr.Refusal(b[width:width+int(n)]))
		b = b[width+int(n):]
	}
	if len(b) != 0 {
		return stateerr.Corruptf("proposal page has trailing data")
	}
	return nil
}

// expireProposals drops pages whose proposals have all expired.
func (tx *Txn) expireProposals(now int64) {
	for range expireBatch {
		path, page, ok := btree.Minimum(tx.Proposals.Root())
		if !ok || page.Last > now-proposalKept {
			return
		}
		tx.Proposals.Delete(path)
		if page == tx.page {
			tx.page = nil
		}
	}
}
