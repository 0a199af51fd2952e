//go:build slow

package cluster_test

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestInitComparesClocksWithTheListedNodes(t *testing.T) {
	t.Parallel()
	volume := secretVolume(t.TempDir())
	c := apitest.NewPeers(t, 3, volume.file(), apitest.Clocked())
	first, other := c.Nodes[0], c.Nodes[1]
	first.SetClock(year)
	for _, n := range c.Nodes {
		n.Start()
	}

	rejected := apitest.WantError(t, first.Do("PUT", "sys/init", "", object{}), 400, "bad_request")
	apitest.WantText(t, rejected, "correct the wrong clock")

	// Another node's wrong clock is outvoted.
	first.SetClock(0)
	other.SetClock(year)
	token := c.Found()

	other.SetClock(0)
	c.Unseal(first)
	volume.put(t, token)
	awaitBack(c, c.Nodes[1:]...)
}
