//go:build slow

package cluster_test

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestServerLogThroughJoinsAndRestarts(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Durability("os"))
	c.Settle()
	count := func(text string) (lines int) {
		for _, n := range c.Nodes {
			lines += strings.Count(n.Log(), text)
		}
		return lines
	}

	leader := c.Leader()
	leader.Stop()
	leader.Start()
	c.Unseal(leader)
	c.Settle()

	for _, n := range c.Nodes {
		n.Stop()
	}
	const noLeader, allSealed = "no leader; check", "until a voter is unsealed"
	earlier := count(noLeader)
	started := time.Now()
	c.Nodes[0].Start()
	c.Eventually("the lost quorum is logged", func() bool { return count(noLeader) > earlier })
	c.Nodes[1].Start()
	c.Nodes[2].Start()
	c.Eventually("the sealed cluster is logged", func() bool { return count(allSealed) > 0 })
	for _, n := range c.Nodes {
		c.Unseal(n)
	}
	c.Settle()

	warnings := count(noLeader) - earlier
	if limit := len(c.Nodes) * (1 + int(time.Since(started).Minutes())); warnings > limit {
		t.Errorf("the lost quorum was logged %d times, want at most %d", warnings, limit)
	}
	for _, n := range c.Nodes {
		log := n.Log()
		if strings.Contains(log, "[ERROR]") {
			t.Errorf("%s logged an error:\n%s", n.ID(), log)
		}
		if !strings.Contains(log, "new leader: leader=") {
			t.Errorf("%s logged no leader:\n%s", n.ID(), log)
		}
		if got := strings.Count(log, "node added to the cluster: node=n3"); got != 1 {
			t.Errorf("%s logged the join of n3 %d times:\n%s", n.ID(), got, log)
		}
	}
}
