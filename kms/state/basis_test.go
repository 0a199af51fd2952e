package state

import (
	"reflect"
	"testing"
)

// based is a command with a basis, and how the record that it was made from is read and
// changed.
type based struct {
	name   string
	make   func(b Basis) Command
	read   func(s *State) Basis
	change []Command // each leaves another record
}

func basedCommands() []based {
	role := func(ttl int64) TokenRole { return TokenRole{Name: "r", Allowed: []string{"a"}, TTL: ttl} }
	approle := func(ttl int64) AppRole { return AppRole{Name: "r", RoleID: "i", Policies: []string{"a"}, TTL: ttl} }
	readAppRole := func(s *State) Basis { return BasedOn(s.AppRole("r")) }
	changeAppRole := []Command{&PutAppRole{Role: approle(1)}, &PutAppRole{Role: approle(2)}, &DeleteAppRole{Name: "r"}, &PutAppRole{Role: approle(3)}}
	profile := func(ttl int64) Profile {
		return Profile{Issuer: "acme", Name: "p", Definition: []byte("{}"), MaxTTL: ttl}
	}
	readMount := func(s *State) Basis { return BasedOn(s.Mount("transit/")) }
	changeMount := []Command{&ConfigMount{UUID: testMount, Grace: 1}, &ConfigMount{UUID: testMount, Grace: 2}}
	return []based{
		{"mount", func(b Basis) Command { return &ConfigMount{UUID: testMount, Grace: 9, Basis: b} }, readMount, changeMount},
		{"deletion of a key", func(b Basis) Command { return &DeleteKey{Mount: testMount, Name: "web", Basis: b} }, readMount, changeMount},
		{"deletion of an issuer", func(b Basis) Command { return &DeleteIssuer{Name: "acme", Basis: b} }, readMount, changeMount},
		{"token role", func(b Basis) Command { return &PutTokenRole{Role: role(9), Basis: b} },
			func(s *State) Basis { return BasedOn(s.TokenRole("r")) },
			[]Command{&PutTokenRole{Role: role(1)}, &PutTokenRole{Role: role(2)}, &DeleteTokenRole{Name: "r"}}},
		{"token of a role", func(b Basis) Command {
			return &CreateToken{Token: Token{Hash: hash("new"), Accessor: "acc-new", Role: "r"}, Basis: b}
		}, func(s *State) Basis { return BasedOn(s.TokenRole("r")) },
			[]Command{&PutTokenRole{Role: role(1)}, &PutTokenRole{Role: role(2)}, &DeleteTokenRole{Name: "r"}}},
		{"AppRole role", func(b Basis) Command { return &PutAppRole{Role: approle(9), Basis: b} }, readAppRole, changeAppRole},
		{"secret id", func(b Basis) Command {
			return &CreateSecretID{SecretID: SecretID{Role: "r", Hash: hash("s"), Accessor: "acc-s"}, Basis: b}
		}, readAppRole, changeAppRole},
		{"renewal of a login", func(b Basis) Command { return &RenewToken{Hash: hash("login"), Expire: 5000, Role: "r", Basis: b} }, readAppRole, changeAppRole},
		{"application", func(b Basis) Command { return &PutApplication{Application: Application{Name: "a"}, Basis: b} },
			func(s *State) Basis { return BasedOn(s.Application("a")) },
			[]Command{&PutApplication{Application: Application{Name: "a", Owner: "o"}}, &SetApplicationState{Name: "a", Blocked: true}, &DeleteApplication{Name: "a"}}},
		{"profile", func(b Basis) Command { return &PutProfile{Profile: profile(9), Basis: b} },
			func(s *State) Basis { return BasedOn(s.Profile("acme", "p")) },
			[]Command{&PutProfile{Profile: profile(1)}, &PutProfile{Profile: profile(2)}, &DeleteProfile{Issuer: "acme", Name: "p"}}},
		{"issuer", func(b Basis) Command { return &ConfigIssuer{Name: "acme", Leeway: ptr(int64(9)), Basis: b} },
			func(s *State) Basis { return BasedOn(s.Issuer("acme")) },
			[]Command{&ConfigIssuer{Name: "acme", Leeway: ptr(int64(1))}, &ConfigIssuer{Name: "acme", Period: ptr(int64(1e6))}}},
		{"rotation of the barrier", func(b Basis) Command { return &ConfigRotation{Rotation: Rotation{Interval: 9}, Basis: b} },
			func(s *State) Basis { return BasedOn(&s.Rotation) },
			[]Command{&ConfigRotation{Rotation: Rotation{Interval: 1}}, &ConfigRotation{Rotation: Rotation{Commands: 1}}}},
		{"autopilot", func(b Basis) Command { return &SetAutopilot{Config: Autopilot{MinQuorum: 9}, Basis: b} },
			func(s *State) Basis { return BasedOn(s.Membership.Autopilot) },
			[]Command{&SetAutopilot{Config: Autopilot{MinQuorum: 1}}, &SetAutopilot{Config: Autopilot{MinQuorum: 2}}}},
	}
}

