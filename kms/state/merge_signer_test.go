package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// If the cluster lost the write that activated a key version, merging a backup activates the
// version again. This holds for both issuers and transit keys.
func TestMergeReappliesLostActivation(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	m.ok(createIssuer("acme", 1))
	m.ok(createKey("web", 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(20))})
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	lost := *m
	lost.now += 30e9
	lost.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	lost.ok(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2})
	backup := backupOf(t, lost.s)
	s, _ := Merge(m.s, backup, hash("root"))
	for name, want := range map[string]string{"acme": "[retired active] 2", "web": "[active active] 2"} {
		if got := fmt.Sprint(states(s, name), s.Key(testMount, name).SignerNumber()); got != want {
			t.Errorf("%s is %s, not %s", name, got, want)
		}
	}
	// If the cluster cancelled the rotation, the previous version keeps signing.
	m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	s, _ = Merge(m.s, backup, hash("root"))
	if got := fmt.Sprint(states(s, "acme"), s.Key(testMount, "acme").SignerNumber()); got != "[active destroyed] 1" {
		t.Errorf("after a rotation that was taken back: %s", got)
	}
	m.now++
	next := &machine{t: t, s: s, index: s.Index, seq: m.seq, now: m.now}
	next.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 3)})
}

// A cluster is rebuilt by a disaster-recovery restore and its keys are re-enabled. Merging a newer
// backup of the lost cluster must not disable those keys again. Only the versions that the merge
// adds are suspended until EnableRestored.
func TestMergeKeepsReenabledKeysEnabled(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	m.ok(createKey("web", 1))
	m.ok(createIssuer("acme", 1))
	first := m.s
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.ok(createKey("new", 1))
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
	m.now += 30e9
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	waiting, _ := disasterRestore(t, m.s, nil)
	for desc, later := range map[string]*State{"in use": m.s, "waiting": waiting} {
		s, _ := disasterRestore(t, first, nil)
		s.Index, s.DisasterRecovery.At = later.Index+indexStep, later.Index+indexStep
		next := &machine{t: t, s: s, index: s.Index, now: s.Time}
		next.ok(&EnableRestored{Mount: testMount, Name: "web"})
		next.ok(&EnableRestored{Mount: testMount, Name: "acme"})
		next.s, _ = Merge(next.s, backupOf(t, later), hash("new-root"))
		for _, name := range []string{"web", "acme"} {
			k := next.s.Key(testMount, name)
			if got := fmt.Sprint(states(next.s, name), k.SignerNumber()); got != "[active suspended] 1" {
				t.Errorf("%s, from a backup of versions %s: %s", name, desc, got)
			}
		}
		for name, want := range map[string]string{"web": "[active active]", "acme": "[active retired]", "new": "[active]"} {
			next.ok(&EnableRestored{Mount: testMount, Name: name})
			if got := fmt.Sprint(states(next.s, name)); got != want {
				t.Errorf("%s, enabled: %s, not %s", name, got, want)
			}
		}
		next.now += 1e9
		next.ok(&keystate.RotateKey{Version: version("web", 3)})
		next.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 3)})
	}
}
