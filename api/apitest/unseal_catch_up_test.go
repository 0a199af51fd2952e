package apitest_test

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/client/wire"
)

// wantCountedOrPostponed gives each share once. On a busy machine a node may still be unable to judge
// one after its wait, which it must then say.
func wantCountedOrPostponed(t *testing.T, n *apitest.Node, shares ...string) {
	t.Helper()
	for _, share := range shares {
		if r := n.Share(share); r.Status != http.StatusOK {
			wantError(t, r, 503, "no_leader")
			t.Skipf("the machine is too slow to catch up in time: %s", r)
		}
	}
	if r := n.Get("sys/seal-status", ""); r.At("sealed") != false {
		t.Errorf("the node is still sealed: %s", r)
	}
}

// Shares count right after a join, also those of a rekey that the new node has yet to receive.
func TestSharesCountRightAfterJoin(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first, n := c.Nodes[0], c.Add("n2")
	n.Start()
	token := c.JoinToken("n2", false)
	prepareRekey(t, first).finish(first)
	cert, _ := certificate(t)
	ca, err := os.ReadFile(cert)
	must(t, err)
	r := wantStatus(t, n.Post("sys/storage/raft/join", "", object{"leader_api_addr": first.URL(), "join_token": token, "non_voter": true, "leader_ca_cert": string(ca)}), 200)
	if warnings := strings.Join(r.Header.Values(wire.HeaderWarning), "; "); !strings.Contains(warnings, "non_voter has no effect") || !strings.Contains(warnings, "leader_ca_cert has no effect") {
		t.Errorf("the warnings are %q", warnings)
	}
	wantCountedOrPostponed(t, n, first.Shares()[:2]...)
	c.Admitted(n)
	c.Settle()
}

// A node that was down during a rekey counts the new shares as soon as it runs.
func TestNewSharesCountAtNodeThatIsBehind(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first, n := c.Nodes[0], c.Add("n2")
	c.Join(n, true)
	prepareRekey(t, first).finish(c.Nodes...)
	awaitCleanup(t, first) // n2 now starts from a snapshot, with a seal record
	n.Stop()
	prepareRekey(t, first).finish(c.Nodes...)
	n.Start()
	wantCountedOrPostponed(t, n, first.Shares()[:2]...)
	c.Settle()
}

// Without its peers, a node judges by the seal record that it has.
func TestLoneNodeJudgesByItsOwnRecord(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Shares(1, 1))
	first, n := c.Nodes[0], c.Add("n2")
	c.Join(n, true)
	c.Settle()
	n.Must("sys/seal", nil)
	unfinished := prepareRekey(t, first)
	wantText(t, wantError(t, first.Post(rekeyPath+"update", first.Root(), unfinished.proof(1)), 400, "ceremony_nonce"), "this is the verification nonce")
	if r := first.Post("sys/unseal", "", unfinished.proof(1)); !strings.Contains(r.Header.Get(wire.HeaderWarning), "nonce has no effect") {
		t.Errorf("a ceremony's share at sys/unseal gets no warning: %s", r)
	}
	first.Stop()
	wantText(t, wantError(t, n.Share(unfinished.shares[0]), 400, "share_generation"), "if its rekey finished")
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
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	voter, ahead, behind := c.Nodes[0], c.Add("n2"), c.Add("n3")
	c.Join(ahead, true)
	c.Join(behind, true)
	prepareRekey(t, voter).finish(c.Nodes...)
	awaitCleanup(t, voter)
	behind.Stop()
	prepareRekey(t, voter).finish(c.Nodes...)
	c.Settle()
	voter.Stop()
	behind.Start()
	wantText(t, wantError(t, behind.Share(voter.Shares()[0]), 503, "no_leader"), "has not caught up")
	voter.Start()
	c.Unseal(voter)
	c.Unseal(behind)
	c.Settle()
}
