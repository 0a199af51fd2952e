//go:build slow

package keys_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// wantReceipts has the job fetch a request's receipts from n, and checks that they prove exactly the given inputs.
func (k *ruledKey) wantReceipts(n *apitest.Node, id string, inputs ...string) wire.ApprovalReceipts {
	k.t.Helper()
	result, err := n.Client(k.job).Transit("transit").ApprovalReceipts(k.t.Context(), k.name, id)
	apitest.NoError(k.t, err)
	logs, err := n.Client(k.root).Sys().CheckpointAudit(k.t.Context())
	apitest.NoError(k.t, err)
	trust, err := auditproof.ParseTrust(auditproof.FormatTrust(logs))
	apitest.NoError(k.t, err)

	var got, want []string
	for _, input := range inputs {
		want = append(want, sha256Of(input))
	}
	for _, receipt := range result.Receipts {
		got = append(got, receipt.Digest)
		opened, err := trust.OpenReceipt([]byte(receipt.Receipt))
		apitest.NoError(k.t, err)
		for _, text := range []string{id, receipt.Digest, `"transit/sign"`} {
			if !strings.Contains(opened.Record, text) {
				k.t.Errorf("the record lacks %s: %s", text, opened.Record)
			}
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		k.t.Fatalf("digests (-want +got):\n%s\nproblems: %q", diff, result.Problems)
	}
	return result
}

func wantCompleteReceipts(t *testing.T, result wire.ApprovalReceipts, missing ...string) {
	t.Helper()
	if result.Incomplete {
		t.Errorf("the receipts are incomplete: %q", result.Problems)
	}
	if diff := cmp.Diff(missing, result.Missing); diff != "" {
		t.Errorf("missing digests (-want +got):\n%s", diff)
	}
}

func TestReceiptsBelongToOneRequest(t *testing.T) {
	t.Parallel()
	k := ruledKeyOnNewNode(t, apitest.Clocked())
	first := k.approved(object{"digests": []string{sha256Of("a"), sha256Of("b")}})
	wantCompleteReceipts(t, k.wantReceipts(k.Node, first), sha256Of("a"), sha256Of("b"))
	k.ok(k.sign(k.job, "a"))
	k.wantFields(k.sign(k.job, "a"), map[string]string{wire.AuditApprovalScope: wire.ApprovalScopeDigest})
	k.ok(k.decide(k.job, "cancel", first))

	second := k.approved(object{"signatures": 2})
	k.wantFields(k.sign(k.job, "b"), map[string]string{
		wire.AuditApprovalScope:      wire.ApprovalScopeAnyInput,
		wire.AuditApprovalSignatures: "2",
	})
	wantCompleteReceipts(t, k.wantReceipts(k.Node, first, "a"), sha256Of("b"))

	path := k.path + "/approvals/" + first + "/receipts"
	k.notAllowed(k.Node.Get(path, k.ann))
	k.notAllowed(k.Node.Get(path, k.LoginWith("r", "job", "another run")))
	k.notAllowed(k.Node.Get(path, k.Node.NewToken("people")))
	k.badRequest(k.Node.Get(path+"?after=1", k.job))
	apitest.WantStatus(t, k.Node.Get(k.path+"/approvals/0123456789abcdef/receipts", k.job), 404)
	k.wantFields(k.Node.Get(path, k.root), map[string]string{wire.AuditApprovalID: first, "receipts": "1"})

	// A new login of the job finds the receipts after the key and the log are rotated and the request has expired.
	k.job = k.Login("job")
	k.Node.Must(k.path+"/rotate", nil)
	k.Node.Must("sys/audit-rotate", nil)
	k.Node.SetClock(2 * time.Hour)
	poll.Eventually(t, "the request expires", func() bool {
		return k.read(second).Text("data", "state") == "expired"
	})
	wantCompleteReceipts(t, k.wantReceipts(k.Node, second, "b"))

	k.Node.Policy("people", `path "*" { capabilities = ["update"] }`)
	apitest.WantError(t, k.Node.Get(path, k.job), 403, "permission_denied")
}

func TestReceiptsComeFromAllNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	k := newRuledKey(t, c.Leader())
	k.name = "large"
	k.path = "transit/keys/large"
	k.Node.Must(k.path, object{"type": "ed25519"})
	k.ok(k.setRule(object{"max_signatures": 20}))
	signOn := func(n *apitest.Node, input string) {
		k.ok(n.DoRetrying("POST", "transit/sign/large", k.job, object{"input": fixture.Base64(input)}))
	}

	local := k.approved(object{"digests": []string{sha256Of("local")}})
	spread := k.approved(object{"signatures": 20})
	signOn(c.Nodes[0], "local")
	var inputs, surviving []string
	for i := range 18 { // more than one page
		inputs = append(inputs, fmt.Sprint(i))
		signOn(c.Nodes[i%3], inputs[i])
		if i%3 != 2 {
			surviving = append(surviving, inputs[i])
		}
	}
	for _, n := range c.Nodes {
		wantCompleteReceipts(t, k.wantReceipts(n, spread, inputs...))
	}

	down := c.Nodes[2]
	down.Stop()
	c.Settle()
	wantCompleteReceipts(t, k.wantReceipts(c.Nodes[1], local, "local"))
	partial := k.wantReceipts(c.Nodes[1], spread, surviving...)
	if !partial.Incomplete {
		t.Error("the receipts are reported as complete while a node that signed is down")
	}
	if problems := strings.Join(partial.Problems, "\n"); !strings.Contains(problems, down.ID()) {
		t.Errorf("the problems don't name the node: %s", problems)
	}
}
