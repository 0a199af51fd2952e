package state

import (
	"errors"
	"fmt"
	"regexp"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// rotIssuer creates an issuer with a max-age of 10 s, a lead time of 20 s and a leeway of 5 s. It
// adds a profile with a TTL of 60 s and an nbf offset of 3 s.
func (m *machine) rotIssuer(name string) {
	m.ok(&issuerstate.CreateIssuer{
		Issuer:  issuerstate.Issuer{Name: name, UUID: "u-" + name, Mount: testMount, URL: "https://" + name + ".example", Alg: "ES256", MaxAge: 10, Lead: 20, Leeway: 5},
		Key:     keystate.Key{Mount: testMount, Name: name, Type: keystate.ECDSAP256, Issuer: name},
		Version: version(name, m.s.FirstVersion(testMount, name)),
	})
	m.ok(&issuerstate.PutProfile{Profile: issuerstate.Profile{Issuer: name, Name: "access", Definition: []byte("{}"), MaxTTL: 60, MaxNBF: 3}})
}

func (m *machine) rotated(name string) *keystate.KeyVersion {
	m.t.Helper()
	m.ok(&issuerstate.RotateIssuer{Issuer: name, Version: version(name, m.s.Key(testMount, name).Latest+1)})
	return m.s.Version(testMount, name, m.s.Key(testMount, name).Latest)
}

func (m *machine) stateOf(name string, number uint32) keystate.VersionState {
	v := m.s.Version(testMount, name, number)
	if v == nil {
		return "(none)"
	}
	return v.State
}

// inState creates an issuer or transit key with a version in state s and returns that version's
// number.
func (m *machine) inState(name string, issuer bool, s keystate.VersionState) (number uint32) {
	set := func(n uint32, to keystate.VersionState) {
		c := &SetVersionState{Mount: testMount, Name: name, Number: n, State: to}
		if issuer {
			c.Issuer = name
		}
		m.ok(c)
	}
	if issuer {
		m.rotIssuer(name)
		switch s {
		case keystate.Pending:
			return m.rotated(name).Number
		case keystate.Suspended:
			set(1, s)
		case keystate.Retired:
			m.rotated(name)
			m.after(20)
			m.ok(&issuerstate.ActivateIssuer{Issuer: name, Number: 2})
		case keystate.Compromised, keystate.Destroyed:
			next := version(name, 2)
			m.ok(&issuerstate.CompromiseVersion{Issuer: name, Number: 1, Next: &next})
			if s == keystate.Destroyed {
				set(1, s)
			}
		}
		return 1
	}
	m.ok(createKey(name, 1))
	switch s {
	case keystate.Pending:
		m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, Lead: ptr(int64(20))})
		m.ok(&keystate.RotateKey{Version: version(name, 2)})
		return 2
	case keystate.Active:
	case keystate.Destroyed:
		set(1, keystate.Retired)
		set(1, s)
	default:
		set(1, s)
	}
	return 1
}

// legal lists the transitions an operator may make, keyed by whether the key belongs to an issuer.
var legal = map[bool]map[keystate.VersionState][]keystate.VersionState{
	false: {
		keystate.Pending:     {keystate.Compromised, keystate.Destroyed},
		keystate.Active:      {keystate.Suspended, keystate.Retired, keystate.Compromised},
		keystate.Suspended:   {keystate.Active, keystate.Retired, keystate.Compromised},
		keystate.Retired:     {keystate.Suspended, keystate.Compromised, keystate.Destroyed},
		keystate.Compromised: {keystate.Destroyed},
	},
	true: {
		keystate.Active:      {keystate.Suspended},
		keystate.Suspended:   {keystate.Active},
		keystate.Retired:     {keystate.Suspended, keystate.Destroyed},
		keystate.Compromised: {keystate.Destroyed},
	},
}

// The test tries all 6 × 6 state transitions, for transit and issuer keys. A legal transition
// succeeds and records its time. An illegal one is refused with a reason and has no effect.
func TestEveryVersionTransition(t *testing.T) {
	t.Parallel()
	for _, issuer := range []bool{false, true} {
		for _, from := range keystate.VersionStates() {
			for _, to := range keystate.VersionStates() {
				t.Run(fmt.Sprintf("issuer=%t/%s/%s", issuer, from, to), func(t *testing.T) {
					m := newMachine(t)
					number := m.inState("web", issuer, from)
					if got := m.stateOf("web", number); got != from {
						t.Fatalf("made %s", got)
					}
					c := &SetVersionState{Mount: testMount, Name: "web", Number: number, State: to}
					if issuer {
						c.Issuer = "web"
					}
					may := false
					for _, l := range legal[issuer][from] {
						may = may || l == to
					}
					if !may {
						m.refused(c, stateerr.ErrBadMove)
						_, err := m.do(c)
						want := fmt.Sprintf(`^can't \w+ version %d of "web".* because \w.*\w$`, number)
						if !regexp.MustCompile(want).MatchString(err.Error()) {
							t.Errorf("without a reason: %v", err)
						}
						return
					}
					m.after(1)
					m.ok(c)
					v := m.s.Version(testMount, "web", number)
					if v.State != to || (len(v.Sealed) == 0) != (to == keystate.Destroyed) {
						t.Errorf("now %s with %d sealed bytes", v.State, len(v.Sealed))
					}
					at := map[keystate.VersionState]int64{keystate.Active: 0, keystate.Suspended: v.Suspended, keystate.Retired: v.Retired, keystate.Compromised: v.Compromised, keystate.Destroyed: v.Destroyed}[to]
					if to != keystate.Active && at != m.now || to != keystate.Suspended && v.Suspended != 0 {
						t.Errorf("times %+v at %d", v, m.now)
					}
				})
			}
		}
	}
}

