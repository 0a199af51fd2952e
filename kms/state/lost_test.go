package state

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// rebuilt returns a machine for the cluster that is rebuilt from a backup and the tombstones of last.
func rebuilt(t testing.TB, backup, last *State) *machine {
	t.Helper()
	s, _ := disasterRestore(t, backup, last)
	return &machine{t: t, s: s, index: s.Index, now: s.Time}
}

// merge restores a backup, and checks that doing so again changes nothing.
func (m *machine) merge(backup *State) {
	m.t.Helper()
	b := backupOf(m.t, backup)
	merged, _ := Merge(m.s, b, hash("new-root"))
	m.s = throughSnapshot(m.t, merged)
	again, changes := Merge(m.s, b, hash("new-root"))
	x, _ := m.s.Digest()
	if y, _ := again.Digest(); x != y {
		m.t.Fatalf("a second merge changes %+v", changes)
	}
}

// want checks the states of a key's versions after EnableRestored, without applying that to m.
func (m *machine) want(name, want string) {
	m.t.Helper()
	got := "none"
	if k := m.s.Key(testMount, name); k != nil {
		var all []string
		m.s.EachVersion(k, func(v *keystate.KeyVersion) {
			text := string(v.State)
			if v.IsLost() {
				text = "lost"
			} else if m.s.AwaitsEnable(v) {
				text = "waiting-" + string(v.StateWhenEnabled())
			}
			all = append(all, fmt.Sprint(v.Number, ":", text))
		})
		got = fmt.Sprint(all)
	} else if m.s.LostKey(testMount, name) != nil {
		got = "lost"
	}
	if got != want {
		m.t.Errorf("%s is %s, want %s", name, got, want)
	}
}

func (m *machine) rotateTo(name string, latest uint32) {
	m.t.Helper()
	for n := m.s.Key(testMount, name).Latest + 1; n <= latest; n++ {
		m.ok(&keystate.RotateKey{Version: version(name, n)})
	}
}

func AtLevel(t testing.TB, level uint64) *machine {
	m := newMachine(t)
	m.now = 1_790_000_000 * second
	m.ok(&SetClusterLevel{Level: level, Version: m.s.Membership.Version + 1})
	return m
}

// A later backup brings back what a rebuild lost, with the restrictions that the tombstones list. That
// also works with the tombstones of a release that does not identify versions.
func TestLaterBackupBringsBackWhatWasLost(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{feature.LostKeys - 1, feature.LostKeys} {
		m := AtLevel(t, level)
		m.ok(createKey("old", 1))
		first := m.s
		m.ok(createKey("young", 1))
		deletable(m, "deleted")
		deletable(m, "destroyed")
		deletable(m, "undeleted")
		m.ok(&keystate.DeleteKey{Mount: testMount, Name: "undeleted", Grace: 1})
		m.ok(createIssuer("acme", 1))
		m.ok(enable("eu", "eu/", mounts.TransitMount))
		m.ok(keyAt("eu", "k"))
		m.rotateTo("old", 7)
		m.rotateTo("young", 7)
		later := m.s
		for _, name := range []string{"old", "young"} {
			m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, MinDecryption: ptr(uint32(3)), MinEncryption: ptr(uint32(3))})
			m.ok(&keystate.TrimKey{Mount: testMount, Name: name, MinAvailable: 3})
			m.ok(setState(name, 3, keystate.Retired))
			m.ok(setState(name, 4, keystate.Suspended))
			m.ok(setState(name, 5, keystate.Compromised))
			m.ok(setState(name, 6, keystate.Retired))
			m.ok(setState(name, 6, keystate.Destroyed))
			m.rotateTo(name, 8)
		}
		m.ok(&keystate.DeleteKey{Mount: testMount, Name: "deleted", Grace: day})
		m.ok(&keystate.DeleteKey{Mount: testMount, Name: "destroyed"})
		m.ok(&keystate.UndeleteKey{Mount: testMount, Name: "undeleted"})
		if set := m.s.Tombstones(); level < feature.LostKeys && (len(set.Identities)+len(set.Mounts) != 0 || set.Keys[0].Created != 0) {
			t.Error("the tombstones have records that a node of the cluster may not know")
		}

		r := rebuilt(t, first, m.s)
		if r.s.Membership.Level != feature.LostKeys || r.s.Membership.Version != 9 {
			t.Errorf("the rebuilt cluster has %+v", r.s.Membership)
		}
		r.want("old", "[3:lost 4:lost 5:destroyed 6:destroyed 7:lost 8:lost]")
		r.want("young", "lost")
		interim := r.s
		r.merge(later)
		r.merge(interim) // its tombstones and placeholders destroy nothing
		again := rebuilt(t, later, interim)
		for _, r := range []*machine{r, again} {
			r.want("deleted", "none")
			r.want("destroyed", "none")
			r.want("acme", "[1:waiting-active]")
			if r.s.Issuer("acme") == nil || r.s.Mount("eu/") == nil || r.s.Key("eu", "k") == nil {
				t.Error("an issuer or a mount did not come back")
			}
		}
		if k := r.s.Key(testMount, "undeleted"); k.Deleted == 0 || k.DestroyAt < r.s.Time+keystate.RestoredGrace || r.s.NextDestroy() != k {
			t.Errorf("a key that is deleted in the backup is %+v", k)
		}
		for _, name := range []string{"old", "young"} {
			r.want(name, "[3:waiting-retired 4:suspended 5:destroyed 6:destroyed 7:waiting-active 8:lost]")
			again.want(name, "[3:waiting-retired 4:suspended 5:destroyed 6:destroyed 7:waiting-active 8:lost]")
			if k := r.s.Key(testMount, name); k.MinDecryption != 3 || k.MinEncryption != 3 || k.SignerNumber() != 7 || k.Latest != 8 {
				t.Errorf("%+v", k)
			}
		}
		r.merge(m.s)
		r.want("young", "[3:waiting-retired 4:suspended 5:destroyed 6:destroyed 7:waiting-active 8:waiting-active]")
	}
}

