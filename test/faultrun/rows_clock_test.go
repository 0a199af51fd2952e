//go:build slow

package faultrun

import (
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// clocked gives the nodes adjustable clocks.
func clocked(*run) []apitest.Option { return []apitest.Option{apitest.Clocked()} }

// clocks checks that a wrong clock on the leader or a follower does not expire tokens permanently.
// It sets that node's clock an hour ahead, then an hour behind. The node may reject valid tokens
// meanwhile. Afterwards, a token with a 30-minute TTL must still be valid on every node.
func clocks(r *run, leads bool) {
	canary := r.leader().Must("auth/token/create", object{"policies": "default", "ttl": "30m"}).Text("auth", "client_token")
	for _, ahead := range []time.Duration{time.Hour, -time.Hour} {
		leader := r.leader()
		n := leader
		if !leads {
			n = r.others(leader)[0]
		}
		at := time.Now()
		r.skew(n, ahead)
		r.checkMajority(at, r.others(n))
		if !leads { // the skewed node is a follower, so give it a chance to become leader
			c := client{r: r}
			_, _ = c.send(leader, "PUT", "sys/step-down", r.root, nil)
			r.checkMajority(time.Now(), r.others(n))
		}
		time.Sleep(time.Until(at.Add(6 * time.Second)))
		r.resetClock(n)
		r.settle()
	}
	for _, n := range r.members() {
		c := client{r: r}
		r.eventually(n.ID()+" looks up the 30-minute token", func() bool {
			reply, err := c.send(n, "GET", "auth/token/lookup-self", canary, nil)
			if err == nil && reply.Status == 403 {
				r.h.violated("%s let a token of half an hour expire: %s", n.ID(), reply)
				return true
			}
			return err == nil && reply.Status == 200
		})
	}
}

func (r *run) skew(n *apitest.Node, ahead time.Duration) {
	r.mu.Lock()
	r.skewed[n] = true
	r.mu.Unlock()
	n.SetClock(ahead)
}

func (r *run) resetClock(n *apitest.Node) {
	n.SetClock(0)
	time.Sleep(100 * time.Millisecond) // let requests that saw the skewed clock finish
	r.mu.Lock()
	delete(r.skewed, n)
	r.mu.Unlock()
}

// clockIsCorrect reports whether a node's clock is unskewed.
func (r *run) clockIsCorrect(n *apitest.Node) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.skewed[n]
}
