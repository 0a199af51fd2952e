//go:build slow

package cluster_test

import (
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// A revocation returns only when every node has applied it or lost its read lease. This wait is the
// revocation barrier. A retry of an in-flight revocation must wait too, because a partitioned node
// may still accept the token.
func TestRetriedRevocationWaitsForRevocationBarrier(t *testing.T) {
	t.Parallel()
	network := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.In(network))
	leader, f, root := c.Leader(), c.Followers(), c.Nodes[0].Root()
	token := leader.NewToken("default")
	for _, n := range c.Nodes {
		apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
	}
	revoke := func(n *apitest.Node) (apitest.Reply, error) {
		return n.Send("POST", "auth/token/revoke", root, object{"token": token}, "Idempotency-Key", "once")
	}
	network.Isolate(f[0], leader, f[1])
	served := f[0].Get("auth/token/lookup-self", token).Status == 200
	var first sync.WaitGroup
	first.Go(func() {
		if r, err := revoke(leader); err != nil || r.Status != 204 {
			t.Errorf("the first one: %v %s", err, r)
		}
	})
	c.Eventually("the revocation is committed", func() bool { return f[1].Get("auth/token/lookup-self", token).Status == 403 })
	r, err := revoke(f[1])
	after := f[0].Get("auth/token/lookup-self", token)
	if err != nil || r.Status != 204 {
		t.Errorf("the repeated one: %v %s", err, r)
	}
	if after.Status == 200 {
		t.Error("a repeated revocation returned while a node still accepted the token")
	}
	if !served {
		t.Error("the node that was cut off had no lease to begin with: the test is vacuous")
	}
	first.Wait()
	network.Heal(c.Nodes...)
	c.Settle()
}

// Revoking an already revoked token also waits for the revocation barrier. It must not return while
// any node still accepts the token.
func TestNoOpRevocationWaitsForRevocationBarrier(t *testing.T) {
	t.Parallel()
	net := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.In(net))
	root, leader, cut, other := c.Nodes[0].Root(), c.Leader(), c.Followers()[0], c.Followers()[1]
	token := leader.NewToken("default")
	apitest.WantStatus(t, cut.Get("auth/token/lookup-self", token), 200)
	time.Sleep(2300 * time.Millisecond) // a new leader delays all revocations for 2.2 s, until its predecessor's leases expire; wait that out
	net.Isolate(cut, c.Nodes...)
	first := make(chan apitest.Reply, 1)
	go func() {
		r, _ := leader.Send("POST", "auth/token/revoke", root, object{"token": token})
		first <- r
	}()
	// Wait until other rejects the token, which shows that the revocation has committed. The leader
	// still withholds its response until the isolated node's lease expires.
	for end := time.Now().Add(time.Second); time.Now().Before(end) && other.Get("auth/token/lookup-self", token).Status == 200; {
		time.Sleep(5 * time.Millisecond)
	}
	for _, n := range []*apitest.Node{other, leader} {
		apitest.WantStatus(t, n.Post("auth/token/revoke", root, object{"token": token}), 204)
		if r := cut.Get("auth/token/lookup-self", token); r.Status == 200 {
			t.Errorf("%s said that the token is revoked, and %s takes it: %s", n.ID(), cut.ID(), r)
		}
	}
	if r := <-first; r.Status != 204 {
		t.Errorf("the first revocation: %s", r)
	}
	net.Heal(c.Nodes...)
	c.Settle()
}
