package state

import (
	"errors"
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

func TestRolesAndQuotas(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci", Allowed: []string{"a"}}})
	m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: "ci", Allowed: []string{"b"}}})
	if r := m.s.TokenRole("ci"); r == nil || r.Allowed[0] != "b" || len(m.s.TokenRoleNames()) != 1 {
		t.Fatalf("%+v", r)
	}
	if m.ok(&authstate.DeleteTokenRole{Name: "ci"}) != true || m.ok(&authstate.DeleteTokenRole{Name: "ci"}) != false {
		t.Fatal("DeleteTokenRole misreports whether the role existed")
	}
	before := m.s
	m.ok(&authstate.PutQuota{Quota: authstate.Quota{Name: "q", Per: authstate.QuotaPerToken, Rate: 1, Interval: 1}})
	if m.s.Quota("q") == nil || m.s.SameQuotas(&before.AuthTable) {
		t.Fatal("the new quota is not visible")
	}
	if m.ok(&authstate.DeleteQuota{Name: "q"}) != true || m.s.Quota("q") != nil {
		t.Fatal("not deleted")
	}
	for _, c := range []Command{&authstate.PutTokenRole{}, &authstate.PutQuota{Quota: authstate.Quota{Name: "q"}}} {
		_, err := m.do(c)
		if bad := (*stateerr.Corruption)(nil); !errors.As(err, &bad) {
			t.Errorf("%T without its fields: %v", c, err)
		}
	}
}

func TestPolicies(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	before := m.s
	m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "web", Text: "x"}})
	if m.s.SamePolicies(&before.AuthTable) {
		t.Fatal("SamePolicies after a policy write")
	}
	before = m.s
	m.ok(createKey("k", 1))
	if !m.s.SamePolicies(&before.AuthTable) {
		t.Fatal("a key write changed the policies")
	}
	if got := fmt.Sprint(m.s.PolicyNames()); got != "[default web]" {
		t.Fatal(got)
	}
	if m.ok(&authstate.DeletePolicy{Name: "web"}) != true || m.ok(&authstate.DeletePolicy{Name: "web"}) != false {
		t.Fatal("DeletePolicy result")
	}
}
