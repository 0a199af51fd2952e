package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestOnlyTheFirstWriteOfAPolicyAdds(t *testing.T) {
	t.Parallel()
	put := &authstate.PutPolicy{Policy: authstate.Policy{Name: "p", Text: "# none"}}
	if m := newMachine(t); OnlyAdds(put, m.ok(put), m.s) {
		t.Error("older nodes do not catch up for a missing policy, and must be waited for")
	}
	m := raised(t)
	if !OnlyAdds(put, m.ok(put), m.s) {
		t.Error("a new policy waits for all nodes")
	}
	if OnlyAdds(put, m.ok(put), m.s) {
		t.Error("an update does not wait for all nodes")
	}
	if OnlyAdds(put, Replay{Result: false}, m.s) {
		t.Error("a duplicate does not wait for all nodes")
	}
}

func TestRolesThatOnlyAdd(t *testing.T) {
	t.Parallel()
	s, none := raised(t).s, stored.BasedOn[authstate.AppRole](nil)
	some := stored.BasedOn(&authstate.AppRole{Name: "r"})
	external := func(name string, cert *authstate.CertRule, b stored.Basis) Command {
		return &authstate.PutExternalRole{Role: authstate.ExternalRole{Name: testMount + "/" + name, Cert: cert}, Basis: b}
	}
	for desc, c := range map[string]struct {
		command Command
		adds    bool
	}{
		"a new token role":             {&authstate.PutTokenRole{Basis: none}, true},
		"a changed token role":         {&authstate.PutTokenRole{Basis: some}, false},
		"a token role without a basis": {&authstate.PutTokenRole{}, false},
		"a new application":            {&authstate.PutApplication{Basis: none}, true},
		"a changed application":        {&authstate.PutApplication{Basis: some}, false},
		"a new AppRole role":           {&authstate.PutAppRole{Role: authstate.AppRole{RoleID: "id"}, Basis: none}, true},
		"a changed AppRole role":       {&authstate.PutAppRole{Role: authstate.AppRole{RoleID: "id"}, Basis: some}, false},
		"a role ID in quotes":          {&authstate.PutAppRole{Role: authstate.AppRole{RoleID: `"id"`}, Basis: none}, false},
		"a new external role":          {external("job", nil, none), true},
		"a changed external role":      {external("job", nil, some), false},
		"a name with capitals":         {external("Job", nil, none), false},
		"a new certificate role":       {external("job", &authstate.CertRule{}, none), false},
	} {
		if got := OnlyAdds(c.command, nil, s); got != c.adds {
			t.Errorf("%s: OnlyAdds is %v", desc, got)
		}
	}
}
