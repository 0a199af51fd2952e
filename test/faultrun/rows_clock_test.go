//go:build slow

package faultrun

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

const year = 365 * 24 * time.Hour

// clocked gives the nodes adjustable clocks.
func clocked(*run) []apitest.Option { return []apitest.Option{apitest.Clocked()} }

// clocks checks that a wrong clock on the leader or a follower does not expire tokens permanently.
// It sets that node's clock an hour ahead, then an hour behind. The node may reject valid tokens
// meanwhile. Afterwards, a token with a 30-minute TTL must still be valid on every node.
func clocks(r *run, leads bool) {
	canary := r.newCanary()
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
	r.checkCanary(canary)
}

// wrongClockAtStart kills all nodes, as a power failure does. One returns with a wrong clock, and is unsealed first.
func wrongClockAtStart(ahead time.Duration) func(*run) {
	return func(r *run) {
		canary := r.newCanary()
		nodes := r.members()
		wrong := nodes[r.rand.IntN(len(nodes))]

		for _, n := range nodes {
			n.Kill()
		}
		r.skew(wrong, ahead)
		for _, n := range nodes {
			n.Start()
		}
		r.c.Unseal(wrong)
		r.eventually(wrong.ID()+" reports its clock", func() bool {
			return r.get(wrong, "sys/health").Text("subcode") == "wrong_clock"
		})

		at := time.Now()
		for _, n := range r.others(wrong) {
			r.c.Unseal(n)
		}
		r.checkMajority(at, r.others(wrong))

		r.resetClock(wrong)
		r.settle()
		r.checkCanary(canary)
	}
}

// newCanary returns a token that outlasts a scenario, unless the cluster accepts a time that is ahead.
func (r *run) newCanary() string {
	return r.leader().Must("auth/token/create", object{"policies": "default", "ttl": "30m"}).Text("auth", "client_token")
}

// checkCanary checks that every node still accepts a token from newCanary.
func (r *run) checkCanary(canary string) {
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

// checkDate checks that a JWT which a node has just issued is dated by the real time, whatever the node's clock says.
func (r *run) checkDate(by *apitest.Node, token string) {
	_, rest, _ := strings.Cut(token, ".")
	encoded, _, _ := strings.Cut(rest, ".")
	payload, err := base64.RawURLEncoding.DecodeString(encoded)

	var claims struct{ Iat int64 }
	if err = errors.Join(err, json.Unmarshal(payload, &claims)); err != nil {
		r.h.violated("%s issued a malformed JWT: %v", by.ID(), err)
		return
	}
	if off := time.Until(time.Unix(claims.Iat, 0)); off.Abs() > 5*time.Minute {
		r.h.violated("%s issued a JWT that is dated %v from now", by.ID(), off)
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
