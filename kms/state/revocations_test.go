package state

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// issuing returns a state machine that has one issuer, with its clock set to the start of an hour.
func issuing(t testing.TB, name string) (*machine, *issuerstate.Issuer) {
	m := newMachine(t)
	m.now = 1_790_000_400 * int64(time.Second) / int64(time.Hour) * int64(time.Hour)
	return m, m.issue(name, "u-"+name)
}

// issue creates an issuer whose tokens live for at most an hour.
func (m *machine) issue(name, uuid string) *issuerstate.Issuer {
	m.t.Helper()
	key := keystate.Key{Mount: testMount, Name: name, Type: keystate.ECDSAP256, Issuer: name}
	m.ok(&issuerstate.CreateIssuer{
		Issuer: issuerstate.Issuer{Name: name, UUID: uuid, Mount: testMount, URL: "https://" + name + ".example", Alg: "ES256", MaxAge: 300, Leeway: 30, Lead: 600},
		Key:    key, Version: keystate.KeyVersion{Mount: testMount, Name: name, Number: 1, Type: keystate.ECDSAP256, Public: []byte{1}, Sealed: []byte{2}, KID: "kid-" + name},
	})
	return m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: name, Name: "access", Definition: []byte("{}"), MaxTTL: 3600}}).(*issuerstate.Issuer)
}

func (m *machine) key(i *issuerstate.Issuer) *revocation.Key { k := m.s.IssuedKey(i); return &k }

func revoking(i *issuerstate.Issuer, entries ...issuerstate.Revocation) *issuerstate.RevokeIssued {
	return &issuerstate.RevokeIssued{Issuer: i.Name, UUID: i.UUID, Entries: entries}
}

func bytesOf(id revocation.ID) []byte { return id[:] }

func TestRevocationIsKeptUntilTokenExpires(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	id := m.key(i).Token("jti-1")
	exp := m.now/1e9 + 600
	kept := m.ok(revoking(i, issuerstate.Revocation{ID: id[:], Exp: exp})).([]issuerstate.Kept)
	if want := (exp + issuerstate.IssuedLeeway + issuerstate.IssuedMargin) * 1e9; len(kept) != 1 || kept[0].Until < want || kept[0].Until >= want+minute {
		t.Fatalf("kept %+v, not until the minute after %d", kept, want)
	}
	if revoked, spent := m.s.Issued(id); !revoked || spent {
		t.Fatal("not revoked, or spent as well")
	}
	if revoked, _ := m.s.Issued(m.key(i).Token("jti-2")); revoked {
		t.Fatal("another token is revoked")
	}
	if m.s.RevokedBefore(m.key(i).Subject("jti-1")) != 0 {
		t.Fatal("a subject called like the token is cut off")
	}
	if m.s.NextExpiry() != kept[0].Until {
		t.Fatalf("next expiry %d", m.s.NextExpiry())
	}
	m.now = kept[0].Until - 1
	m.ok(&clusterstate.Tick{})
	if revoked, _ := m.s.Issued(id); !revoked {
		t.Fatal("forgotten early")
	}
	m.now++
	m.ok(&clusterstate.Tick{})
	if all := m.s.CountIssued().All(); all != 0 || m.s.NextExpiry() != 0 {
		t.Fatalf("%d entries are left, the next leaves at %d", all, m.s.NextExpiry())
	}
}

