package state

import (
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A login fails if the limits of its role or application were tightened while the login was in
// flight. The state machine rechecks every limit when it applies the login.
func TestLoginRechecksRoleLimitsOnApply(t *testing.T) {
	t.Parallel()
	was := authstate.AppRole{
		Name: "role", RoleID: "id-role",
		TokenSettings: authstate.TokenSettings{Application: "web", Policies: []string{"a", "b"}, TokenCIDRs: []string{"10.0.0.0/8"}, TTL: 600, MaxTTL: 3600, ExplicitMax: 7200, Uses: 5},
	}
	made := authstate.Token{Policies: []string{"a", "app", "b", "default"}, BoundCIDRs: []string{"10.0.0.0/8"}, TTL: 600, ExplicitMax: 7200, Uses: 5, Application: "web"}
	periodic := func(r *authstate.AppRole, k *authstate.Token) { r.Period, k.Period, k.TTL = 300, 300, 300 }
	for name, c := range map[string]struct {
		change func(r *authstate.AppRole, a *authstate.Application, s *authstate.SecretID, k *authstate.Token)
		gives  bool
	}{
		"nothing": {func(*authstate.AppRole, *authstate.Application, *authstate.SecretID, *authstate.Token) {}, true},
		"a policy more": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.Policies = append(r.Policies, "c")
		}, true},
		"a wider prefix": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.TokenCIDRs = []string{"0.0.0.0/0"}
		}, true},
		"no prefix": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.TokenCIDRs = nil
		}, true},
		"no limits": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.TTL, r.MaxTTL, r.ExplicitMax, r.Uses = 0, 0, 0, 0
		}, true},
		"a policy less": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.Policies = r.Policies[:1]
		}, false},
		"no default": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.NoDefault = true
		}, false},
		"the application's": {func(_ *authstate.AppRole, a *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			a.Policies = nil
		}, false},
		"the role has it too": {func(r *authstate.AppRole, a *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			a.Policies, r.Policies = nil, append(r.Policies, "app")
		}, true},
		"a narrower prefix": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.TokenCIDRs = []string{"10.1.0.0/16"}
		}, false},
		"one prefix of two": {func(_ *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			k.BoundCIDRs = append(k.BoundCIDRs, "11.0.0.1")
		}, false},
		"bound since": {func(_ *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			k.BoundCIDRs = nil
		}, false},
		"the secret id's": {func(_ *authstate.AppRole, _ *authstate.Application, s *authstate.SecretID, k *authstate.Token) {
			s.TokenCIDRs, k.BoundCIDRs = []string{"10.1.0.0/16"}, []string{"10.1.0.0/16"}
		}, true},
		"more than its own": {func(_ *authstate.AppRole, _ *authstate.Application, s *authstate.SecretID, _ *authstate.Token) {
			s.TokenCIDRs = []string{"10.1.0.0/16"}
		}, false},
		"a shorter ttl": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.TTL = 599
		}, false},
		"a shorter max": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.TTL, r.MaxTTL = 0, 599
		}, false},
		"a shorter end": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.ExplicitMax = 7199
		}, false},
		"an end since": {func(_ *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			k.ExplicitMax = 0
		}, false},
		"fewer uses": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, _ *authstate.Token) {
			r.Uses = 4
		}, false},
		"uses counted since": {func(_ *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			k.Uses = 0
		}, false},
		"a period": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			periodic(r, k)
		}, true},
		"a shorter period": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			periodic(r, k)
			r.Period--
		}, false},
		"not periodic any more": {func(r *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			periodic(r, k)
			r.Period = 0
		}, false},
		"a token for ever": {func(_ *authstate.AppRole, _ *authstate.Application, _ *authstate.SecretID, k *authstate.Token) {
			k.TTL = 0
		}, false},
	} {
		m := newMachine(t)
		r, k, s := was, made, secretID("role", "s", 2, 0)
		r.Policies, k.BoundCIDRs = slices.Clone(r.Policies), slices.Clone(k.BoundCIDRs)
		a := authstate.Application{Name: "web", Policies: []string{"app"}}
		c.change(&r, &a, &s.SecretID, &k)
		m.ok(&authstate.PutApplication{Application: a})
		m.ok(&authstate.PutAppRole{Role: r})
		m.ok(s)
		k.Hash, k.Accessor = hash("k"), "acc"
		login := &authstate.LoginAppRole{Role: "role", RoleID: "id-role", Hash: hash("s"), Token: k}
		t.Log(name)
		if !c.gives {
			m.refused(login, stateerr.ErrRoleChanged)
		} else if left := m.ok(login).(*authstate.SecretID); left.Uses != 1 || m.s.Application("web").Activated == 0 && m.now != 0 {
			t.Errorf("%s: %+v", name, left)
		}
	}
}
