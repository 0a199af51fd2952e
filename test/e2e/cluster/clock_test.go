//go:build slow

package cluster_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// A wrong clock on any one node does not expire credentials early, and revocations made through
// that node take effect on the others.
func TestNodesWithWrongClocks(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	leader, f, root := c.Leader(), c.Followers(), c.Nodes[0].Root()
	fixture.NewIssuerWithProfile(leader, "clocks", "ES256", object{"audience": []string{"api://a"}, "max_ttl": "30m", "ttl": "30m"})
	canary := leader.Must("auth/token/create", object{"policies": "default", "ttl": "30m"}).Text("auth", "client_token")

	// Once the follower's clock is advanced below, these two tokens look expired to that node only.
	token := leader.Must("auth/token/create", object{"policies": "default", "ttl": "30m"}).Text("auth", "client_token")
	signed := leader.Must("jwt/sign/clocks/access", object{"sub": "u", "aud": "api://a"}).Text("data", "token")
	// The follower keeps serving for a moment after its clock jumps. It may refuse the revocations
	// with 503, but must not report success just because the tokens look expired.
	f[0].SetClock(2 * time.Hour)
	a, b := f[0].Post("auth/token/revoke", root, object{"token": token}), f[0].Post("jwt/revoke/clocks", root, object{"token": signed})
	f[0].SetClock(0)
	if a.Status == 503 {
		apitest.WantStatus(t, leader.Post("auth/token/revoke", root, object{"token": token}), 204)
	} else {
		apitest.WantStatus(t, a, 204)
	}
	if b.Status == 503 {
		apitest.WantStatus(t, leader.Post("jwt/revoke/clocks", root, object{"token": signed}), 200)
	} else {
		apitest.WantStatus(t, b, 200)
	}
	for _, n := range []*apitest.Node{leader, f[1]} {
		apitest.WantError(t, n.Get("auth/token/lookup-self", token), 403, "invalid_token")
		if v := apitest.WantStatus(t, n.Post("jwt/verify/clocks", root, object{"token": signed, "audience": "api://a"}), 200); v.At("data", "active") != false || v.Text("data", "reason") != "revoked" {
			t.Errorf("%s on a token that was revoked through a node whose clock is ahead: %s", n.ID(), v)
		}
	}

	// A follower with a wrong clock would misjudge which tokens have expired. The leader therefore
	// stops renewing the lease that lets the follower serve requests.
	for _, off := range []time.Duration{time.Hour, -time.Hour} {
		f[0].SetClock(off)
		c.Eventually("it does not answer by a wrong clock", func() bool {
			h := f[0].Get("sys/health?standbyok=true", "")
			return h.Status == 503 && strings.Contains(string(h.Body), "correct its clock")
		})
		apitest.WantText(t, apitest.WantError(t, f[0].Post("jwt/sign/clocks/access", root, object{"sub": "u", "aud": "api://a"}), 503, "no_lease"), "correct its clock")
		f[0].SetClock(0)
		c.Eventually("it serves again", func() bool { return f[0].Get("sys/health?standbyok=true", "").Status == 200 })
	}

	// Make the leader's clock jump while clients write through all nodes.
	var writers sync.WaitGroup
	end := time.Now().Add(3 * time.Second)
	for _, n := range c.Nodes {
		for range 4 {
			writers.Go(func() {
				for time.Now().Before(end) {
					_, _ = n.Send("POST", "auth/token/create", root, object{"policies": "default", "ttl": "24h"})
					time.Sleep(20 * time.Millisecond)
				}
			})
		}
	}
	time.Sleep(500 * time.Millisecond)
	leader.SetClock(time.Hour)
	writers.Wait()
	leader.SetClock(0)
	c.Settle()
	for _, n := range c.Nodes {
		apitest.WantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", canary, nil), 200)
	}
}

// A leader with a wrong clock must eventually transfer leadership, even if it can reach only one
// follower. This case is hard because the leader cannot tell which of the two clocks is wrong. Raft
// does not replace the leader either, because the two nodes still form a quorum.
func TestLeaderWithWrongClockTransfersToOnlyFollower(t *testing.T) {
	t.Parallel()
	w := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.Clocked(), apitest.In(w))
	root := c.Nodes[0].Root()
	leader, f := c.Leader(), c.Followers()
	w.Isolate(leader, f[1])
	time.Sleep(6 * time.Second) // the leader forgets the isolated node's clock offset after five seconds
	leader.SetClock(time.Hour)
	c.Eventually("somebody leads whose clock is right", func() bool {
		a, err := f[0].Send("POST", "auth/token/create", root, object{"policies": "default", "ttl": "24h"})
		return err == nil && a.Status == 200
	})
	leader.SetClock(0)
	w.Heal(c.Nodes...)
	c.Settle()
	leader.CloseIdle() // the final checks must be able to connect again inside the namespace
}
