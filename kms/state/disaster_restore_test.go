package state

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// disasterRestore calls DisasterRestore with standard parameters. The last argument is the state to
// take tombstones from, or nil for no tombstones.
func disasterRestore(t testing.TB, backup *State, of *State) (*State, *clusterstate.DisasterReport) {
	t.Helper()
	r := &DisasterRestoreParams{
		Now: backup.Time + 5, Term: 7, SealRevision: 3, MembershipVersion: 9, CAKey: secret(9),
		Root: authstate.Token{Hash: hash("new-root"), Accessor: "acc-new", Policies: []string{"root"}}, DisasterRecovery: clusterstate.DisasterRecovery{Backup: hash("sum"), Epoch: 2},
	}
	if of != nil {
		r.Tombstones = throughText(t, of.Tombstones())
		r.Known = Position{of.Generation, of.Index, of.Epoch, of.Time}
	}
	before, err := backup.Digest()
	if err != nil {
		t.Fatal(err)
	}
	s, report, err := DisasterRestore(backup, r)
	if err != nil {
		t.Fatal(err)
	}
	if after, _ := backup.Digest(); after != before {
		t.Fatal("the backup was changed")
	}
	return throughSnapshot(t, s), report
}

// throughText encodes a tombstone set as text, parses that text and returns the result.
func throughText(t testing.TB, of *tombstone.Set) *tombstone.Set {
	t.Helper()
	out := tombstone.NewSet()
	if err := of.Each(out.Add); err != nil {
		t.Fatal(err)
	}
	if err := out.Done(); err != nil {
		t.Fatal(err)
	}
	var a, b bytes.Buffer
	for w, x := range map[*bytes.Buffer]*tombstone.Set{&a: of, &b: out} {
		_ = x.Each(func(line []byte) error { w.Write(line); return w.WriteByte('\n') })
	}
	if a.String() != b.String() || of.Counts() != out.Counts() {
		t.Fatalf("tombstones do not round-trip:\n%s\n%s", a.String(), b.String())
	}
	return out
}

func throughSnapshot(t testing.TB, s *State) *State {
	t.Helper()
	var buf bytes.Buffer
	if err := s.Write(&buf); err != nil {
		t.Fatal(err)
	}
	back, err := Read(&buf, Sequential)
	if err != nil {
		t.Fatal(err)
	}
	a, _ := s.Digest()
	if b, _ := back.Digest(); a != b {
		t.Fatal("the snapshot does not round-trip")
	}
	return back
}

func states(s *State, name string) (out []keystate.VersionState) {
	s.EachVersion(s.Key(testMount, name), func(v *keystate.KeyVersion) { out = append(out, v.State) })
	return out
}

func setState(name string, number uint32, to keystate.VersionState) *SetVersionState {
	return &SetVersionState{Mount: testMount, Name: name, Number: number, State: to}
}

