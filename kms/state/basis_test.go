package state

import (
	"reflect"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// basisCase describes a command that carries a Basis, the hash of a stored record that the command
// depends on. It also says how to compute that hash and how to change the record.
type basisCase struct {
	name   string
	make   func(b stored.Basis) Command
	read   func(s *State) stored.Basis
	change []Command // commands that each modify the record
}

func basedCommands() []basisCase {
	role := func(ttl int64) authstate.TokenRole {
		return authstate.TokenRole{Name: "r", Allowed: []string{"a"}, TTL: ttl}
	}
	approle := func(ttl int64) authstate.AppRole {
		return authstate.AppRole{
			Name: "r", RoleID: "i",
			TokenSettings: authstate.TokenSettings{Policies: []string{"a"}, TTL: ttl},
		}
	}
	readAppRole := func(s *State) stored.Basis { return stored.BasedOn(s.AppRole("r")) }
	changeAppRole := []Command{&authstate.PutAppRole{Role: approle(1)}, &authstate.PutAppRole{Role: approle(2)}, &authstate.DeleteAppRole{Name: "r"}, &authstate.PutAppRole{Role: approle(3)}}
	profile := func(ttl int64) issuerstate.Profile {
		return issuerstate.Profile{Issuer: "acme", Name: "p", Definition: []byte("{}"), MaxTTL: ttl}
	}
	readMount := func(s *State) stored.Basis { return stored.BasedOn(s.Mount("transit/")) }
	changeMount := []Command{&ConfigMount{UUID: testMount, Grace: 1}, &ConfigMount{UUID: testMount, Grace: 2}}
	return []basisCase{
		{"mount", func(b stored.Basis) Command { return &ConfigMount{UUID: testMount, Grace: 9, Basis: b} }, readMount, changeMount},
		{"deletion of a key", func(b stored.Basis) Command { return &keystate.DeleteKey{Mount: testMount, Name: "web", Basis: b} }, readMount, changeMount},
		{"deletion of an issuer", func(b stored.Basis) Command { return &issuerstate.DeleteIssuer{Name: "acme", Basis: b} }, readMount, changeMount},
		{"token role", func(b stored.Basis) Command { return &authstate.PutTokenRole{Role: role(9), Basis: b} },
			func(s *State) stored.Basis { return stored.BasedOn(s.TokenRole("r")) },
			[]Command{&authstate.PutTokenRole{Role: role(1)}, &authstate.PutTokenRole{Role: role(2)}, &authstate.DeleteTokenRole{Name: "r"}}},
		{"token of a role", func(b stored.Basis) Command {
			return &authstate.CreateToken{Token: authstate.Token{Hash: hash("new"), Accessor: "acc-new", Role: "r"}, Basis: b}
		}, func(s *State) stored.Basis { return stored.BasedOn(s.TokenRole("r")) },
			[]Command{&authstate.PutTokenRole{Role: role(1)}, &authstate.PutTokenRole{Role: role(2)}, &authstate.DeleteTokenRole{Name: "r"}}},
		{"AppRole role", func(b stored.Basis) Command { return &authstate.PutAppRole{Role: approle(9), Basis: b} }, readAppRole, changeAppRole},
		{"secret id", func(b stored.Basis) Command {
			return &authstate.CreateSecretID{SecretID: authstate.SecretID{Role: "r", Hash: hash("s"), Accessor: "acc-s"}, Basis: b}
		}, readAppRole, changeAppRole},
		{"renewal of a login", func(b stored.Basis) Command {
			return &authstate.RenewToken{Hash: hash("login"), Expire: 5000, Role: "r", Basis: b}
		}, readAppRole, changeAppRole},
		{"application", func(b stored.Basis) Command {
			return &authstate.PutApplication{Application: authstate.Application{Name: "a"}, Basis: b}
		},
			func(s *State) stored.Basis { return stored.BasedOn(s.Application("a")) },
			[]Command{&authstate.PutApplication{Application: authstate.Application{Name: "a", Owner: "o"}}, &authstate.SetApplicationState{Name: "a", Blocked: true}, &DeleteApplication{Name: "a"}}},
		{"profile", func(b stored.Basis) Command { return &issuerstate.PutProfile{Profile: profile(9), Basis: b} },
			func(s *State) stored.Basis { return stored.BasedOn(s.Profile("acme", "p")) },
			[]Command{&issuerstate.PutProfile{Profile: profile(1)}, &issuerstate.PutProfile{Profile: profile(2)}, &issuerstate.DeleteProfile{Issuer: "acme", Name: "p"}}},
		{"issuer", func(b stored.Basis) Command {
			return &issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(9)), Basis: b}
		},
			func(s *State) stored.Basis { return stored.BasedOn(s.Issuer("acme")) },
			[]Command{&issuerstate.ConfigIssuer{Name: "acme", Leeway: ptr(int64(1))}, &issuerstate.ConfigIssuer{Name: "acme", Period: ptr(int64(1e6))}}},
		{"automatic rotation of an issuer", func(b stored.Basis) Command { return &issuerstate.RotateIssuer{Issuer: "acme", Basis: b} },
			func(s *State) stored.Basis { return stored.BasedOn(s.Issuer("acme")) },
			[]Command{&issuerstate.ConfigIssuer{Name: "acme", Period: ptr(int64(1e6))}, &issuerstate.ConfigIssuer{Name: "acme", Period: ptr(int64(0))}}},
		{"automatic rotation of a key", func(b stored.Basis) Command { return &keystate.RotateKey{Version: version("web", 2), Basis: b} },
			func(s *State) stored.Basis { return stored.BasedOn(s.Key(testMount, "web")) },
			[]Command{createKey("web", 1), &keystate.ConfigKey{Mount: testMount, Name: "web", AutoRotate: ptr(int64(3600))}}},
		{"rotation of the barrier", func(b stored.Basis) Command {
			return &clusterstate.ConfigRotation{Rotation: clusterstate.Rotation{Interval: 9}, Basis: b}
		},
			func(s *State) stored.Basis { return stored.BasedOn(&s.Rotation) },
			[]Command{&clusterstate.ConfigRotation{Rotation: clusterstate.Rotation{Interval: 1}}, &clusterstate.ConfigRotation{Rotation: clusterstate.Rotation{Commands: 1}}}},
		{"autopilot", func(b stored.Basis) Command {
			return &clusterstate.SetAutopilot{Config: clusterstate.Autopilot{MinQuorum: 9}, Basis: b}
		},
			func(s *State) stored.Basis { return stored.BasedOn(s.Membership.Autopilot) },
			[]Command{&clusterstate.SetAutopilot{Config: clusterstate.Autopilot{MinQuorum: 1}}, &clusterstate.SetAutopilot{Config: clusterstate.Autopilot{MinQuorum: 2}}}},
	}
}

