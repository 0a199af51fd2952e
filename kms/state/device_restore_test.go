package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// deviceMove returns three states of the transit key k and the issuer acme: with a software version and a rotation
// period, with a pending device version, and after that version's activation.
func deviceMove(t *testing.T) (before, pending *State, moved *machine) {
	m := raised(t)
	setPeriods := func(seconds int64) {
		m.ok(&keystate.ConfigKey{Mount: testMount, Name: "k", AutoRotate: &seconds, Lead: ptr(int64(20))})
		m.ok(&issuerstate.ConfigIssuer{Name: "acme", Period: &seconds})
	}
	m.ok(createKey("k", 1))
	m.ok(createIssuer("acme", 1))
	setPeriods(3600)
	before = m.s

	setPeriods(0)
	m.ok(rotateKeyTo(inDevice("k", 2, "a")))
	m.ok(rotateIssuerTo(inDevice("acme", 2, "b")))
	pending = m.s

	m.after(20)
	m.ok(&keystate.ActivateVersion{Mount: testMount, Name: "k", Number: 2})
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	return before, pending, m
}

// wantMoved checks that the keys of deviceMove can't go back to software.
func (m *machine) wantMoved() {
	m.t.Helper()
	m.wantDefaultVersion("k", 2)
	m.wantDefaultVersion("acme", 2)
	m.refused(rotateKeyTo(version("k", 3)), stateerr.ErrKeyOnDevice)
	m.refused(rotateIssuerTo(version("acme", 3)), stateerr.ErrKeyOnDevice)
	checkDeviceRules(m.t, m.s)
}

func TestDeviceMoveSurvivesAnOlderBackup(t *testing.T) {
	t.Parallel()
	before, pending, moved := deviceMove(t)
	moved.ok(setRule(1))

	for _, backup := range []*State{before, pending} {
		moved.merge(backup)
		moved.wantMoved()

		m := rebuilt(t, backup, moved.s)
		m.merge(backup)
		m.wantMoved()
		m.want("k", "[1:waiting-active 2:lost]")
		m.want("acme", "[1:waiting-retired 2:lost]")

		restored := *m
		restored.merge(moved.s)
		restored.wantMoved()
		restored.want("acme", "[1:waiting-retired 2:waiting-active]")

		m.ok(rotateKeyTo(inDevice("k", 2, "a")))
		m.ok(rotateIssuerTo(inDevice("acme", 2, "b")))
		m.merge(moved.s)
		m.wantMoved()
		m.want("k", "[1:waiting-active 2:active]")
		m.want("acme", "[1:waiting-retired 2:active]")
	}
}

func TestDeviceMoveReturnsWithALaterBackup(t *testing.T) {
	t.Parallel()
	before, _, moved := deviceMove(t)
	m := rebuilt(t, before, nil)
	m.ok(&EnableRestored{Mount: testMount, Name: "k"})
	m.ok(&EnableRestored{Mount: testMount, Name: "acme"})

	m.merge(moved.s)
	m.wantMoved()
	m.want("acme", "[1:retired 2:waiting-active]")
}

func TestDeviceVersionThatWasPendingInADisaster(t *testing.T) {
	t.Parallel()
	_, pending, _ := deviceMove(t)
	m := rebuilt(t, pending, nil)
	m.ok(rotateKeyTo(inDevice("k", 2, "a")))
	m.ok(rotateIssuerTo(inDevice("acme", 2, "b")))
	m.want("k", "[1:waiting-active 2:pending]")
	m.want("acme", "[1:waiting-active 2:pending]")

	due := *pending
	due.Time += minute
	rebuilt(t, &due, nil).wantMoved()
}

func TestDeviceReadoptionOfALostKey(t *testing.T) {
	t.Parallel()
	old := raised(t)
	empty := old.s
	old.ok(keyFrom(inDevice("k", 1, "a")))
	old.ok(rotateKeyTo(inDevice("k", 2, "b")))
	old.ok(rotateKeyTo(inDevice("k", 3, "c")))
	old.ok(putInState("k", 1, keystate.Compromised))
	old.ok(putInState("k", 2, keystate.Retired))
	old.ok(setRule(1))
	m := rebuilt(t, empty, rebuilt(t, empty, old.s).s)

	otherKID := inDevice("k", 3, "c")
	otherKID.KID = "other"
	otherKey := inDevice("k", 3, "other")
	otherKey.KID = "c"
	m.refused(keyFrom(otherKID), stateerr.ErrKeyClaimed)
	m.refused(keyFrom(otherKey), stateerr.ErrKeyHasRule)
	m.refused(keyFrom(inDevice("k", 4, "c")), stateerr.ErrKeyClaimed)
	m.refused(keyFrom(inDevice("k", 1, "a")), stateerr.ErrKeyCompromised)
	m.refused(keyFrom(inSoftware("k", 3, "c")), stateerr.ErrLostDeviceKey)
	m.refused(createKey("k", 4), stateerr.ErrLostDeviceKey)

	m.ok(keyFrom(inDevice("k", m.s.LostAdoption(testMount, "k", []byte("c")).Number, "c")))
	m.ok(rotateKeyTo(inDevice("k", 2, "b")))
	m.want("k", "[1:destroyed 2:retired 3:active]")
	m.wantDefaultVersion("k", 3)
	if m.s.Approvals.Rule(testMount, "k") == nil {
		t.Error("the key has lost its approval rule")
	}
}

