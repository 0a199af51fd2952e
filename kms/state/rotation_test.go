package state

import (
	"bytes"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func snapshotHolds(t *testing.T, s *State, desc []byte) bool {
	t.Helper()
	var buf bytes.Buffer
	if err := s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	return bytes.Contains(buf.Bytes(), desc)
}

func TestRotationOfAnIssuer(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	m.refused(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 1}, stateerr.ErrNotPending)
	m.refused(&issuerstate.CancelRotation{Issuer: "acme"}, stateerr.ErrNotPending)
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1}, stateerr.ErrBadMove)
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 9}, stateerr.ErrKeyMissing)
	m.refused(&issuerstate.RotateIssuer{Issuer: "none", Version: version("none", 2)}, stateerr.ErrIssuerMissing)
	m.refused(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 3)}, stateerr.ErrVersionConflict)
	m.refused(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("other", 2)}, stateerr.ErrVersionConflict)

	begun, revision := m.now, m.s.Issuer("acme").Revision
	v := m.rotated("acme")
	if v.State != keystate.Pending || v.Created != begun || v.ActiveAt != begun+20*second || m.s.Issuer("acme").Revision <= revision {
		t.Fatalf("%+v", v)
	}
	if m.s.Key(testMount, "acme").SignerNumber() != 1 || m.s.PendingVersion(m.s.Issuer("acme")) != v {
		t.Fatal("a pending version signs")
	}
	m.refused(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 3)}, stateerr.ErrRotationPending)
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 2}, stateerr.ErrBadMove)
	m.now = v.ActiveAt - 1
	m.refused(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2}, stateerr.ErrTooEarly)
	m.refused(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 1}, stateerr.ErrNotPending)
	m.now = v.ActiveAt + 7 // activate slightly after the due time
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	old := m.s.Version(testMount, "acme", 1)
	// The time from retirement to removal is RetirementLag + TTL + nbf offset + leeway + max-age.
	if want := m.now + (4+60+3+5+10)*second; old.State != keystate.Retired || old.Retired != m.now || old.RemoveAt != want {
		t.Fatalf("%+v, want removal at %d", old, want)
	}
	m.now = old.RemoveAt - 1
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1}, stateerr.ErrTooEarly)
	m.now++
	m.ok(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1})
	if got := m.s.Version(testMount, "acme", 1); got.State != keystate.Destroyed || len(got.Sealed) != 0 || got.Destroyed != m.now {
		t.Fatalf("%+v", got)
	}
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1}, stateerr.ErrBadMove)
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 2}, stateerr.ErrBadMove)
}

func TestARotationIsRolledBack(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	v := m.rotated("acme")
	m.now = v.ActiveAt // the version is now due, but has not been activated
	m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	if k := m.s.Key(testMount, "acme"); m.stateOf("acme", 2) != keystate.Destroyed || k.SignerNumber() != 1 || m.stateOf("acme", 1) != keystate.Active {
		t.Fatalf("%+v", k)
	}
	m.refused(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2}, stateerr.ErrNotPending)
	m.refused(&issuerstate.CancelRotation{Issuer: "acme"}, stateerr.ErrNotPending)
	if next := m.rotated("acme"); next.Number != 3 || next.ActiveAt != m.now+20*second {
		t.Fatalf("%+v", next)
	}
}

// A key version's removal time depends on the highest TTL, leeway and similar settings in force
// while the version was active. Lowering a setting never makes the removal earlier.
func TestVersionRemovalUsesHighWaterMarks(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	put := func(name string, ttl, nbf int64) {
		m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: name, MaxTTL: ttl, MaxNBF: nbf}})
	}
	put("long", 3600, 0)
	put("long", 1, 0)
	put("ahead", 5, 300)
	m.ok(&issuerstate.DeleteProfile{Issuer: "acme", Name: "ahead"})
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(60)), MaxAge: ptr(int64(100)), Lead: ptr(int64(200))})
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(0)), MaxAge: ptr(int64(1)), Lead: ptr(int64(2))})
	if got := m.s.Issuer("acme").Marks; got != (keystate.Marks{TTL: 3600, NotBefore: 300, Leeway: 60, MaxAge: 100}) {
		t.Fatalf("%+v", got)
	}
	m.rotated("acme")
	if got := m.s.Issuer("acme").Marks; got.TTL != 3600 {
		t.Fatal("the marks are lowered before the version they are of has retired")
	}
	m.after(200) // wait out the lead time, which is still based on the earlier, higher max-age
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	if got := m.s.Version(testMount, "acme", 1).RemoveAt - m.now; got != (4+3600+300+60+100)*second {
		t.Fatalf("removed after %d s", got/second)
	}
	if got := m.s.Issuer("acme").Marks; got != (keystate.Marks{TTL: 60, NotBefore: 3, Leeway: 0, MaxAge: 1}) {
		t.Fatalf("the marks of the new version: %+v", got)
	}
}

