package apitest_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

// A wrong clock on any one node does not expire credentials early, and revocations made through
// that node take effect on the others.
func TestNodesWithWrongClocks(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Clocked())
	leader, f, root := c.Leader(), c.Followers(), c.Nodes[0].Root()
	newIssuerWithProfile(leader, "clocks", "ES256", object{"audience": []string{"api://a"}, "max_ttl": "30m", "ttl": "30m"})
	canary := leader.Must("auth/token/create", object{"policies": "default", "ttl": "30m"}).Text("auth", "client_token")

	// These two tokens will have expired by the follower's clock, but not by the other clocks.
	token := leader.Must("auth/token/create", object{"policies": "default", "ttl": "30m"}).Text("auth", "client_token")
	signed := leader.Must("jwt/sign/clocks/access", object{"sub": "u", "aud": "api://a"}).Text("data", "token")
	// The follower keeps its lease briefly. It may report success only if it really revoked them.
	f[0].SetClock(2 * time.Hour)
	a, b := f[0].Post("auth/token/revoke", root, object{"token": token}), f[0].Post("jwt/revoke/clocks", root, object{"token": signed})
	f[0].SetClock(0)
	if a.Status == 503 {
		wantStatus(t, leader.Post("auth/token/revoke", root, object{"token": token}), 204)
	} else {
		wantStatus(t, a, 204)
	}
	if b.Status == 503 {
		wantStatus(t, leader.Post("jwt/revoke/clocks", root, object{"token": signed}), 200)
	} else {
		wantStatus(t, b, 200)
	}
	for _, n := range []*apitest.Node{leader, f[1]} {
		wantError(t, n.Get("auth/token/lookup-self", token), 403, "invalid_token")
		if v := wantStatus(t, n.Post("jwt/verify/clocks", root, object{"token": signed, "audience": "api://a"}), 200); v.At("data", "active") != false || v.Text("data", "reason") != "revoked" {
			t.Errorf("%s on a token that was revoked through a node whose clock is ahead: %s", n.ID(), v)
		}
	}

	// The follower then gets no new lease, because it would check expiry against the wrong time.
	for _, off := range []time.Duration{time.Hour, -time.Hour} {
		f[0].SetClock(off)
		c.Eventually("it does not answer by a wrong clock", func() bool {
			h := f[0].Get("sys/health?standbyok=true", "")
			return h.Status == 503 && strings.Contains(string(h.Body), "correct its clock")
		})
		wantText(t, wantError(t, f[0].Post("jwt/sign/clocks/access", root, object{"sub": "u", "aud": "api://a"}), 503, "no_lease"), "correct its clock")
		f[0].SetClock(0)
		c.Eventually("it serves again", func() bool { return f[0].Get("sys/health?standbyok=true", "").Status == 200 })
	}

	// Step the leader's clock while all nodes accept writes.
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
		wantStatus(t, n.DoRetrying("GET", "auth/token/lookup-self", canary, nil), 200)
	}
}

// A leader with a wrong clock can reach only one follower, so it cannot tell which clock is wrong.
// That follower reaches both peers and keeps following. The leader must still eventually transfer
// leadership.
func TestALeaderWithAWrongClockThatHearsOneOther(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	w := apitest.NewNetwork(t)
	c := apitest.NewCluster(t, 3, apitest.Clocked(), apitest.In(w))
	root := c.Nodes[0].Root()
	leader, f := c.Leader(), c.Followers()
	w.Isolate(leader, f[1])
	time.Sleep(6 * time.Second) // clock offsets are remembered for five seconds
	leader.SetClock(time.Hour)
	c.Eventually("somebody leads whose clock is right", func() bool {
		a, err := f[0].Send("POST", "auth/token/create", root, object{"policies": "default", "ttl": "24h"})
		return err == nil && a.Status == 200
	})
	leader.SetClock(0)
	w.Heal(c.Nodes...)
	c.Settle()
}