// When a token is revoked by jti alone, its expiry is unknown. The revocation must therefore
// outlive all existing tokens, including those from a retired key version or a deleted profile.
func TestRevocationOutlivesEveryTokenThatItRefuses(t *testing.T) {
	t.Parallel()
	m, _ := issuing(t, "acme")
	m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "long", Definition: []byte("{}"), MaxTTL: 100_000}})
	m.ok(&issuerstate.DeleteProfile{Issuer: "acme", Name: "long"})
	lastLong := m.now + 100_000*1e9
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: keystate.KeyVersion{Mount: testMount, Name: "acme", Number: 2, Type: keystate.ECDSAP256, Public: []byte{1}, Sealed: []byte{2}, KID: "kid-2"}})
	m.now += 600 * 1e9
	i := m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2}).(*issuerstate.Issuer)
	if i.Marks.TTL != 3600 {
		t.Fatalf("the marks of the active version: %+v", i.Marks)
	}
	for name, e := range map[string]issuerstate.Revocation{
		"jti":         {ID: bytesOf(m.key(i).Token("x"))},
		"subject":     {ID: bytesOf(m.key(i).Subject("user:1")), CutOff: true},
		"application": {ID: bytesOf(m.key(i).Application("web")), CutOff: true},
	} {
		if kept := m.ok(revoking(i, e)).([]issuerstate.Kept); kept[0].Until < lastLong+issuerstate.IssuedLeeway*1e9 {
			t.Errorf("%s: kept until %d, and a token lives until %d", name, kept[0].Until, lastLong)
		}
	}
}

func TestRevokedBeforeTimeRejectsEarlierTokens(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	id := m.key(i).Subject("user:1")
	now := m.now / 1e9
	m.now += 999_999_999 // advance to the last nanosecond of the current second
	if kept := m.ok(revoking(i, issuerstate.Revocation{ID: id[:], CutOff: true})).([]issuerstate.Kept); kept[0].CutOff != now+1 {
		t.Fatalf("cut off at %d: a token of this second, %d, would be accepted", kept[0].CutOff, now)
	}
	m.ok(revoking(i, issuerstate.Revocation{ID: id[:], CutOff: true, Before: now - 50}))
	if m.s.RevokedBefore(id) != now+1 {
		t.Fatal("a cut-off went back")
	}
	other := m.key(i).Subject("user:2")
	m.refusedNow(revoking(i, issuerstate.Revocation{ID: id[:], CutOff: true}, issuerstate.Revocation{ID: other[:], CutOff: true, Before: now + 2}), stateerr.ErrCutOffAhead)
	if m.s.RevokedBefore(other) != 0 {
		t.Fatal("a refused command cut somebody off")
	}
	m.now++ // the next second begins
	if m.ok(revoking(i, issuerstate.Revocation{ID: id[:], CutOff: true})); m.s.RevokedBefore(id) != now+2 {
		t.Fatalf("a second later the cut-off is at %d", m.s.RevokedBefore(id)-now)
	}
	if n := m.s.CountIssued(); n != (revocation.Counts{Subjects: 1}) {
		t.Fatalf("entries: %+v", n)
	}
}

// refusedNow is like refused, but checks only that the revocation table is unchanged.
func (m *machine) refusedNow(c Command, want stateerr.Refusal) {
	m.t.Helper()
	before := m.s.revocations
	if _, err := m.do(c); err != want {
		m.t.Fatalf("%T: %v, not %v", c, err, want)
	}
	if m.s.revocations != before {
		m.t.Fatalf("%T was refused and changed something", c)
	}
}