// After max-age is lowered, even repeatedly, a new version is not activated until every JWKS cached
// under an earlier max-age has expired.
func TestActivationWaitsOutEarlierMaxAge(t *testing.T) {
	t.Parallel()
	config := func(m *machine, maxAge int64) {
		m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: &maxAge, Lead: ptr(2 * maxAge)})
	}
	m := newMachine(t)
	m.rotIssuer("acme")
	config(m, 100)
	config(m, 90)
	m.after(99)
	config(m, 1) // lower the max-age to 1 s; a JWKS cached just before keeps the old max-age of 90 s
	kept := m.now + 90*second
	m.after(2) // 101 s have now passed since the max-age was 100 s, so every JWKS cached back then has expired
	if v := m.rotated("acme"); v.ActiveAt < kept {
		t.Fatalf("active %d s before the last cache is over", (kept-v.ActiveAt)/second)
	}
	m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	m.now = kept
	if v := m.rotated("acme"); v.ActiveAt != m.now+2*second {
		t.Fatalf("%d s of lead time", (v.ActiveAt-m.now)/second)
	}
}

// Raising the leeway postpones the removal of versions that are already retired.
func TestARaisedLeewayKeepsRetiredVersions(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	m.rotated("acme")
	m.after(20)
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	before := m.s.Version(testMount, "acme", 1).RemoveAt
	for range 2 { // raising the leeway to 60 s a second time must not postpone the removal again
		m.ok(&issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(60))})
		if got := m.s.Version(testMount, "acme", 1).RemoveAt - before; got != 55*second {
			t.Fatalf("%d s longer", got/second)
		}
		m.ok(&issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(0))})
	}
}

func TestCompromise(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	give := func(n uint32, next *keystate.KeyVersion) *issuerstate.CompromiseVersion {
		return &issuerstate.CompromiseVersion{Issuer: "acme", Number: n, Next: next}
	}
	m.refused(give(1, nil), stateerr.ErrNoNextVersion)
	bad := version("acme", 7)
	m.refused(give(1, &bad), stateerr.ErrVersionConflict)
	m.refused(give(9, nil), stateerr.ErrKeyMissing)
	m.refused(&issuerstate.CompromiseVersion{Issuer: "none", Number: 1}, stateerr.ErrIssuerMissing)

	next := version("acme", 2)
	m.ok(give(1, &next))
	if v := m.s.Version(testMount, "acme", 1); v.State != keystate.Compromised || v.Compromised != m.now || v.RemoveAt != m.now+(4+60+3+5+10)*second || v.Retired != 0 {
		t.Fatalf("%+v", v)
	}
	if m.stateOf("acme", 2) != keystate.Active || m.s.Key(testMount, "acme").SignerNumber() != 2 {
		t.Fatal("nobody took over")
	}
	m.refused(give(1, nil), stateerr.ErrBadMove)

	// If the signing version is compromised, a pending version takes over without waiting for its
	// lead time.
	m.rotated("acme")
	m.ok(give(2, nil))
	if m.stateOf("acme", 3) != keystate.Active || m.stateOf("acme", 2) != keystate.Compromised || m.s.PendingVersion(m.s.Issuer("acme")) != nil {
		t.Fatal("the pending version did not take over")
	}
	// Compromising a pending version leaves the active one in place.
	m.rotated("acme")
	m.ok(give(4, nil))
	if m.stateOf("acme", 3) != keystate.Active || m.stateOf("acme", 4) != keystate.Compromised || m.s.Key(testMount, "acme").SignerNumber() != 3 {
		t.Fatal("compromising a pending version changed the signer")
	}
	// Compromising a retired version does not change its removal time, because it signed nothing
	// after it retired.
	v := m.rotated("acme")
	m.now = v.ActiveAt
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 5})
	end := m.s.Version(testMount, "acme", 3).RemoveAt
	m.after(1)
	m.ok(give(3, nil))
	if got := m.s.Version(testMount, "acme", 3).RemoveAt; got != end {
		t.Fatalf("its end moved by %d", got-end)
	}
	// Compromising the signing version replaces it even if it is suspended.
	m.ok(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 5, State: keystate.Suspended})
	m.refused(give(5, nil), stateerr.ErrNoNextVersion)
	six := version("acme", 6)
	m.ok(give(5, &six))
	if m.stateOf("acme", 6) != keystate.Active {
		t.Fatal("nobody took over from a suspended version")
	}
	for n := uint32(1); n <= 5; n++ {
		if wire.IsPublished(string(m.s.Version(testMount, "acme", n).State), int(n), 0) {
			t.Errorf("version %d is in the JWKS", n)
		}
	}
}

// Rotation stops while an issuer is deleted and resumes when it is undeleted.
func TestADeletedIssuerDoesNotRotate(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true), Period: ptr(int64(100))})
	v := m.rotated("acme")
	m.ok(&issuerstate.DeleteIssuer{Name: "acme", Grace: 1000 * second})
	m.now = v.ActiveAt
	m.s.EachDue(func(d Due) { t.Errorf("due: %+v", d) })
	for _, c := range []Command{
		&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 3)}, &issuerstate.ActivateIssuer{Issuer: "acme", Number: 2}, &issuerstate.CancelRotation{Issuer: "acme"},
		&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1}, &issuerstate.CompromiseVersion{Issuer: "acme", Number: 1},
	} {
		m.refused(c, stateerr.ErrIssuerDeleted)
	}
	m.ok(&issuerstate.UndeleteIssuer{Name: "acme"})
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
}

