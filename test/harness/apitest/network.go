package apitest

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/test/harness/link"
)

// Network puts each node of a cluster in its own network namespace, connected by a router. Each
// direction between two nodes can be cut separately, which silently drops its packets. For delays and
// silent connections, see [Network.Links]. A node's API listens on its own loopback, so the harness
// can always reach it.
//
// The namespaces disappear with the test's files and processes, however the test ends. A Network is
// safe for concurrent use.
type Network struct {
	t      testing.TB
	router *os.File

	mu    sync.Mutex
	nodes []*os.File
	rules map[string]bool // selector → whether the router drops the matching packets
	links []*link.Link
}

// NewNetwork creates an empty network. It skips the test if this process may not create network
// namespaces.
func NewNetwork(t testing.TB) *Network {
	t.Helper()
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("ip (iproute2) is not installed")
	}
	w := &Network{t: t, rules: map[string]bool{}}
	var err error
	if w.router, err = newNamespace(); err != nil {
		t.Skipf("network namespaces cannot be made here: %v", err)
	}
	t.Cleanup(w.close) // runs after the nodes' final checks, which may open new connections
	err = inNamespace(w.router, func() error {
		return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o644)
	})
	if err != nil {
		t.Skipf("packets cannot be forwarded here: %v", err)
	}
	w.ip(w.router, "link set lo up")
	return w
}

func (w *Network) close() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range w.links {
		l.Close()
	}
	for _, ns := range w.nodes {
		_ = ns.Close()
	}
	_ = w.router.Close()
}

// add creates a namespace for a new node and returns it with its index.
func (w *Network) add() (int, *os.File) {
	w.t.Helper()
	ns, err := newNamespace()
	if err != nil {
		w.t.Fatal(err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.nodes = append(w.nodes, ns)
	i := len(w.nodes)
	w.ip(w.router, fmt.Sprintf("link add v%d type veth peer name e0 netns /proc/%d/fd/%d", i, os.Getpid(), ns.Fd()))
	w.ip(w.router, fmt.Sprintf("addr add 10.99.%d.1/24 dev v%d", i, i))
	w.ip(w.router, fmt.Sprintf("link set v%d up", i))
	w.ip(ns, "link set lo up")
	w.ip(ns, fmt.Sprintf("addr add %s/24 dev e0", networkHost(i)))
	w.ip(ns, "link set e0 up")
	w.ip(ns, fmt.Sprintf("route add default via 10.99.%d.1", i))
	return i, ns
}

func networkHost(i int) string { return fmt.Sprintf("10.99.%d.2", i) }

func (w *Network) ip(ns *os.File, args string) {
	w.t.Helper()
	err := inNamespace(ns, func() error {
		out, err := exec.Command("ip", strings.Fields(args)...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("ip %s: %w: %s", args, err, out)
		}
		return nil
	})
	if err != nil {
		w.t.Error(err)
	}
}

// Cut drops all packets in one direction between two nodes.
func (w *Network) Cut(from, to *Node) { w.drop(between(from, to), true) }

// Reconnect undoes Cut.
func (w *Network) Reconnect(from, to *Node) { w.drop(between(from, to), false) }

// Isolate cuts a node from all others, both ways.
func (w *Network) Isolate(n *Node, others ...*Node) {
	for _, o := range others {
		if o != n {
			w.Cut(n, o)
			w.Cut(o, n)
		}
	}
}

// BlockPort drops all packets to a node's cluster port, as a firewall does. The connections that the
// node itself opens keep working.
func (w *Network) BlockPort(n *Node) { w.drop(toPortOf(n), true) }

// Heal undoes all cuts between the nodes, and unblocks their ports.
func (w *Network) Heal(nodes ...*Node) {
	for _, a := range nodes {
		w.drop(toPortOf(a), false)
		for _, b := range nodes {
			w.Reconnect(a, b)
		}
	}
}

func between(from, to *Node) string {
	return fmt.Sprintf("from %s to %s", networkHost(from.place), networkHost(to.place))
}

func toPortOf(n *Node) string {
	host, port, _ := net.SplitHostPort(n.clusterAddr)
	return fmt.Sprintf("to %s ipproto tcp dport %s", host, port)
}

// drop starts or stops dropping the packets that match a selector of ip-rule(8).
func (w *Network) drop(selector string, on bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.rules[selector] == on {
		return
	}
	w.rules[selector] = on
	verb := "del"
	if on {
		verb = "add"
	}
	w.ip(w.router, fmt.Sprintf("rule %s %s blackhole", verb, selector))
}

// dial connects from within the node's namespace.
func (n *Node) dial(ctx context.Context, network, address string) (net.Conn, error) {
	return dialFrom(ctx, n.namespace, network, address)
}

func dialFrom(ctx context.Context, ns *os.File, network, address string) (conn net.Conn, err error) {
	err = inNamespace(ns, func() error {
		conn, err = (&net.Dialer{}).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// apiFrom returns a URL at which n can reach the other node's API. Within a Network, each API
// listens only on the loopback of its own namespace. In that case apiFrom starts a proxy in n's
// namespace and returns the proxy's URL.
func (n *Node) apiFrom(other *Node) string {
	n.t.Helper()
	if n.namespace == nil {
		return other.URL()
	}
	var l net.Listener
	err := inNamespace(n.namespace, func() (err error) {
		l, err = net.Listen("tcp", "127.0.0.1:0")
		return err
	})
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(link.New(l, func(ctx context.Context) (net.Conn, error) { return other.dial(ctx, "tcp", other.o.listen) }).Close)
	return "http://" + l.Addr().String()
}
