package revocation

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/internal/msgpack"
)

func TestDamagedEntriesAreRefused(t *testing.T) {
	t.Parallel()
	entry := func(first, second byte, until uint32, mark Mark) []byte {
		id := ID{first, second, 7}
		return entryPage{}.with(0, false, &id, until, mark).rows
	}
	join := func(parts ...[]byte) []byte { return bytes.Join(parts, nil) }
	good := entry(1, 2, 5, MarkRevoked)
	for name, blocks := range map[string][][]byte{
		"empty":               {{}},
		"cut short":           {good[:27]},
		"too long":            {append(bytes.Clone(good), 0)},
		"twice":               {join(good, good)},
		"out of order":        {join(entry(1, 3, 5, MarkRevoked), good)},
		"another's page":      {join(good, entry(2, 2, 5, MarkRevoked))},
		"blocks out of order": {entry(2, 2, 5, MarkRevoked), good},
		"a block twice":       {good, good},
		"no mark":             {entry(1, 2, 5, 0)},
		"unknown mark":        {entry(1, 2, 5, 1<<63)},
		"spent at a time":     {entry(1, 2, 5, MarkUsed|5)},
		"token and cut-off":   {entry(1, 2, 5, MarkRevoked|MarkRevokedBefore|5)},
		"cut-off of a token":  {entry(1, 2, 5, MarkRevokedBefore|5)},
		"revoked subject":     {entry(0x81, 2, 5, MarkRevoked)},
		"spent application":   {entry(0xc1, 2, 5, MarkUsed)},
		"both a subject":      {entry(0x81, 2, 5, MarkRevoked|MarkRevokedBefore|5)},
		"never":               {entry(1, 2, never, MarkRevoked)},
	} {
		if err := readBlocks(blocks); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if err := readBlocks([][]byte{join(good, entry(1, 3, 6, MarkRevoked|MarkUsed)), entry(2, 2, 5, MarkUsed), entry(0x82, 3, 6, MarkRevokedBefore|9), entry(0xc2, 3, 6, MarkRevokedBefore|9)}); err != nil {
		t.Errorf("good entries: %v", err)
	}
	if err := readBlocks(make([][]byte, 257)); err == nil {
		t.Error("more blocks than there are first bytes: accepted")
	}
}

func readBlocks(blocks [][]byte) error {
	var buf bytes.Buffer
	enc := msgpack.NewEncoder(&buf)
	for _, b := range blocks {
		if err := enc.Encode(b); err != nil {
			return err
		}
	}
	return NewTxn(NewTable()).Read(msgpack.NewDecoder(&buf), len(blocks), func(tasks ...func()) {
		for _, task := range tasks {
			task()
		}
	})
}

func TestIssuedKeyRedacts(t *testing.T) {
	t.Parallel()
	k := NewKey([]byte("secret"), "u")
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%x", "%d"} {
		for _, v := range []any{k, &k, struct{ K Key }{k}} {
			out := fmt.Sprintf(verb, v)
			if strings.Contains(out, fmt.Sprintf("%x", k.key[:4])) || strings.Contains(out, fmt.Sprint(k.key[0], " ", k.key[1])) || strings.Contains(out, fmt.Sprintf("0x%x, 0x%x", k.key[0], k.key[1])) {
				t.Errorf("%s of %T shows the key: %s", verb, v, out)
			}
		}
	}
	if _, err := json.Marshal(k); err == nil {
		t.Error("the key was written as JSON")
	}
}

// ExtendRevokedBefore gives the same table as calling Put for each entry, but copies each page only
// once. With a million entries, one copy per entry would stall every cluster node for seconds.
func TestExtendRevokedBeforeCopiesEachPageOnce(t *testing.T) {
	key, x := NewKey(nil, "u"), NewTxn(NewTable())
	for n := range 40_000 {
		id, mark := key.Subject(fmt.Sprint(n)), MarkRevokedBefore|1
		if n%4 == 0 {
			id, mark = key.Token(fmt.Sprint(n)), MarkRevoked
		}
		x.Put(&id, uint32(1000+n%7), mark)
	}
	table := x.Commit()
	const until = 1003
	want := NewTxn(table)
	table.Each(func(e []byte) {
		if id := ID(e[:16]); KindOf(id[0]) != KindToken {
			want.Put(&id, until, MarkOf(e))
		}
	})
	var got *Table
	made := testing.AllocsPerRun(1, func() {
		x := NewTxn(table)
		x.ExtendRevokedBefore(until)
		got = x.Commit()
	})
	if !reflect.DeepEqual(got, want.Commit()) {
		t.Error("the table differs from one built with Put")
	}
	if table.next != 1000 || made > 256*nodePages {
		t.Errorf("%v allocations for %d pages; a reader's table begins at %d", made, 256*nodePages/2, table.next)
	}
}
