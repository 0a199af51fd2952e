package machine

import (
	"bytes"
	"testing"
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
			t.Fatalf("what was restored does not restore again: %v", err)
		}
	})
}