func TestDeviceReadoptionKeepsTheKindOfOwner(t *testing.T) {
	t.Parallel()
	old := raised(t)
	empty := old.s
	old.ok(keyFrom(inDevice("k", 1, "a")))
	old.ok(issuerFrom(inDevice("acme", 1, "b")))
	old.moveIssuer(inDevice("acme", 2, "c"))
	m := rebuilt(t, empty, old.s)

	outbound := issuerFrom(inDevice("acme", 2, "c"))
	outbound.Issuer.Outbound = true
	m.refused(outbound, stateerr.ErrKeyOfOtherKind)
	m.refused(keyFrom(inDevice("acme", 2, "c")), stateerr.ErrKeyBound)
	m.refused(issuerFrom(inDevice("k", 1, "a")), stateerr.ErrKeyClaimed)

	m.ok(issuerFrom(inDevice("acme", 1, "b")))
	otherType := inDevice("acme", 2, "c")
	otherType.Type = keystate.RSA2048
	m.refused(rotateIssuerTo(otherType), stateerr.ErrVersionConflict)
	m.ok(rotateIssuerTo(inDevice("acme", 2, "c")))
	m.want("acme", "[1:retired 2:active]")
	m.wantDefaultVersion("acme", 2)
}

func TestDeviceKeyGetsNoSecondOwnerFromABackup(t *testing.T) {
	t.Parallel()
	type origin = func(string, uint32, string) keystate.KeyVersion
	for name, test := range map[string]struct{ inBackup, inCluster origin }{
		"adopted in both":         {inDevice, inDevice},
		"imported in the backup":  {inSoftware, inDevice},
		"imported in the cluster": {inDevice, inSoftware},
	} {
		t.Run(name, func(t *testing.T) {
			old := raised(t)
			old.ok(keyFrom(inSoftware("shared", 1, "first")))
			m := rebuilt(t, old.s, nil)
			old.ok(keyFrom(test.inBackup("whole", 1, "a")))
			old.ok(rotateKeyTo(test.inBackup("shared", 2, "b")))
			m.ok(keyFrom(test.inCluster("owner", 1, "a")))
			m.ok(rotateKeyTo(test.inCluster("owner", 2, "b")))

			m.merge(old.s)
			m.want("whole", "none")
			m.want("shared", "[1:waiting-active]")

			rebuilt(t, m.s, m.s).want("owner", "[1:waiting-active 2:waiting-active]")
			if m.s.Key(testMount, "owner").OnDevice() {
				rebuilt(t, old.s, m.s).want("whole", "[1:destroyed]")
			}
		})
	}
}

func TestDeviceMoveInTombstonesNamesAVersion(t *testing.T) {
	t.Parallel()
	_, _, m := deviceMove(t)
	set := m.s.Tombstones()
	set.Keys[0].DeviceSince = 3
	if err := set.Each(tombstone.NewSet().Add); !errors.Is(err, tombstone.ErrInvalid) {
		t.Errorf("got %v, want ErrInvalid", err)
	}
}

func TestDeviceMoveOfAnOutboundIssuer(t *testing.T) {
	t.Parallel()
	old := raised(t)
	old.ok(createOutbound("app", "partner"))
	before := old.s
	old.moveIssuer(inDevice("app", 2, "a"))

	m := rebuilt(t, before, old.s)
	m.merge(before)
	m.wantDefaultVersion("app", 2)
	m.ok(rotateIssuerTo(inDevice("app", 2, "a")))

	// The partner has to know a key before it signs, even after a compromise.
	m.ok(&issuerstate.CompromiseVersion{Issuer: "app", Number: 2})
	m.ok(rotateIssuerTo(inDevice("app", 3, "b")))
	m.want("app", "[1:waiting-active 2:compromised 3:pending]")

	// An operator can go back to the software version, but can't add one.
	moved := old.s
	old.after(1)
	old.ok(&issuerstate.ActivateIssuer{Issuer: "app", Number: 1})
	old.merge(moved)
	old.wantDefaultVersion("app", 1)
	old.refused(rotateIssuerTo(version("app", 3)), stateerr.ErrKeyOnDevice)
}
