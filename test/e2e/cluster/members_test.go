//go:build slow

package cluster_test

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// member returns the entry for id in n's cluster configuration, or nil.
func member(t *testing.T, n *apitest.Node, id string) map[string]any {
	t.Helper()
	servers, _ := apitest.WantStatus(t, n.DoRetrying("GET", "sys/storage/raft/configuration", n.Root(), nil), 200).At("data", "config", "servers").([]any)
	for _, s := range servers {
		if m, _ := s.(map[string]any); m["node_id"] == id {
			return m
		}
	}
	return nil
}

// Any node accepts a membership change and forwards it to the leader. Both the receiving node and
// the leader audit the change.
func TestMembersAreChangedFromAnyNode(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	followers := c.Followers()
	f1, f2, root := followers[0], followers[1], c.Nodes[0].Root()

	weak := f1.Allow("members", "sys/storage/raft/*", "update", "read") // this token lacks the sudo capability
	for _, path := range []string{"remove-peer", "promote", "demote"} {
		apitest.WantError(t, f1.Post("sys/storage/raft/"+path, weak, fixture.ServerID(f2.ID())), 403, "permission_denied")
		refused := apitest.WantError(t, f1.Post("sys/storage/raft/"+path, root, fixture.ServerID("nobody")), 404, "not_found")
		if !strings.Contains(refused.String(), "nobody") {
			t.Errorf("%s of an unknown node: %s", path, refused)
		}
	}
	apitest.WantError(t, f1.Post("sys/step-down", weak, object{}), 403, "permission_denied")
	if m := member(t, f1, f2.ID()); m["voter"] != true {
		t.Fatalf("a refused change changed something: %v", m)
	}

	apitest.WantStatus(t, f1.Post("sys/storage/raft/demote", root, fixture.ServerID(f2.ID())), 204)
	if m := member(t, f1, f2.ID()); m["voter"] != false || m["will_vote"] != false {
		t.Errorf("a demoted node: %v", m)
	}
	apitest.WantStatus(t, f2.Post("transit/keys/replica", root, object{"type": "ed25519"}), 200)
	refused := apitest.WantError(t, f1.Do(http.MethodPut, "sys/step-down", root, fixture.ServerID(f2.ID())), 400, "bad_request")
	if !strings.Contains(refused.String(), "isn't a voter") {
		t.Errorf("a replica was asked to lead: %s", refused)
	}
	apitest.WantStatus(t, f2.Post("sys/storage/raft/promote", root, fixture.ServerID(f2.ID())), 204)
	c.Settle()
	if m := member(t, c.Leader(), f2.ID()); m["voter"] != true {
		t.Errorf("a promoted node: %v", m)
	}
	wantTwoRecords(t, "sys/storage/raft/demote", f1, c.Leader())
}

// wantTwoRecords checks that the receiving node and the leader both audited a change, and that the
// leader's record names the receiving node.
func wantTwoRecords(t *testing.T, operation string, asker, leader *apitest.Node) {
	t.Helper()
	find := func(n *apitest.Node, is func(audit.Parsed) bool) bool {
		recs, err := n.Audit()
		apitest.NoError(t, err)
		return slices.ContainsFunc(recs, func(r audit.Parsed) bool {
			return r.Operation == operation && r.Type == audit.TypeOutcome && r.Outcome == audit.OutcomeOK && is(r)
		})
	}
	if !find(asker, func(r audit.Parsed) bool { return r.Fields["asked_by"] == "" }) {
		t.Errorf("%s: node %s, which was asked, has no record", operation, asker.ID())
	}
	if !find(leader, func(r audit.Parsed) bool { return r.Fields["asked_by"] == asker.ID() }) {
		t.Errorf("%s: the leader has no record that names who asked", operation)
	}
}

