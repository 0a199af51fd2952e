//go:build slow

package sealing_test

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// The first rekey leaves snapshots behind, so before the second one the search finds all three
// kinds of data. That shows that the search works.
func TestOldSharesOpenNothingAfterRekey(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Shares(5, 3))
	leader := c.Leader()
	leader.Must("transit/keys/box", nil)
	boxed := leader.Must("transit/encrypt/box", object{"plaintext": fixture.Base64("hi")}).Text("data", "ciphertext")
	for round, at := range []*apitest.Node{leader, c.Followers()[0]} {
		leader.Must("sys/rotate", nil)
		fixture.SameOnAll(t, c)
		old := fixture.NewShareHolder(t, leader)
		for _, n := range c.Nodes {
			if found := old.Search(t, n); found.Records == 0 || found.Commands == 0 || found.Snapshots < round {
				t.Fatalf("before the rekey, the search of %s finds only %+v", n.ID(), found)
			}
		}
		k := fixture.PrepareRekey(t, at)
		var writers []func() ([]string, int)
		for _, n := range c.Nodes {
			writers = append(writers, writeKeys(t, n, fmt.Sprint(n.ID(), "-", round)))
		}
		k.Finish(c.Nodes...)
		for _, stop := range writers {
			names, _ := stop()
			for _, name := range names[:min(len(names), 20)] { // the first keys are those created during the switch
				at.Must("transit/sign/"+name, object{"input": fixture.Base64("hi")})
			}
		}
		fixture.AwaitRekeyCleanup(t, leader)
		old.WantNothing(t, c.Nodes...)
		fresh := fixture.NewShareHolder(t, leader)
		if _, all, _, _ := fresh.State.Counts(); old.PrivateKeys(fresh.State) != 0 || fresh.PrivateKeys(fresh.State) != all {
			t.Errorf("of %d private keys, old shares open %d and new shares %d", all, old.PrivateKeys(fresh.State), fresh.PrivateKeys(fresh.State))
		}
	}
	c.Join(c.Add("n4"), true)
	for _, n := range c.Nodes {
		if got := n.Must("transit/decrypt/box", object{"ciphertext": boxed}).Text("data", "plaintext"); got != fixture.Base64("hi") {
			t.Errorf("%s decrypts %q", n.ID(), got)
		}
	}
	fixture.SameOnAll(t, c)
}