func TestWhatEndedAfterTheRebuildStaysGone(t *testing.T) {
	t.Parallel()
	m := raised(t)
	for _, name := range []string{"trimmed", "erased", "other"} {
		m.ok(createKey(name, 1))
	}
	m.ok(enable("eu", "eu/", mounts.TransitMount))
	first, fork := m.s, *m
	for _, name := range []string{"trimmed", "erased", "other"} {
		m.rotateTo(name, 2)
	}
	for _, name := range []string{"taken", "destroyed", "forked"} {
		m.ok(createKey(name, 1))
	}
	m.ok(keyAt("eu", "k"))

	r := rebuilt(t, first, m.s)
	r.rotateTo("trimmed", 3)
	r.ok(&keystate.ConfigKey{Mount: testMount, Name: "trimmed", MinDecryption: ptr(uint32(3)), MinEncryption: ptr(uint32(3))})
	r.ok(&keystate.TrimKey{Mount: testMount, Name: "trimmed", MinAvailable: 3})
	r.refused(setState("erased", 2, keystate.Active), stateerr.ErrBadMove)
	r.ok(setState("erased", 2, keystate.Destroyed))
	r.refused(createKey("taken", 1), stateerr.ErrVersionConflict)
	r.ok(createKey("taken", 2))
	r.ok(createKey("destroyed", 2))
	r.ok(&keystate.ConfigKey{Mount: testMount, Name: "destroyed", DeletionAllowed: ptr(true)})
	r.ok(&keystate.DeleteKey{Mount: testMount, Name: "destroyed"})
	r.ok(&DeleteMount{UUID: "eu", Basis: r.basisOf("eu")})

	// Another history has other keys under the same numbers.
	rotation, creation := &keystate.RotateKey{Version: version("other", 2)}, createKey("forked", 1)
	rotation.Version.KID, creation.Version.KID = "x", "y"
	fork.ok(rotation)
	fork.ok(creation)
	r.merge(fork.s)
	r.want("other", "[1:waiting-active 2:lost]")
	r.want("forked", "lost")

	again := rebuilt(t, m.s, r.s)
	r.merge(m.s)
	r.want("trimmed", "[3:active]")
	r.want("taken", "[2:active]")
	again.want("taken", "lost")
	for _, r := range []*machine{r, again} {
		r.want("erased", "[1:waiting-active 2:destroyed]")
		r.want("destroyed", "none")
		if r.s.Key("eu", "k") != nil || r.s.Version(testMount, "taken", 1) != nil {
			t.Error("a key came back")
		}
	}
}