// A command that was made from a record is refused once that is another one, and taken as
// long as it is not.
func TestWhatWasMadeFromAnOldRecordIsRefused(t *testing.T) {
	for _, c := range basedCommands() {
		t.Run(c.name, func(t *testing.T) {
			m := newMachine(t)
			m.ok(createIssuer("acme", 1))
			m.ok(&CreateToken{Token: Token{Hash: hash("login"), Accessor: "acc-login", Expire: 1000}})
			before := c.read(m.s)
			for i, change := range c.change {
				m.ok(change)
				m.refused(c.make(before), ErrStale)
				before = c.read(m.s)
				if i < len(c.change)-1 {
					continue
				}
				if _, err := m.do(c.make(before)); err == ErrStale {
					t.Error("what was made from the record in force is refused")
				}
			}
		})
	}
}

// Every command with a basis does without it where a member does not know the field.
func TestABasisIsLeftOutBelowItsLevel(t *testing.T) {
	withBasis := map[reflect.Type]bool{}
	for _, c := range basedCommands() {
		cmd := c.make(BasedOn(&Quota{}))
		withBasis[reflect.TypeOf(cmd)] = true
		level := basisLevel
		switch cmd.(type) {
		case *ConfigMount, *DeleteKey, *DeleteIssuer:
			level = mountBasisLevel
		}
		if got := LevelOf(cmd); got != level {
			t.Errorf("%T with a basis needs level %d", cmd, got)
		}
		older := At(cmd, level-1)
		if got := LevelOf(older); got >= level {
			t.Errorf("%T without its basis needs level %d", cmd, got)
		}
		if want := c.make(Basis{}); reflect.TypeOf(older) != reflect.TypeOf(want) || LevelOf(cmd) != level {
			t.Errorf("%T became %T, or was changed itself", cmd, older)
		}
		if At(cmd, level) != cmd {
			t.Errorf("%T lost its basis at a level that knows it", cmd)
		}
	}
	for k := KindGenesis; k < 1000; k++ {
		if c, known := blank(k); known && reflect.ValueOf(c).Elem().FieldByName("Basis").IsValid() != withBasis[reflect.TypeOf(c)] {
			t.Errorf("%T has a basis, and no test", c)
		}
	}
}

// A deletion that finds nothing does not go through all tokens: it would find one here
// that no command can make.
func TestDeletingNoApplicationLooksAtNoToken(t *testing.T) {
	for level, want := range []int{1, 1, 0} {
		m := newMachine(t)
		if level > 0 {
			m.ok(&SetClusterLevel{Level: uint64(level), Version: 1})
		}
		tx := newTxn(m.s)
		tx.tokens.Insert(hash("t"), &Token{Hash: hash("t"), Accessor: "acc-t", Application: "none"})
		m.s = tx.commit()
		if removed := m.ok(&DeleteApplication{Name: "none"}); removed != want {
			t.Errorf("at level %d %v tokens were looked at and removed, want %d", level, removed, want)
		}
	}
}

// Nor do older members know what a role was written with: its token type, and capitals.
func TestOlderMembersGetRolesInTheOldForm(t *testing.T) {
	typed := &PutAppRole{Role: AppRole{Name: "r", RoleID: "id", Policies: []string{"Dev"}, TokenType: "service"}}
	for _, c := range []Command{typed, &PutTokenRole{Role: TokenRole{Name: "r", TokenType: "service"}}} {
		if LevelOf(c) != basisLevel || LevelOf(At(c, basisLevel-1)) >= basisLevel {
			t.Errorf("%T needs level %d, and %d in the old form", c, LevelOf(c), LevelOf(At(c, basisLevel-1)))
		}
	}
	if old := At(typed, basisLevel-1).(*PutAppRole).Role; old.Policies[0] != "dev" || typed.Role.Policies[0] != "Dev" {
		t.Errorf("%+v of %+v", old, typed.Role)
	}
	if got := typed.Role.LoginPolicies(nil); !reflect.DeepEqual(got, []string{"default", "dev"}) {
		t.Errorf("a login has %q", got)
	}
}
