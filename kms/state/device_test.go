package state

import (
	"errors"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// inSoftware returns an imported version. The argument key serves as both its public key and its kid.
func inSoftware(name string, number uint32, key string) keystate.KeyVersion {
	v := version(name, number)
	v.Imported = true
	v.Public = []byte(key)
	v.KID = key
	return v
}

func inDevice(name string, number uint32, key string) keystate.KeyVersion {
	v := inSoftware(name, number, key)
	v.Device = &keystate.Device{Name: "hsm", Key: "signet-" + key, Reported: map[string]string{"local": "true"}}
	return v
}

func keyFrom(v keystate.KeyVersion) *keystate.CreateKey {
	k := keystate.Key{Mount: v.Mount, Name: v.Name, Type: v.Type, Imported: v.Imported, DeletionAllowed: true}
	return &keystate.CreateKey{Key: k, Version: v}
}

func issuerFrom(v keystate.KeyVersion) *issuerstate.CreateIssuer {
	c := createIssuer(v.Name, v.Number)
	c.Issuer.DeletionAllowed = true
	c.Version = v
	return c
}

func rotateKeyTo(v keystate.KeyVersion) *keystate.RotateKey { return &keystate.RotateKey{Version: v} }

func rotateIssuerTo(v keystate.KeyVersion) *issuerstate.RotateIssuer {
	return &issuerstate.RotateIssuer{Issuer: v.Name, Version: v}
}

func putInState(name string, number uint32, to keystate.VersionState) *SetVersionState {
	return &SetVersionState{Mount: testMount, Name: name, Number: number, State: to}
}

func askToAdopt(id, kid string) *approval.Create {
	return &approval.Create{Ask: approval.Ask{Ref: requestRef(id), Requester: person("job"), NextKID: kid}}
}

func (m *machine) trimTo(name string, first uint32) {
	m.t.Helper()
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, MinDecryption: &first, MinEncryption: &first})
	m.ok(&keystate.TrimKey{Mount: testMount, Name: name, MinAvailable: first})
}

func (m *machine) wantDefaultVersion(name string, want uint32) {
	m.t.Helper()
	if got := m.s.Key(testMount, name).SignerNumber(); got != want {
		m.t.Errorf("the signing version of %s is %d, want %d", name, got, want)
	}
}

// moveIssuer rotates an issuer to v, and activates v after the lead time.
func (m *machine) moveIssuer(v keystate.KeyVersion) {
	m.t.Helper()
	m.ok(rotateIssuerTo(v))
	m.after(20)
	m.ok(&issuerstate.ActivateIssuer{Issuer: v.Name, Number: v.Number})
}

func TestDeviceKeyHasOneOwner(t *testing.T) {
	t.Parallel()
	const key = "public" // the key of publicOnlyKey

	for name, history := range map[string]func(*machine){
		"in use": func(*machine) {},
		"deleted": func(m *machine) {
			m.ok(&keystate.DeleteKey{Mount: testMount, Name: "owner", Grace: day})
		},
		"version destroyed": func(m *machine) {
			m.ok(putInState("owner", 1, keystate.Retired))
			m.ok(putInState("owner", 1, keystate.Destroyed))
			m.refused(rotateKeyTo(inDevice("owner", 1, key)), stateerr.ErrKeyClaimed)
			m.refused(rotateKeyTo(inDevice("owner", 2, key)), stateerr.ErrKeyClaimed)
		},
		"trimmed": func(m *machine) {
			m.ok(rotateKeyTo(inDevice("owner", 2, "next")))
			m.trimTo("owner", 2)
		},
		"key destroyed long ago": func(m *machine) {
			m.ok(&keystate.DeleteKey{Mount: testMount, Name: "owner"})
			m.now += 10000 * day
			m.ok(createKey("later", 1))
			m.refused(keyFrom(inDevice("owner", 2, key)), stateerr.ErrKeyClaimed)
			m.ok(createKey("owner", 2))
		},
		"lost": func(m *machine) { *m = *rebuilt(m.t, raised(m.t).s, m.s) },
	} {
		t.Run(name, func(t *testing.T) {
			m := raised(t)
			m.ok(keyFrom(inDevice("owner", 1, key)))
			history(m)
			m.s = reread(t, m.s)

			m.ok(enable("team", "team/", mounts.TransitMount))
			m.ok(keyFrom(inSoftware("web", 1, "other")))
			m.ok(createIssuer("acme", 1))
			m.ok(publicOnlyKey("verifier"))

			for _, copyOf := range []func(string, uint32, string) keystate.KeyVersion{inDevice, inSoftware} {
				elsewhere := copyOf("owner", 1, key)
				elsewhere.Mount = "team"
				m.refused(keyFrom(elsewhere), stateerr.ErrKeyClaimed)
				m.refused(keyFrom(copyOf("new", 1, key)), stateerr.ErrKeyClaimed)
				m.refused(issuerFrom(copyOf("new", 1, key)), stateerr.ErrKeyClaimed)
				m.refused(rotateKeyTo(copyOf("web", 2, key)), stateerr.ErrKeyClaimed)
				m.refused(rotateIssuerTo(copyOf("acme", 2, key)), stateerr.ErrKeyClaimed)
			}

			fromVault := keyBackup("new", 1, 2)
			fromVault.Versions[1].Public = []byte(key)
			m.refused(&keystate.RestoreKey{Backup: fromVault}, stateerr.ErrKeyClaimed)

			completion := &keystate.AmendVersion{Mount: testMount, Name: "verifier", Number: 1, Public: []byte(key)}
			completion.Sealed = []byte("sealed")
			m.refused(completion, stateerr.ErrKeyClaimed)

			if err := m.s.CheckAdoption(inDevice("new", 1, key)); !errors.Is(err, stateerr.ErrKeyClaimed) {
				t.Errorf("CheckAdoption = %v, want ErrKeyClaimed", err)
			}
		})
	}
}

