package logentry

import (
	"bytes"
	"testing"
)

func TestEntryRoundTrip(t *testing.T) {
	t.Parallel()
	want := []Part{{PartSeal, []byte("seal")}, {PartMembership, nil}, {PartCommand, bytes.Repeat([]byte{7}, 300)}}
	got, err := DecodeEntry(EncodeEntry(want...))
	if err != nil || len(got) != 3 {
		t.Fatal(got, err)
	}
	for i := range want {
		if got[i].Kind != want[i].Kind || !bytes.Equal(got[i].Data, want[i].Data) {
			t.Errorf("part %d: %v", i, got[i])
		}
	}
}

func TestBadEntriesAreRefused(t *testing.T) {
	t.Parallel()
	for name, b := range map[string][]byte{
		"empty": {}, "no parts": {1}, "other version": {2, 1, 0}, "unknown kind": {1, 9, 0}, "kind zero": {1, 0, 0},
		"length beyond the end": {1, 1, 5, 1}, "no length": {1, 1}, "length in a longer form than needed": {1, 1, 0x80, 0x00},
		"endless length": {1, 1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f},
	} {
		if _, err := DecodeEntry(b); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add(EncodeEntry(Part{PartCommand, []byte("x")}, Part{PartSeal, nil}))
	f.Fuzz(func(t *testing.T, b []byte) {
		parts, err := DecodeEntry(b)
		if err == nil && !bytes.Equal(EncodeEntry(parts...), b) {
			t.Fatal("the parsed input does not re-encode to the same bytes")
		}
	})
}
