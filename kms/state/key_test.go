package state

import (
	"bytes"
	"testing"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func deletable(m *machine, name string) {
	m.ok(createKey(name, 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, DeletionAllowed: ptr(true)})
}

func TestKeySoftDeleteAndUndelete(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	deletable(m, "web")
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web", Grace: 100})
	k := m.s.Key(testMount, "web")
	if k.Deleted != m.now || k.DestroyAt != m.now+100 || m.s.NextDestroy() != k {
		t.Fatalf("%+v", k)
	}
	if len(m.s.KeyNames(testMount)) != 0 || len(m.s.DeletedKeys(testMount)) != 1 {
		t.Fatal("a deleted key is listed as one in use, or not as deleted")
	}
	m.refused(&keystate.DeleteKey{Mount: testMount, Name: "web", Grace: 1}, stateerr.ErrKeyDeleted)
	m.refused(&keystate.RotateKey{Version: version("web", 2)}, stateerr.ErrKeyDeleted)
	m.refused(&keystate.ConfigKey{Mount: testMount, Name: "web"}, stateerr.ErrKeyDeleted)
	m.refused(&keystate.TrimKey{Mount: testMount, Name: "web"}, stateerr.ErrKeyDeleted)
	m.refused(&keystate.ReserveEncryptions{Mount: testMount, Name: "web", Number: 1, Count: 1}, stateerr.ErrKeyDeleted)
	m.refused(createKey("web", 1), stateerr.ErrKeyDeleted)
	m.refused(&DestroyKey{Mount: testMount, Name: "web"}, stateerr.ErrGraceNotOver)
	m.ok(&keystate.UndeleteKey{Mount: testMount, Name: "web"})
	if m.s.NextDestroy() != nil || m.s.Key(testMount, "web").Deleted != 0 {
		t.Fatal("an undeleted key is still going to be destroyed")
	}
	m.refused(&keystate.UndeleteKey{Mount: testMount, Name: "web"}, stateerr.ErrKeyNotDeleted)
	m.refused(&DestroyKey{Mount: testMount, Name: "web", Early: true}, stateerr.ErrKeyNotDeleted)
	m.refused(&keystate.UndeleteKey{Mount: testMount, Name: "none"}, stateerr.ErrKeyMissing)
	m.refused(&DestroyKey{Mount: testMount, Name: "none"}, stateerr.ErrKeyMissing)
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
}

func TestDestroyErasesAndLeavesATombstone(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	deletable(m, "web")
	deletable(m, "webb") // "webb" starts with "web", but must not be affected when "web" is deleted
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web", Grace: 100})
	m.now += 99
	m.refused(&DestroyKey{Mount: testMount, Name: "web"}, stateerr.ErrGraceNotOver)
	m.now++
	m.ok(&DestroyKey{Mount: testMount, Name: "web"})
	if m.s.Key(testMount, "web") != nil || m.s.Version(testMount, "web", 1) != nil || m.s.Version(testMount, "web", 2) != nil {
		t.Fatal("something of a destroyed key is left")
	}
	if m.s.Version(testMount, "webb", 1) == nil {
		t.Fatal("the destruction took a neighbour along")
	}
	if ts := m.s.Tombstone(testMount, "web"); ts == nil || ts.Last != 2 || m.s.FirstVersion(testMount, "web") != 3 {
		t.Fatalf("tombstone %+v", ts)
	}
	if m.s.NextDestroy() != nil {
		t.Fatal("the index still has it")
	}
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "webb", Grace: 100})
	m.ok(&DestroyKey{Mount: testMount, Name: "webb", Early: true})
	if m.s.Key(testMount, "webb") != nil {
		t.Fatal("an early destruction did nothing")
	}
	if d, _ := m.do(&keystate.DeleteKey{Mount: testMount, Name: "web", Grace: -1}); d != nil {
		t.Fatal("no key, no result")
	}
}

func TestDestroyedBytesAreInNoSnapshot(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	c := createKey("web", 1)
	c.Version.Sealed = []byte("these sealed bytes must go")
	m.ok(c)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)})
	holds := func() bool {
		var buf bytes.Buffer
		if err := m.s.Write(&buf); err != nil {
			t.Fatal(err)
		}
		return bytes.Contains(buf.Bytes(), c.Version.Sealed)
	}
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web", Grace: 1})
	if !holds() {
		t.Fatal("nothing could be undeleted")
	}
	m.now++
	m.ok(&DestroyKey{Mount: testMount, Name: "web"})
	if holds() {
		t.Fatal("a destroyed key is in the snapshot")
	}
}