func TestDeviceKeyWithASoftwareCopy(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(keyFrom(inSoftware("old", 1, "a")))
	m.ok(rotateKeyTo(inSoftware("old", 2, "leaked")))
	m.ok(putInState("old", 2, keystate.Compromised))
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "old", Grace: day})
	m.refused(keyFrom(inDevice("new", 1, "a")), stateerr.ErrKeyInSoftware)

	m.ok(&DestroyKey{Mount: testMount, Name: "old", Early: true})
	m.refused(keyFrom(inDevice("new", 1, "leaked")), stateerr.ErrKeyCompromised)
	m.ok(keyFrom(inDevice("new", 1, "a")))
}

func TestDeviceAdoptionIgnoresPublicOnlyImports(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(publicOnlyKey("k"))
	m.ok(setRule(1))
	m.ok(putInState("k", 1, keystate.Compromised))
	m.ok(keyFrom(inDevice("release", 1, "public")))
}

func TestDeviceKeyIsClaimedOnlyByASuccessfulCommand(t *testing.T) {
	t.Parallel()
	m := raised(t)
	adopt := keyFrom(inDevice("k", 1, "a"))
	if err := DryRun(m.s, adopt); err != nil {
		t.Errorf("DryRun: %v", err)
	}
	if err := m.s.CheckAdoption(adopt.Version); err != nil {
		t.Errorf("CheckAdoption: %v", err)
	}

	m.refused(keyFrom(inDevice("k", 2, "a")), stateerr.ErrVersionConflict)
	m.ok(keyFrom(inDevice("other", 1, "a")))
	if err := DryRun(m.s, adopt); !errors.Is(err, stateerr.ErrKeyClaimed) {
		t.Errorf("DryRun = %v, want ErrKeyClaimed", err)
	}
}

func TestEd25519DeviceVersions(t *testing.T) {
	t.Parallel()
	v := inDevice("k", 1, "a")
	v.Type = keystate.Ed25519
	for _, c := range []Command{keyFrom(v), issuerFrom(v), rotateKeyTo(v), rotateIssuerTo(v)} {
		if level := LevelOf(c); level != 13 {
			t.Errorf("%T needs level %d, want 13", c, level)
		}
	}

	m := raised(t)
	derived := keyFrom(v)
	derived.Key.Derived = true
	m.refused(derived, stateerr.ErrBadDeviceVersion)

	derived.Version = inSoftware("k", 1, "b")
	derived.Version.Type = keystate.Ed25519
	m.ok(derived)
	v.Number = 2
	m.refused(rotateKeyTo(v), stateerr.ErrBadDeviceVersion)
}

