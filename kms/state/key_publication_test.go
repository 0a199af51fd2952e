package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func moveWebVersion(to keystate.VersionState) *SetVersionState {
	return &SetVersionState{Mount: testMount, Name: "web", Number: 1, State: to}
}

// withDestroyedVersion returns a machine at the given level in which version 1 of the key "web" is destroyed.
func withDestroyedVersion(t *testing.T, level uint64) *machine {
	m := newMachine(t)
	m.ok(&SetClusterLevel{Level: level, Version: m.s.Membership.Version + 1})
	m.ok(importPublicKey(""))
	m.ok(moveWebVersion(keystate.Retired))
	m.ok(moveWebVersion(keystate.Destroyed))
	return m
}

// Old logs may contain the command, and must replay with the same rejection (invariant 10).
func TestLeakOfADestroyedVersionNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	m := withDestroyedVersion(t, feature.DestroyedVersionLeaks-1)
	m.refused(moveWebVersion(keystate.Compromised), stateerr.ErrBadMove)

	m.raise()
	m.ok(moveWebVersion(keystate.Compromised))
	m.refused(moveWebVersion(keystate.Compromised), stateerr.ErrBadMove)
}

func TestRestoreKeepsTheLeakOfADestroyedVersion(t *testing.T) {
	t.Parallel()
	m := withDestroyedVersion(t, Level)
	before := m.s
	m.ok(moveWebVersion(keystate.Compromised))

	for name, test := range map[string]struct{ cluster, backup *State }{
		"only in the cluster": {m.s, before},
		"only in the backup":  {before, m.s},
	} {
		merged, _ := Merge(test.cluster, backupOf(t, test.backup), hash("root"))
		v := merged.Version(testMount, "web", 1)
		if v.State != keystate.Destroyed {
			t.Errorf("%s: the version is %s, want destroyed", name, v.State)
		}
		if v.Compromised == 0 {
			t.Errorf("%s: the version isn't marked as compromised", name)
		}
	}
}

func TestRestoreLeavesPublicJWKSAsItIs(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	m.ok(createKey("web", 1))
	private := m.s
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", PublicJWKS: ptr(true)})
	public := m.s

	merged, _ := Merge(private, backupOf(t, public), hash("root"))
	if merged.Key(testMount, "web").PublicJWKS {
		t.Error("a restore published the JWKS")
	}

	merged, _ = Merge(public, backupOf(t, private), hash("root"))
	if !merged.Key(testMount, "web").PublicJWKS {
		t.Error("a restore withdrew the JWKS")
	}
}

func TestOnlyPublishingAJWKSNeedsItsFeatureLevel(t *testing.T) {
	t.Parallel()
	for on, want := range map[bool]uint64{true: feature.PublicJWKS, false: feature.PublicJWKS - 1} {
		cmd := &keystate.ConfigKey{Mount: testMount, Name: "web", PublicJWKS: &on, LatestIsSigning: ptr(false)}
		if got := LevelOf(At(cmd, feature.PublicJWKS-1)); got != want {
			t.Errorf("public_jwks=%v needs level %d, want %d", on, got, want)
		}
	}
}