// What a backup from after the tombstones has erased, an earlier one does not bring back.
func TestBackupAfterTheTombstonesEndsLostVersions(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(createKey("web", 1))
	first := m.s
	m.rotateTo("web", 4)
	deletable(m, "young")
	whole := m.s
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(3)), MinEncryption: ptr(uint32(3))})
	m.ok(&keystate.TrimKey{Mount: testMount, Name: "web", MinAvailable: 3})
	m.ok(setState("web", 3, keystate.Retired))
	m.ok(setState("web", 3, keystate.Destroyed))
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "young"})
	r := rebuilt(t, first, whole)
	r.merge(m.s)
	r.merge(whole)
	r.want("web", "[1:waiting-active 2:destroyed 3:destroyed 4:waiting-active]")
	r.want("young", "none")
}

func TestIssuerHasOneSignerAfterItsLostVersionIsBack(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(createIssuer("acme", 1))
	first := m.s
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
	m.after(3600)
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	for _, kid := range []string{"", "acme3", "acme2"} {
		r := rebuilt(t, first, m.s)
		r.ok(&EnableRestored{Mount: testMount, Name: "acme"})
		if kid != "" {
			next := version("acme", 3)
			next.KID, next.Imported = kid, true
			r.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: next})
			r.after(3600)
			r.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 3})
		}
		r.merge(m.s)
		r.want("acme", map[string]string{
			"": "[1:retired 2:waiting-active]", "acme3": "[1:retired 2:waiting-retired 3:active]", "acme2": "[1:retired 2:lost 3:active]",
		}[kid])
		if k := r.s.Key(testMount, "acme"); k.SignerNumber() != k.Latest {
			t.Errorf("version %d signs", k.SignerNumber())
		}
	}
}

func TestVaultBackupBringsBackWhatWasLost(t *testing.T) {
	t.Parallel()
	restore := func(name string, latest uint32, force bool) *keystate.RestoreKey {
		b := keyBackup(name, 1, latest)
		b.Key.Type = keystate.AES256GCM
		return &keystate.RestoreKey{Backup: b, Force: force}
	}
	history := func(level uint64) (first, last *State) {
		m := AtLevel(t, level)
		m.ok(restore("old", 1, false))
		first = m.s
		for _, name := range []string{"old", "young"} {
			m.ok(restore(name, 5, true))
			m.ok(setState(name, 2, keystate.Retired))
			m.ok(setState(name, 3, keystate.Suspended))
			m.ok(setState(name, 4, keystate.Compromised))
			m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, MinDecryption: ptr(uint32(2))})
		}
		m.ok(restore("leaked", 1, false))
		m.ok(createKey("own", 1))
		m.ok(publicOnlyKey("partner"))
		return first, m.s
	}
	first, last := history(feature.LostKeys - 1)
	rebuilt(t, first, last).refused(restore("young", 5, false), stateerr.ErrVersionConflict) // these tombstones have no fingerprints

	first, last = history(feature.LostKeys)
	r := rebuilt(t, first, rebuilt(t, first, last).s)
	for _, name := range []string{"old", "young"} {
		other := restore(name, 5, true)
		other.Backup.Versions[4].Fingerprint = []byte("other")
		r.refused(other, stateerr.ErrVersionConflict)
	}
	r.refused(restore("own", 1, true), stateerr.ErrVersionConflict)
	r.refused(restore("old", 5, false), stateerr.ErrKeyExists)
	r.ok(restore("old", 5, true))
	r.want("old", "[1:waiting-active 2:retired 3:suspended 4:destroyed 5:active]")
	r.ok(restore("young", 2, false))
	r.want("young", "[1:active 2:retired 3:lost 4:destroyed 5:lost]")
	again := restore("young", 5, true)
	again.Backup.Versions[4].KID = "random"
	r.ok(again)
	r.merge(last)
	r.want("young", "[1:active 2:retired 3:suspended 4:destroyed 5:active]")
	k, v := r.s.Key(testMount, "young"), r.s.Version(testMount, "young", 5)
	if k.MinDecryption != 2 || k.SignerNumber() != 5 || k.Created != last.Key(testMount, "young").Created || v.KID != "young5" || !v.Exhausted() {
		t.Errorf("%+v %+v", k, v)
	}

	r = rebuilt(t, first, last)
	copied := restore("leaked", 1, false)
	copied.Backup.Key.Name = "copy"
	r.ok(copied)
	r.ok(setState("copy", 1, keystate.Compromised))
	r.refused(restore("leaked", 1, false), stateerr.ErrKeyCompromised)

	public := &keystate.RestoreKey{Backup: publicBackup("partner", 1)}
	public.Backup.Versions[0].KID = "other"
	r.refused(public, stateerr.ErrVersionConflict)
	r.ok(&keystate.RestoreKey{Backup: publicBackup("partner", 1)})
	r.merge(last)
	r.want("leaked", "[1:lost]")
}

