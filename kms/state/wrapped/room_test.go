package wrapped

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// filling is a table whose makers end when the test says so.
type filling struct {
	*testing.T
	x       *Txn
	sealed  []byte // shared by all entries
	count   int
	ended   []string
	dropped []string // the makers of the dropped entries
}

func newFilling(t *testing.T) *filling {
	t.Parallel()
	return &filling{T: t, x: Edit(new(btree.Batch), new(NewTable())), sealed: make([]byte, MaxResponse)}
}

// put adds an entry, and checks that CheckRoom foretells the outcome and that a refusal drops nothing.
func (f *filling) put(owner, maker string, size int) error {
	f.Helper()
	f.count++
	hash := sha256.Sum256(fmt.Append(nil, f.count))
	ended := func(maker []byte) bool { return slices.Contains(f.ended, string(maker)) }
	f.x.entries.Commit() // and with it the batch
	before := *f.x.table
	dropped, err := f.x.Put(&Entry{Hash: hash[:], Owner: owner, Maker: []byte(maker), Created: 1, TTL: 1, Sealed: f.sealed[:size]}, nil, 1, ended)
	if foretold := before.CheckRoom(owner, []byte(maker), ended); foretold != err || err != nil && f.x.table.Len() != before.Len() {
		f.Fatalf("Put: %v, CheckRoom: %v; %d entries became %d", err, foretold, before.Len(), f.x.table.Len())
	}
	for _, e := range dropped {
		f.dropped = append(f.dropped, string(e.Maker))
	}
	return err
}

// fill adds the largest entries until one gets the given refusal, and returns their number.
func (f *filling) fill(owner, maker string, want error) (n int) {
	f.Helper()
	for ; ; n++ {
		if err := f.put(owner, maker, MaxResponse); errors.Is(err, want) {
			return n
		} else if err != nil || n > 100 {
			f.Fatalf("entry %d of %s: %v", n, maker, err)
		}
	}
}

func TestEachMakerHasAShare(t *testing.T) {
	f := newFilling(t)
	if n := f.fill("admin", "guest", stateerr.ErrWrappedByCaller); n != MaxPerOwner/MaxResponse {
		t.Errorf("a lone maker added %d entries", n)
	}
	for i := range (MaxWithShares - MaxPerOwner) / MakerShare {
		if n := f.fill("admin", fmt.Sprint("sibling ", i), stateerr.ErrWrappedByCaller); n != 1 {
			t.Fatalf("sibling %d added %d entries", i, n)
		}
	}
	if err := f.put("admin", "one more", 1); err != stateerr.ErrWrappedByCaller {
		t.Errorf("new makers gain room without end: %v", err)
	}
}

func TestEntriesOfEndedMakersGiveWay(t *testing.T) {
	f := newFilling(t)
	err := errors.Join(f.put("admin", "job", 100), f.put("admin", "", 100))
	f.fill("admin", "guest", stateerr.ErrWrappedByCaller)
	f.ended = []string{"job", "guest", ""}
	if err = errors.Join(err, f.put("admin", "deployer", MaxResponse)); err != nil || f.dropped != nil {
		t.Fatalf("a maker within its share: %v, dropped %q", err, f.dropped)
	}
	if err := f.put("admin", "deployer", 1); err != nil || len(f.dropped) != 2 {
		t.Fatalf("a maker beyond its share: %v, dropped %q", err, f.dropped)
	}
	if n := f.fill("admin", "deployer", stateerr.ErrWrappedByCaller); n < 13 || slices.ContainsFunc(f.dropped, func(m string) bool { return m != "guest" }) {
		t.Errorf("the deployer added %d entries, and dropped %q", n, f.dropped)
	}
}

func TestAFullTableDropsOnlyWhatEndedMakersLeft(t *testing.T) {
	f := newFilling(t)
	err := f.put("ci", "job", 100)
	for i := range MaxTotal / MaxPerOwner {
		f.fill(fmt.Sprint(i), fmt.Sprint("orphan ", i), stateerr.ErrWrappedByCaller)
	}
	f.ended = []string{"job"} // too small to help
	if full := f.put("root", "root", 1); err != nil || full != stateerr.ErrWrappedFull {
		t.Fatalf("%v; a table that is full of live makers' entries: %v", err, full)
	}
	f.ended = append(f.ended, "orphan 3")
	if err := f.put("root", "root", 1); err != nil || !slices.Equal(f.dropped, []string{"orphan 3"}) {
		t.Errorf("%v, dropped %q", err, f.dropped)
	}
	f.x.RemoveOwner("1")
	if after := f.x.table; len(after.OwnedBy("1")) != 0 || len(after.OwnedBy("10")) != 16 || after.Bytes() > MaxTotal-MaxPerOwner {
		t.Errorf("after the removal of an owner: %d entries, %d bytes", after.Len(), after.Bytes())
	}
}