func TestDeviceVersionsThatAreMalformed(t *testing.T) {
	t.Parallel()
	m := raised(t)
	for _, change := range []func(*keystate.KeyVersion){
		func(v *keystate.KeyVersion) { v.Type = keystate.MLDSA44 },
		func(v *keystate.KeyVersion) { v.Imported = false },
		func(v *keystate.KeyVersion) { v.Public = nil },
		func(v *keystate.KeyVersion) { v.Sealed = nil },
	} {
		v := inDevice("k", 1, "a")
		change(&v)
		m.refused(keyFrom(v), stateerr.ErrBadDeviceVersion)
	}

	// These commands would store a version without claiming its key.
	v := inDevice("k", 1, "a")
	fromVault := keyBackup("k", 1, 1)
	fromVault.Versions[0] = v
	m.refused(&keystate.RestoreKey{Backup: fromVault}, stateerr.ErrBadDeviceVersion)
	m.refused(&issuerstate.CompromiseVersion{Issuer: "k", Next: &v}, stateerr.ErrBadDeviceVersion)
}

func TestDeviceFieldsAreNeverDropped(t *testing.T) {
	t.Parallel()
	v := inDevice("k", 1, "a")
	for _, c := range []Command{keyFrom(v), issuerFrom(v), rotateKeyTo(v), rotateIssuerTo(v), askToAdopt("a", "a")} {
		if got := LevelOf(At(c, feature.DeviceKeys-1)); got != feature.DeviceKeys {
			t.Errorf("%T needs level %d after a downgrade, want %d", c, got, feature.DeviceKeys)
		}
	}
}

func TestDeviceMoveOfATransitKey(t *testing.T) {
	t.Parallel()
	period := func(seconds int64) Command {
		return &keystate.ConfigKey{Mount: testMount, Name: "k", AutoRotate: &seconds, Lead: ptr(int64(20))}
	}
	m := raised(t)
	rotating := keyFrom(inDevice("k", 1, "a"))
	rotating.Key.AutoRotate = 3600
	m.refused(rotating, stateerr.ErrDevicePeriod)

	m.ok(createKey("k", 1))
	m.ok(period(3600))
	m.refused(rotateKeyTo(inDevice("k", 2, "a")), stateerr.ErrDevicePeriod)
	m.ok(period(0))
	m.ok(rotateKeyTo(inDevice("k", 2, "a")))
	m.refused(period(3600), stateerr.ErrDevicePeriod)

	// A canceled move leaves the key as it was, but the device key stays claimed.
	m.ok(putInState("k", 2, keystate.Destroyed))
	m.refused(rotateKeyTo(inDevice("k", 3, "a")), stateerr.ErrKeyClaimed)
	m.refused(rotateKeyTo(inSoftware("k", 3, "b")), stateerr.ErrNotImported)
	m.ok(&keystate.RotateKey{Version: version("k", 3), NoLead: true})

	// A completed move outlasts its version.
	m.ok(rotateKeyTo(inDevice("k", 4, "b")))
	m.ok(&keystate.ActivateVersion{Mount: testMount, Name: "k", Number: 4, Early: true})
	m.ok(putInState("k", 4, keystate.Compromised))
	m.ok(putInState("k", 4, keystate.Destroyed))
	m.wantDefaultVersion("k", 4)
	m.refused(period(3600), stateerr.ErrDevicePeriod)
	m.refused(rotateKeyTo(version("k", 5)), stateerr.ErrKeyOnDevice)
	m.refused(rotateKeyTo(inSoftware("k", 5, "c")), stateerr.ErrKeyOnDevice)
	m.refused(&keystate.RestoreKey{Backup: keyBackup("k", 1, 5), Force: true}, stateerr.ErrKeyOnDevice)
	m.ok(rotateKeyTo(inDevice("k", 5, "c")))
}

func TestDeviceMoveOfAnIssuer(t *testing.T) {
	t.Parallel()
	period := func(seconds int64) Command { return &issuerstate.ConfigIssuer{Name: "acme", Period: &seconds} }
	m := raised(t)
	rotating := issuerFrom(inDevice("acme", 1, "a"))
	rotating.Issuer.Period = 3600
	m.refused(rotating, stateerr.ErrDevicePeriod)

	m.ok(createIssuer("acme", 1))
	m.ok(rotateIssuerTo(inDevice("acme", 2, "a")))
	m.want("acme", "[1:active 2:pending]")
	m.refused(period(3600), stateerr.ErrDevicePeriod)
	m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	m.ok(period(3600))
	m.refused(rotateIssuerTo(inDevice("acme", 3, "b")), stateerr.ErrDevicePeriod)

	m.ok(period(0))
	m.moveIssuer(inDevice("acme", 3, "b"))
	m.refused(period(3600), stateerr.ErrDevicePeriod)
	m.refused(rotateIssuerTo(version("acme", 4)), stateerr.ErrKeyOnDevice)
}

