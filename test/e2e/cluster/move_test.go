//go:build slow

package cluster_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/fixture"
)

var clusterAddrLine = regexp.MustCompile(`(?m)^cluster_addr.*$`)

// startAt starts a stopped node with another cluster address and additional configuration.
func startAt(t *testing.T, n *apitest.Node, address, extra string) {
	t.Helper()
	n.Configure(extra)
	text, err := os.ReadFile(n.ConfigFile())
	apitest.NoError(t, err)

	text = clusterAddrLine.ReplaceAll(text, []byte(`cluster_addr = "https://`+address+`"`))
	apitest.NoError(t, os.WriteFile(n.ConfigFile(), text, 0o600))
	n.Start()
}

// retryJoinOf lists the API addresses of running nodes. Members need no join token, so its file doesn't exist.
func retryJoinOf(nodes []*apitest.Node) string {
	var blocks strings.Builder
	for _, n := range nodes {
		fmt.Fprintf(&blocks, "retry_join {\nleader_api_addr = %q\njoin_token_file = \"absent\"\n}\n", n.URL())
	}
	return "raft {\n" + blocks.String() + "}"
}

// statusOutput returns everything that signet status prints about n.
func statusOutput(t *testing.T, n *apitest.Node) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), apitest.Binary(t), "status")
	cmd.Env = []string{"SIGNET_ADDR=" + n.URL(), "HOME=" + t.TempDir()}

	out, _ := cmd.CombinedOutput() // a sealed node causes exit code 3
	if !strings.Contains(string(out), "initialized") {
		t.Fatalf("signet status failed:\n%s", out)
	}
	return string(out)
}

// All nodes restart at new cluster addresses. Without retry_join, status names the cause. With it, the sealed nodes
// find each other, and the cluster records the new addresses.
func TestWholeClusterMoves(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	c.Leader().Must("transit/keys/before", object{"type": "ed25519"})
	retryJoin := retryJoinOf(c.Nodes)
	addresses := []string{daemon.AddressForTest(t), daemon.AddressForTest(t), daemon.AddressForTest(t)}
	restartAll := func(extra string) {
		for _, n := range c.Nodes {
			n.Kill()
		}
		for i, n := range c.Nodes {
			startAt(t, n, addresses[i], extra)
		}
	}

	restartAll("")
	notes := statusOutput(t, c.Nodes[0])
	if !regexp.MustCompile(`node n1 has moved from \S+ to ` + regexp.QuoteMeta(addresses[0])).MatchString(notes) {
		t.Errorf("status doesn't name the changed address:\n%s", notes)
	}

	restartAll(retryJoin)
	for _, n := range c.Nodes {
		c.Unseal(n)
	}
	c.Settle()
	for _, n := range c.Nodes {
		n.Must("transit/sign/before", object{"input": "aGVsbG8="})
		c.Eventually(n.ID()+" lists all new addresses", func() bool {
			list := string(n.Get("sys/storage/raft/configuration", n.Root()).Body)
			for _, address := range addresses {
				if !strings.Contains(list, `"`+address+`"`) {
					return false
				}
			}
			return true
		})
	}

	// The addresses are now stored, so the nodes no longer need retry_join.
	restartAll("")
	for _, n := range c.Nodes {
		c.Unseal(n)
	}
	c.Settle()
	c.Leader().Must("transit/keys/after", object{"type": "ed25519"})
	if notes := statusOutput(t, c.Nodes[0]); strings.Contains(notes, "has moved") {
		t.Errorf("status still warns after the move:\n%s", notes)
	}
}

// A node that was removed while it was down must be wiped, so advice about its new address would mislead.
func TestRemovedNodeGetsNoAdviceAboutMoving(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	n := c.Followers()[0]
	n.Kill()
	removal := c.Leader().DoRetrying("POST", "sys/storage/raft/remove-peer", n.Root(), fixture.ServerID(n.ID()))
	apitest.WantStatus(t, removal, http.StatusNoContent)

	startAt(t, n, daemon.AddressForTest(t), "")
	c.Eventually("the node stops blaming its address", func() bool {
		return !strings.Contains(statusOutput(t, n), "has moved")
	})
}
