//go:build slow

package keys_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// useCI moves the job to an auth method of its own, which issues batch tokens. It also returns a second provider for
// that method, which takes over when it is configured.
func (k *ruledKey) useCI() (ci, other *fixture.People) {
	ci = fixture.NewPeople(k.t, k.Node, "ci")
	ci.WriteRole("r", object{"token_type": "batch"})
	k.job = ci.Login("job")
	return ci, &fixture.People{Node: k.Node, Mount: "ci", Issuer: mockissuer.Start(k.t)}
}

// changeRule has a change approved, and makes it.
func (k *ruledKey) changeRule(changes object) apitest.Reply {
	k.t.Helper()
	k.approved(object{"rule": k.Rule(changes)})
	return k.ok(k.setRule(changes))
}

// wantData checks a value of a response's data, whose path is separated by dots.
func (k *ruledKey) wantData(r apitest.Reply, path string, want any) {
	k.t.Helper()
	got := k.ok(r).At("data")
	for name := range strings.SplitSeq(path, ".") {
		fields, _ := got.(object)
		got = fields[name]
	}
	if diff := cmp.Diff(want, got); diff != "" {
		k.t.Errorf("%s (-want +got):\n%s", path, diff)
	}
}

// wantWords checks the errors and warnings of a response.
func (k *ruledKey) wantWords(r apitest.Reply, words string) {
	k.t.Helper()
	text := fmt.Sprint(r, r.Header.Values(wire.HeaderWarning))
	if !strings.Contains(text, words) {
		k.t.Errorf("want %q in %s", words, text)
	}
}

func TestApprovalOfABatchJobResistsAnotherProvider(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	ci, other := k.useCI()
	one := object{"signatures": 1}
	k.wantData(k.read(k.approved(one)), "requester.login_status", "unknown")
	k.wantData(k.ask(k.job, one), "requester.login_status", "unchanged")
	k.wantData(k.ask(k.job, one), "requester.verified_claims", []any{"run"})

	other.Configure()
	posing := other.Login("job")
	k.wantData(k.ask(k.job, one), "requester.login_status", "changed")
	for range 2 { // a request that nobody approved isn't a baseline
		k.wantData(k.ask(posing, one), "requester.login_status", "changed")
	}

	ci.Configure()
	k.needsApproval(k.sign(posing, "a"))
	k.wantFields(k.sign(ci.Login("job"), "a"), map[string]string{wire.AuditApprovalRequesterPinned: "false"})
}

func TestApprovalRulePinsTheRequester(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	ci, other := k.useCI()
	one := object{"signatures": 1}
	pin := object{"requester_mount": "ci", "requester_role": "r"}

	k.needsApproval(k.setRule(pin))
	k.wantData(k.ask(k.job, object{"rule": k.Rule(pin)}), "requester_settings.bound_issuer", ci.Issuer.URL)
	fingerprint := k.changeRule(pin).Text("data", "requester_fingerprint")
	k.needsApproval(k.setRule(nil))

	k.wantData(k.read(k.approved(one)), "requester.login_status", "pinned")
	k.wantFields(k.sign(k.job, "a"), map[string]string{
		wire.AuditApprovalRequesterPinned: "true",
		wire.AuditApprovalRequesterLogin:  fingerprint,
	})

	ci.WriteRole("twin", nil)
	k.notAllowed(k.ask(ci.LoginWith("twin", "job", "1"), one))
	k.notAllowed(k.ask(k.ann, one))
	k.wantData(k.ask(k.ann, object{"remove_rule": true}), "requester.login_status", "pinned")
	twin := ci.LoginWith("twin", "job", "1")
	k.wantData(k.ask(twin, object{"remove_rule": true}), "requester.login_status", "unknown")

	other.Configure()
	posing := other.Login("job")
	k.notAllowed(k.ask(posing, one))
	k.wantData(k.Node.Get(k.path, k.root), "approval_rule.requester_changed", true)
	k.needsApproval(k.setRule(pin))
	ci.Configure()
	k.notAllowed(k.ask(posing, one))

	k.wantWords(k.Node.Post("auth/ci/role/r", k.root, object{"user_claim": "run"}), "can't ask")
	k.wantWords(k.Node.Do("DELETE", "sys/auth/ci", k.root, nil), "no job can ask")
	k.job = k.Login("job")
	k.wantWords(k.ask(k.job, one), "disabled")
	k.changeRule(nil)
	k.ok(k.ask(k.job, one))
}

func TestApprovalIsBoundToTheTokenOfAnyAuthMethod(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	k.ok(k.setRule(object{"same_token": true}))
	k.needsApproval(k.setRule(nil))

	for _, tokenType := range []string{"batch", "service"} {
		machine := fixture.NewMachine(t, k.Node, tokenType, object{"token_policies": "people", "token_type": tokenType})
		k.job = machine.Token(t, k.Node)
		second := machine.Token(t, k.Node)
		path := k.path + "/approvals/" + k.approved(object{"signatures": 2})

		k.wantData(k.Node.Get(path, k.job), "mine", true)
		k.wantData(k.Node.Get(path, second), "mine", nil)
		k.wantData(k.Node.Get(path, k.ann), "requester.verified_claims", nil)
		k.needsApproval(k.sign(second, "a"))
		k.wantFields(k.sign(k.job, "a"), map[string]string{"approval.same_token": "true"})
	}
	k.ok(k.sign(k.createToken(k.job, "create", nil), "b"))
}

