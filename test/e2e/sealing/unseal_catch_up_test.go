//go:build slow

package sealing_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// wantCountedOrPostponed gives each share once. On a busy machine a node may still be unable to judge
// one after its wait, which it must then say.
func wantCountedOrPostponed(t *testing.T, n *apitest.Node, shares ...string) {
	t.Helper()
	for _, share := range shares {
		if r := n.Share(share); r.Status != http.StatusOK {
			apitest.WantError(t, r, 503, "no_leader")
			t.Skipf("the machine is too slow to catch up in time: %s", r)
		}
	}
	if r := n.Get("sys/seal-status", ""); r.At("sealed") != false {
		t.Errorf("the node is still sealed: %s", r)
	}
}

// Shares count right after a join, also those of a rekey that the new node has yet to receive.
func TestSharesCountRightAfterJoin(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first, n := c.Nodes[0], c.Add("n2")
	n.Start()
	token := c.JoinToken("n2", false)
	fixture.PrepareRekey(t, first).Finish(first)
	cert, _ := fixture.Certificate(t)
	ca, err := os.ReadFile(cert)
	apitest.NoError(t, err)
	r := apitest.WantStatus(t, n.Post("sys/storage/raft/join", "", object{"leader_api_addr": first.URL(), "join_token": token, "non_voter": true, "leader_ca_cert": string(ca)}), 200)
	if warnings := strings.Join(r.Header.Values(wire.HeaderWarning), "; "); !strings.Contains(warnings, "non_voter has no effect") || !strings.Contains(warnings, "leader_ca_cert has no effect") {
		t.Errorf("the warnings are %q", warnings)
	}
	wantCountedOrPostponed(t, n, first.Shares()[:2]...)
	c.Admitted(n)
	c.Settle()
}

// A node that was down during a rekey counts the new shares as soon as it runs.
func TestNewSharesCountAtNodeThatIsBehind(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first, n := c.Nodes[0], c.Add("n2")
	c.Join(n, true)
	fixture.PrepareRekey(t, first).Finish(c.Nodes...)
	fixture.AwaitRekeyCleanup(t, first) // n2 now starts from a snapshot, with a seal record
	n.Stop()
	fixture.PrepareRekey(t, first).Finish(c.Nodes...)
	n.Start()
	wantCountedOrPostponed(t, n, first.Shares()[:2]...)
	c.Settle()
}

// Without its peers, a node judges by the seal record that it has.
func TestLoneNodeJudgesByItsOwnRecord(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Shares(1, 1))
	first, n := c.Nodes[0], c.Add("n2")
	c.Join(n, true)
	c.Settle()
	n.Must("sys/seal", nil)
	unfinished := fixture.PrepareRekey(t, first)
	apitest.WantText(t, apitest.WantError(t, first.Post(fixture.RekeyPath+"update", first.Root(), unfinished.Proof(1)), 400, "ceremony_nonce"), "this is the verification nonce")
	if r := first.Post("sys/unseal", "", unfinished.Proof(1)); !strings.Contains(r.Header.Get(wire.HeaderWarning), "nonce has no effect") {
		t.Errorf("a ceremony's share at sys/unseal gets no warning: %s", r)
	}
	first.Stop()
	apitest.WantText(t, apitest.WantError(t, n.Share(unfinished.Shares[0]), 400, "share_generation"), "if its rekey finished")
	n.Share(n.Shares()[0]) // it unseals the node, which cannot serve without a leader
	if r := n.Get("sys/seal-status", ""); r.At("sealed") != false {
		t.Errorf("the node is still sealed: %s", r)
	}
	first.Start()
	c.Unseal(first)
	c.Settle()
}

// A node that cannot catch up with a member does not call that member's shares wrong.
func TestNodeThatStaysBehindPostponesNewShares(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	voter, ahead, behind := c.Nodes[0], c.Add("n2"), c.Add("n3")
	c.Join(ahead, true)
	c.Join(behind, true)
	fixture.PrepareRekey(t, voter).Finish(c.Nodes...)
	fixture.AwaitRekeyCleanup(t, voter)
	behind.Stop()
	fixture.PrepareRekey(t, voter).Finish(c.Nodes...)
	c.Settle()
	voter.Stop()
	behind.Start()
	apitest.WantText(t, apitest.WantError(t, behind.Share(voter.Shares()[0]), 503, "no_leader"), "until it has caught up")
	voter.Start()
	c.Unseal(voter)
	c.Unseal(behind)
	c.Settle()
}