// For any history, and any commands after the rebuild, restoring backups in any order lifts no
// restriction and puts no other key under a version number. Without such commands, the last backup
// brings back every version that was in use.
func TestLostKeysComeBackWithTheirRestrictions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := AtLevel(t, rapid.SampledFrom([]uint64{feature.LostKeys - 1, feature.LostKeys}).Draw(rt, "level"))
		var backups []*State
		for range 3 {
			applyRandom(rt, m, "before", randomKeyCommand)
			backups = append(backups, m.s)
		}
		r := rebuilt(t, backups[0], m.s)
		untouched := rapid.Bool().Draw(rt, "untouched")
		for range rapid.IntRange(1, 4).Draw(rt, "restores") {
			if !untouched {
				applyRandom(rt, r, "after", randomKeyCommand)
			}
			before := r.s
			r.merge(rapid.SampledFrom(backups).Draw(rt, "backup"))
			keepsRestrictions(rt, m.s, r.s, false)
			keepsRestrictions(rt, before, r.s, true)
			backups = append(backups, before)
		}
		if !untouched {
			return
		}
		r.merge(m.s)
		m.s.Keys(func(k *keystate.Key) {
			m.s.EachVersion(k, func(was *keystate.KeyVersion) {
				if k.Deleted != 0 || !was.Amendable() || was.State == keystate.Pending {
					return // a lost version stays lost while the backup has it within its lead time
				}
				if v := r.s.Version(k.Mount, k.Name, was.Number); v == nil || len(v.Sealed) == 0 {
					rt.Fatalf("%s:%d was %s, and is %+v", k.Name, was.Number, was.State, v)
				}
			})
		})
	})
}

// An issuer's version was pending in the backup, and was activated and then suspended. After the rebuild
// it is not the signer, so it must resume as retired.
func TestRebuildRetiresASuspendedSuccessor(t *testing.T) {
	t.Parallel()
	m := AtLevel(t, feature.LostKeys)
	m.ok(createIssuer("acme", 1))
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
	backup := m.s
	m.now += day
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	m.ok(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 2, State: keystate.Suspended})
	v := rebuilt(t, backup, m.s).s.Version(testMount, "acme", 2)
	if v.State != keystate.Suspended || v.StateWhenEnabled() != keystate.Retired {
		t.Errorf("version 2 is %s, and resumes as %s", v.State, v.StateWhenEnabled())
	}
}

