//go:build slow

package keys_test

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// ruledKey is a key that needs the approval of two of ann, bob, and cy.
type ruledKey struct {
	*fixture.People
	t                   *testing.T
	name, path          string
	root, job, ann, bob string // tokens
}

// newRuledKey creates the Ed25519 key "release".
func newRuledKey(t *testing.T, n *apitest.Node) *ruledKey {
	p := fixture.NewPeople(t, n, "people")
	k := ruledKey{People: p, t: t, root: n.Root(), job: p.Login("job"), ann: p.Login("ann"), bob: p.Login("bob")}
	return k.another("release", "ed25519")
}

func ruledKeyOnNewNode(t *testing.T, opts ...apitest.Option) *ruledKey {
	return newRuledKey(t, apitest.New(t, append(opts, apitest.Durability("os"))...))
}

// another creates a key with the same rule.
func (k ruledKey) another(name, typ string) *ruledKey {
	k.name, k.path = name, "transit/keys/"+name
	k.Node.Must(k.path, object{"type": typ})
	k.ok(k.setRule(nil))
	return &k
}

func (k *ruledKey) setRule(changes object) apitest.Reply {
	return k.Node.Post(k.path+"/approval-rule", k.root, k.Rule(changes))
}

func (k *ruledKey) ask(token string, what object) apitest.Reply {
	body := object{"reason": "release 1.2"}
	maps.Copy(body, what)
	return k.Node.Post(k.path+"/approvals", token, body)
}

// pending returns the ID of a new request by the job.
func (k *ruledKey) pending(what object) string {
	k.t.Helper()
	return k.ok(k.ask(k.job, what)).Text("data", "id")
}

// approved is like pending, but ann and bob approve the request.
func (k *ruledKey) approved(what object) string {
	k.t.Helper()
	id := k.pending(what)
	k.ok(k.decide(k.ann, "approve", id))
	k.ok(k.decide(k.bob, "approve", id))
	return id
}

func (k *ruledKey) decide(token, decision, id string) apitest.Reply {
	return k.Node.Post(k.path+"/approvals/"+id+"/"+decision, token, nil)
}

func (k *ruledKey) read(id string) apitest.Reply { return k.Node.Get(k.path+"/approvals/"+id, k.root) }

func (k *ruledKey) sign(token, input string) apitest.Reply { return k.signWith(token, input, nil) }

func (k *ruledKey) signWith(token, input string, options object) apitest.Reply {
	body := object{"input": fixture.Base64(input)}
	maps.Copy(body, options)
	return k.Node.Post("transit/sign/"+k.name, token, body)
}

// createToken returns the token that parent creates at a path below auth/token.
func (k *ruledKey) createToken(parent, path string, body object) string {
	k.t.Helper()
	return k.ok(k.Node.Post("auth/token/"+path, parent, body)).Text("auth", "client_token")
}

func (k *ruledKey) wantState(id, want string) {
	k.t.Helper()
	if r := k.read(id); r.Text("data", "state") != want {
		k.t.Errorf("want the state %s: %s", want, r)
	}
}

// wantFields checks the last audit record of a request.
func (k *ruledKey) wantFields(r apitest.Reply, want map[string]string) {
	k.t.Helper()
	records := fixture.Records(k.t, k.Node, fixture.OfRequest(k.ok(r)))
	for name, value := range want {
		if got := records[len(records)-1].Fields[name]; got != value {
			k.t.Errorf("%s: the audit field %s is %q, want %q", k.name, name, got, value)
		}
	}
}

func (k *ruledKey) ok(r apitest.Reply) apitest.Reply {
	k.t.Helper()
	return apitest.WantStatus(k.t, r, 200)
}

func (k *ruledKey) needsApproval(r apitest.Reply) {
	k.t.Helper()
	apitest.WantError(k.t, r, 403, "approval_required")
}

func (k *ruledKey) notAllowed(r apitest.Reply) {
	k.t.Helper()
	apitest.WantError(k.t, r, 403, "approval_not_allowed")
}

func (k *ruledKey) badRequest(r apitest.Reply) apitest.Reply {
	k.t.Helper()
	return apitest.WantError(k.t, r, 400, "bad_request")
}

func sha256Of(text string) string { return fmt.Sprintf("sha2-256:%x", sha256.Sum256([]byte(text))) }