// After a disaster-recovery restore, no key or credential from the backup is usable.
func TestDisasterRestoreDisablesKeysAndCredentials(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.ok(createKey("quiet", 1))
	m.ok(setState("quiet", 1, keystate.Suspended))
	m.ok(createKey("lead", 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "lead", Lead: ptr(int64(60))})
	m.ok(&keystate.RotateKey{Version: version("lead", 2)})
	gcm := createKey("gcm", 1)
	gcm.Key.Type, gcm.Version.Type = keystate.AES256GCM, keystate.AES256GCM
	m.ok(gcm)
	i := m.issue("acme", "u-acme")
	m.ok(token("t1", "", 0))
	m.ok(application("app"))
	m.ok(approle("open", "app"))
	open := approle("closed", "app")
	open.Role.NoSecretID, open.Role.RoleID = true, "id-closed"
	m.ok(open)
	m.ok(secretID("open", "s1", 0, 0))
	m.ok(&clusterstate.CreateJoinToken{Token: clusterstate.JoinToken{ID: "j", Hash: hash("j"), NodeID: "n", Suffrage: "voter", Expire: 1 << 62}})
	quiet := m.s.Version(testMount, "quiet", 1).Suspended

	m.now += 1000
	s, report := disasterRestore(t, m.s, nil)
	s.Keys(func(k *keystate.Key) {
		s.EachVersion(k, func(v *keystate.KeyVersion) {
			if v.State.Produces() || v.State.Accepts() || v.State == keystate.Pending {
				t.Errorf("version %d of %s is %s", v.Number, k.Name, v.State)
			}
		})
	})
	if got := fmt.Sprint(states(s, "web"), states(s, "lead"), states(s, "acme")); got != "[suspended suspended] [suspended suspended] [suspended]" {
		t.Error(got)
	}
	if s.Version(testMount, "quiet", 1).Suspended != quiet || s.Version(testMount, "web", 1).Suspended != s.DisasterRecovery.Time {
		t.Error("earlier suspensions are indistinguishable from the restore's")
	}
	if v := s.Version(testMount, "gcm", 1); v.Encryptions != keystate.MaxEncryptions {
		t.Errorf("%d encryptions are booked", v.Encryptions)
	}
	if n := s.TokenTree.Len(); n != 1 || s.Token(hash("new-root")) == nil || s.AccessorIndex.Len() != 1 || s.TokenExpiryIndex.Len() != 0 || s.TokenGroupIndex.Len() != 0 {
		t.Errorf("%d tokens", n)
	}
	if s.SecretIDTree.Len() != 0 || s.SecretExpiryIndex.Len() != 0 || s.Dedup.Proposals.Len() != 0 || s.Dedup.Once.Len() != 0 || len(s.Membership.JoinTokens) != 0 {
		t.Error("credentials are left")
	}
	if s.AppRole("closed").NoSecretID || s.AppRole("open") == nil {
		t.Error("a role takes logins without a secret id")
	}
	if s.Index <= m.s.Index || s.Epoch <= m.s.Epoch || s.Generation != 1 || s.Time < m.s.Time || s.Leapt != s.Time || s.DisasterRecovery.At != s.Index ||
		!s.DisasterRecovery.Accepted || s.Term != 7 || s.SealRevision != 3 || s.Membership.Version != 9 || !bytes.Equal(s.Membership.CAKey.Reveal(), secret(9).Reveal()) {
		t.Errorf("%+v %+v", s, s.DisasterRecovery)
	}
	if s.Issuer("acme").Revision <= i.Revision {
		t.Error("the issuer is of the same revision")
	}
	if report.Suspended != 6 || report.Keys != 4 || report.Kept != 1 || report.Cancelled != 0 || report.Tokens != 2 || report.SecretIDs != 1 || report.JoinTokens != 1 ||
		report.Roles != 1 || report.Marked != 1 || !slices.Equal(report.Names, []string{"acme", "gcm", "lead", "web"}) {
		t.Errorf("%+v", report)
	}
	// The restored state accepts commands.
	next := &machine{t: t, s: s, index: s.Index, now: s.Time}
	if _, _, err := Apply(s, s.Index+1, &Numbered{Epoch: s.Epoch + 1, At: s.Time, Proposal: []byte("p"), Command: &clusterstate.Epoch{}}); err != nil {
		t.Error(err)
	}
	next.ok(setState("web", 2, keystate.Active))
	next.ok(&keystate.RotateKey{Version: version("lead", 3)})
	next.ok(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 1, State: keystate.Active})
	s.Generation = 5
	if again, _ := disasterRestore(t, s, nil); again.Generation != 6 || again.Index <= s.Index {
		t.Errorf("a second restore is of generation %d, index %d", again.Generation, again.Index)
	}
}