// keepsRestrictions checks got against an earlier state. If no command was applied in between, no key
// may have become more usable at all.
func keepsRestrictions(rt *rapid.T, earlier, got *State, direct bool) {
	btree.Walk(got.VersionTree.Root(), func(_ []byte, v *keystate.KeyVersion) bool {
		k, was, d := earlier.Key(v.Mount, v.Name), earlier.Version(v.Mount, v.Name, v.Number), earlier.Tombstone(v.Mount, v.Name)
		switch {
		case v.State == keystate.Destroyed && len(v.Sealed) == 0 && !v.IsLost():
		case d != nil && v.Number <= d.LastDestroyed(), k != nil && was == nil && v.Number <= k.Latest:
			rt.Fatalf("%s:%d is back, and was destroyed or trimmed", v.Name, v.Number)
		case was == nil || was.IsLost():
			if direct && (v.State.Accepts() || v.State == keystate.Pending) {
				rt.Fatalf("%s:%d came back %s", v.Name, v.Number, v.State)
			}
		case keystate.KnownToDiffer(was, v), was.State == keystate.Destroyed, was.State == keystate.Compromised && v.State != keystate.Compromised,
			was.Retired != 0 && v.Retired == 0,
			direct && was.State == keystate.Suspended && !earlier.AwaitsEnable(was) && (v.State.Accepts() || got.AwaitsEnable(v)):
			rt.Fatalf("%+v was %+v", v, was)
		}
		return false
	})
	earlier.Keys(func(was *keystate.Key) {
		k := got.Key(was.Mount, was.Name)
		switch {
		case k == nil && got.FirstVersion(was.Mount, was.Name) <= was.Latest, k != nil && k.Latest < was.Latest:
			rt.Fatalf("the numbers of %s can be used again", was.Name)
		case k == nil && direct:
			rt.Fatalf("%s is gone", was.Name)
		case k != nil && (k.MinAvailable < was.MinAvailable || direct && (k.MinDecryption < was.MinDecryption || was.Deleted != 0 && k.Deleted == 0)):
			rt.Fatalf("%+v was %+v", k, was)
		}
	})
	got.Issuers(func(i *issuerstate.Issuer) {
		signers := 0
		got.EachVersion(got.Key(i.Mount, i.Name), func(v *keystate.KeyVersion) {
			if v.State == keystate.Active || got.AwaitsEnable(v) && v.Retired == 0 {
				signers++
			}
		})
		if signers > 1 {
			rt.Fatalf("%s has %d versions that sign", i.Name, signers)
		}
	})
}

// randomKeyCommand returns a command for the issuer acme or the key web. Each new version has a kid of its own.
func randomKeyCommand(rt *rapid.T, s *State) Command {
	name := rapid.SampledFrom([]string{"acme", "web"}).Draw(rt, "name")
	k, first := s.Key(testMount, name), s.FirstVersion(testMount, name)
	var c Command
	switch kind := rapid.IntRange(0, 15).Draw(rt, "kind"); {
	case k == nil && kind < 12:
		return &clusterstate.Tick{}
	case k == nil && name == "acme":
		c = createIssuer(name, first)
	case k == nil:
		create := createKey(name, first)
		create.Key.DeletionAllowed, c = true, create
	case kind == 0:
		return &keystate.DeleteKey{Mount: testMount, Name: name, Grace: rapid.SampledFrom([]int64{0, day}).Draw(rt, "grace")}
	case kind == 1:
		return &keystate.UndeleteKey{Mount: testMount, Name: name}
	case kind == 2:
		return &keystate.ConfigKey{Mount: testMount, Name: name, MinDecryption: ptr(k.SignerNumber()), MinEncryption: ptr(k.SignerNumber())}
	case kind == 3:
		return &keystate.TrimKey{Mount: testMount, Name: name, MinAvailable: k.MinDecryption}
	case kind == 4:
		return &EnableRestored{Mount: testMount, Name: name}
	default:
		c = randomRotationOf(rt, k)
	}
	unique := fmt.Sprint("-", s.Index)
	switch c := c.(type) {
	case *keystate.CreateKey:
		c.Version.KID += unique
	case *issuerstate.CreateIssuer:
		c.Version.KID += unique
	case *keystate.RotateKey:
		c.Version.KID += unique
	case *issuerstate.RotateIssuer:
		c.Version.KID += unique
	case *issuerstate.CompromiseVersion:
		c.Next.KID += unique
	}
	return c
}