func TestApprovalCountsEachPersonOnce(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	k.wantWords(k.setRule(object{"ttl": "30m"}), "bound_subject")
	k.WriteRole("staff", object{"bound_subject": "", "bound_claims": object{"run": "1"}})
	k.changeRule(object{"role": "staff"})
	login := func(subject, email string, verified any) string {
		jwt := k.Issuer.Token(mockissuer.Claims{"sub": subject, "email": email, "email_verified": verified, "run": "1"})
		return k.Node.Must("auth/people/login", object{"role": "staff", "jwt": jwt}).Text("auth", "client_token")
	}
	k.job = login("0", "dee", true)
	id := k.pending(object{"signatures": 1})

	k.notAllowed(k.decide(login("1", "ann", false), "approve", id))
	k.notAllowed(k.decide(login("1", "ann", "false"), "deny", id))
	k.notAllowed(k.decide(login("0", "ann", true), "approve", id))
	k.wantFields(k.decide(login("1", "ann", true), "approve", id), map[string]string{"approval.subject": "1"})
	k.notAllowed(k.decide(login("1", "bob", true), "approve", id))
	k.notAllowed(k.decide(fixture.SessionOf(t, k.Node, login("1", "bob", true)), "approve", id))
	k.ok(k.decide(login("2", "bob", nil), "approve", id))

	k.Node.Must("auth/people/role/staff", object{"token_type": "batch"})
	k.needsApproval(k.sign(login("3", "dee", false), "a"))
	k.ok(k.sign(login("0", "dee", true), "a"))
}

func TestApprovalWorksAtThePreviousFeatureLevel(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t, apitest.Limit(testhook.FeatureLevel, 11))
	k.useCI()

	id := k.approved(object{"digests": sha256Of("a")})
	k.wantData(k.read(id), "requester.login_fingerprint", nil) // the batch token has the older format
	k.ok(k.sign(k.job, "a"))
	k.approved(object{"signatures": 1})
	k.ok(k.sign(k.job, "b"))
	k.wantWords(k.setRule(object{"same_token": true}), string(wire.ClusterLevel))
}

func TestApprovalShowsAsCompletedOnceItIsUsed(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	both := object{"digests": []string{sha256Of("a"), sha256Of("b")}}
	abandoned := k.approved(both)
	listed := k.approved(both)

	k.ok(k.sign(k.job, "a"))
	k.wantData(k.read(listed), "completed", nil)
	k.ok(k.sign(k.job, "b"))
	k.wantData(k.read(listed), "completed", true)
	k.wantData(k.read(listed), "signatures_used", nil)
	k.wantState(listed, "approved")
	k.wantData(k.decide(k.ann, "deny", listed), "completed", nil)
	k.wantData(k.decide(k.job, "cancel", abandoned), "completed", nil)

	for canceler, want := range map[string]any{k.job: true, k.root: nil} {
		counted := k.approved(object{"signatures": 2})
		k.ok(k.sign(k.job, "c"))
		k.wantData(k.read(counted), "completed", nil)
		k.wantData(k.decide(canceler, "cancel", counted), "completed", want)
		k.wantState(counted, "canceled")
	}
}

func TestZeroLimitOfARuleMeansTheDefault(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	for field, want := range map[string]int64{"ttl": 3600, "max_signatures": 10} {
		reply := k.ok(k.setRule(object{field: 0}))

		k.wantWords(reply, field+" is 0")
		if got := apitest.Number(t, reply, "data", field); got != want {
			t.Errorf("%s is %d, want %d", field, got, want)
		}
	}
}

func TestApprovalRejectsMistakes(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	for field, rule := range map[string]object{
		"requester_mount": {"requester_role": "r"},
		"requester_role":  {"requester_mount": "people"},
	} {
		k.wantWords(k.badRequest(k.setRule(rule)), field)
	}

	a := strings.TrimPrefix(sha256Of("a"), "sha2-256:")
	b := strings.TrimPrefix(sha256Of("b"), "sha2-256:")
	for _, joined := range []string{a + "  a.tar " + b + "  b.tar", a + " *a.tar" + strings.ToUpper(b), a + "  " + b} {
		k.wantWords(k.badRequest(k.ask(k.job, object{"digests": joined})), "second digest")
	}
	k.ok(k.ask(k.job, object{"digests": a + "  blobs/sha256/" + a}))

	k.Node.Policy("auth", `path "sys/auth/*" { capabilities = ["delete", "sudo"] }`)
	k.wantWords(k.badRequest(k.Node.Do("DELETE", "sys/auth/people", k.Node.NewToken("auth"), nil)), "1 unlisted key")
	k.wantWords(k.badRequest(k.Node.Do("DELETE", "sys/auth/people?force=false", k.root, nil)), "transit/release")
	k.wantWords(k.Node.Do("DELETE", "sys/auth/people?force=true", k.root, nil), "rule recover")
}
