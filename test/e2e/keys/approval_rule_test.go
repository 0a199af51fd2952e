//go:build slow

package keys_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestApprovalRulesAreValidated(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	n := k.Node
	k.WriteRole("batch", object{"token_type": "batch"})
	for field, values := range map[string][]any{
		"required":       {nil, 0, -1, 4},
		"ttl":            {"8d", "1500ms"},
		"max_signatures": {-1, 1001},
		"auth_mount":     {nil, "approle", "missing"},
		"role":           {nil, "missing", "batch"},
		"approvers": {
			nil, "ann,Ann", "ann,*", "ann,b\u200bob", "ann," + k.job, "ann," + strings.Repeat("x", 129),
			"ann,bob;cy", "ann,bob@example.com cy@example.com", "ann,Bob <bob@example.com>", "ann,<bob@example.com>",
		},
	} {
		for _, value := range values {
			if r := k.badRequest(k.setRule(object{field: value})); r.Text("field") != field {
				t.Errorf("%s=%v: %s", field, value, r)
			}
		}
	}
	for name, key := range map[string]object{"aes": {}, "derived": {"type": "ed25519", "derived": true}} {
		n.Must("transit/keys/"+name, key)
		path := "transit/keys/" + name + "/approval-rule"
		apitest.WantError(t, n.Post(path, k.root, k.Rule(nil)), 400, string(wire.KeyTypeUnsupported))
		apitest.WantError(t, n.Get(path, k.root), 404, "not_found")
	}
	apitest.WantError(t, n.Post(k.path+"/approval-rule", k.ann, k.Rule(nil)), 403, "permission_denied")

	id := k.pending(object{"signatures": 1})
	k.ok(k.setRule(object{"auth_mount": "auth/people/", "approvers": "cy, bob, ann", "ttl": "1h", "max_signatures": 10}))
	n.Must(k.path+"/approval-rule", n.Get(k.path+"/approval-rule", k.root).At("data"))
	k.wantState(id, "pending") // neither write changed the rule
	k.ok(k.ask(k.job, object{"rule": k.Rule(object{"approvers": "Ann Smith,o'brien+ci@example.com,auth0|42"})}))
}

func TestApprovalIsNeededToWeakenTheRule(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	remove := func() apitest.Reply { return k.Node.Do("DELETE", k.path+"/approval-rule", k.root, nil) }
	k.WriteRole("other", nil)
	k.approved(object{"signatures": 1})
	k.pending(object{"remove_rule": true})
	id := k.approved(object{"rule": k.Rule(object{"ttl": "2h"})})
	for _, change := range []object{
		{"required": 1}, {"approvers": "ann,bob,eve"}, {"ttl": "3h"}, {"max_signatures": 11}, {"role": "other"},
		{"required": 3, "ttl": "2h"},
	} {
		k.needsApproval(k.setRule(change))
	}
	k.needsApproval(remove())
	k.wantFields(k.setRule(object{"ttl": "2h"}), map[string]string{"approval.approvers": "ann, bob", "rule.ttl": "7200"})
	k.wantState(id, "applied")
	k.ok(k.setRule(nil))
	k.needsApproval(k.setRule(object{"ttl": "2h"}))

	k.approved(object{"remove_rule": true})
	k.needsApproval(k.sign(k.job, "a"))
	k.needsApproval(k.setRule(object{"required": 1}))
	k.approved(object{"signatures": 1})
	apitest.WantStatus(t, remove(), 204)
	k.wantFields(k.sign(k.root, "a"), map[string]string{"approval.digest": ""})
	k.ok(k.setRule(nil))
	k.needsApproval(k.sign(k.job, "a"))
	k.needsApproval(remove())
}

func TestApprovalRuleIsRecoveredWithTheShares(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	recoverAs := func(token, approvers string) apitest.Reply {
		return k.Node.Post(k.path+"/approval-rule/recover", token, k.Rule(object{"approvers": approvers}))
	}
	k.notAllowed(recoverAs(k.root, "dee,eve"))
	k.notAllowed(recoverAs(k.root, "ann,bob"))    // stricter
	k.notAllowed(recoverAs(k.root, "ann,bob,cy")) // unchanged
	k.Node.Must("transit/keys/free", object{"type": "ed25519"})
	k.badRequest(k.Node.Post("transit/keys/free/approval-rule/recover", k.root, k.Rule(nil)))
	k.notAllowed(recoverAs(k.createToken(k.root, "create-orphan", nil), "dee,eve"))
	k.root = fixture.GenerateRootToken(t, k.Node, k.Node.Shares())
	k.needsApproval(k.sign(k.root, "a"))
	k.needsApproval(k.setRule(object{"approvers": "dee,eve"}))
	k.ok(recoverAs(k.root, "dee,eve"))
	k.notAllowed(recoverAs(k.root, "eve,fay"))
	k.ann, k.bob = k.Login("dee"), k.Login("eve")
	k.approved(object{"signatures": 1})
	k.ok(k.sign(k.job, "a"))
}

func TestApprovalRuleKeepsTheKeyInPlace(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t)
	n := k.Node
	n.Must(k.path+"/config", object{"deletion_allowed": true})
	for _, path := range []string{k.path, k.path + "?grace=0", "sys/mounts/transit"} {
		k.badRequest(n.Do("DELETE", path, k.root, nil))
	}
	k.badRequest(n.Post("sys/remount", k.root, object{"from": "transit", "to": "aside"}))
	k.badRequest(n.Post("jwt/issuers/release", k.root, object{"issuer": "https://release.example"}))
	n.Must(k.path, object{"type": "ed25519"})
	k.needsApproval(k.sign(k.root, "a"))
}
