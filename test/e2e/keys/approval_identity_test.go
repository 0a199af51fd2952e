//go:build slow

package keys_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestApprovalComesOnlyFromApprovers(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	n, id := k.Node, k.pending(object{"signatures": 1})
	elsewhere := &fixture.People{Node: n, Mount: "elsewhere", Issuer: k.Issuer} // with the same settings
	n.Must("sys/auth/elsewhere", object{"type": "jwt"})
	elsewhere.Configure()
	elsewhere.WriteRole("r", nil)
	k.WriteRole("other", nil)
	k.WriteRole("r", object{"token_type": "batch"})
	batch := k.Login("ann")
	k.WriteRole("r", object{"token_type": "service"})
	n.Must("auth/token/roles/people", object{"orphan": true, "path_suffix": "login"})
	posing := object{"display_name": "ann", "meta": object{"role_name": "r"}}
	child := k.createToken(k.ann, "create", posing)
	for _, token := range []string{
		k.root, k.job, k.Login("Ann"), k.Login("ann "), k.Login("anna"), k.Login("\u0430nn"), k.Login("ann\x00"),
		elsewhere.Login("ann"), k.LoginWith("other", "ann", "1"), batch, child, fixture.SessionOf(t, n, child),
		k.createToken(k.ann, "create-orphan", posing), k.createToken(k.ann, "create/people", posing),
		k.createToken(k.ann, "create", object{"type": "batch"}),
	} {
		k.notAllowed(k.decide(token, "approve", id))
		k.notAllowed(k.decide(token, "deny", id))
	}
	k.notAllowed(k.decide(k.ann, "cancel", id))

	k.ok(k.decide(k.ann, "approve", id))
	apitest.WantError(t, k.decide(k.LoginWith("r", "ann", "2"), "approve", id), 400, string(wire.BadTransition))
	k.wantState(id, "pending")
	k.wantFields(k.decide(fixture.SessionOf(t, n, k.bob), "approve", id),
		map[string]string{"approval.id": id, "approval.by": "bob", "approval.state": "approved"})
	apitest.WantError(t, k.decide(k.Login("cy"), "approve", id), 400, string(wire.BadTransition))

	for _, requester := range []string{k.ann, child, batch, k.LoginWith("r", "ann", "2"), elsewhere.Login("ANN")} {
		own := k.ok(k.ask(requester, object{"signatures": 1})).Text("data", "id")
		k.notAllowed(k.decide(k.ann, "approve", own))
	}
	k.ok(k.setRule(object{"required": 3}))
	k.notAllowed(k.ask(k.ann, object{"signatures": 1}))
}

func TestApprovalBelongsToOneJob(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	n := k.Node
	k.approved(object{"digests": sha256Of("a")})
	k.ok(k.sign(k.Login("job"), "a"))
	k.ok(k.sign(k.createToken(k.job, "create", nil), "a"))

	posing := object{"display_name": "job", "meta": object{"role": "r", "role_name": "r", "run": "1"}}
	for _, token := range []string{k.ann, k.LoginWith("r", "job", "2"), k.createToken(k.ann, "create", posing)} {
		k.needsApproval(k.sign(token, "a"))
	}
	// These have no identity. The last three have display names that other user claims could have too.
	for _, token := range []string{
		k.root, k.createToken(k.job, "create-orphan", posing),
		k.Login(strings.Repeat("x", 300)), k.Login("job\x01"), k.Login("sgt." + strings.Repeat("x", 43)),
	} {
		k.notAllowed(k.ask(token, object{"signatures": 1}))
		k.needsApproval(k.sign(token, "a"))
	}
	k.notAllowed(k.ask(k.LoginWith("r", "job", strings.Repeat("x", 4085)), object{"signatures": 1}))
	k.notAllowed(k.ask(k.LoginWith("r", "job", strings.Repeat("\x01", 700)), object{"signatures": 1}))
	claims, mappings := mockissuer.Claims{"email": "job"}, object{}
	for i := range 31 { // the login adds role and role_name
		name := fmt.Sprint("c", i)
		claims[name], mappings[name] = "x", name
	}
	k.WriteRole("many", object{"claim_mappings": mappings})
	many := n.Must("auth/people/login", object{"role": "many", "jwt": k.Issuer.Token(claims)})
	k.notAllowed(k.ask(many.Text("auth", "client_token"), object{"signatures": 1}))

	machine := fixture.NewMachine(t, n, "builder", object{"token_policies": "people", "token_type": "batch"})
	k.job = machine.Token(t, n)
	k.approved(object{"signatures": 1})
	k.wantFields(k.sign(machine.Token(t, n), "b"),
		map[string]string{"approval.requester": "builder", "approval.requester_mount": "approle"})
}