func TestRotationSchedule(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	next := func() (d Due) {
		t.Helper()
		m.s.EachDue(func(one Due) {
			if d.Step == "" || one.At < d.At {
				d = one
			}
		})
		return d
	}
	if d := next(); d.Step != "" {
		t.Fatalf("%+v", d)
	}
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", Period: ptr(int64(100))})
	created := m.s.Version(testMount, "acme", 1).Created
	if d := next(); d.Step != StepRotate || d.At != created+80*second || d.Number != 1 {
		t.Fatalf("%+v", d)
	}
	m.now = created + 80*second
	m.rotated("acme")
	if d := next(); d.Step != StepActivate || d.At != created+100*second || d.Number != 2 || d.Since != m.s.Version(testMount, "acme", 2).Created || d.Lasts != m.s.Issuer("acme").MaxAge*second {
		t.Fatalf("%+v", d)
	}
	// Cancelling a rotation restarts the automatic rotation period.
	m.after(5)
	m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	if d := next(); d.Step != StepRotate || d.At != m.now+80*second {
		t.Fatalf("%+v", d)
	}
	v := m.rotated("acme")
	m.now = v.ActiveAt
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: v.Number})
	seen := map[Step]int64{}
	m.s.EachDue(func(d Due) {
		if seen[d.Step] = d.At - m.now; d.Step == StepUnpublish && (d.Since != m.now || d.Lasts != 78*second) {
			t.Errorf("%+v", d)
		}
	})
	if seen[StepUnpublish] != 82*second || seen[StepRotate] != 80*second || len(seen) != 2 {
		t.Fatalf("%v", seen)
	}
}

func TestServedMaxAgeEndsWithTheActivation(t *testing.T) {
	t.Parallel()
	i := &issuerstate.Issuer{MaxAge: 10}
	p := &keystate.KeyVersion{ActiveAt: 100 * second}
	for _, c := range []struct{ now, want int64 }{
		{0, 10}, {90 * second, 10}, {90*second + 1, 9}, {98 * second, 2}, {99 * second, 1}, {99*second + 1, 0}, {100*second - 1, 0}, {100 * second, 10}, {500 * second, 10},
	} {
		if got := i.ServedMaxAge(p, c.now); got != c.want {
			t.Errorf("%d ns before: %d, want %d", p.ActiveAt-c.now, got, c.want)
		}
	}
	if i.ServedMaxAge(nil, 0) != 10 {
		t.Error("without a rotation")
	}
}

// Extreme settings do not overflow the schedule.
func TestScheduleDoesNotOverflow(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.now = 1_900_000_000 * second
	m.rotIssuer("acme")
	huge := int64(1) << 62
	m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: "acme", Name: "huge", MaxTTL: huge, MaxNBF: huge}})
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(huge / 2), Lead: ptr(huge), Leeway: ptr(huge), Period: ptr(huge)})
	v := m.rotated("acme")
	if v.ActiveAt <= m.now {
		t.Fatal("active at once")
	}
	m.now = v.ActiveAt
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	if got := m.s.Version(testMount, "acme", 1).RemoveAt; got <= m.now {
		t.Fatalf("removed at once: %d", got)
	}
	if at, active := m.s.NextRotation(m.s.Issuer("acme")); at < m.now || active < at {
		t.Fatalf("%d, %d", at, active)
	}
}

// Repeatedly starting and cancelling rotations leaves a bounded number of records and keeps the
// live versions.
func TestDestroyedVersionRecordsAreBounded(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	for range 3 * issuerstate.KeepDestroyed {
		m.rotated("acme")
		m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	}
	count := 0
	m.s.EachVersion(m.s.Key(testMount, "acme"), func(*keystate.KeyVersion) { count++ })
	if count > issuerstate.KeepDestroyed || m.stateOf("acme", 1) != keystate.Active {
		t.Fatalf("%d records, version 1 is %s", count, m.stateOf("acme", 1))
	}
	v := m.rotated("acme")
	m.now = v.ActiveAt
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: v.Number})
	m.now = m.s.Version(testMount, "acme", 1).RemoveAt
	m.ok(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1})
	if k := m.s.Key(testMount, "acme"); k.MinAvailable < k.Latest-issuerstate.KeepDestroyed-1 || k.MinDecryption < k.MinAvailable {
		t.Fatalf("%+v", k)
	}
}

// Raising the max-age does not delay the activation of a pending version, because every JWKS served
// with the new max-age already contains that version.
func TestRaisedMaxAgeDoesNotDelayActivation(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme") // this issuer has a max-age of 10 s and a lead time of 20 s
	v := m.rotated("acme")
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", MaxAge: ptr(int64(3600)), Lead: ptr(int64(7200))})
	m.s.EachDue(func(d Due) {
		if d.Step == StepActivate && (d.Lasts < 10*second || v.Created+d.Lasts > v.ActiveAt-10*second) {
			t.Errorf("an old JWKS is good for %d s, and was for 10", d.Lasts/second)
		}
	})
}