func TestRevocationsOfOneIssuer(t *testing.T) {
	t.Parallel()
	m, acme := issuing(t, "acme")
	other := m.issue("other", "u-other")
	id := m.key(acme).Token("jti")
	m.ok(revoking(acme, issuerstate.Revocation{ID: id[:]}))
	if id == m.key(other).Token("jti") {
		t.Fatal("two issuers share an id")
	}
	m.refusedNow(revoking(&issuerstate.Issuer{Name: "none", UUID: "u"}, issuerstate.Revocation{ID: id[:]}), stateerr.ErrIssuerMissing)
	m.refusedNow(revoking(&issuerstate.Issuer{Name: "other", UUID: acme.UUID}, issuerstate.Revocation{ID: id[:]}), stateerr.ErrIssuerMissing)
	m.refusedNow(&issuerstate.SpendIssued{Issuer: "other", UUID: acme.UUID, ID: id[:], Exp: 1 << 40}, stateerr.ErrIssuerMissing)
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	m.ok(&issuerstate.DeleteIssuer{Name: "acme", Grace: minute})
	m.refusedNow(revoking(acme, issuerstate.Revocation{ID: id[:]}), stateerr.ErrIssuerDeleted)
	m.refusedNow(&issuerstate.SpendIssued{Issuer: "acme", UUID: acme.UUID, ID: id[:], Exp: 1 << 40}, stateerr.ErrIssuerDeleted)
	if revoked, _ := m.s.Issued(id); !revoked {
		t.Fatal("a deleted issuer may come back, and its revocations are gone")
	}
	// Entry IDs depend on the issuer's UUID, so a later issuer with the same name does not inherit
	// the revocation.
	again := issuerstate.Issuer{UUID: "u-later"}
	if revoked, _ := m.s.Issued(m.key(&again).Token("jti")); revoked {
		t.Fatal("a later issuer starts with the revocations of an earlier one")
	}
	cluster := *m.s
	cluster.Cluster.AuditKey = secret(9)
	if k := cluster.IssuedKey(acme); k.Token("jti") == id {
		t.Fatal("ids can be told without knowing the cluster's secret")
	}
}

func TestSingleUseJWTIsConsumedOnce(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	id, exp := m.key(i).Token("once"), m.now/1e9+600
	spend := &issuerstate.SpendIssued{Issuer: i.Name, UUID: i.UUID, ID: id[:], Exp: exp}
	if m.ok(spend) != true {
		t.Fatal("the first use is not the first")
	}
	if revoked, spent := m.s.Issued(id); revoked || !spent {
		t.Fatal("a use was taken for a revocation")
	}
	m.refusedNow(spend, stateerr.ErrIssuedSpent)
	if kept := m.s.KeptUntil(id); kept < (exp+issuerstate.IssuedLeeway)*1e9 {
		t.Fatalf("the use is forgotten at %d, and the token lives until %d", kept, exp)
	}
	// Revoking a token that is already marked as used must keep that mark.
	m.ok(revoking(i, issuerstate.Revocation{ID: id[:], Exp: exp}))
	if revoked, spent := m.s.Issued(id); !revoked || !spent {
		t.Fatal("a revocation took the use away")
	}
	m.refusedNow(&issuerstate.SpendIssued{Issuer: i.Name, UUID: i.UUID, ID: bytesOf(m.key(i).Token("late")), Exp: m.now/1e9 - issuerstate.IssuedLeeway}, stateerr.ErrIssuedOver)
	gone := m.key(i).Token("gone")
	m.ok(revoking(i, issuerstate.Revocation{ID: gone[:], Exp: exp}))
	m.refusedNow(&issuerstate.SpendIssued{Issuer: i.Name, UUID: i.UUID, ID: gone[:], Exp: exp}, stateerr.ErrIssuedRevoked)
}

// Two proposals try to consume the same single-use JWT, and only the first succeeds. Resending them
// after a leader change gives the same results.
func TestResentSingleUseProposalsKeepTheirResults(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	id := m.key(i).Token("once")
	spend := &issuerstate.SpendIssued{Issuer: i.Name, UUID: i.UUID, ID: id[:], Exp: m.now/1e9 + 600}
	send := func(proposal string, again bool) (any, error) {
		return m.send(&Numbered{Proposal: []byte(proposal), Again: again, Command: spend})
	}
	if r, err := send("first-----------", false); err != nil || r != true {
		t.Fatal(r, err)
	}
	if r, err := send("first-----------", true); err != nil || r.(Replay).Result != true {
		t.Fatal(r, err)
	}
	for _, again := range []bool{false, true, true} {
		if r, err := send("second----------", again); err != stateerr.ErrIssuedSpent {
			t.Fatal(r, err)
		}
	}
}