// A mount that was disabled after the backup can be undeleted with the keys that it had then.
func TestRebuildKeepsAMountDisabled(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{feature.LostKeys - 1, feature.LostKeys} {
		m := AtLevel(t, level)
		m.ok(enable("eu", "eu/", mounts.TransitMount))
		m.ok(keyAt("eu", "box"))
		unwanted := keyAt("eu", "unwanted")
		unwanted.Key.DeletionAllowed = true
		m.ok(unwanted)
		enabled := m.s
		m.ok(&DeleteMount{UUID: "eu", Grace: day, Basis: m.basisOf("eu")})
		disabled := m.s
		m.after(1)
		m.ok(&MoveMount{UUID: "eu", To: "eu/", Basis: m.basisOf("eu")})
		m.ok(&keystate.DeleteKey{Mount: "eu", Name: "unwanted", Grace: day})
		due := m.now + day
		m.after(1)
		m.ok(&DeleteMount{UUID: "eu", Grace: day, Basis: m.basisOf("eu")})

		for _, backup := range []*State{enabled, disabled} {
			_, report := disasterRestore(t, backup, m.s)
			if report.Deleted != 2 || !slices.Equal(report.DeletedKeys, []string{"eu/box", "eu/unwanted"}) || report.FirstDestroy.UnixNano() != due {
				t.Errorf("level %d: %+v", level, report)
			}
			if backup == enabled && level < feature.LostKeys {
				continue // these tombstones cannot tell a disabled mount from one whose keys were all deleted
			}
			r := rebuilt(t, backup, m.s)
			r.ok(&MoveMount{UUID: "eu", To: "eu/", Basis: r.basisOf("eu")})
			if r.s.Key("eu", "box").Deleted != 0 || r.s.Key("eu", "unwanted").Deleted == 0 {
				t.Errorf("level %d: the undelete brought back %v", level, r.s.KeyNames("eu"))
			}
		}
	}
}

func TestNoRestoreBringsBackAnErasedWrappingKey(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{feature.LostKeys - 1, feature.LostKeys} {
		m := AtLevel(t, level)
		m.ok(enable("eu", "eu/", mounts.TransitMount))
		m.ok(keyAt("eu", "box"))
		early := *m
		m.ok(&keystate.PutWrappingKey{Version: keystate.KeyVersion{Mount: "eu", Name: keystate.WrappingName, Number: 1, Type: keystate.RSA4096, KID: "w", Public: []byte{1}, Sealed: []byte{2}}})
		backup := m.s
		if early.merge(backup); early.s.WrappingKey("eu") == nil || rebuilt(t, backup, backup).s.WrappingKey("eu") == nil {
			t.Errorf("level %d: a wrapping key that nobody erased is gone", level)
		}
		m.ok(&DeleteMount{UUID: "eu", Grace: day, Basis: m.basisOf("eu")})
		m.ok(&MoveMount{UUID: "eu", To: "eu/", ID: "undelete", Basis: m.basisOf("eu")})
		r := rebuilt(t, backup, m.s)
		for _, m := range []*machine{m, r} {
			// Below feature.LostKeys the key returns, as it does on the nodes of earlier releases.
			if m.merge(backup); (m.s.WrappingKey("eu") == nil) != (level == feature.LostKeys) {
				t.Errorf("level %d: the wrapping key is %v", level, m.s.WrappingKey("eu"))
			}
		}
	}
}

func TestRebuildDoesNotExhaustConvergentKeys(t *testing.T) {
	t.Parallel()
	m := raised(t)
	c := createKey("cards", 1)
	c.Key.Type, c.Version.Type, c.Key.Derived, c.Key.Convergent = keystate.AES256GCM, keystate.AES256GCM, true, true
	m.ok(c)
	if s, report := disasterRestore(t, m.s, m.s); report.Marked != 0 || s.Version(testMount, "cards", 1).Exhausted() {
		t.Errorf("%+v", report)
	}
}

// A lost issuer counts as an issuer: its tokens verify again once it is back, and its key needs its mount.
func TestLostIssuerIsNotForgotten(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(application("web"))
	first := m.s
	m.ok(createIssuer("acme", 1))
	r := rebuilt(t, first, m.s)
	r.refused(&MoveMount{UUID: testMount, To: "elsewhere/", Basis: r.basisOf(testMount)}, stateerr.ErrStale)
	r.ok(&DeleteApplication{Name: "web"})
	r.ok(application("web"))
	r.merge(m.s)
	if before := r.s.ApplicationDeleted("web"); r.s.Issuer("acme") == nil || before <= m.s.Time/second {
		t.Errorf("the deleted application's tokens are revoked up to %d", before)
	}
}

func TestPublicKeyAddsNoVersionToALostKey(t *testing.T) {
	t.Parallel()
	m := raised(t)
	first := m.s
	m.ok(publicOnlyKey("partner"))
	rebuilt(t, first, m.s).refused(&keystate.RestoreKey{Backup: publicBackup("partner", 2)}, stateerr.ErrVersionConflict)
}
