package state

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// Only a rebuild stores lost keys and versions, so the data of the releases has none. These files, written at
// feature.LostKeys, stand in for it: two backups, the tombstones, and the state rebuilt from them and the first backup.
func TestFilesWithLostKeysOpen(t *testing.T) {
	t.Parallel()
	dir := filepath.Join("testdata", "lost")
	if _, err := os.Stat(dir); *update && err != nil {
		writeLostFiles(t, dir)
	}
	file := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	read := func(name string) *State {
		s, err := Read(bytes.NewReader(file(name)), Sequential)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	set := tombstone.NewSet()
	for line := range bytes.Lines(file("tombstones.jsonl")) {
		if err := set.Add(bytes.TrimSpace(line)); err != nil {
			t.Fatal(err)
		}
	}
	if err := set.Done(); err != nil {
		t.Fatal(err)
	}
	later := read("later.bin")
	anew, _, err := DisasterRestore(read("first.bin"), &DisasterRestoreParams{
		Tombstones: set, Known: Position{later.Generation, later.Index, later.Epoch, later.Time},
		Root: authstate.Token{Hash: hash("new-root"), Accessor: "acc-new"},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*State{read("rebuilt.bin"), anew} {
		young, acme := s.LostKey(testMount, "young"), s.LostKey(testMount, "acme")
		if young == nil || young.Before != 1 || young.Key.Created == 0 || young.Version(2).LostKID != "young2" || acme == nil || acme.Marks == nil {
			t.Fatalf("%+v, %+v", young, acme)
		}
		if s.Mount("eu/") != nil {
			t.Error("a disabled mount is enabled")
		}
		r := &machine{t: t, s: s, index: s.Index, now: s.Time}
		r.want("old", "[1:waiting-active 2:lost 3:lost 4:lost]")
		r.ok(&keystate.RestoreKey{Backup: keyBackup("vault", 1, 1)})
		r.ok(&keystate.RestoreKey{Backup: publicBackup("partner", 1)})
		r.merge(later)
		r.want("old", "[1:waiting-active 2:waiting-retired 3:suspended 4:waiting-active]")
		r.want("young", "[2:waiting-active]")
		r.want("acme", "[1:waiting-active]")
	}
}

func writeLostFiles(t *testing.T, dir string) {
	m := AtLevel(t, feature.LostKeys)
	m.ok(createKey("old", 1))
	m.ok(enable("eu", "eu/", mounts.TransitMount))
	m.ok(keyAt("eu", "box"))
	m.ok(&keystate.PutWrappingKey{Version: keystate.KeyVersion{Mount: testMount, Name: keystate.WrappingName, Number: 1, Type: keystate.RSA4096, KID: "w", Public: []byte{1}, Sealed: []byte{2}}})
	first := m.s
	m.rotateTo("old", 4)
	deletable(m, "young")
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "young"})
	m.ok(createKey("young", 2))
	m.ok(createIssuer("acme", 1))
	m.ok(&keystate.RestoreKey{Backup: keyBackup("vault", 1, 1)})
	m.ok(publicOnlyKey("partner"))
	later := m.s
	m.ok(setState("old", 2, keystate.Retired))
	m.ok(setState("old", 3, keystate.Suspended))
	m.ok(&DeleteMount{UUID: "eu", Grace: day, Basis: m.basisOf("eu")})
	var text []byte
	_ = m.s.Tombstones().Each(func(line []byte) error { text = append(append(text, line...), '\n'); return nil })
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, b := range map[string][]byte{
		"first.bin": snapshotBytes(t, first), "later.bin": snapshotBytes(t, later), "tombstones.jsonl": text,
		"rebuilt.bin": snapshotBytes(t, rebuilt(t, first, m.s).s),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), b, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
