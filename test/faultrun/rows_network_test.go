//go:build slow

package faultrun

import (
	"sync"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/link"
)

// during checks the healthy nodes under dropped packets, and heals the network once that fault has
// lasted for at least d.
func (r *run) during(at time.Time, d time.Duration, healthy []*apitest.Node) {
	r.outlast(at, d, healthy)
	r.net.Heal(r.c.Nodes...)
	r.settle()
}

func (r *run) isolate(n *apitest.Node, d time.Duration) {
	at := time.Now()
	r.net.Isolate(n, r.c.Nodes...)
	r.during(at, d, r.others(n))
}

// dropInbound drops all packets to a node.
func (r *run) dropInbound(n *apitest.Node, d time.Duration) {
	at := time.Now()
	for _, o := range r.others(n) {
		r.net.Cut(o, n)
	}
	r.during(at, d, r.others(n))
}

// dropOutbound drops all packets from a node.
func (r *run) dropOutbound(n *apitest.Node, d time.Duration) {
	at := time.Now()
	for _, o := range r.others(n) {
		r.net.Cut(n, o)
	}
	r.during(at, d, r.others(n))
}

// blockPort drops the packets to a node's cluster port. The node's own connections keep working.
func (r *run) blockPort(n *apitest.Node, d time.Duration) {
	at := time.Now()
	r.net.BlockPort(n)
	r.during(at, d, r.others(n))
}

// bridge cuts the link between the leader and one follower. The other follower can still reach
// both.
func bridge(r *run) {
	leader := r.leader()
	cut := r.others(leader)[r.rand.IntN(2)]
	at := time.Now()
	r.net.Isolate(leader, cut)
	r.during(at, 8*time.Second, r.others(cut))
}

// flap isolates a random node for 500 ms, then heals the network for 500 ms, ten times over.
func flap(r *run) {
	at := time.Now()
	for range 10 {
		n := r.c.Nodes[r.rand.IntN(len(r.c.Nodes))]
		r.net.Isolate(n, r.c.Nodes...)
		time.Sleep(500 * time.Millisecond)
		r.net.Heal(r.c.Nodes...)
		time.Sleep(500 * time.Millisecond)
	}
	r.measureRecovery(at.Add(10*time.Second), nil)
	r.settle()
}

// A target picks the node that has the fault, and a selector picks the affected links of that node.
type (
	target   func(*run) *apitest.Node
	selector func(apitest.Links, *apitest.Node) apitest.Links
)

// link routes the cluster's traffic through links. That breaks the open connections, so it waits
// until the nodes have recovered, which keeps this disturbance out of the measurements.
//
// Remove any delay when the fault ends. The final checks take a round trip for each revoked token.
func (r *run) link(roundTrip time.Duration) apitest.Links {
	links := r.net.Links(r.members()...)
	links.SetRoundTrip(roundTrip)
	r.awaitSteady(r.members())
	return links
}

// oneWay breaks either the connections that a node opens or those that it accepts. Unlike dropped
// packets in one direction, that leaves the node's other connections fully working.
func oneWay(pick target, which selector, fault func(*link.Link)) func(*run) {
	return func(r *run) {
		links := r.link(0)
		n := pick(r)
		at := time.Now()
		which(links, n).Each(fault)
		r.outlast(at, 8*time.Second, r.others(n))
		links.Each((*link.Link).Restore)
		r.settle()
	}
}

// silent makes established connections go silent, after a burst of writes has filled the connection
// pools. New connections work, so every node counts as healthy.
func silent(pick target, which selector) func(*run) {
	return func(r *run) {
		links := r.link(30 * time.Millisecond) // the delay makes the writes of the burst overlap
		var burst sync.WaitGroup
		for _, n := range r.others(r.leader()) {
			for range 48 {
				burst.Go(func() {
					c := client{r: r}
					_, _ = c.send(n, "POST", "auth/token/create", r.root, object{"policies": "default", "ttl": "1m"})
				})
			}
		}
		burst.Wait()
		affected := which(links, pick(r))
		at := time.Now()
		affected.Each((*link.Link).Silence)
		r.outlast(at, 8*time.Second, r.members())
		links.SetRoundTrip(0)
	}
}

// regions puts each node in its own region, the given round trip away from the others.
func regions(roundTrip time.Duration) func(*run) {
	return func(r *run) {
		links := r.link(0)
		at := time.Now()
		links.SetRoundTrip(roundTrip)
		r.outlast(at, 15*time.Second, r.members())
		links.SetRoundTrip(0)
	}
}

// distant moves one node the given round trip away from the other two, which stay close together.
func distant(pick target, roundTrip time.Duration) func(*run) {
	return func(r *run) {
		links := r.link(0)
		n := pick(r)
		at := time.Now()
		links.Of(n).SetRoundTrip(roundTrip)
		r.outlast(at, 15*time.Second, r.others(n))
		links.SetRoundTrip(0)
	}
}

// killInRegions kills the leader three times, in a cluster whose nodes are the given round trip apart.
func killInRegions(roundTrip time.Duration) func(*run) {
	return func(r *run) {
		links := r.link(roundTrip)
		for range 3 {
			r.killLeader(1)
			r.awaitSteady(r.members())
		}
		links.SetRoundTrip(0)
	}
}
