package grant

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func sample() *Grant {
	return &Grant{Subject: "ann", Client: "shop", Scope: "a b", Rights: []byte(`{"r":1}`), Created: 1, Used: 2, ends: 3, Families: []Family{
		{Hash: FamilyHash{1}, Generation: maxGeneration, Begun: 4, Turned: 5, Until: 1<<32 - 1},
		{Hash: FamilyHash{2}, Shared: maxShared},
		{Hash: FamilyHash{3}, Twice: true},
	}}
}

func sampleWithSID() *Grant {
	g := sample()
	g.Families[1].SID = "phone"
	return g
}

func TestPackedGrantKeepsEveryField(t *testing.T) {
	t.Parallel()
	largest := sample()
	largest.Families = slices.Repeat([]Family{{SID: strings.Repeat("s", MaxSID)}}, MaxFamilies)
	for _, g := range []*Grant{sample(), sampleWithSID(), largest} {
		p := g.pack()
		if got := p.unpack(); p.check() != nil || !reflect.DeepEqual(got, g) || len(p) != cap(p) {
			t.Errorf("%+v in %d of %d bytes", got, len(p), cap(p))
		}
	}
}

// Snapshots hold these bytes. Without a sid they are those that members below feature level 10 read.
func TestGoldenPackedGrants(t *testing.T) {
	t.Parallel()
	const head = "\x00\x00\x00\x03\x00\x00\x00\x01\x00\x00\x00\x02\x00\x03ann\x00\x04shop\x00\x03a b\x00\x07{\"r\":1}"
	plain, named := sample().pack(), sampleWithSID().pack()
	families := string(plain[len(plain)-3*familySize:])
	if string(plain) != "\x01"+head+families || string(named) != "\x02"+head+"\x00\x08\x00\x05phone\x00"+families {
		t.Errorf("%q\n%q", plain, named)
	}
}

func FuzzPackedGrant(f *testing.F) {
	whole := []byte(sample().pack())
	for _, size := range []int{0, headSize, headSize + 3, len(whole) - 1, len(whole)} {
		f.Add(whole[:size])
	}
	f.Add([]byte(sampleWithSID().pack()))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p := packed(b); p.check() == nil && !bytes.Equal(p.unpack().pack(), b) {
			t.Fatal("a valid grant packs to other bytes")
		}
	})
}

func TestMalformedSnapshotRecordsAreCorruption(t *testing.T) {
	t.Parallel()
	client, path, good := &Client{Issuer: "acme", Name: "shop"}, pathOf("acme", make([]byte, KeySize)), []byte(sample().pack())
	crowded := &Grant{Families: make([]Family, MaxFamilies+1)}
	sids := func(text string) []byte {
		return bytes.Replace(sampleWithSID().pack(), []byte("\x08\x00\x05phone\x00"), append([]byte{byte(len(text))}, text...), 1)
	}
	for name, c := range map[string]struct {
		clients, grants int
		records         []any
	}{
		"valid":             {1, 1, []any{client, path, good}},
		"client twice":      {2, 0, []any{client, client}},
		"grant twice":       {0, 2, []any{path, good, path, good}},
		"grant missing":     {0, 1, []any{path}},
		"short key":         {0, 1, []any{path[:len(path)-1], good}},
		"no issuer":         {0, 1, []any{path[len("acme"):], good}},
		"newer format":      {0, 1, []any{path, append([]byte{formatWithSIDs + 1}, good[1:]...)}},
		"part of a family":  {0, 1, []any{path, good[:len(good)-1]}},
		"too few sids":      {0, 1, []any{path, sids("\x01a\x00")}},
		"part of a sid":     {0, 1, []any{path, sids("\x00\x00\x02a")}},
		"only empty sids":   {0, 1, []any{path, sids("\x00\x00\x00")}},
		"too many families": {0, 1, []any{path, []byte(crowded.pack())}},
	} {
		var buf bytes.Buffer
		enc := msgpack.NewEncoder(&buf)
		for _, r := range c.records {
			if err := enc.Encode(r); err != nil {
				t.Fatal(err)
			}
		}
		x, dec := Edit(new(btree.Batch), new(NewTable())), msgpack.NewDecoder(&buf)
		err := errors.Join(x.ClientSection().Read(dec, c.clients), x.GrantSection().Read(dec, c.grants))
		if name == "valid" && err != nil || name != "valid" && !errors.As(err, new(*stateerr.Corruption)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOneCommandRemovesABatchOfGrants(t *testing.T) {
	t.Parallel()
	table := NewTable()
	x := Edit(new(btree.Batch), &table)
	for n := range expireBatch + 1 {
		key := Key{byte(n), byte(n >> 8)}
		x.put(pathOf("acme", key[:]), sample().pack())
	}
	due, _ := table.NextRemoval()
	for _, c := range []struct {
		at   int64
		left int
	}{{due - 1, expireBatch + 1}, {due, 1}, {due, 0}} {
		x.Expire(c.at)
		if table.grants.Len() != c.left || table.removals.Len() != c.left {
			t.Fatalf("%d grants and %d removals, want %d", table.grants.Len(), table.removals.Len(), c.left)
		}
	}
}

func TestGrantOfACollidingKeyIsNotFound(t *testing.T) {
	t.Parallel()
	p, shop := sample().pack(), &Client{Name: "shop"}
	if liveGrant(p, shop, "ann", 0) == nil || liveGrant(p, shop, "bob", 0) != nil || liveGrant(p, &Client{Name: "blog"}, "ann", 0) != nil {
		t.Error("a grant is not matched by its user and client")
	}
}