func TestApprovalResistsAnAdministratorOfTheAuthMethod(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	k.approved(object{"signatures": 1})
	id := k.pending(object{"signatures": 1})

	other := &fixture.People{Node: k.Node, Mount: k.Mount, Issuer: mockissuer.Start(t)}
	other.Configure()
	byProvider, asJob := other.Login("ann"), other.Login("job")
	k.needsApproval(k.setRule(nil))
	k.Configure()
	k.WriteRole("r", object{"user_claim": "run"})
	byClaim := k.LoginWith("r", "mallory", "ann")
	k.WriteRole("r", object{"token_ttl": "2h"})
	k.notAllowed(k.decide(byProvider, "approve", id))
	k.notAllowed(k.decide(byClaim, "approve", id))
	k.needsApproval(k.sign(asJob, "a"))
	k.ok(k.decide(k.Login("ann"), "approve", id))

	// Approvers who logged in before a legitimate change can accept it.
	other.Configure()
	if r := k.Node.Get(k.path, k.root); r.At("data", "approval_rule", "login_changed") != true {
		t.Errorf("the key doesn't show the change: %s", r)
	}
	k.wantFields(k.ask(k.job, object{"rule": k.Rule(nil)}), map[string]string{"approval.changes_login": "true"})
	if r := k.read(k.approved(object{"rule": k.Rule(nil)})); r.At("data", "changes_login") != true {
		t.Errorf("the request doesn't show the change: %s", r)
	}
	k.ok(k.setRule(nil))
	id = k.pending(object{"signatures": 1})
	k.notAllowed(k.decide(k.bob, "approve", id))
	k.ok(k.decide(other.Login("bob"), "approve", id))

	k.badRequest(k.Node.Post("sys/remount", k.root, object{"from": "auth/people", "to": "auth/staff/eu"}))
	k.Node.Do("DELETE", "sys/auth/people?force=true", k.root, nil)
	k.Node.Must("sys/auth/people", object{"type": "jwt"})
	other.Configure()
	other.WriteRole("r", nil)
	k.notAllowed(k.decide(other.Login("ann"), "approve", id))
}

func TestApprovalWarnsOfAWriteThatLocksApproversOut(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	k.WriteRole("other", nil)
	config := func(issuer string) object {
		return object{"bound_issuer": issuer, "jwt_validation_pubkeys": k.Issuer.PublicKey()}
	}
	for _, step := range []struct {
		method, path string
		body         object
		warns        bool
	}{
		{"POST", "role/r", object{"token_ttl": "2h"}, false},
		{"POST", "role/other", object{"user_claim": "run"}, false},
		{"POST", "role/r", object{"user_claim": "run"}, true},
		{"POST", "role/r", object{"user_claim": "sub"}, false}, // they are already locked out
		{"POST", "role/r", object{"user_claim": "email"}, false},
		{"POST", "role/r", object{"token_type": "batch"}, true},
		{"POST", "role/r", object{"token_type": "service"}, false},
		{"POST", "config", config("https://other.example"), true},
		{"POST", "config", config(k.Issuer.URL), false},
		{"DELETE", "role/other", nil, false},
		{"DELETE", "role/r", nil, true},
	} {
		r := k.Node.Do(step.method, "auth/people/"+step.path, k.root, step.body)
		warnings := fmt.Sprint(r.At("warnings"), r.Header.Values(wire.HeaderWarning))
		if r.Status >= 300 || strings.Contains(warnings, "approval rule") != step.warns {
			t.Errorf("%+v: %s with the warnings %s", step, r, warnings)
		}
	}
}

func TestApprovalShowsWhichLoginItTrusts(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	original := k.Node.Get(k.path+"/approval-rule", k.root).Text("data", "login_fingerprint")
	k.approved(object{"signatures": 1})
	other := &fixture.People{Node: k.Node, Mount: k.Mount, Issuer: mockissuer.Start(t)}
	other.Configure()
	k.wantFields(k.sign(k.job, "a"), map[string]string{"approval.login_fingerprint": original})

	id := k.pending(object{"rule": k.Rule(nil)})
	r := k.read(id)
	if r.Text("data", "rule", "login_fingerprint") == original || r.Text("data", "login_settings", "bound_issuer") != other.Issuer.URL {
		t.Errorf("the request doesn't show the other provider: %s", r)
	}
	k.Configure()
	if r := k.read(id); r.At("data", "login_settings") != nil || r.At("data", "rule", "login_changed") != true {
		t.Errorf("the request shows settings that it doesn't trust: %s", r)
	}
}