func TestInvalidVersionTransitions(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.rotIssuer("acme")
	m.refused(&SetVersionState{Mount: testMount, Name: "none", Number: 1, State: keystate.Suspended}, stateerr.ErrKeyMissing)
	m.refused(&SetVersionState{Mount: testMount, Name: "web", Number: 2, State: keystate.Suspended}, stateerr.ErrKeyMissing)
	m.refused(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: "resting"}, stateerr.ErrBadMove)
	m.refused(&SetVersionState{Mount: testMount, Name: "acme", Number: 1, State: keystate.Suspended}, stateerr.ErrKeyBound)
	m.refused(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 2, State: keystate.Suspended}, stateerr.ErrKeyMissing)
	m.refused(&SetVersionState{Mount: testMount, Name: "none", Issuer: "none", Number: 1, State: keystate.Suspended}, stateerr.ErrIssuerMissing)
	m.refused(&keystate.ActivateVersion{Mount: testMount, Name: "acme", Number: 1}, stateerr.ErrKeyBound)
	m.refused(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 1}, stateerr.ErrNotPending)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)})
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web", Grace: 100})
	m.refused(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Suspended}, stateerr.ErrKeyDeleted)
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", DeletionAllowed: ptr(true)})
	m.ok(&issuerstate.DeleteIssuer{Name: "acme", Grace: 100})
	m.refused(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 1, State: keystate.Suspended}, stateerr.ErrIssuerDeleted)
}

// If a suspended version is replaced by a rotation, it can be re-enabled only as retired, and never
// signs again.
func TestSupersededSuspendedVersionReenablesAsRetired(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.rotIssuer("acme")
	set := func(n uint32, to keystate.VersionState) *SetVersionState {
		return &SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: n, State: to}
	}
	v := m.rotated("acme")
	m.ok(set(1, keystate.Suspended))
	m.now = v.ActiveAt
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	if got := m.s.Version(testMount, "acme", 1); got.State != keystate.Suspended || got.Retired != m.now || got.RemoveAt == 0 {
		t.Fatalf("%+v", got)
	}
	m.refused(set(1, keystate.Active), stateerr.ErrBadMove)
	// A suspended version is not removed even when its RemoveAt time comes, since the operator may
	// re-enable it.
	m.now = m.s.Version(testMount, "acme", 1).RemoveAt
	m.refused(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1}, stateerr.ErrBadMove)
	m.s.EachDue(func(d Due) { t.Errorf("due: %+v", d) })
	m.ok(set(1, keystate.Retired))
	m.ok(&issuerstate.UnpublishVersion{Issuer: "acme", Number: 1})
}

// With a lead time, the old version signs until the new one is activated. A pending version that is
// cancelled never becomes the signer.
func TestATransitKeyWithALeadTime(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(20))})
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	k := m.s.Key(testMount, "web")
	if v := m.s.Version(testMount, "web", 2); v.State != keystate.Pending || v.ActiveAt != m.now+20*second || k.Latest != 2 || k.SignerNumber() != 1 {
		t.Fatalf("%+v of %+v", v, k)
	}
	m.refused(&keystate.RotateKey{Version: version("web", 3)}, stateerr.ErrRotationPending)
	m.refused(&keystate.ConfigKey{Mount: testMount, Name: "web", MinEncryption: ptr(uint32(2))}, stateerr.ErrBadMinimum)
	m.refused(&keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(2))}, stateerr.ErrBadMinimum)
	m.now += 20*second - 1
	m.refused(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2}, stateerr.ErrTooEarly)
	m.now++
	m.refused(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 1}, stateerr.ErrNotPending)
	m.ok(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2})
	if k = m.s.Key(testMount, "web"); k.SignerNumber() != 2 || m.stateOf("web", 1) != keystate.Active {
		t.Fatalf("%+v, version 1 %s", k, m.stateOf("web", 1))
	}
	m.ok(&keystate.RotateKey{Version: version("web", 3)})
	m.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 3, State: keystate.Destroyed})
	m.after(100)
	m.refused(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 3}, stateerr.ErrNotPending)
	if k = m.s.Key(testMount, "web"); k.SignerNumber() != 2 || k.Latest != 3 {
		t.Fatalf("%+v", k)
	}
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(0))})
	m.ok(&keystate.RotateKey{Version: version("web", 4)})
	if k = m.s.Key(testMount, "web"); k.SignerNumber() != 4 || m.stateOf("web", 4) != keystate.Active {
		t.Fatalf("%+v", k)
	}
}

// A destroyed version's key is absent from snapshots, and no command restores it.
func TestADestroyedVersionIsInNoSnapshot(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	c := createKey("web", 1)
	c.Version.Sealed = []byte("these sealed bytes must go")
	m.ok(c)
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Compromised})
	if !snapshotHolds(t, m.s, c.Version.Sealed) {
		t.Fatal("a compromised version is erased before anybody said so")
	}
	m.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Destroyed})
	if snapshotHolds(t, m.s, c.Version.Sealed) {
		t.Fatal("a destroyed version is in the snapshot")
	}
	for _, to := range keystate.VersionStates() {
		if _, err := m.do(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: to}); !errors.Is(err, stateerr.ErrBadMove) {
			t.Errorf("destroyed → %s: %v", to, err)
		}
	}
	again := version("web", 1)
	m.refused(&keystate.RotateKey{Version: again}, stateerr.ErrVersionConflict)
}
