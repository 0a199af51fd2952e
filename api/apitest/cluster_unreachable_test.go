package apitest_test

import (
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/link"
)

func serves(n *apitest.Node) bool {
	return n.Get("sys/health?standbyok=true", "").Status == http.StatusOK
}

func TestLeaderThatGrantsNoLeasesHandsOver(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	network := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.In(network), apitest.Durability("os"))
	links := network.Links(c.Nodes...)
	c.Settle()
	othersTakeOver := func(others []*apitest.Node) {
		t.Helper()
		leads := func(n *apitest.Node) bool { return n.Get("sys/health", "").Status == http.StatusOK }
		c.Eventually("the others take over", func() bool {
			return leads(others[0]) && serves(others[1]) || leads(others[1]) && serves(others[0])
		})
	}

	old, others := c.Leader(), c.Followers()
	links.To(old).Each((*link.Link).Refuse)
	othersTakeOver(others)
	c.Eventually("autopilot names the address and the error", func() bool {
		state := others[0].Get("sys/storage/raft/autopilot/state", old.Root())
		problem, _ := state.At("data", "servers", old.ID(), "error").(string)
		return state.At("data", "healthy") == false && strings.Contains(problem, ":8201: connection closed")
	})
	c.Eventually("the blocked node blames its own port", func() bool {
		why, _ := old.Get("sys/health", "").At("why").(string)
		return strings.Contains(why, "heartbeats do not reach this node at 10.99.")
	})
	links.Each((*link.Link).Restore)
	c.Settle()

	// Writes keep the followers' logs behind, so raft's own transfer cannot finish over the slow link.
	old, others = c.Leader(), c.Followers()
	links.Of(old).SetRoundTrip(420 * time.Millisecond)
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for old.Get("sys/leader", "").At("is_self") == true && !t.Failed() {
				old.Post("auth/token/create", old.Root(), object{"policies": []string{"default"}})
			}
		})
	}
	defer writers.Wait()
	othersTakeOver(others)
	writers.Wait()
	links.SetRoundTrip(0)
	c.Settle()
}

// A sole voter cannot hand over, so the fault lasts and every report can be checked.
func TestUnreachableLeaderIsReported(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	network := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 1, apitest.In(network), apitest.Durability("os"))
	leader, replica := c.Nodes[0], c.Add("r1", apitest.In(network), apitest.Durability("os"))
	c.Join(replica, true)
	links := network.Links(c.Nodes...)
	c.Settle()
	shows := func(want string, text func() string) {
		t.Helper()
		c.Eventually("a report says: "+want, func() bool { return strings.Contains(text(), want) })
	}
	get := func(n *apitest.Node, path, token string) func() string {
		return func() string { return string(n.Get(path, token).Body) }
	}

	links.To(leader).Each((*link.Link).Refuse)
	const fault = "node n1 at 10.99.1.2:8201: connection closed"
	shows(fault+"; ask another node", get(replica, "sys/health", ""))
	shows(`signet_leader_unreachable{address="10.99.1.2:8201",cause="connection closed",node_id="r1"} 1`, get(leader, "sys/metrics", leader.Root()))
	shows(`cannot reach a node's cluster port: node=n1 address=10.99.1.2:8201 cause="connection closed"`, replica.Log)
	shows(fault, get(leader, "sys/storage/raft/configuration", leader.Root()))
	shows(fault, get(leader, "sys/storage/raft/autopilot/state", leader.Root()))
	shows(`"healthy":false`, get(leader, "sys/storage/raft/autopilot/state", leader.Root()))
	links.Each((*link.Link).Restore)
	shows("a node is reachable again: node=n1", replica.Log)

	links.To(replica).Each((*link.Link).Refuse)
	shows(`signet_peer_unreachable{address="10.99.2.2:8201",cause="connection closed",node_id="r1"} 1`, get(leader, "sys/metrics", leader.Root()))
	links.Each((*link.Link).Restore)
	c.Settle()
	shows(`signet_peer_unreachable{address="10.99.2.2:8201",cause="",node_id="r1"} 0`, get(leader, "sys/metrics", leader.Root()))
}