// A restore with tombstones preserves these changes made after the backup: destroyed keys stay
// destroyed, blocked applications stay blocked, and revoked JWTs stay revoked.
func TestTombstonesPreserveDestructionsAndRevocations(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	for _, name := range []string{"destroyed", "again", "compromised", "erased", "retired", "trimmed", "rotated", "held", "deleted", "undeleted"} {
		deletable(m, name)
	}
	for _, name := range []string{"erased", "trimmed", "held"} {
		m.ok(&keystate.RotateKey{Version: version(name, 2)})
	}
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "undeleted", Grace: 1e9})
	for _, name := range []string{"app", "left", "served"} {
		m.ok(application(name))
	}
	backup := m.s

	m.now += 5e8
	m.ok(&DeleteApplication{Name: "left"})
	m.ok(&keystate.UndeleteKey{Mount: testMount, Name: "undeleted"})
	for _, name := range []string{"destroyed", "again"} {
		m.ok(&keystate.DeleteKey{Mount: testMount, Name: name})
	}
	m.ok(createKey("again", 2))
	m.ok(createKey("new", 1))
	m.ok(setState("compromised", 1, keystate.Compromised))
	m.ok(setState("erased", 1, keystate.Retired))
	m.ok(setState("erased", 1, keystate.Destroyed))
	m.ok(setState("retired", 1, keystate.Retired))
	m.ok(setState("held", 2, keystate.Suspended))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "trimmed", MinDecryption: ptr(uint32(2)), MinEncryption: ptr(uint32(2))})
	m.ok(&keystate.TrimKey{Mount: testMount, Name: "trimmed", MinAvailable: 2})
	for n := uint32(2); n <= 4; n++ {
		m.ok(&keystate.RotateKey{Version: version("rotated", n)})
	}
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "rotated", MinDecryption: ptr(uint32(3))})
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "deleted", Grace: 1e12})
	m.ok(&authstate.SetApplicationState{Name: "app", Blocked: true, Reason: "x"})
	id, sub := m.key(i).Token("jti"), m.key(i).Subject("joe")
	m.ok(revoking(i, issuerstate.Revocation{ID: id[:], Exp: m.now/1e9 + 600}, issuerstate.Revocation{ID: sub[:], CutOff: true}))
	next := keystate.KeyVersion{Mount: testMount, Name: "acme", Number: 2, Type: keystate.ECDSAP256, Public: []byte{1}, Sealed: []byte{2}, KID: "kid-2"}
	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 1, Next: &next})

	s, report := disasterRestore(t, backup, m.s)
	for name, want := range map[string]string{
		"compromised": "[compromised]", "erased": "[destroyed suspended]", "retired": "[suspended]", "trimmed": "[suspended]", "held": "[suspended suspended]",
		"rotated": "[suspended destroyed destroyed destroyed]", "acme": "[compromised destroyed]", "deleted": "[suspended]", "undeleted": "[suspended]",
	} {
		if got := fmt.Sprint(states(s, name)); got != want {
			t.Errorf("%s is %s, not %s", name, got, want)
		}
	}
	for name, last := range map[string]uint32{"destroyed": 1, "again": 2, "new": 1} {
		if d := s.Tombstone(testMount, name); s.Key(testMount, name) != nil || d == nil || d.Last != last || s.FirstVersion(testMount, name) != last+1 || (d.Lost == nil) != (name == "destroyed") {
			t.Errorf("%s has the tombstone %+v", name, d)
		}
	}
	if v := s.Version(testMount, "erased", 1); len(v.Sealed) != 0 {
		t.Error("an erased private half came back")
	}
	if v := s.Version(testMount, "retired", 1); v.Retired == 0 || s.Key(testMount, "retired").CheckMove(v, keystate.Active) == nil {
		t.Error("a retired version comes back as an active one")
	}
	if v := s.Version(testMount, "held", 2); v.Suspended == s.DisasterRecovery.Time {
		t.Error("an operator's suspension has the restore's timestamp")
	}
	k := s.Key(testMount, "rotated")
	if k.Latest != 4 || k.SignerNumber() != 1 || k.MinDecryption != 3 {
		t.Errorf("%+v", k)
	}
	if s.Key(testMount, "trimmed").MinAvailable != 2 || s.Key(testMount, "deleted").Deleted == 0 || s.Key(testMount, "undeleted").Deleted != 0 || s.DeletedIndex.Len() != 1 {
		t.Error("minima and deletions are not those of the tombstones")
	}
	if s.Application("app").Blocked == 0 {
		t.Error("a blocked application is not blocked")
	}
	if a := s.Application("left"); a.Blocked == 0 || a.Reason != authstate.RestoredBlock || s.Application("served").Blocked != 0 {
		t.Errorf("a deleted application is served again, or one that is there is not: %+v", a)
	}
	if revoked, _ := s.Issued(id); !revoked || s.RevokedBefore(sub) == 0 {
		t.Error("a revoked token, or a cut-off, came back")
	}
	if s.DisasterRecovery.Accepted || s.DisasterRecovery.TombstonesIndex != m.s.Index || s.Generation != 1 {
		t.Errorf("%+v", s.DisasterRecovery)
	}
	if report.Destroyed != 2 || report.Lost != 2 || report.LostVersions != 4 || report.Blocked != 2 || report.Issued != 2 || report.Ended == 0 ||
		!slices.Contains(report.EndedKeys, "erased version 1") || !slices.Equal(report.DestroyedKeys, []string{"again", "destroyed"}) {
		t.Errorf("%+v", report)
	}
	// EnableRestored enables exactly the versions that the restore suspended.
	m2 := &machine{t: t, s: s, index: s.Index, now: s.Time}
	waiting := map[string]int{}
	s.Restored(func(k *keystate.Key, versions int) { waiting[k.Name] = versions })
	if fmt.Sprint(waiting) != "map[erased:1 held:1 retired:1 rotated:1 trimmed:1 undeleted:1]" {
		t.Errorf("%v wait to be enabled", waiting)
	}
	for _, name := range []string{"held", "retired"} {
		if n := m2.ok(&EnableRestored{Mount: testMount, Name: name}); n != 1 {
			t.Errorf("%v versions of %s were enabled", n, name)
		}
	}
	if got := fmt.Sprint(states(m2.s, "held"), states(m2.s, "retired")); got != "[active suspended] [retired]" {
		t.Errorf("they are %s", got)
	}
	m2.refused(&EnableRestored{Mount: testMount, Name: "held"}, stateerr.ErrNotRestored)
	m2.refused(&EnableRestored{Mount: testMount, Name: "compromised"}, stateerr.ErrNotRestored)
	m2.refused(&EnableRestored{Mount: testMount, Name: "deleted"}, stateerr.ErrKeyDeleted)
	m2.refused(&EnableRestored{Mount: testMount, Name: "none"}, stateerr.ErrKeyMissing)

	// Without tombstones, keys destroyed after the backup are restored, and deleted keys get a new
	// grace period.
	s, _ = disasterRestore(t, backup, nil)
	if s.Key(testMount, "destroyed") == nil || s.Version(testMount, "erased", 1).State != keystate.Suspended || s.Key(testMount, "undeleted").DestroyAt < s.Time+keystate.RestoredGrace || s.DeletedIndex.Len() != 1 {
		t.Error("it is not as the backup has it")
	}
}

