//go:build linux || darwin

package main

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// A node never learns that the cluster has recorded its wrong cluster_addr, because the leader cannot reach it there.
// Once the old address is back in the configuration, the node's own member list shows no change.
func TestNodeReturnsAfterAWrongClusterAddressIsUndone(t *testing.T) {
	testtier.SkipIfQuick(t, "starts daemons")
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	leader, n := c.Nodes[0], c.Add("r1")
	c.Join(n, true)
	c.Settle()

	n.Stop()
	config, err := os.ReadFile(n.ConfigFile())
	if err != nil {
		t.Fatal(err)
	}
	wrong := daemon.AddressForTest(t)
	text := regexp.MustCompile(`(?m)^cluster_addr.*$`).ReplaceAllString(string(config), `cluster_addr = "https://`+wrong+`"`)
	text = strings.Replace(text, `listener "tcp" {`, "listener \"tcp\" {\n  cluster_address = \""+daemon.AddressForTest(t)+`"`, 1)
	if err := os.WriteFile(n.ConfigFile(), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	n.Start()
	reports := func(want string) func() bool {
		return func() bool {
			return strings.Contains(string(leader.Get("sys/storage/raft/configuration", leader.Root()).Body), want)
		}
	}
	c.Eventually("the leader names the wrong address", reports(wrong+": connection refused"))

	n.Stop()
	n.Configure()
	n.Start()
	c.Eventually("the leader has the old address again", func() bool { return !reports(wrong)() })
	c.Unseal(n)
	c.Settle()
}
