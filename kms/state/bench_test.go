package state

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// filler applies a sequence of commands to build a benchmark state.
type filler struct {
	b          *testing.B
	a          *Applier
	index, seq uint64
}

func newFiller(b *testing.B) *filler {
	m := &machine{t: b, s: New(), now: 100}
	m.ok(genesis())
	return &filler{b, NewApplier(m.s), m.index, m.seq}
}

func (f *filler) send(c Command) {
	f.index++
	f.seq++
	n := &Numbered{Epoch: 0, Seq: f.seq, At: 100, Proposal: fmt.Appendf(nil, "proposal%08d", f.seq), Command: c}
	if _, err := f.a.Apply(f.index, n); err != nil {
		f.b.Fatal(err)
	}
}

// BenchmarkRead reads the snapshot of 10,000 keys and 100,000 tokens, as an unseal
// does.
func BenchmarkRead(b *testing.B) {
	f := newFiller(b)
	for i := range 10_000 {
		c := createKey(fmt.Sprint("key-", i), 1)
		c.Version.Sealed, c.Version.Public = make([]byte, 300), make([]byte, 91)
		f.send(c)
	}
	for i := range 100_000 {
		h := sha256.Sum256(fmt.Append(nil, i))
		f.send(&authstate.CreateToken{Token: authstate.Token{
			Hash: h[:], Accessor: authstate.AccessorFor(h[:], "abcdefgh"), Parent: hash("root"), Policies: []string{"default", "web"},
			DisplayName: "token-x", Path: "auth/token/create", Created: 5, TTL: 3600, Expire: 1e15 + int64(i), Renewable: true,
		}})
	}
	var buf bytes.Buffer
	if err := f.a.State().Write(&buf); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(int64(buf.Len()))
	b.ResetTimer()
	for b.Loop() {
		if _, err := Read(bytes.NewReader(buf.Bytes()), Sequential); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkWrite writes a snapshot of 10,000 keys with three versions each.
func BenchmarkWrite(b *testing.B) {
	f := newFiller(b)
	for i := range 10_000 {
		c := createKey(fmt.Sprint("key-", i), 1)
		c.Version.Sealed = make([]byte, 240)
		f.send(c)
		for n := range 2 {
			v := c.Version
			v.Number = uint32(n + 2)
			f.send(&keystate.RotateKey{Version: v})
		}
	}
	s := f.a.State()
	for b.Loop() {
		if err := s.Write(io.Discard); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkRotations measures the cost of one rotation on a busy cluster. It cycles through 1,024
// keys, fifteen per batch. The keys are reset periodically to keep their version count low.
func BenchmarkRotations(b *testing.B) {
	const keys, together, versions = 1024, 15, 8
	f := newFiller(b)
	var rotations []*keystate.RotateKey
	for i := range keys {
		c := createKey(fmt.Sprint("rotated-0-", i), 1)
		c.Version.Sealed = make([]byte, 240)
		f.send(c)
		rotations = append(rotations, &keystate.RotateKey{Version: c.Version})
	}
	first := *f
	s := f.a.State()
	b.ReportAllocs()
	b.ResetTimer()
	at := 0
	next := func() *keystate.RotateKey {
		r := *rotations[at%keys]
		r.Version.Number = uint32(at/keys + 2)
		at++
		return &r
	}
	for i := 0; b.Loop(); i++ {
		if i%together == 0 {
			f.a = NewApplier(f.a.State())
		}
		if at == keys*versions {
			b.StopTimer()
			*f, at = first, 0
			f.a = NewApplier(s)
			b.StartTimer()
		}
		f.send(next())
	}
}

func BenchmarkCommand(b *testing.B) {
	n := &Numbered{Epoch: 3, Seq: 12345, At: 1 << 60, Proposal: make([]byte, 16), Command: &keystate.RotateKey{Version: keystate.KeyVersion{
		Mount: "0f0f0f0f-0f0f-0f0f-0f0f-0f0f0f0f0f0f", Name: "rotated-1-117", Number: 3, Type: keystate.AES256GCM, State: keystate.Active, KID: "abcdefghijklmnopqrstuv", Sealed: make([]byte, 240)}}}
	clear, err := Encode(n)
	if err != nil {
		b.Fatal(err)
	}
	b.Run("encode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			_, _ = Encode(n)
		}
	})
	b.Run("decode", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := Decode(clear); err != nil {
				b.Fatal(err)
			}
		}
	})
}
