package machine

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal"
)

func FuzzMachineRestore(f *testing.F) {
	f.Add([]byte(snapshotMagic + "\x06\x00"))
	f.Add([]byte(snapshotMagic + "\x03\x03\x01\x02\x03\x04\x01x\x05\x02\x07x\x06\x00"))
	f.Fuzz(func(t *testing.T, b []byte) {
		m := &Machine{}
		if err := m.Restore(bytes.NewReader(b)); err != nil {
			return
		}
		snap, err := m.Snapshot()
		if err != nil {
			t.Fatal(err)
		}
		var out bytes.Buffer
		if _, err := snap.WriteTo(&out); err != nil {
			t.Fatal(err)
		}
		if err := (&Machine{}).Restore(&out); err != nil {
			t.Fatalf("restoring a snapshot of the restored machine: %v", err)
		}
	})
}

// The barrier key may rotate while a snapshot is written. The snapshot must still decrypt with the
// seal record that it contains.
func TestSnapshotOpensWithItsOwnRecord(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.rotate()
	taken, err := b.live.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	b.rotate()
	b.rotate()
	fresh := b.restored(taken)
	b.unseal(fresh)
	if fresh.state.Term != 2 || fresh.opened.Barrier().KeyVersion() != 2 {
		t.Errorf("barrier key version %d", fresh.state.Term)
	}
}

// A machine can restore a snapshot with a newer barrier key, even if its unseal shares were
// submitted before the snapshot arrived. The snapshot may come from a sealed or an unsealed
// machine. A snapshot with an older barrier key, or from another cluster, is rejected.
func TestRestoreAcrossRotations(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.rotate()
	early, err := b.live.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	earlyBytes := b.bytes(early)
	behind := b.restored(early)
	b.unseal(behind)
	sealedBehind := b.restored(early)
	openedEarly := b.open(sealedBehind)
	b.rotate()
	b.rotate()
	fromSealed, err := b.late.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	fromLive, err := b.live.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	bar := behind.opened.Barrier()
	for name, s := range map[string]raftstore.Snapshot{"sealed": fromSealed, "live": fromLive} {
		content := b.bytes(s)
		m := b.restored(s)
		b.unseal(m)
		if m.state.Term != 4 || m.opened.Barrier().KeyVersion() != 4 {
			t.Errorf("%s: barrier key version %d", name, m.state.Term)
		}
		if err := behind.Restore(bytes.NewReader(content)); err != nil {
			t.Fatalf("%s, by an unsealed machine: %v", name, err)
		}
		if behind.opened.Barrier() != bar || bar.KeyVersion() != 4 || behind.state.Term != 4 {
			t.Errorf("%s: the live barrier has key version %d", name, bar.KeyVersion())
		}
	}
	if err := sealedBehind.Restore(bytes.NewReader(b.bytes(fromLive))); err != nil {
		t.Fatal(err)
	}
	if err := sealedBehind.Unseal(openedEarly); err != nil || openedEarly.Barrier().KeyVersion() != 4 {
		t.Errorf("with shares given before the snapshot came: %v", err)
	}
	if err := behind.Restore(bytes.NewReader(earlyBytes)); err == nil || bar.KeyVersion() != 4 || behind.state.Term != 4 {
		t.Errorf("a snapshot with an older barrier key: %v", err)
	}
	other := newFixture(t)
	foreign, err := other.live.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	if err := behind.Restore(bytes.NewReader(other.bytes(foreign))); !errors.Is(err, seal.ErrNotSuccessor) || bar.KeyVersion() != 4 {
		t.Errorf("another cluster's snapshot: %v", err)
	}
	var none bytes.Buffer
	if _, err := (&Snapshot{}).WriteTo(&none); err != nil {
		t.Fatal(err)
	}
	if err := behind.Restore(&none); !errors.Is(err, seal.ErrRecord) {
		t.Errorf("a snapshot from before genesis: %v", err)
	}
}

func TestSnapshotWithTwoSealRecordsIsRefused(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	taken, err := b.live.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	field := &bytes.Buffer{}
	(&fieldWriter{w: field}).field(fieldSeal, b.live.record.Encode())
	content := b.bytes(taken)
	twice := append(append([]byte(snapshotMagic), field.Bytes()...), content[len(snapshotMagic):]...)
	if err := new(Machine).Restore(bytes.NewReader(twice)); err == nil || !strings.Contains(err.Error(), "two seal records") {
		t.Errorf("%v", err)
	}
}
