package state

import (
	"fmt"
	"math"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// modelEntry is the expected content of one entry in the revocation.Table.
type modelEntry struct {
	until int64 // earliest time at which the entry may be dropped, in Unix nanoseconds
	mark  revocation.Mark
}

// TestIssuedTableKeepsUnexpiredEntries applies random commands and compares the revocation.Table with a model.
// Every unexpired entry must still be in the table, a command must not modify earlier State values,
// and snapshots must round-trip.
func TestIssuedTableKeepsUnexpiredEntries(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m, i := issuing(t, "acme")
		key, model := m.key(i), issuedModel{}
		type held struct {
			s      *State
			digest [32]byte
		}
		var views []held
		for range rapid.IntRange(1, 60).Draw(rt, "commands") {
			m.now += rapid.SampledFrom([]int64{0, 1, 1e9, minute, 20 * minute, 3 * 60 * minute}).Draw(rt, "dt")
			at := rapid.IntRange(0, 12).Draw(rt, "name")
			name := fmt.Sprint("n", at)
			crowded := func(id revocation.ID) revocation.ID { // an ID's leading bits select its table page; overwrite them so that IDs share pages
				k := revocation.KindOf(id[0])
				id[0], id[1] = 7, byte(at%3)<<3|id[1]&7
				return id.WithKind(k)
			}
			exp := m.now/1e9 + rapid.Int64Range(0, 7200).Draw(rt, "ttl")
			switch rapid.IntRange(0, 4).Draw(rt, "kind") {
			case 0:
				id := crowded(key.Token(name))
				m.ok(revoking(i, issuerstate.Revocation{ID: id[:], Exp: exp}))
				model.add(m.now, id, exp*1e9, revocation.MarkRevoked)
			case 1:
				id := crowded(key.Token(name))
				if _, err := m.do(&issuerstate.SpendIssued{Issuer: "acme", UUID: i.UUID, ID: id[:], Exp: exp}); err == nil {
					if e := model[id]; e.mark != 0 && e.until > m.now {
						rt.Fatalf("%s was used twice", name)
					}
					model.add(m.now, id, exp*1e9, revocation.MarkUsed)
				}
			case 2:
				id := crowded(key.Subject(name))
				if at%2 == 1 {
					id = crowded(key.Application(name))
				}
				kept := m.ok(revoking(i, issuerstate.Revocation{ID: id[:], CutOff: true})).([]issuerstate.Kept)
				if kept[0].CutOff <= m.now/1e9 {
					rt.Fatalf("cut off at %d, and it is %d", kept[0].CutOff, m.now/1e9)
				}
				model.add(m.now, id, m.now+3600*1e9, revocation.MarkRevokedBefore|revocation.Mark(kept[0].CutOff))
			case 3:
				m.ok(&clusterstate.Tick{})
			case 4:
				d, _ := m.s.Digest()
				views = append(views, held{m.s, d})
			}
			checkIssued(rt, m.s.revocations)
			model.check(rt, m.s, m.now)
		}
		for _, v := range views {
			if d, _ := v.s.Digest(); d != v.digest {
				rt.Fatalf("an earlier state was modified")
			}
		}
		read := reread(rt, m.s)
		checkIssued(rt, read.revocations)
		model.check(rt, read, m.now)
		a, _ := m.s.Digest()
		if b, _ := read.Digest(); a != b {
			rt.Fatalf("the snapshot does not round-trip")
		}
	})
}

type issuedModel map[revocation.ID]modelEntry

func (m issuedModel) add(now int64, id revocation.ID, until int64, mark revocation.Mark) {
	e := m[id]
	if e.until <= now {
		e = modelEntry{} // the entry has expired, so the table may have dropped it
	}
	m[id] = modelEntry{max(e.until, until), (e.mark|mark)&revocation.MarkFlags | revocation.Mark(max(e.mark.RevokedBefore(), mark.RevokedBefore()))}
}

func (m issuedModel) check(t *rapid.T, s *State, now int64) {
	for id, e := range m {
		_, mark, _ := s.revocations.Get(&id)
		if e.until > now && (mark&e.mark&revocation.MarkFlags != e.mark&revocation.MarkFlags || mark.RevokedBefore() < e.mark.RevokedBefore()) {
			t.Fatalf("%x was forgotten %d ns before its time: %x, not %x", id, e.until-now, mark, e.mark)
		}
		if e.until <= now && s.Time-e.until > 10*minute+3600*1e9 && mark != 0 {
			t.Fatalf("%x stays for ever", id)
		}
	}
}

// randomIssued returns nil or a random command that creates an issuer, revokes a JWT or consumes a
// single-use JWT.
func randomIssued(rt *rapid.T, s *State) Command {
	i := s.Issuer("acme")
	if i == nil {
		return &issuerstate.CreateIssuer{
			Issuer: issuerstate.Issuer{Name: "acme", UUID: "u", Mount: testMount, URL: "https://acme.example", Alg: "ES256", MaxAge: 1, Lead: 2},
			Key:    keystate.Key{Mount: testMount, Name: "acme", Type: keystate.ECDSAP256, Issuer: "acme"}, Version: keystate.KeyVersion{Mount: testMount, Name: "acme", Number: s.FirstVersion(testMount, "acme"), Type: keystate.ECDSAP256},
		}
	}
	drawn := revocation.ID{rapid.Byte().Draw(rt, "id")}
	id := bytesOf(drawn.WithKind(revocation.KindToken))
	switch rapid.IntRange(0, 3).Draw(rt, "entry") {
	case 0:
		return revoking(i, issuerstate.Revocation{ID: id, Exp: rapid.Int64Range(0, 9).Draw(rt, "exp")})
	case 1:
		return revoking(i, issuerstate.Revocation{ID: bytesOf(drawn.WithKind(rapid.SampledFrom([]revocation.Kind{revocation.KindSubject, revocation.KindApplication}).Draw(rt, "kind"))), CutOff: true})
	case 2:
		return &issuerstate.SpendIssued{Issuer: "acme", UUID: "u", ID: id, Exp: 1}
	}
	return nil
}

// checkIssued checks that the table is consistent by round-tripping it through a snapshot. Reading
// a snapshot rejects misplaced or invalid entries and recomputes the derived fields, so an
// inconsistent table does not come back equal.
func checkIssued(t interface{ Fatalf(string, ...any) }, table *revocation.Table) {
	s := New()
	s.revocations = table
	if !reflect.DeepEqual(reread(t, s).revocations, table) {
		t.Fatalf("the table differs from one rebuilt from its entries")
	}
	n, next := map[revocation.Kind]int{}, int64(math.MaxInt64)
	table.Each(func(e []byte) {
		n[revocation.KindOf(e[0])]++
		next = min(next, revocation.NanosOf(revocation.UntilOf(e)))
	})
	want := revocation.Counts{Tokens: n[revocation.KindToken], Subjects: n[revocation.KindSubject], Applications: n[revocation.KindApplication]}
	if at, ok := table.NextExpiry(); table.Counts() != want || at != next || ok != (want.All() > 0) {
		t.Fatalf("counts %v, next expiry %d; want %v, %d", table.Counts(), at, want, next)
	}
}
