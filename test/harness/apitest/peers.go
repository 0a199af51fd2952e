package apitest

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// NewPeers creates n nodes without starting them. Each lists all in retry_join, and reads its join
// token from tokenFile.
func NewPeers(t testing.TB, n int, tokenFile string, opts ...Option) *Cluster {
	t.Helper()
	c := &Cluster{t: t}
	var blocks strings.Builder
	for i := range n {
		peer := c.add(fmt.Sprintf("n%d", i+1), opts)
		fmt.Fprintf(&blocks, "  retry_join {\n    leader_api_addr = \"http://%s\"\n    join_token_file = %q\n  }\n", peer.o.listen, tokenFile)
	}
	for _, peer := range c.Nodes {
		peer.Configure("raft {\n" + blocks.String() + "}")
	}
	return c
}

// Found initializes the first node, and returns a standing join token for all nodes.
func (c *Cluster) Found() string {
	c.t.Helper()
	var ids []string
	for _, n := range c.Nodes {
		ids = append(ids, n.id)
	}
	first := c.Nodes[0]
	token := first.initWith(map[string]any{"join_nodes": ids}).Text("join_token")
	first.TrackSecret("the standing join token", token)
	for _, n := range c.Nodes[1:] {
		n.adoptSecrets(first)
	}
	return token
}

// Wipe kills the node if it runs, and deletes its data, and its audit log too if auditLog is set.
func (n *Node) Wipe(auditLog bool) {
	n.t.Helper()
	if n.Running() {
		n.Kill()
	}
	dirs := []string{n.o.dataDir}
	if auditLog {
		n.report(checker{n}.fileProblems())
		n.Forget()
		dirs = append(dirs, n.o.auditDir)
	}
	for _, dir := range dirs {
		if err := os.RemoveAll(dir); err != nil {
			n.t.Fatal(err)
		}
	}
}