func TestImpossibleRevocationsAreNotProposed(t *testing.T) {
	t.Parallel()
	id, subject := make([]byte, 16), bytesOf(revocation.ID{}.WithKind(revocation.KindSubject))
	many := make([]issuerstate.Revocation, issuerstate.MaxRevocations+1)
	for i := range many {
		many[i].ID = id
	}
	for name, c := range map[string]Command{
		"none":                &issuerstate.RevokeIssued{},
		"too many":            &issuerstate.RevokeIssued{Entries: many},
		"no id":               &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{}}},
		"short id":            &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: id[:15]}}},
		"before 1970":         &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: subject, CutOff: true, Before: -1}}},
		"past all numbers":    &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: subject, CutOff: true, Before: issuerstate.MaxCutOff + 1}}},
		"expired before 1970": &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: id, Exp: -1}}},
		"cut-off with an exp": &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: subject, CutOff: true, Exp: 1}}},
		"token with a before": &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: id, Before: 1}}},
		"cut-off of a token":  &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: id, CutOff: true}}},
		"subject as a token":  &issuerstate.RevokeIssued{Entries: []issuerstate.Revocation{{ID: subject}}},
		"use of a subject":    &issuerstate.SpendIssued{ID: subject, Exp: 1},
		"use without id":      &issuerstate.SpendIssued{Exp: 1},
		"use without end":     &issuerstate.SpendIssued{ID: id},
	} {
		b, err := Encode(&Numbered{Epoch: 1, Seq: 1, Proposal: []byte("p"), Command: c})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Decode(b); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	all := &issuerstate.RevokeIssued{Entries: many[:issuerstate.MaxRevocations]}
	b, _ := Encode(&Numbered{Epoch: 1, Seq: 1, Proposal: []byte("p"), Command: all})
	if _, err := Decode(b); err != nil {
		t.Errorf("as many as there may be: %v", err)
	}
}

// When many entries expire together, each command removes a bounded number until none is left.
func TestExpiredEntriesArePrunedInBoundedBatches(t *testing.T) {
	t.Parallel()
	const entries = 10_000
	m, _ := issuing(t, "acme")
	x := revocation.NewTxn(m.s.revocations)
	for n := range entries {
		id := randomID(n).WithKind(revocation.KindToken)
		x.Put(&id, revocation.CeilMinutes(m.now)+uint32(n%3), revocation.MarkRevoked)
	}
	s := *m.s
	s.revocations = x.Commit()
	m.s = &s
	m.now += 5 * minute
	m.ok(&clusterstate.Tick{})
	left := m.s.CountIssued().All()
	if left == 0 || left == entries {
		t.Fatalf("%d of %d are left after one command", left, entries)
	}
	if next := m.s.NextExpiry(); next == 0 || next > m.now {
		t.Fatalf("NextExpiry is %d although expired entries remain", next)
	}
	for commands := 1; left > 0; commands++ {
		if commands > entries/revocation.ExpirePages+2 {
			t.Fatalf("%d are left after %d commands", left, commands)
		}
		m.ok(&clusterstate.Tick{})
		checkIssued(t, m.s.revocations)
		left = m.s.CountIssued().All()
	}
}

// A state returned by an Applier is unaffected by later commands.
func TestApplierDoesNotMutateReturnedStates(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	a, key := NewApplier(m.s), m.key(i)
	var taken []*State
	for n := range 5 {
		id := key.Token(fmt.Sprint(n))
		id[0] = 9 // the same first byte puts all five IDs in one node of the revocation table
		m.seq++
		m.index++
		if _, err := a.Apply(m.index, &Numbered{Seq: m.seq, At: m.now, Command: revoking(i, issuerstate.Revocation{ID: id[:]})}); err != nil {
			t.Fatal(err)
		}
		taken = append(taken, a.State())
	}
	for n, s := range taken {
		checkIssued(t, s.revocations)
		if all := s.CountIssued().All(); all != n+1 {
			t.Errorf("state %d has %d entries", n, all)
		}
	}
}

// randomID returns a uniformly distributed ID.
func randomID(n int) revocation.ID {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64(nil, uint64(n)))
	return revocation.ID(sum[:16])
}