func TestTrim(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	for n := uint32(2); n <= 5; n++ {
		m.ok(&keystate.RotateKey{Version: version("web", n)})
	}
	m.refused(&keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 3}, stateerr.ErrBadTrim)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(3))})
	// Trimming is refused while min_encryption_version is still 0.
	m.refused(&keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 3}, stateerr.ErrBadTrim)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", MinEncryption: ptr(uint32(4))})
	m.refused(&keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 4}, stateerr.ErrBadTrim)
	if k := m.ok(&keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 3}).(*keystate.Key); k.MinAvailable != 3 {
		t.Fatalf("%+v", k)
	}
	for n := uint32(1); n <= 5; n++ {
		if there := m.s.Version(testMount, "web", n) != nil; there != (n >= 3) {
			t.Errorf("version %d is there: %t", n, there)
		}
	}
	m.refused(&keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 2}, stateerr.ErrBadTrim)
	m.refused(&keystate.TrimKey{Mount: testMount, Name: "none", MinAvailable: 2}, stateerr.ErrKeyMissing)
}

func TestKeyLifecycle(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.refused(createKey("web", 1), stateerr.ErrKeyExists)
	m.refused(createKey("later", 2), stateerr.ErrVersionConflict)
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.refused(&keystate.RotateKey{Version: version("web", 2)}, stateerr.ErrVersionConflict)
	m.refused(&keystate.RotateKey{Version: version("web", 4)}, stateerr.ErrVersionConflict)
	m.refused(&keystate.RotateKey{Version: version("none", 1)}, stateerr.ErrKeyMissing)
	m.refused(&keystate.DeleteKey{Mount: testMount, Name: "web"}, stateerr.ErrDeletionNotAllowed)
	m.refused(&keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(3))}, stateerr.ErrBadMinimum)
	m.refused(&keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(2)), MinEncryption: ptr(uint32(1))}, stateerr.ErrBadMinimum)
	m.refused(&keystate.ConfigKey{Mount: testMount, Name: "none"}, stateerr.ErrKeyMissing)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true), MinDecryption: ptr(uint32(2))})
	if k := m.s.Key(testMount, "web"); k.Latest != 2 || k.MinDecryption != 2 || !k.DeletionAllowed {
		t.Fatalf("key after config: %+v", k)
	}
	m.ok(createKey("web2", 1)) // "web2" must survive the deletion of "web", despite the shared prefix
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web"})
	if m.s.Key(testMount, "web") != nil || m.s.Version(testMount, "web", 1) != nil || m.s.Version(testMount, "web", 2) != nil {
		t.Fatal("a deleted key is still there")
	}
	if m.s.Version(testMount, "web2", 1) == nil {
		t.Fatal("deleting web took web2 along")
	}
	m.refused(&keystate.DeleteKey{Mount: testMount, Name: "web"}, stateerr.ErrKeyMissing)
	m.refused(createKey("web", 1), stateerr.ErrVersionConflict) // the deleted key had versions 1 and 2, and a new key with its name must not reuse them
	if n := m.s.FirstVersion(testMount, "web"); n != 3 {
		t.Fatalf("first version after the tombstone: %d, want 3", n)
	}
	m.ok(createKey("web", 3))
	m.refused(&keystate.CreateKey{Key: keystate.Key{Mount: "other", Name: "x", Type: keystate.ECDSAP256}, Version: keystate.KeyVersion{Mount: "other", Name: "x", Number: 1, Type: keystate.ECDSAP256}}, stateerr.ErrMountMissing)
}

func TestEncryptionsAreReservedUpToLimit(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	reserve := func(n uint64) *keystate.ReserveEncryptions {
		return &keystate.ReserveEncryptions{Mount: testMount, Name: "web", Number: 1, Count: n}
	}
	m.refused(reserve(1), stateerr.ErrKeyMissing)
	m.ok(createKey("web", 1))
	m.refused(reserve(0), stateerr.ErrEncryptionsSpent)
	if v := m.ok(reserve(keystate.MaxEncryptions - 1)).(*keystate.KeyVersion); v.Encryptions != keystate.MaxEncryptions-1 {
		t.Fatalf("booked %d", v.Encryptions)
	}
	m.refused(reserve(2), stateerr.ErrEncryptionsSpent)
	m.ok(reserve(1))
	m.refused(reserve(1), stateerr.ErrEncryptionsSpent)
	m.refused(reserve(1<<64-1), stateerr.ErrEncryptionsSpent)
}