// Leadership is transferred to the requested node, and never to one that cannot serve.
func TestLeadershipIsTransferred(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	leader, f, root := c.Leader(), c.Followers(), c.Nodes[0].Root()
	apitest.WantError(t, f[0].DoRetrying("POST", "sys/step-down", root, fixture.ServerID("nobody")), 404, "not_found")
	said := apitest.WantError(t, f[0].DoRetrying("POST", "sys/step-down", root, fixture.ServerID(leader.ID())), 400, "bad_request")
	if !strings.Contains(said.String(), "is already the leader") {
		t.Errorf("the leader was asked to lead: %s", said)
	}
	apitest.WantStatus(t, f[1].DoRetrying("POST", "sys/seal", root, nil), 204)
	if said := apitest.WantError(t, f[0].DoRetrying("POST", "sys/step-down", root, fixture.ServerID(f[1].ID())), 400, "bad_request"); !strings.Contains(said.String(), "is sealed") {
		t.Errorf("a sealed node was asked to lead: %s", said)
	}
	// One follower is sealed, so leadership goes to the other.
	apitest.WantStatus(t, leader.DoRetrying(http.MethodPut, "sys/step-down", root, nil), 204)
	if now := c.Leader(); now != f[0] {
		t.Errorf("%s leads, want %s", now.ID(), f[0].ID())
	}
	c.Unseal(f[1])
	c.Settle()
	apitest.WantStatus(t, leader.DoRetrying("POST", "sys/step-down", root, fixture.ServerID(f[1].ID())), 204) // the former leader forwards this request
	if now := c.Leader(); now != f[1] {
		t.Errorf("%s leads, want %s", now.ID(), f[1].ID())
	}
	apitest.WantStatus(t, leader.DoRetrying("POST", "transit/keys/after", root, object{"type": "ed25519"}), 200)
}

// Any node, including the leader, can be removed permanently, as long as a quorum remains.
func TestNodesAreRemoved(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root, leader, f := c.Nodes[0].Root(), c.Leader(), c.Followers()
	said := apitest.WantError(t, f[0].DoRetrying("POST", "sys/storage/raft/remove-peer", root, fixture.ServerID(f[0].ID())), 400, "bad_request")
	if !strings.Contains(said.String(), "another node") {
		t.Errorf("a node was asked to remove itself: %s", said)
	}
	// Remove the leader through a follower. The leader transfers leadership first.
	apitest.WantStatus(t, f[0].DoRetrying("POST", "sys/storage/raft/remove-peer", root, fixture.ServerID(leader.ID())), 204)
	if h := leader.Get("sys/health", ""); h.Status != 503 {
		t.Errorf("a removed node says %s", h)
	}
	apitest.WantStatus(t, leader.Get("auth/token/lookup-self", root), 503)
	leader.Stop()
	leader.Start() // the removed node starts sealed
	poll.Eventually(t, "a removed node that was started again says why it serves nothing", func() bool {
		h := leader.Get("sys/health", "")
		// The new leader may stop replicating to it before the entry arrives. It then knows only that it is refused.
		why := h.Text("why")
		return h.Status == 503 && (strings.Contains(why, "was removed from the cluster") || strings.Contains(why, "reject this node's certificate because it was removed"))
	})
	leader.Stop()
	now := c.Leader()
	if m := member(t, now, leader.ID()); m != nil {
		t.Errorf("a removed node is listed: %v", m)
	}
	apitest.WantStatus(t, now.DoRetrying("POST", "transit/keys/two", root, object{"type": "ed25519"}), 200)

	// One of two voters can be removed while both are running.
	other := f[0]
	if other == now {
		other = f[1]
	}
	apitest.WantStatus(t, now.DoRetrying("POST", "sys/storage/raft/remove-peer", root, fixture.ServerID(other.ID())), 204)
	other.Stop()
	for _, what := range []string{"remove-peer", "demote"} {
		said := apitest.WantError(t, now.DoRetrying("POST", "sys/storage/raft/"+what, root, fixture.ServerID(now.ID())), 400, "bad_request")
		if what == "demote" && !strings.Contains(said.String(), "only voter") {
			t.Errorf("the last voter: %s", said)
		}
	}
	apitest.WantStatus(t, now.DoRetrying("POST", "transit/keys/one", root, object{"type": "ed25519"}), 200)
}