// A command is refused if and only if the record that it was built from has changed.
func TestCommandWithStaleBasisIsRefused(t *testing.T) {
	t.Parallel()
	for _, c := range basedCommands() {
		t.Run(c.name, func(t *testing.T) {
			m := newMachine(t)
			m.ok(createIssuer("acme", 1))
			m.ok(&authstate.CreateToken{Token: authstate.Token{Hash: hash("login"), Accessor: "acc-login", Expire: 1000}})
			before := c.read(m.s)
			for i, change := range c.change {
				m.ok(change)
				m.refused(c.make(before), stateerr.ErrStale)
				before = c.read(m.s)
				if i < len(c.change)-1 {
					continue
				}
				if _, err := m.do(c.make(before)); err == stateerr.ErrStale {
					t.Error("a command based on the current record was refused")
				}
			}
		})
	}
}

// Commands omit their Basis until every cluster member supports that field.
func TestBasisIsOmittedBelowItsFeatureLevel(t *testing.T) {
	t.Parallel()
	withBasis := map[reflect.Type]bool{}
	for _, c := range basedCommands() {
		cmd := c.make(stored.BasedOn(&authstate.Quota{}))
		withBasis[reflect.TypeOf(cmd)] = true
		level := feature.Basis
		switch cmd.(type) {
		case *ConfigMount, *keystate.DeleteKey, *issuerstate.DeleteIssuer:
			level = feature.MountBasis
		case *issuerstate.RotateIssuer, *keystate.RotateKey:
			level = feature.RotationBasis
		}
		if got := LevelOf(cmd); got != level {
			t.Errorf("%T with a basis needs level %d", cmd, got)
		}
		older := At(cmd, level-1)
		if got := LevelOf(older); got >= level {
			t.Errorf("%T without its basis needs level %d", cmd, got)
		}
		if want := c.make(stored.Basis{}); reflect.TypeOf(older) != reflect.TypeOf(want) || LevelOf(cmd) != level {
			t.Errorf("%T became %T, or was changed itself", cmd, older)
		}
		if At(cmd, level) != cmd {
			t.Errorf("%T lost its basis at a level that knows it", cmd)
		}
	}
	for k := KindGenesis; k < 1000; k++ {
		if c, known := newCommand(k); known && kinds[k].level < feature.Mounts && reflect.ValueOf(c).Elem().FieldByName("Basis").IsValid() != withBasis[reflect.TypeOf(c)] {
			t.Errorf("%T has a basis, and no test", c)
		}
	}
}

