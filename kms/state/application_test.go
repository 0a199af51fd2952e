package state

import (
	"errors"
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func application(name string) *authstate.PutApplication {
	return &authstate.PutApplication{Application: authstate.Application{Name: name, Owner: "team", Policies: []string{"p"}, Metadata: map[string]string{"k": "v"}}}
}

func approle(name, app string) *authstate.PutAppRole {
	return &authstate.PutAppRole{Role: authstate.AppRole{
		Name: name, RoleID: "id-" + name,
		TokenSettings: authstate.TokenSettings{Application: app, Policies: []string{"p"}},
	}}
}

func secretID(role, name string, uses, expire int64) *authstate.CreateSecretID {
	return &authstate.CreateSecretID{SecretID: authstate.SecretID{
		Role: role, Hash: hash(name), Accessor: authstate.SecretIDAccessor(hash(name), hash(name)[24:]), Uses: uses, Expire: expire,
	}}
}

// login returns a command that logs in with the given secret ID and creates a token with the given
// name.
func login(role, secret, name, app string) *authstate.LoginAppRole {
	c := &authstate.LoginAppRole{Role: role, RoleID: "id-" + role, Token: authstate.Token{Hash: hash(name), Accessor: "acc-" + name, Application: app}}
	if secret != "" {
		c.Hash = hash(secret)
	}
	return c
}

func randomCredentials(rt *rapid.T, name string) Command {
	app := rapid.SampledFrom([]string{"", "a", "ab"}).Draw(rt, "application")
	secret := rapid.SampledFrom([]string{"s", "t"}).Draw(rt, "secret")
	switch rapid.IntRange(0, 9).Draw(rt, "credentials") {
	case 0:
		return application(name)
	case 1:
		return &authstate.SetApplicationState{Name: name, Blocked: rapid.Bool().Draw(rt, "blocked"), Reason: "r"}
	case 2:
		return &DeleteApplication{Name: name}
	case 3:
		c := approle(name, app)
		c.Role.NoSecretID = rapid.Bool().Draw(rt, "none")
		return c
	case 4:
		return &authstate.DeleteAppRole{Name: name}
	case 5, 6:
		return secretID(name, secret, rapid.Int64Range(0, 2).Draw(rt, "uses"), rapid.Int64Range(0, 900).Draw(rt, "expire"))
	case 7:
		return &authstate.DeleteSecretID{Role: name, Hash: hash(secret)}
	case 8:
		return login(name, secret, fmt.Sprint("t", rapid.IntRange(0, 3).Draw(rt, "token")), app)
	}
	return &authstate.UseSecretID{Role: name, RoleID: "id-" + name, Hash: hash(secret)}
}

func TestApplicationStates(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	state := func(want string) {
		t.Helper()
		if got := m.s.Application("web").State(); got != want {
			t.Fatalf("state %s, want %s", got, want)
		}
	}
	m.refused(&authstate.SetApplicationState{Name: "web", Blocked: true}, stateerr.ErrApplicationMissing)
	if a := m.ok(application("web")).(*authstate.Application); a.Created != m.now || a.Updated != m.now {
		t.Fatalf("%+v", a)
	}
	state(authstate.ApplicationRegistered)
	m.refused(&authstate.SetApplicationState{Name: "web"}, stateerr.ErrNotBlocked)
	m.ok(&authstate.SetApplicationState{Name: "web", Blocked: true, Reason: "one"})
	state(authstate.ApplicationBlocked)
	m.ok(&authstate.SetApplicationState{Name: "web"})
	state(authstate.ApplicationRegistered)
	m.ok(approle("role", "web"))
	m.ok(secretID("role", "s", 0, 0))
	first := m.now
	m.ok(login("role", "s", "a", "web"))
	state(authstate.ApplicationActive)
	m.now++
	m.ok(login("role", "s", "b", "web"))
	if a := m.s.Application("web"); a.Activated != first {
		t.Errorf("active since %d, want %d", a.Activated, first)
	}
	at := m.now
	m.ok(&authstate.SetApplicationState{Name: "web", Blocked: true, Reason: "one"})
	m.now++
	m.ok(&authstate.SetApplicationState{Name: "web", Blocked: true, Reason: "two"})
	if a := m.s.Application("web"); a.Blocked != at || a.Reason != "two" {
		t.Errorf("blocked again: %+v", a)
	}
	// Updating the application ignores the Activated and Created times in the update, and does not
	// unblock it.
	c := application("web")
	c.Application.Activated, c.Application.Created = 7, 7
	m.ok(c)
	state(authstate.ApplicationBlocked)
	m.refused(login("role", "s", "c", "web"), stateerr.ErrApplicationBlocked)
	m.refused(&authstate.UseSecretID{Role: "role", RoleID: "id-role", Hash: hash("s")}, stateerr.ErrApplicationBlocked)
	m.ok(&authstate.SetApplicationState{Name: "web"})
	if a := m.s.Application("web"); a.Activated != first || a.Reason != "" || a.Created == 7 {
		t.Errorf("unblocked: %+v", a)
	}
	state(authstate.ApplicationActive)
	m.ok(login("role", "s", "c", "web"))
}

func TestADeletedApplicationLeavesNoTokenBehind(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(application("web"))
	m.ok(application("web2"))
	m.ok(approle("role", "web"))
	m.ok(approle("role2", "web2"))
	m.ok(secretID("role", "s", 0, 0))
	m.ok(secretID("role2", "s", 0, 0))
	m.ok(login("role", "s", "a", "web"))
	m.ok(login("role2", "s", "other", "web2"))
	child := token("child", "a", 0)
	child.Token.Application = "web"
	m.ok(child)
	orphan := token("orphan", "", 0)
	orphan.Token.Application = "web"
	m.ok(orphan)
	m.refused(&DeleteApplication{Name: "web"}, stateerr.ErrApplicationInUse)
	m.ok(&authstate.DeleteAppRole{Name: "role"})
	if m.s.Token(hash("a")) == nil {
		t.Fatal("deleting a role revoked its tokens")
	}
	if n := m.ok(&DeleteApplication{Name: "web"}); n != 3 {
		t.Errorf("%v tokens went", n)
	}
	for _, name := range []string{"a", "child", "orphan"} {
		if m.s.Token(hash(name)) != nil {
			t.Errorf("token %s outlived its application", name)
		}
	}
	if m.s.Token(hash("other")) == nil || m.s.Application("web2") == nil {
		t.Error("another application was affected")
	}
	// An in-flight request can no longer create a token for the deleted application.
	m.refused(&authstate.CreateToken{Token: authstate.Token{Hash: hash("late"), Accessor: "acc-late", Application: "web"}}, stateerr.ErrApplicationMissing)
	m.refused(approle("role", "web"), stateerr.ErrApplicationMissing)
	if n := m.ok(&DeleteApplication{Name: "web"}); n != 0 {
		t.Errorf("deleted again: %v", n)
	}
}

func TestRolesAndTheirRoleIDs(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(approle("a", ""))
	taken := approle("b", "")
	taken.Role.RoleID = "id-a"
	m.refused(taken, stateerr.ErrRoleIDTaken)
	renamed := approle("a", "")
	renamed.Role.RoleID = "other"
	m.ok(renamed)
	if m.s.AppRoleByID("id-a") != nil || m.s.AppRoleByID("other").Name != "a" {
		t.Fatal("the old role id still leads there")
	}
	m.ok(taken) // the role ID "id-a" is free now
	if m.ok(&authstate.DeleteAppRole{Name: "b"}) != true || m.ok(&authstate.DeleteAppRole{Name: "b"}) != false || m.s.AppRoleByID("id-a") != nil {
		t.Fatal("deleting a role")
	}
	for _, c := range []Command{&authstate.PutAppRole{}, &authstate.PutApplication{}, &authstate.CreateSecretID{}} {
		_, err := m.do(c)
		if bad := (*stateerr.Corruption)(nil); !errors.As(err, &bad) {
			t.Errorf("%T without its fields: %v", c, err)
		}
	}
}

func TestLoginConsumesSecretIDUseAtomically(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(application("web"))
	m.ok(approle("role", "web"))
	m.refused(secretID("none", "s", 0, 0), stateerr.ErrRoleMissing)
	m.ok(secretID("role", "s", 2, 0))
	m.refused(secretID("role", "s", 2, 0), stateerr.ErrSecretIDExists)
	for desc, c := range map[string]*authstate.LoginAppRole{
		"another role": login("none", "s", "a", "web"), "another secret": login("role", "t", "a", "web"), "no secret": login("role", "", "a", "web"),
		"another application": login("role", "s", "a", ""),
		"an old role id":      {Role: "role", RoleID: "old", Hash: hash("s"), Token: authstate.Token{Hash: hash("a"), Accessor: "acc-a", Application: "web"}},
	} {
		t.Log(desc)
		m.refused(c, stateerr.ErrLogin)
	}
	if s := m.ok(login("role", "s", "a", "web")).(*authstate.SecretID); s.Uses != 1 {
		t.Fatalf("%+v", s)
	}
	m.refused(login("role", "s", "a", "web"), stateerr.ErrTokenExists)
	if s := m.ok(&authstate.UseSecretID{Role: "role", RoleID: "id-role", Hash: hash("s")}).(*authstate.SecretID); s.Uses != 0 {
		t.Fatalf("%+v", s)
	}
	m.refused(login("role", "s", "b", "web"), stateerr.ErrLogin)
	m.refused(&authstate.UseSecretID{Role: "role", RoleID: "id-role", Hash: hash("s")}, stateerr.ErrLogin)
	if m.s.SecretID("role", hash("s")) != nil {
		t.Fatal("a spent secret id is still there")
	}

	none := approle("role", "web")
	none.Role.NoSecretID = true
	m.ok(secretID("role", "t", 0, 0))
	m.ok(none)
	m.refused(login("role", "t", "b", "web"), stateerr.ErrLogin)
	m.refused(secretID("role", "u", 0, 0), stateerr.ErrRoleMissing)
	if r := m.ok(login("role", "", "b", "web")); r != nil {
		t.Fatalf("%+v", r)
	}
}

func TestSecretIDsExpireByReplicatedTimeOnly(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(approle("role", ""))
	m.ok(token("t", "", 900))
	m.ok(secretID("role", "s", 3, 500))
	if m.s.NextExpiry() != 500 {
		t.Fatalf("next expiry %d", m.s.NextExpiry())
	}
	m.now = 499
	m.ok(login("role", "s", "a", ""))
	if m.s.NextExpiry() != 500 {
		t.Fatalf("next expiry %d after a use", m.s.NextExpiry())
	}
	m.now = 500
	if _, err := m.do(login("role", "s", "b", "")); !errors.Is(err, stateerr.ErrLogin) {
		t.Fatalf("a login at the expiry: %v", err)
	}
	if m.s.SecretID("role", hash("s")) != nil || m.s.NextExpiry() != 900 {
		t.Fatal("an expired secret id is still there")
	}
	// The state machine removes at most authstate.ExpireBatch expired secret IDs per applied command. Create
	// one more than that: the one left over must still be refused.
	for i := range authstate.ExpireBatch + 1 {
		m.ok(secretID("role", fmt.Sprint("s", i), 0, 600+int64(i)))
	}
	m.now = 1 << 40
	if _, err := m.do(login("role", fmt.Sprint("s", authstate.ExpireBatch), "c", "")); !errors.Is(err, stateerr.ErrLogin) {
		t.Fatal(err)
	}
}

func TestSecretIDsByAccessor(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(approle("a", ""))
	m.ok(approle("ab", ""))
	c := secretID("a", "s", 0, 900)
	m.ok(c)
	m.ok(secretID("ab", "t", 0, 0))
	if len(c.SecretID.Accessor) != 36 || m.s.SecretIDByAccessor("a", c.SecretID.Accessor) == nil {
		t.Fatalf("accessor %s", c.SecretID.Accessor)
	}
	for _, wrong := range []string{"", "x", c.SecretID.Accessor[:35] + "0", c.SecretID.Accessor[:35] + "g"} {
		if m.s.SecretIDByAccessor("a", wrong) != nil {
			t.Errorf("found by %q", wrong)
		}
	}
	if m.s.SecretIDByAccessor("ab", c.SecretID.Accessor) != nil {
		t.Error("found under another role")
	}
	count := func(role string) (n int) { m.s.SecretIDs(role, func(*authstate.SecretID) { n++ }); return n }
	if count("a") != 1 || count("ab") != 1 {
		t.Error("the secret ids of two roles are mixed up")
	}
	if m.ok(&authstate.DeleteSecretID{Role: "a", Hash: hash("s")}) != true || m.ok(&authstate.DeleteSecretID{Role: "a", Hash: hash("s")}) != false || m.s.NextExpiry() != 0 {
		t.Error("deleting one")
	}
	m.ok(&authstate.DeleteAppRole{Name: "a"})
	if count("ab") != 1 {
		t.Error("a role took the secret ids of another along")
	}
}

// Two kinds of retry must take effect only once: a login resent after a leader change, and a secret
// ID request repeated with the same idempotency key.
func TestCredentialsSentTwiceHaveOneEffect(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(approle("role", ""))
	m.ok(secretID("role", "s", 2, 0))
	for range 2 {
		if _, err := m.send(&Numbered{Proposal: []byte("one login"), Again: true, Command: login("role", "s", "a", "")}); err != nil {
			t.Fatal(err)
		}
	}
	if s := m.s.SecretID("role", hash("s")); s == nil || s.Uses != 1 {
		t.Fatalf("%+v", s)
	}
	o := once("acc", "k", "r")
	if _, err := m.send(&Numbered{Proposal: []byte("p1"), Once: o, Command: secretID("role", "t", 0, 0)}); err != nil {
		t.Fatal(err)
	}
	_, err := m.send(&Numbered{Proposal: []byte("p2"), Once: o, Command: secretID("role", "u", 0, 0)})
	if spent := (*stateerr.Spent)(nil); !errors.As(err, &spent) || m.s.SecretIDByAccessor("role", spent.Accessor) == nil || m.s.SecretID("role", hash("u")) != nil {
		t.Fatalf("made again: %v", err)
	}
}

// Deleting an application must revoke its JWTs. Otherwise they would stay valid with no application
// left to block, and a new application with the same name would inherit them.
func TestDeletingApplicationRevokesItsJWTs(t *testing.T) {
	t.Parallel()
	m, acme := issuing(t, "acme")
	gone := m.issue("gone", "u-gone")
	allow := true
	m.ok(&issuerstate.ConfigIssuer{Name: "gone", DeletionAllowed: &allow})
	m.ok(&issuerstate.DeleteIssuer{Name: "gone", Grace: 600 * 1e9})
	cutOffs := func(name string) [2]int64 {
		return [2]int64{m.s.RevokedBefore(m.key(acme).Application(name)), m.s.RevokedBefore(m.key(gone).Application(name))}
	}
	m.ok(application("web"))
	m.ok(application("web2"))
	m.ok(&DeleteApplication{Name: "web"})
	if got := cutOffs("web"); got != [2]int64{} {
		t.Fatalf("a cluster of an earlier feature level refuses tokens from before %d", got)
	}
	m.ok(&SetClusterLevel{Level: 2, Version: m.s.Membership.Version + 1})
	m.ok(&DeleteApplication{Name: "web"})
	if got := cutOffs("web"); got != [2]int64{} {
		t.Fatalf("deleting a missing application revoked tokens before %d", got)
	}
	now := m.now / 1e9
	for dated, want := range map[int64]int64{0: now + 1 + issuerstate.RetirementLag, now + 7: now + 8 + issuerstate.RetirementLag} {
		m.ok(application("web"))
		m.ok(&DeleteApplication{Name: "web", Dated: dated})
		if got := cutOffs("web"); dated != 0 && got != [2]int64{want, want} || got[0] < want || got[1] < want {
			t.Errorf("tokens may be dated up to %d, and those from before %d are refused", max(now, dated), got)
		}
	}
	if got := cutOffs("web2"); got != [2]int64{} {
		t.Errorf("the neighbour is cut off: %d", got)
	}
}

// Revoking all JWTs issued so far must include those with a future iat, which a previous leader may
// have issued if its clock was ahead.
func TestRevokedBeforeTimeCoversFutureIat(t *testing.T) {
	t.Parallel()
	m, i := issuing(t, "acme")
	id := m.key(i).Subject("user:1")
	c := revoking(i, issuerstate.Revocation{ID: id[:], CutOff: true})
	now := m.now / 1e9
	m.ok(c.DatedUntil(now - 5))
	if got := m.s.RevokedBefore(id); got != now+1 {
		t.Errorf("cut off at %d, %d from now", got, got-now)
	}
	m.ok(c.DatedUntil(now + 5))
	if got := m.s.RevokedBefore(id); got != now+6 {
		t.Errorf("cut off at %d, %d from now", got, got-now)
	}
	if older := At(c.DatedUntil(now+5), 1); LevelOf(older) != 0 || older.(*issuerstate.RevokeIssued).Dated != 0 || len(older.(*issuerstate.RevokeIssued).Entries) != 1 {
		t.Errorf("for an older member: %+v", older)
	}
}