// A voter cannot be removed or demoted if too few of the remaining voters are reachable to commit
// the change.
func TestVoterRemovalNeedsReachableQuorum(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	root, leader, f := c.Nodes[0].Root(), c.Leader(), c.Followers()
	f[1].Kill()
	for _, what := range []string{"remove-peer", "demote"} {
		said := apitest.WantError(t, leader.Post("sys/storage/raft/"+what, root, fixture.ServerID(f[0].ID())), 400, "bad_request")
		if !strings.Contains(said.String(), "would lose the quorum") || !strings.Contains(said.String(), f[1].ID()) {
			t.Errorf("%s of one of the last two that answer: %s", what, said)
		}
	}
	apitest.WantStatus(t, f[0].Post("sys/storage/raft/remove-peer", root, fixture.ServerID(f[1].ID())), 204) // the dead node can be removed
	apitest.WantStatus(t, f[0].Post("transit/keys/two", root, object{"type": "ed25519"}), 200)
	f[1].Start() // this node does not know that it was removed, and no peer contacts it
	if r := f[1].Get("sys/health", ""); r.Status != 503 {
		t.Errorf("a removed node says %s", r)
	}
	c.Eventually("it says that the others refuse it", func() bool {
		return strings.Contains(f[1].Get("sys/health", "").Text("why"), "the other nodes reject this node's certificate")
	})
	f[1].Stop()
}

// A node that restarts with a new cluster address rejoins, although the leader still dials the old
// one. The test moves a follower and then the leader.
func TestNodeRejoinsWithNewClusterAddress(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	for _, n := range []*apitest.Node{c.Followers()[0], c.Leader()} {
		n.Kill()
		text, err := os.ReadFile(n.ConfigFile())
		apitest.NoError(t, err)
		moved := "https://" + daemon.AddressForTest(t)
		apitest.NoError(t, os.WriteFile(n.ConfigFile(), regexp.MustCompile(`(?m)^cluster_addr.*$`).ReplaceAll(text, []byte(`cluster_addr = "`+moved+`"`)), 0o600))
		n.Start()
		c.Unseal(n)
		c.Eventually("the cluster knows its address, and it serves", func() bool {
			return n.Get("sys/health?standbyok=true", "").Status == 200 && strings.Contains(string(n.Get("sys/storage/raft/configuration", n.Root()).Body), strings.TrimPrefix(moved, "https://"))
		})
		c.Settle()
		n.Must("transit/keys/from-"+n.ID(), object{"type": "ed25519"})
	}
}

// A sealed node learns that a member has joined, and remembers the member after a restart. The
// sealed node has to ask the cluster which membership record in its raft log is current.
func TestSealedNodeTracksMembership(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	f, root := c.Followers(), c.Nodes[0].Root()
	sealed := f[0]
	apitest.WantStatus(t, sealed.Post("sys/seal", root, nil), 204)
	fourth := c.Add("late")
	fourth.Start()
	c.Join(fourth, true)
	knows := func() bool {
		b, err := os.ReadFile(filepath.Join(sealed.DataDir(), "raft", "roster"))
		return err == nil && strings.Contains(string(b), `"late"`)
	}
	c.Eventually("the sealed node knows the new member", knows)
	sealed.Stop()
	sealed.Start()
	if !knows() {
		t.Error("it forgot with a restart")
	}
	c.Unseal(sealed)
	c.Settle()
}

// A non-voting replica that was removed while down learns of its removal after it restarts. Unlike
// a voter, it cannot find out from refused vote requests.
func TestReplicaLearnsOfRemovalAfterRestart(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	first, root := c.Nodes[0], c.Nodes[0].Root()
	replica := c.Add("r1")
	replica.Start()
	c.Join(replica, true)
	c.Settle()
	replica.Stop()
	apitest.WantStatus(t, first.Post("sys/storage/raft/remove-peer", root, fixture.ServerID("r1")), 204)
	replica.Start()
	c.Eventually("it says that the others refuse it", func() bool {
		time.Sleep(100 * time.Millisecond)
		return strings.Contains(replica.Get("sys/health", "").Text("why"), "the other nodes reject this node's certificate")
	})
	replica.Stop()
}
