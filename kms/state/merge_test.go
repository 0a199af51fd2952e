package state

import (
	"slices"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// A restore must not undo the blocking of an application. Here a role joins an application after
// the backup, and the application is then blocked. If the restore moved the role back out, its old
// secret IDs could log in again.
func TestARestoreTakesNoRoleOutOfABlockedApplication(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	m.ok(approle("ci", ""))
	m.ok(approle("web", ""))
	m.ok(secretID("ci", "s", 0, 0))
	backup := backupOf(t, m.s)
	for _, name := range []string{"build", "served"} {
		m.ok(application(name))
	}
	m.ok(approle("ci", "build"))
	m.ok(approle("web", "served"))
	m.ok(&authstate.SetApplicationState{Name: "build", Blocked: true, Reason: "leaked"})
	s, changes := Merge(m.s, backup, hash("root"))
	if got := s.AppRole("ci").Application; got != "build" || s.SecretID("ci", hash("s")) == nil {
		t.Errorf("the role is of the application %q", got)
	}
	if got := s.AppRole("web").Application; got != "" {
		t.Errorf("a role of no blocked application stays in %q", got)
	}
	if c := changeOf(changes, "approles"); c.Withheld.Count != 1 || c.Withheld.First[0] != "ci" || c.Changed.Count != 1 {
		t.Errorf("%+v", c)
	}
}

// If the cluster and the backup disagree on a mount's deletion grace period, a restore keeps the
// longer period. A stored 0 means the default period, and NoGrace means none.
func TestARestoreKeepsTheLongerGracePeriod(t *testing.T) {
	t.Parallel()
	const hour, month = int64(time.Hour), int64(30 * 24 * time.Hour)
	for _, c := range []struct{ own, backup, want int64 }{
		{hour, 2 * hour, 2 * hour}, {2 * hour, hour, 2 * hour},
		{mounts.NoGrace, 0, 0}, {0, mounts.NoGrace, 0},
		{mounts.NoGrace, hour, hour}, {hour, mounts.NoGrace, hour},
		{month, 0, month}, {0, month, month},
	} {
		m := upgraded(t)
		mount := m.s.Mount("transit/")
		m.ok(&ConfigMount{UUID: mount.UUID, Grace: c.backup})
		backup := backupOf(t, m.s)
		m.ok(&ConfigMount{UUID: mount.UUID, Grace: c.own})
		s, changes := Merge(m.s, backup, hash("root"))
		if got := s.Mount(mount.Path).Grace; got != c.want {
			t.Errorf("own %d, backup %d: %d, not %d", c.own, c.backup, got, c.want)
		}
		if told := changeOf(changes, "settings").Changed.Count == 1; told != (c.want != c.own) {
			t.Errorf("own %d, backup %d: reported as changed: %v", c.own, c.backup, told)
		}
	}
}

// A record that is partly restored and partly withheld appears in the report once.
func TestMergeReportListsRecordOnce(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("soft", 1))
	m.ok(createKey("kept", 1))
	m.ok(application("app"))
	backup := backupOf(t, m.s)
	yes, day := true, int64(24*3600e9)
	for _, name := range []string{"soft", "kept"} {
		m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, DeletionAllowed: &yes, AutoRotate: &day})
	}
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "soft", Grace: day})
	app := application("app")
	app.Application.Description = "another"
	m.ok(app)
	m.ok(&authstate.SetApplicationState{Name: "app", Blocked: true})
	s, changes := Merge(m.s, backup, hash("root"))
	if k := s.Key(testMount, "soft"); k.Deleted == 0 || k.AutoRotate != 0 || k.DeletionAllowed {
		t.Errorf("the merge does not change the deleted key: %+v", k)
	}
	if a := s.Application("app"); a.State() != authstate.ApplicationBlocked || a.Description != "" {
		t.Errorf("the merge does not change the blocked application: %+v", a)
	}
	keys, apps := changeOf(changes, "keys"), changeOf(changes, "applications")
	if !slices.Equal(keys.Changed.First, []string{"transit/kept"}) || !slices.Equal(keys.Withheld.First, []string{"transit/soft"}) {
		t.Errorf("keys: %+v", keys)
	}
	if apps.Changed.Count != 0 || !slices.Equal(apps.Withheld.First, []string{"app"}) {
		t.Errorf("applications: %+v", apps)
	}
}
