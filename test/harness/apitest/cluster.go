package apitest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Cluster is a raft cluster of nodes. A method called on one of its Nodes affects only that node.
type Cluster struct {
	t     testing.TB
	Nodes []*Node
}

// NewCluster starts n nodes, initializes the first and joins the others with join tokens. It
// returns once all are unsealed, serving and voting. Each node's invariants are checked when the
// test ends.
func NewCluster(t testing.TB, n int, opts ...Option) *Cluster {
	t.Helper()
	c := &Cluster{t: t}
	for i := range n {
		c.add(fmt.Sprintf("n%d", i+1), opts)
	}
	first := c.Nodes[0]
	first.Start()
	first.Init()
	c.Unseal(first)
	for _, other := range c.Nodes[1:] {
		c.Join(other, false)
	}
	c.Settle()
	return c
}

// Add creates another node without starting or joining it.
func (c *Cluster) Add(id string, opts ...Option) *Node {
	c.t.Helper()
	return c.add(id, opts)
}

func (c *Cluster) add(id string, opts []Option) *Node {
	n := newNode(c.t, opts)
	if n.o.under != "" {
		n.o.dataDir, n.o.auditDir = filepath.Join(n.o.under, id, "data", "signet"), filepath.Join(n.o.under, id, "audit", "signet")
	}
	if w := n.o.network; w != nil {
		n.place, n.namespace = w.add()
		n.id, n.clusterAddr, n.o.listen = id, networkHost(n.place)+":8201", "127.0.0.1:8200"
	} else {
		n.id, n.clusterAddr = id, daemon.AddressForTest(c.t)
	}
	if len(c.Nodes) > 0 {
		n.compared = c.Nodes[0].compared
	}
	n.Configure()
	c.Nodes = append(c.Nodes, n)
	return n
}

// ID returns the node ID of a cluster node.
func (n *Node) ID() string { return n.id }

// JoinToken creates a join token for the given node ID.
func (c *Cluster) JoinToken(id string, replica bool) string {
	c.t.Helper()
	var r Reply
	c.Eventually("a join token for "+id, func() bool {
		leader := c.Leader()
		r = leader.Post("sys/storage/raft/join-token", leader.root, map[string]any{"node_id": id, "non_voter": replica})
		if r.Status >= 400 && r.Status < 500 {
			c.t.Fatalf("join token for %s: %s", id, r)
		}
		return r.Status == http.StatusOK
	})
	token := r.Text("data", "join_token")
	for _, n := range c.Nodes {
		n.TrackSecret("a join token", token)
	}
	return token
}

// Join starts n if necessary, asks it to join the cluster, and unseals it.
func (c *Cluster) Join(n *Node, replica bool) {
	c.t.Helper()
	leader := c.Leader()
	token := c.JoinToken(n.id, replica)
	if !n.Running() {
		n.Start()
	}
	body := map[string]any{"leader_api_addr": n.apiFrom(leader), "join_token": token}
	if leader.o.cert != "" {
		pem, err := os.ReadFile(leader.o.cert)
		if err != nil {
			c.t.Fatal(err)
		}
		body["leader_ca_cert"] = string(pem)
	}
	r := n.Do(http.MethodPost, "sys/storage/raft/join", "", body)
	if r.Status != http.StatusOK || r.At("joined") != true {
		c.t.Fatalf("join of %s: %s", n.id, r)
	}
	c.Admitted(n)
}

// Admitted gives a newly joined node the cluster's unseal shares and root token, and unseals the
// node. It is for tests that send the join request themselves instead of calling Join.
func (c *Cluster) Admitted(n *Node) {
	c.t.Helper()
	n.adoptSecrets(c.Nodes[0])
	c.Unseal(n)
}

// adoptSecrets copies the cluster's shares, root token and known secrets to n.
func (n *Node) adoptSecrets(from *Node) {
	n.root, n.keys, n.o.shares, n.o.threshold = from.root, from.keys, from.o.shares, from.o.threshold
	from.mu.Lock()
	defer from.mu.Unlock()
	for form, label := range from.secrets {
		n.TrackSecret(label, form)
	}
}

// Unseal submits shares until n is unsealed. It retries because a new node first has to learn that
// it is a member. If n uses auto-unseal, Unseal only waits.
func (c *Cluster) Unseal(n *Node) {
	c.t.Helper()
	if n.o.seal != "" {
		c.Eventually(n.id+" auto-unseals", func() bool { return n.Get("sys/seal-status", "").At("sealed") == false })
		return
	}
	c.Eventually(n.id+" is unsealed", func() bool {
		for i := range n.o.threshold {
			if r := n.Share(n.keys[i]); r.Status != http.StatusOK {
				return n.Get("sys/seal-status", "").At("sealed") == false
			}
		}
		return n.Get("sys/seal-status", "").At("sealed") == false
	})
}

// Eventually polls a condition, and fails the test if it does not become true in time.
func (c *Cluster) Eventually(label string, is func() bool) {
	c.t.Helper()
	if !poll.Within(poll.Timeout, is) {
		c.t.Fatalf("timed out waiting until: %s\n%s", label, c.State())
	}
}

// State describes each running node, for failure messages.
func (c *Cluster) State() string {
	var b strings.Builder
	for _, n := range c.Nodes {
		if n.Running() {
			fmt.Fprintf(&b, "%s: %s\n", n.id, n.Get("sys/health", ""))
			fmt.Fprintf(&b, "%s: %s\n", n.id, n.Get("sys/leader", ""))
		}
	}
	return b.String()
}

// Leader waits until a leader is serving and returns it.
func (c *Cluster) Leader() *Node {
	c.t.Helper()
	var leader *Node
	c.Eventually("one node leads", func() bool {
		for _, n := range c.Nodes {
			if n.Running() && n.Get("sys/health", "").Status == http.StatusOK && n.Get("sys/leader", "").At("is_self") == true {
				leader = n
				return true
			}
		}
		return false
	})
	return leader
}

// TransferTo makes n the leader, and waits until it has committed a write and all nodes serve.
func (c *Cluster) TransferTo(n *Node) {
	c.t.Helper()
	c.Eventually(n.id+" leads", func() bool {
		leader := c.Leader()
		if leader != n {
			leader.Post("sys/step-down", n.root, map[string]any{"server_id": n.id})
		}
		return leader == n
	})
	n.Must("auth/approle/tidy/secret-id", nil)
	c.Settle()
}

// Followers returns the running nodes other than the leader.
func (c *Cluster) Followers() []*Node {
	c.t.Helper()
	leader := c.Leader()
	var out []*Node
	for _, n := range c.Nodes {
		if n != leader && n.Running() {
			out = append(out, n)
		}
	}
	return out
}

// Settle waits until every running node is serving and every intended voter has been promoted.
func (c *Cluster) Settle() {
	c.t.Helper()
	c.Eventually("every node serves and votes", func() bool {
		for _, n := range c.Nodes {
			if n.Running() && n.Get("sys/health?standbyok=true", "").Status != http.StatusOK {
				return false
			}
		}
		servers, _ := c.Leader().Get("sys/storage/raft/configuration", c.Nodes[0].root).At("data", "config", "servers").([]any)
		for _, s := range servers {
			if m, _ := s.(map[string]any); m["will_vote"] == true && m["voter"] != true {
				time.Sleep(100 * time.Millisecond) // a promotion takes seconds, and every poll is audited
				return false
			}
		}
		return len(servers) > 0
	})
}
