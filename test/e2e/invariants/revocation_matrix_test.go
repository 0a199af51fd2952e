//go:build slow

package invariants_test

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// revocationCase is one way to revoke a credential, key or permission. Its setup function creates
// the object and returns two callbacks. The first revokes the object through a node, and the second
// reports whether a node still accepts the object.
type revocationCase struct {
	way  string
	give func(w *caseEnv) (take func(n *apitest.Node), there func(n *apitest.Node) bool)

	// comesBack is true if restoring a backup undoes the revocation. That applies to definitions
	// such as policies and roles, but never to credentials or keys (kms/state/DESIGN.md).
	comesBack bool
}

// caseEnv is the environment of one case. All cases share a cluster.
type caseEnv struct {
	t    *testing.T
	n    *apitest.Node // the node used for setup
	root string
	name string // unique name for the objects that this case creates
}

// Every kind of revocation is in effect on all nodes when the request returns. It stays in effect
// after a restart and after restoring an older backup.
func TestRevocationsHoldAcrossNodesRestartAndRestore(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Durability("os"))
	w := caseEnv{t: t, n: c.Leader(), root: c.Nodes[0].Root()}
	w.n.Policy("taken-may", `path "*" { capabilities = ["create", "read", "update", "list", "sudo"] }`)

	var rows []revocationCase
	for _, more := range [][]revocationCase{tokenRevocations(), loginRevocations(), jwtRevocations(), keyRevocations()} {
		rows = append(rows, more...)
	}
	take, there := make([]func(*apitest.Node), len(rows)), make([]func(*apitest.Node) bool, len(rows))
	for i, row := range rows {
		w := w
		w.name = fmt.Sprintf("row-%d", i)
		take[i], there[i] = row.give(&w)
	}
	for i, row := range rows {
		if !there[i](c.Nodes[i%3]) {
			t.Fatalf("%s: it was not there in the first place", row.way)
		}
	}
	backup := fixture.SaveBackup(t, w.n)

	gone := func(i int, when string, nodes ...*apitest.Node) {
		t.Helper()
		for _, n := range nodes {
			if there[i](n) {
				t.Errorf("%s: %s, it is still there for %s", rows[i].way, when, n.ID())
			}
		}
	}
	for i := range rows {
		by := c.Nodes[i%3]
		take[i](by)
		gone(i, "taken away by "+by.ID(), c.Nodes[(i+1)%3], c.Nodes[(i+2)%3])
	}
	killed := c.Leader()
	killed.Kill()
	killed.Start()
	c.Unseal(killed)
	c.Settle()
	for i := range rows {
		gone(i, "after a kill of the leader", killed, c.Leader())
	}
	apitest.WantStatus(t, fixture.RestoreBackup(c.Leader(), backup), 200)
	for i, row := range rows {
		if !row.comesBack {
			gone(i, "after a restore", c.Nodes[i%3], c.Nodes[(i+1)%3])
		}
	}
}
