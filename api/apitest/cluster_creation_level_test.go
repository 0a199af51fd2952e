package apitest_test

import (
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// A node reports missing policies only from feature level 11, so a creation must wait until every node knows of that level.
func TestANewPolicyWaitsForANodeThatMissedTheLevel(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Limit(testhook.FeatureLevel, 10))
	l, absent := laggingReplica{c, c.Nodes[0], c.Add("replica", apitest.Hooked())}, c.Add("absent")
	c.Join(l.replica, true)
	c.Join(absent, true)
	c.Settle()
	t.Cleanup(l.release)

	absent.Stop() // the level cannot rise until this node responds again
	l.leader.Stop()
	l.leader.RunWith(apitest.Binary(t))
	l.leader.Start()
	c.Unseal(l.leader)
	c.Settle()
	l.leader.Must("transit/keys/web", object{"type": "ed25519"})
	l.leader.Policy("signer", maySign) // this also outlasts the leases from before the restart
	token := l.leader.NewToken("signer", "new")

	l.hold()
	absent.Start()
	c.Eventually("the level rises", func() bool { return levels(t, l.leader)["cluster"] == currentLevel })
	l.leader.Policy("new", `path "transit/sign/web" { capabilities = ["deny"] }`)
	if r := l.sign(token); r.Status == 200 {
		t.Error("the replica signs after the policy was written")
	}
	l.release()
	c.Eventually("the token is denied", func() bool { return l.sign(token).Status == 403 })
	c.Unseal(absent)
	c.Settle()
}
