package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func enable(uuid, path, typ string) *PutMount {
	return &PutMount{Mount: mounts.Mount{UUID: uuid, Path: path, Type: typ}, Enable: true, Basis: stored.BasedOn[mounts.Mount](nil)}
}

func (m *machine) basisOf(uuid string) stored.Basis { return stored.BasedOn(m.s.Mounts().Find(uuid)) }

func keyAt(mount, name string) *keystate.CreateKey {
	c := createKey(name, 1)
	c.Key.Mount, c.Version.Mount = mount, mount
	return c
}

// Each command was built from a state that another node's write has changed since.
func TestMountCommandsLoseRaces(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(enable("a", "team/a/", mounts.TransitMount))
	m.ok(enable("b", "b/", mounts.TransitMount))
	for _, path := range []string{"team/a/", "team/", "team/a/x/"} {
		m.refused(enable("c", path, mounts.TransitMount), stateerr.ErrStale)
		m.refused(&MoveMount{UUID: "b", To: path, Basis: m.basisOf("b")}, stateerr.ErrStale)
	}
	moved := *m
	moved.ok(&MoveMount{UUID: testMount, To: "elsewhere/", Basis: m.basisOf(testMount)})
	moved.refused(createIssuer("acme", 1), stateerr.ErrStale)
	m.ok(createKey("web", 1))
	m.refused(&PutMount{Mount: *m.s.Mount("transit/"), Enable: true, Basis: m.basisOf(testMount)}, stateerr.ErrStale)
	m.refused(&MoveMount{UUID: "b", To: "transit/", Basis: m.basisOf("b")}, stateerr.ErrStale)
	m.ok(createIssuer("acme", 1))
	m.refused(&DeleteMount{UUID: testMount, Grace: day, Basis: m.basisOf(testMount)}, stateerr.ErrStale)
	m.refused(&DeleteMount{UUID: mounts.TokenMount, Basis: m.basisOf(mounts.TokenMount)}, stateerr.ErrMountMissing)

	m.ok(keyAt("a", "k"))
	m.refused(&DeleteMount{UUID: "a", IfUnprotected: true, Basis: m.basisOf("a")}, stateerr.ErrStale)
	before := m.basisOf("a")
	m.ok(&DeleteMount{UUID: "a", Grace: day, Basis: before})
	m.refused(&MoveMount{UUID: "a", To: "c/", Basis: before}, stateerr.ErrStale)
	m.refused(keyAt("a", "new"), stateerr.ErrMountMissing)
	m.refused(&keystate.UndeleteKey{Mount: "a", Name: "k"}, stateerr.ErrMountMissing)
	m.refused(&ConfigMount{UUID: "a"}, stateerr.ErrMountMissing)
	if k := reread(t, m.s).NextDestroy(); k == nil || k.Name != "k" || k.DestroyAt != m.now+day {
		t.Errorf("due for destruction: %+v", k)
	}

	m.ok(enable("ci", "auth/ci/", mounts.AppRoleMount))
	role := &authstate.PutAppRole{Role: authstate.AppRole{Name: "ci/web", RoleID: "id", NoSecretID: true}}
	m.ok(role)
	login := &authstate.LoginAppRole{Role: "ci/web", RoleID: "id", Token: authstate.Token{Hash: hash("t"), Accessor: "t", Path: "auth/ci/login"}}
	m.ok(&MoveMount{UUID: "ci", To: "auth/cd/", Basis: m.basisOf("ci")})
	m.refused(login, stateerr.ErrLogin)
	login.Token.Path = "auth/cd/login"
	m.ok(login)
	m.ok(&DeleteMount{UUID: "ci", Basis: m.basisOf("ci")})
	m.refused(role, stateerr.ErrMountMissing)
}

func TestMountsAreLimited(t *testing.T) {
	t.Parallel()
	m := raised(t)
	tx := newTxn(m.s)
	for i := 1; i < mounts.Max; i++ {
		tx.mounts.Put(&mounts.Mount{UUID: fmt.Sprint(i), Path: fmt.Sprint(i, "/"), Type: mounts.TransitMount})
	}
	m.s = tx.commit()
	if _, err := m.do(enable("x", "x/", mounts.TransitMount)); err != stateerr.ErrTooManyMounts {
		t.Errorf("one more than the limit: %v", err)
	}
}

func TestNoRestoreBringsBackADeletedMount(t *testing.T) {
	t.Parallel()
	m := raised(t)
	empty := m.s
	for _, name := range []string{"deleted", "destroyed", "moved"} {
		m.ok(enable(name, name+"/", mounts.TransitMount))
		m.ok(keyAt(name, "k"))
	}
	m.ok(enable("ci", "auth/ci/", mounts.AppRoleMount))
	m.ok(&authstate.PutAppRole{Role: authstate.AppRole{Name: "ci/web", RoleID: "id"}})
	backup := backupOf(t, m.s)
	m.ok(&DeleteMount{UUID: "deleted", Grace: day, Basis: m.basisOf("deleted")})
	m.ok(&DeleteMount{UUID: "destroyed", Basis: m.basisOf("destroyed")})
	m.ok(&DeleteMount{UUID: "ci", Basis: m.basisOf("ci")})
	m.ok(&MoveMount{UUID: "moved", To: "elsewhere/", Basis: m.basisOf("moved")})

	merged, _ := Merge(m.s, backup, hash("root"))
	if merged.Mount("deleted/") != nil || merged.Mount("destroyed/") != nil || merged.Mount("moved/") != nil || merged.AppRoleByID("id") != nil {
		t.Error("a merge brought back a mount or a role")
	}
	recovered, _ := disasterRestore(t, backup, m.s)
	for _, s := range []*State{merged, recovered} {
		if s.Key("deleted", "k").Deleted == 0 || s.Key("destroyed", "k") != nil || s.Key("moved", "k").Deleted != 0 {
			t.Error("a restore brought back a key, or lost one")
		}
	}
	if lost, _ := Merge(empty, backup, hash("root")); lost.Mount("moved/") == nil || lost.Key("moved", "k") == nil || lost.AppRoleByID("id") == nil {
		t.Error("a merge did not restore the mounts that the cluster lost")
	}

	// A mount that was undeleted after the backup keeps its keys.
	backup = backupOf(t, m.s)
	m.ok(&MoveMount{UUID: "deleted", To: "deleted/", Basis: m.basisOf("deleted")})
	if recovered, _ = disasterRestore(t, backup, m.s); recovered.Mount("restored-/") == nil || recovered.Key("deleted", "k").Deleted != 0 {
		t.Error("the keys of an undeleted mount would be destroyed")
	}
}