func TestTombstonesFromBeforeTheBackupAreRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	old := m.s
	m.ok(createKey("web", 1))
	r := &DisasterRestoreParams{Now: 1, Tombstones: old.Tombstones(), Known: Position{Index: old.Index}, Root: authstate.Token{Hash: hash("r"), Accessor: "a"}}
	if _, _, err := DisasterRestore(m.s, r); !errors.Is(err, stateerr.ErrOlderTombstones) {
		t.Errorf("%v", err)
	}
	r.Known = Position{Index: 1 << 40}
	back := *m.s
	back.Generation = 1
	if _, _, err := DisasterRestore(&back, r); !errors.Is(err, stateerr.ErrOlderTombstones) {
		t.Errorf("those of before another restore: %v", err)
	}
}

// For any sequence of commands, a restore never lifts a key restriction recorded in the tombstones.
// The restored state also accepts new commands.
func TestRestoreNeverLiftsTombstoneRestrictions(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		m := newMachine(t)
		step := func(n int) {
			for range n {
				m.now += rapid.Int64Range(0, 50).Draw(rt, "dt")
				_, _ = m.do(randomCommand(rt, m.s))
			}
		}
		step(rapid.IntRange(0, 60).Draw(rt, "before"))
		backup := m.s
		step(rapid.IntRange(0, 60).Draw(rt, "after"))
		s, _ := disasterRestore(t, backup, m.s)
		s.Keys(func(k *keystate.Key) {
			if now := m.s.Key(k.Mount, k.Name); now == nil {
				rt.Fatalf("%s is back", k.Name)
			} else if k.Latest < now.Latest || k.MinAvailable < now.MinAvailable || k.MinDecryption < now.MinDecryption || (k.Deleted == 0) != (now.Deleted == 0) {
				rt.Fatalf("%+v, and it was %+v", k, now)
			}
			s.EachVersion(k, func(v *keystate.KeyVersion) {
				then := m.s.Version(v.Mount, v.Name, v.Number)
				if v.State != keystate.Suspended && v.State != keystate.Compromised && v.State != keystate.Destroyed {
					rt.Fatalf("version %d of %s is %s", v.Number, v.Name, v.State)
				}
				if then == nil || v.State == keystate.Suspended && (then.State == keystate.Destroyed || then.State == keystate.Compromised) || v.State == keystate.Destroyed && len(v.Sealed) != 0 {
					rt.Fatalf("version %d of %s is %s, and was %+v", v.Number, v.Name, v.State, then)
				}
			})
		})
		btree.Walk(m.s.TombstoneTree.Root(), func(_ []byte, d *keystate.Tombstone) bool {
			if s.FirstVersion(d.Mount, d.Name) <= d.Last && s.Key(d.Mount, d.Name) == nil {
				rt.Fatalf("numbers of %s are used again", d.Name)
			}
			return false
		})
		if _, _, err := Apply(s, s.Index+1, &Numbered{Epoch: s.Epoch + 1, At: s.Time, Proposal: []byte("p"), Command: &clusterstate.Epoch{}}); err != nil {
			rt.Fatal(err)
		}
	})
}