func TestDeviceIssuerCompromise(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(issuerFrom(inDevice("acme", 1, "a")))
	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 1})
	m.want("acme", "[1:compromised]")

	m.ok(rotateIssuerTo(inDevice("acme", 2, "b")))
	m.wantDefaultVersion("acme", 2)
	m.ok(rotateIssuerTo(inDevice("acme", 3, "c")))
	m.want("acme", "[1:compromised 2:active 3:pending]")
	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 2})
	m.wantDefaultVersion("acme", 3)

	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 3, Next: ptr(version("acme", 4))})
	m.want("acme", "[1:compromised 2:compromised 3:compromised]")
}

func TestDeviceIssuerExpectsEarlierTokensOnlyIfDeclared(t *testing.T) {
	t.Parallel()
	m := raised(t)
	v := inDevice("acme", 1, "a")
	m.ok(issuerFrom(v))
	i := m.s.Issuer("acme")

	generated := m.s.Lifetime(i, &keystate.KeyVersion{})
	if got := m.s.Lifetime(i, &v); got != generated {
		t.Errorf("lifetime = %d, want %d, as for a generated key", got, generated)
	}
	if until := int64(newTxn(m.s).issuers.RetentionForRevocation(i)) * minute; until > m.now+day {
		t.Errorf("revocations are kept for %d days, want less than one", (until-m.now)/day)
	}

	v.FormerTTL = day / second
	if got := m.s.Lifetime(i, &v); got != generated+day {
		t.Errorf("lifetime with earlier tokens = %d, want %d", got, generated+day)
	}
}

func TestDeviceAdoptionUnderAnApprovalRule(t *testing.T) {
	t.Parallel()
	adopt := func(key, request string) Command {
		return &keystate.RotateKey{Version: inDevice("k", 2, key), Approval: request}
	}
	m := raised(t)
	m.ok(keyFrom(inDevice("k", 1, "a")))
	m.ok(setRule(1))
	m.ok(askToAdopt("expired", "b"))
	m.ok(approve("expired"))
	m.after(60)
	m.ok(askToAdopt("next", "b"))
	m.ok(askToSign("sign", "job"))
	m.ok(approve("sign"))
	for _, request := range []string{"", "expired", "next", "sign"} {
		m.refused(adopt("b", request), stateerr.ErrAdoptionNotApproved)
	}

	m.ok(&approval.Cancel{Ref: requestRef("sign")})
	m.ok(approve("next"))
	m.refused(useApproval("digest"), stateerr.ErrApprovalRequired)
	m.refused(adopt("c", "next"), stateerr.ErrAdoptionNotApproved)
	m.ok(adopt("b", m.s.Approvals.ForAdoption(testMount, "k", "b", m.now).ID))
	if got := m.s.Approvals.Request(requestRef("next")).State(m.now); got != wire.ApprovalApplied {
		t.Errorf("the request is %s, want applied", got)
	}

	m.trimTo("k", 2)
	m.refused(keyFrom(inDevice("free", 1, "a")), stateerr.ErrKeyClaimed)
}

func TestDeviceApprovalAllowsNoSoftwareImport(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(keyFrom(inSoftware("k", 1, "a")))
	m.ok(setRule(1))
	m.ok(askToAdopt("next", "b"))
	m.ok(approve("next"))
	m.refused(&keystate.RotateKey{Version: inSoftware("k", 2, "b"), Approval: "next"}, stateerr.ErrKeyHasRule)

	// Nor can a destroyed version of the key come back through a device.
	m.ok(putInState("k", 1, keystate.Retired))
	m.ok(putInState("k", 1, keystate.Destroyed))
	m.ok(createKey("free", 1))
	m.refused(rotateKeyTo(inDevice("free", 2, "a")), stateerr.ErrCopyOfRuledKey)
}
