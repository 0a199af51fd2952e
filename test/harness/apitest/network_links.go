package apitest

import (
	"context"
	"net"
	"slices"
	"time"

	"github.com/signet-kms/signet/test/harness/link"
)

// Links is a set of links. Each carries the connections that one node opens to another node's
// cluster port.
type Links map[[2]*Node]*link.Link

// Links routes all cluster traffic between the nodes through links, until the test ends. Connections
// that are already open break, so call [Cluster.Settle] afterward. The nodes need not be running yet.
// Cut and BlockPort have no effect on traffic that passes through a link.
//
// For example, this puts one node 250 ms away from the others:
//
//	links := network.Links(c.Nodes...)
//	links.Of(far).SetRoundTrip(250 * time.Millisecond)
func (w *Network) Links(nodes ...*Node) Links {
	w.t.Helper()
	links := Links{}
	for _, from := range nodes {
		for _, to := range nodes {
			if from != to {
				links[[2]*Node{from, to}] = w.link(from, to)
			}
		}
	}
	return links
}

// link adds the destination's IP address to the sender's loopback interface, and listens there. That
// also captures the sender's replies on direct connections, so both directions always need a link.
func (w *Network) link(from, to *Node) *link.Link {
	w.t.Helper()
	w.ip(from.namespace, "addr add "+networkHost(to.place)+"/32 dev lo")
	var listener net.Listener
	err := inNamespace(from.namespace, func() (err error) {
		listener, err = net.Listen("tcp", to.clusterAddr)
		return err
	})
	if err != nil {
		w.t.Fatal(err)
	}
	l := link.New(listener, func(ctx context.Context) (net.Conn, error) { return dialFrom(ctx, w.router, "tcp", to.clusterAddr) })
	w.mu.Lock()
	defer w.mu.Unlock()
	w.links = append(w.links, l)
	return l
}

// From selects the links for the connections that n opens.
func (links Links) From(n *Node) Links {
	return links.where(func(ends [2]*Node) bool { return ends[0] == n })
}

// To selects the links for the connections that n accepts.
func (links Links) To(n *Node) Links {
	return links.where(func(ends [2]*Node) bool { return ends[1] == n })
}

// Of selects the links for all connections of n.
func (links Links) Of(n *Node) Links {
	return links.where(func(ends [2]*Node) bool { return slices.Contains(ends[:], n) })
}

func (links Links) where(keep func(ends [2]*Node) bool) Links {
	selected := Links{}
	for ends, l := range links {
		if keep(ends) {
			selected[ends] = l
		}
	}
	return selected
}

// Each calls f for each link, as in links.To(leader).Each((*link.Link).Refuse).
func (links Links) Each(f func(*link.Link)) {
	for _, l := range links {
		f(l)
	}
}

// SetRoundTrip sets the round-trip time of each link.
func (links Links) SetRoundTrip(d time.Duration) {
	links.Each(func(l *link.Link) { l.SetRoundTrip(d) })
}
