package apitest_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/daemon"
)

// A node that restarts with a new cluster address rejoins, although the leader still dials the old
// one. The test moves a follower and then the leader.
func TestNodeRejoinsWithNewClusterAddress(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	for _, n := range []*apitest.Node{c.Followers()[0], c.Leader()} {
		n.Kill()
		text, err := os.ReadFile(n.ConfigFile())
		must(t, err)
		moved := "https://" + daemon.AddressForTest(t)
		must(t, os.WriteFile(n.ConfigFile(), regexp.MustCompile(`(?m)^cluster_addr.*$`).ReplaceAll(text, []byte(`cluster_addr = "`+moved+`"`)), 0o600))
		n.Start()
		c.Unseal(n)
		c.Eventually("the cluster knows its address, and it serves", func() bool {
			return n.Get("sys/health?standbyok=true", "").Status == 200 && strings.Contains(string(n.Get("sys/storage/raft/configuration", n.Root()).Body), strings.TrimPrefix(moved, "https://"))
		})
		c.Settle()
		n.Must("transit/keys/from-"+n.ID(), object{"type": "ed25519"})
	}
}