// Deleting an application that does not exist must not scan the tokens. To detect a scan, the test
// plants a token that a scan would find.
func TestDeletingMissingApplicationScansNoTokens(t *testing.T) {
	t.Parallel()
	for level, want := range []int{1, 1, 0} {
		m := newMachine(t)
		if level > 0 {
			m.ok(&SetClusterLevel{Level: uint64(level), Version: 1})
		}
		planted := token("t", "", 0)
		planted.Token.Application = "none"
		m.ok(application("none"))
		m.ok(planted)
		tx := newTxn(m.s)
		tx.auth.RemoveApplication("none") // unlike the command, this leaves the token
		m.s = tx.commit()
		if removed := m.ok(&DeleteApplication{Name: "none"}); removed != want {
			t.Errorf("at level %d %v tokens were looked at and removed, want %d", level, removed, want)
		}
	}
}

// Older members support neither a role's token type nor mixed-case policy names.
func TestOlderMembersGetRolesInTheOldForm(t *testing.T) {
	t.Parallel()
	typed := &authstate.PutAppRole{Role: authstate.AppRole{
		Name: "r", RoleID: "id",
		TokenSettings: authstate.TokenSettings{Policies: []string{"Dev"}, TokenType: "service"},
	}}
	for _, c := range []Command{typed, &authstate.PutTokenRole{Role: authstate.TokenRole{Name: "r", TokenType: "service"}}} {
		if LevelOf(c) != feature.Basis || LevelOf(At(c, feature.Basis-1)) >= feature.Basis {
			t.Errorf("%T needs level %d, and %d in the old form", c, LevelOf(c), LevelOf(At(c, feature.Basis-1)))
		}
	}
	if old := At(typed, feature.Basis-1).(*authstate.PutAppRole).Role; old.Policies[0] != "dev" || typed.Role.Policies[0] != "Dev" {
		t.Errorf("%+v of %+v", old, typed.Role)
	}
	if got := typed.Role.LoginPolicies(nil); !reflect.DeepEqual(got, []string{"default", "dev"}) {
		t.Errorf("a login has %q", got)
	}
}

func TestStaleMountUpdateIsRefused(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	before := stored.BasedOn(m.s.Mount("transit/"))
	m.ok(&ConfigMount{UUID: testMount, Grace: 2, Basis: before})
	m.refused(&ConfigMount{UUID: testMount, Grace: 1, Basis: before}, stateerr.ErrStale)
}
