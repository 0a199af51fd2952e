package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Version 2 is pending in the backup, and the recovery takes place before its lead time is over.
func TestRecoveryKeepsAVersionThatWasActivatedEarly(t *testing.T) {
	t.Parallel()
	activate := &keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2, Early: true}
	rotate := &keystate.RotateKey{Version: version("web", 3)}
	set := func(number uint32, to keystate.VersionState) Command {
		replace := to == keystate.Compromised
		return &SetVersionState{Mount: testMount, Name: "web", Number: number, State: to, Replace: replace}
	}

	for _, tc := range []struct {
		name  string
		since []Command
		want  keystate.VersionState
	}{
		{"still pending", nil, keystate.Suspended},
		{"activated", []Command{activate}, keystate.Suspended},
		{"canceled", []Command{set(2, keystate.Destroyed), rotate}, keystate.Destroyed},
		{"compromised", []Command{activate, rotate, set(2, keystate.Compromised)}, keystate.Compromised},
		{"rotated again", []Command{activate, rotate}, keystate.Suspended},
		{"retired", []Command{activate, set(2, keystate.Retired)}, keystate.Suspended},
		{"replaced a compromised version", []Command{set(1, keystate.Compromised)}, keystate.Suspended},
	} {
		m := raised(t)
		m.createWithPendingVersion("web")
		backup := backupOf(t, m.s)
		for _, command := range tc.since {
			m.ok(command)
		}

		restored, _ := disasterRestore(t, backup, m.s)
		if got := restored.Version(testMount, "web", 2).State; got != tc.want {
			t.Errorf("%s: the version is %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestRecoveryWithoutTombstonesRetiresAPendingVersion(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.createWithPendingVersion("web")

	r := rebuilt(t, m.s, nil)
	r.ok(&EnableRestored{Mount: testMount, Name: "web"})

	r.wantSigner("web", "[active retired] 1")
	if len(r.s.Version(testMount, "web", 2).Sealed) == 0 {
		t.Error("the version has lost its private key")
	}
}

func TestALaterBackupOfTheLostClusterKeepsAPendingVersion(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]string{
		feature.MergedEarlyActivations:     "[active retired] 1",
		feature.MergedEarlyActivations - 1: "[active destroyed] 1", // as old logs replay
	} {
		m := AtLevel(t, level)
		r := rebuilt(t, m.s, nil)
		m.createWithPendingVersion("web")

		r.merge(m.s)
		r.ok(&EnableRestored{Mount: testMount, Name: "web"})

		r.wantSigner("web", want)
	}
}

func TestAPendingCopyOfACompromisedKeyDoesNotReturn(t *testing.T) {
	t.Parallel()
	m := raised(t)
	merged := rebuilt(t, m.s, nil)
	create := keyFrom(inSoftware("web", 1, "safe"))
	create.Key.Lead = 3600
	m.ok(create)
	m.ok(rotateKeyTo(inSoftware("web", 2, "leaked")))
	m.ok(keyFrom(inSoftware("other", 1, "leaked")))
	m.ok(putInState("other", 1, keystate.Compromised))

	rebuilt(t, m.s, nil).wantSigner("web", "[suspended destroyed] 1")

	merged.merge(m.s)
	merged.wantSigner("web", "[suspended destroyed] 1")
}

// Version 2 is pending in the backup of the recovery, and a later backup shows what became of it.
func TestALaterBackupSettlesAnAssumedActivation(t *testing.T) {
	t.Parallel()
	const level = feature.MergedEarlyActivations
	activate := &keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2}
	activateIssuer := &issuerstate.ActivateIssuer{Issuer: "acme", Number: 2}
	cancel := setState("web", 2, keystate.Destroyed)
	cancelIssuer := &issuerstate.CancelRotation{Issuer: "acme", Number: 2}

	for _, tc := range []struct {
		name, key string
		level     uint64
		since     Command
		want      string
	}{
		{"activated", "web", level, activate, "[active retired] 1"},
		{"activated for an issuer", "acme", level, activateIssuer, "[active retired] 1"},
		{"activated, in an old log", "web", level - 1, activate, "[active retired] 2"},
		{"canceled", "web", level, cancel, "[active destroyed] 1"},
		{"canceled for an issuer", "acme", level, cancelIssuer, "[active destroyed] 1"},
		{"canceled, in an old log", "web", level - 1, cancel, "[active retired] 1"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			m := AtLevel(t, tc.level)
			m.createWithPendingVersion("web")
			m.ok(createIssuer("acme", 1))
			m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
			withinLeadTime := m.s
			m.after(3600)
			m.ok(createKey("other", 1))
			afterLeadTime := m.s
			m.ok(tc.since)

			for _, backup := range []*State{withinLeadTime, afterLeadTime} {
				r := rebuilt(t, backup, nil)
				r.merge(m.s)
				r.ok(&EnableRestored{Mount: testMount, Name: tc.key})
				r.wantSigner(tc.key, tc.want)
			}
		})
	}
}

func (m *machine) createWithPendingVersion(name string) {
	m.t.Helper()
	create := createKey(name, 1)
	create.Key.Lead = 3600
	m.ok(create)
	m.ok(&keystate.RotateKey{Version: version(name, 2)})
}
