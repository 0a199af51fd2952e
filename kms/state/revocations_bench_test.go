package state

import (
	"bytes"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// million returns a state with 1,000,000 revocation entries. See revocations for the meaning of
// oneIn.
func million(tb testing.TB, oneIn int) (*machine, *revocation.Key) {
	return revocations(tb, 1_000_000, oneIn)
}

// revocations returns a state with count revocation entries. If oneIn is 10, for example, every
// tenth entry revokes a subject and the rest revoke tokens. If oneIn is 0, all revoke tokens.
func revocations(tb testing.TB, count, oneIn int) (*machine, *revocation.Key) {
	m, i := issuing(tb, "acme")
	key, a := m.key(i), NewApplier(m.s)
	for n := 0; n < count; {
		c := revoking(i)
		for ; len(c.Entries) < issuerstate.MaxRevocations; n++ {
			id := key.Token(fmt.Sprintf("%022d", n))
			e := issuerstate.Revocation{ID: id[:], Exp: m.now/1e9 + int64(n%3600)}
			if oneIn != 0 && n%oneIn == 0 {
				id = key.Subject(fmt.Sprintf("user:%07d", n))
				e = issuerstate.Revocation{ID: id[:], CutOff: true}
			}
			c.Entries = append(c.Entries, e)
		}
		m.seq++
		m.index++
		if _, err := a.Apply(m.index, &Numbered{Seq: m.seq, At: m.now, Command: c}); err != nil {
			tb.Fatal(err)
		}
	}
	m.s = a.State()
	if all := m.s.CountIssued().All(); all != count {
		tb.Fatalf("%d entries", all)
	}
	return m, key
}

// An entry takes at most 50 bytes in memory (48 MiB per million) and 28 in a snapshot.
func TestMemoryOfRevocations(t *testing.T) {
	testtier.SkipIfQuick(t, "needs 250,000 entries to amortise the fixed size of the table")
	const count, most = 250_000, 50 * 250_000
	heap := func() int64 {
		runtime.GC()
		runtime.GC()
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	before := heap()
	m, key := revocations(t, count, 10)
	if used := heap() - before; used > most {
		t.Errorf("an entry uses %d bytes", used/count)
	}
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	if buf.Len() > 28*count+100_000 {
		t.Errorf("a snapshot has %d bytes an entry", buf.Len()/count)
	}
	before = heap()
	read, err := Read(bytes.NewReader(buf.Bytes()), Sequential)
	if err != nil {
		t.Fatal(err)
	}
	if used := heap() - before; used > most {
		t.Errorf("an entry that was read back uses %d bytes", used/count)
	}
	if revoked, _ := read.Issued(key.Token(fmt.Sprintf("%022d", 1))); !revoked {
		t.Error("a revocation is gone")
	}
	runtime.KeepAlive(m)
	runtime.KeepAlive(&buf)
}

// BenchmarkRevocationCheck looks up a valid token, its subject and its application among 1,000,000
// entries. The cases range from a table with token entries only to one in which both the subject
// and the application have a revoked-before time.
func BenchmarkRevocationCheck(b *testing.B) {
	m, key := million(b, 0)
	b.Run("a jti alone", func(b *testing.B) { revocationCheck(b, m, key, 5_000_000, false) })
	m, key = million(b, 10)
	b.Run("nothing found", func(b *testing.B) { revocationCheck(b, m, key, 5_000_000, false) })
	b.Run("a cut-off found", func(b *testing.B) { revocationCheck(b, m, key, 0, true) })
	c := revoking(m.s.Issuer("acme"))
	for n := range issuerstate.MaxRevocations {
		c.Entries = append(c.Entries, issuerstate.Revocation{ID: bytesOf(key.Application(clientID(n))), CutOff: true})
	}
	m.ok(c)
	b.Run("two cut-offs found", func(b *testing.B) { revocationCheck(b, m, key, 0, true) })
	m, key = million(b, 2)
	b.Run("half a million cut-offs", func(b *testing.B) { revocationCheck(b, m, key, 0, true) })
}

func clientID(n int) string { return fmt.Sprintf("token:%016x", n%issuerstate.MaxRevocations) }

// revocationCheck benchmarks revocation lookups for tokens whose subject numbers start at sub.
func revocationCheck(b *testing.B, m *machine, key *revocation.Key, sub int, cut bool) {
	// Pack the inputs together in memory to avoid cache misses. In production, the claims are
	// already in the CPU cache.
	const asked = 1 << 16
	var jti, subject, client strings.Builder
	for n := range asked {
		fmt.Fprintf(&jti, "%022d", 5_000_000+n)
		fmt.Fprintf(&subject, "user:%07d", sub+n*10)
		client.WriteString(clientID(n))
	}
	for n := 0; b.Loop(); n = (n + 1) & (asked - 1) {
		found := m.s.RevocationStatus(key, &revocation.Claims{
			JTI: jti.String()[n*22 : n*22+22], Subject: subject.String()[n*12 : n*12+12], Application: client.String()[n*22 : n*22+22],
		})
		if found.Revoked || (found.RevokedBefore != 0) != cut {
			b.Fatal("the check finds something else")
		}
	}
}

// BenchmarkReadIssued reads a snapshot of 1,000,000 entries, as an unseal does.
func BenchmarkReadIssued(b *testing.B) {
	m, _ := million(b, 10)
	var buf bytes.Buffer
	if err := m.s.Write(&buf); err != nil {
		b.Fatal(err)
	}
	b.SetBytes(int64(buf.Len()))
	for b.Loop() {
		if _, err := Read(bytes.NewReader(buf.Bytes()), Sequential); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkRevokeOne adds one revocation to a table of 1,000,000 entries.
func BenchmarkRevokeOne(b *testing.B) {
	m, key := million(b, 10)
	s, n := m.s, 0
	for b.Loop() {
		n++
		id := key.Token(fmt.Sprint("new", n))
		next, _, err := Apply(s, s.Index+1, &Numbered{Seq: s.Seq + 1, At: s.Time, Command: &issuerstate.RevokeIssued{Issuer: "acme", UUID: "u-acme", Entries: []issuerstate.Revocation{{ID: id[:]}}}})
		if err != nil {
			b.Fatal(err)
		}
		s = next
	}
}