// EnableRestored must not enable a key version that an operator suspended. Only the timestamp shows
// whether the operator or the restore suspended it. The two timestamps must therefore differ, even
// if a slow clock keeps replicated time from advancing.
func TestOperatorSuspensionSurvivesRestoreWithSlowClock(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	s, _ := disasterRestore(t, m.s, nil)
	next := &machine{t: t, s: s, index: s.Index, now: s.Time - 3600e9}
	next.ok(&EnableRestored{Mount: testMount, Name: "web"})
	next.ok(setState("web", 1, keystate.Suspended))
	next.refused(&EnableRestored{Mount: testMount, Name: "web"}, stateerr.ErrNotRestored)
}

// A key suspended by a disaster-recovery restore is not rotated automatically until it is
// re-enabled.
func TestRestoreSuspendedKeyDoesNotAutoRotate(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", AutoRotate: ptr(int64(3600))})
	m.issue("acme", "u-acme")
	m.ok(&issuerstate.ConfigIssuer{Name: "acme", Period: ptr(int64(3600))})
	s, _ := disasterRestore(t, m.s, nil)
	late := s.Time + 7200e9
	rotates := func(s *State) (out []bool) {
		out = append(out, s.RotationDue(s.Key(testMount, "web"), late))
		at, _ := s.NextRotation(s.Issuer("acme"))
		return append(out, at != 0)
	}
	if got := fmt.Sprint(rotates(m.s), rotates(s)); got != "[true true] [false false]" {
		t.Errorf("before and after: %s", got)
	}
	next := &machine{t: t, s: s, index: s.Index, now: s.Time}
	next.ok(&EnableRestored{Mount: testMount, Name: "web"})
	next.ok(&EnableRestored{Mount: testMount, Name: "acme"})
	if got := fmt.Sprint(rotates(next.s)); got != "[true true]" {
		t.Errorf("enabled: %s", got)
	}
}

// If a cluster is lost again before its keys were re-enabled, one EnableRestored after the second
// restore is enough.
func TestEnableRestoredAfterTwoRestores(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.ok(&keystate.RotateKey{Version: version("web", 2)})
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", AutoRotate: ptr(int64(1))})
	m.ok(setState("web", 1, keystate.Retired))
	m.ok(createKey("quiet", 1))
	m.ok(setState("quiet", 1, keystate.Suspended))
	original := m.s
	first, _ := disasterRestore(t, m.s, nil)
	for desc, again := range map[string]func() (*State, *clusterstate.DisasterReport){
		"a backup of the restored cluster":                  func() (*State, *clusterstate.DisasterReport) { return disasterRestore(t, first, nil) },
		"the first backup, with tombstones of that":         func() (*State, *clusterstate.DisasterReport) { return disasterRestore(t, original, first) },
		"a backup of the restored cluster, with tombstones": func() (*State, *clusterstate.DisasterReport) { return disasterRestore(t, first, first) },
	} {
		s, report := again()
		if report.Suspended != 2 || report.Keys != 1 || report.Kept != 1 || report.Ended != 0 {
			t.Errorf("%s: %+v", desc, report)
		}
		if k := s.Key(testMount, "web"); s.RotationDue(k, s.Time+1e15) {
			t.Errorf("%s: the key rotates before it is enabled", desc)
		}
		next := &machine{t: t, s: s, index: s.Index, now: s.Time}
		if n, err := next.do(&EnableRestored{Mount: testMount, Name: "web"}); n != 2 || err != nil {
			t.Errorf("%s: %v versions were enabled, %v", desc, n, err)
		}
		if got := fmt.Sprint(states(next.s, "web"), states(next.s, "quiet")); got != "[retired active] [suspended]" {
			t.Errorf("%s: %s", desc, got)
		}
	}
}
