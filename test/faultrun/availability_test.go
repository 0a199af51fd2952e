//go:build slow

package faultrun

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
	"github.com/signet-kms/signet/test/harness/apitest"
)

const (
	// steady is how long a node must sign without a failure to count as recovered. It is longer than a
	// lease, because a node signs for that long even if it can no longer reach anyone.
	steady = lease.Duration + time.Second

	// aim is the longest acceptable gap in signing. The table reports it, but a miss doesn't fail the
	// scenario, because a busy machine can cause one.
	aim = 5 * time.Second

	// patience is how long the healthy nodes may take to start signing steadily. It leaves room for a
	// busy machine, but not for a node that waits out its silent connections one by one, which takes 40 s.
	patience = 5 * aim
)

// measureRecovery waits for the first successful write after a fault that began at the given time.
// It records how long that took, and the longest signing outage on the surviving nodes.
//
// Scenarios use it instead of checkMajority if no majority is healthy, or to bring a node back while
// the others are still recovering.
func (r *run) measureRecovery(at time.Time, survivors []*apitest.Node) {
	r.t.Helper()
	r.res.recovery = max(r.res.recovery, r.awaitWrite(at, r.c.Nodes...))
	r.measureGap(at, survivors)
}

// checkMajority fails the scenario unless each healthy node writes and signs steadily. The caller
// must keep the fault in place until it returns.
func (r *run) checkMajority(at time.Time, healthy []*apitest.Node) {
	r.t.Helper()
	defer r.measureGap(at, healthy) // also if the scenario fails here
	r.awaitSteady(healthy)
	r.measureRecovery(at, healthy)
	for _, n := range healthy {
		r.res.majorityWrites = max(r.res.majorityWrites, r.awaitWrite(at, n))
	}
}

// awaitSteady waits until each of the nodes has signed without a failure for the time steady.
func (r *run) awaitSteady(nodes []*apitest.Node) {
	r.t.Helper()
	from := time.Now()
	for _, n := range nodes {
		r.before(from.Add(patience+steady), fmt.Sprintf("%s signs for %v without a failure", n.ID(), steady), func() bool {
			return r.signatures.unbroken(n.ID(), from) >= steady
		})
	}
}

// awaitWrite returns how long after the given time one of the nodes first completed a write.
func (r *run) awaitWrite(at time.Time, nodes ...*apitest.Node) (took time.Duration) {
	r.t.Helper()
	var ids []string
	for _, n := range nodes {
		ids = append(ids, n.ID())
	}
	r.eventually(fmt.Sprint("a write succeeds on one of ", ids), func() (ok bool) {
		took, ok = r.writes.firstAfter(at, ids...)
		return ok
	})
	return took
}

// measureGap records the nodes' longest signing outage since the given time.
func (r *run) measureGap(at time.Time, nodes []*apitest.Node) {
	for _, n := range nodes {
		r.res.gap = max(r.res.gap, r.signatures.longest(n.ID(), at, time.Now()))
	}
}

// outlast checks the healthy nodes, and watches them until the fault has lasted for at least d.
func (r *run) outlast(at time.Time, d time.Duration, healthy []*apitest.Node) {
	r.t.Helper()
	r.checkMajority(at, healthy)
	time.Sleep(time.Until(at.Add(d)))
	r.measureGap(at, healthy)
}

// gaps records when requests succeeded, to measure outages.
type gaps struct {
	mu     sync.Mutex
	at     map[string][]success // node ID → successful requests, oldest first
	streak map[string]int       // node ID → number of successes since the last failure
}

// success holds the start and end of a successful request.
type success struct{ begun, ended time.Time }

// add records the result of a request.
func (g *gaps) add(node string, begun, ended time.Time, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.at == nil {
		g.at, g.streak = map[string][]success{}, map[string]int{}
	}
	if !ok {
		g.streak[node] = 0
		return
	}
	g.at[node] = append(g.at[node], success{begun, ended})
	g.streak[node]++
}

// firstAfter returns how long after t a request first succeeded on one of the nodes, ignoring
// requests that were already in flight at t. It returns false if none succeeded.
func (g *gaps) firstAfter(t time.Time, nodes ...string) (time.Duration, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	best, found := time.Duration(0), false
	for _, node := range nodes {
		for _, s := range g.at[node] {
			if d := s.ended.Sub(t); s.begun.After(t) && (!found || d < best) {
				best, found = d, true
			}
		}
	}
	return best, found
}

// unbroken returns for how long a node's latest requests have all succeeded, counting only those
// that began after t.
func (g *gaps) unbroken(node string, t time.Time) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := g.at[node]
	for _, s := range all[len(all)-g.streak[node]:] {
		if s.begun.After(t) {
			return all[len(all)-1].begun.Sub(s.begun)
		}
	}
	return 0
}

// longest returns a node's longest period without a success in the given interval.
func (g *gaps) longest(node string, from, to time.Time) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	last, longest := from, time.Duration(0)
	for _, s := range g.at[node] {
		if s.ended.Before(from) {
			continue
		}
		if s.ended.After(to) {
			break
		}
		longest, last = max(longest, s.ended.Sub(last)), s.ended
	}
	return max(longest, to.Sub(last))
}

// probe repeats one request against a node and records its successes in g.
func (r *run) probe(n *apitest.Node, g *gaps, timeout time.Duration, path string, body object) {
	for !r.over() {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		begun := time.Now()
		reply, err := n.SendContext(ctx, "POST", path, r.root, body)
		cancel()
		g.add(n.ID(), begun, time.Now(), err == nil && reply.Status == 200)
		time.Sleep(25 * time.Millisecond)
	}
}

// Neither the rest of an old lease nor occasional signatures count as a recovery.
func TestOnlyUnbrokenSigningCountsAsRecovery(t *testing.T) {
	t.Parallel()
	fault := time.Now()
	// Each character is one second, starting two seconds before the fault: + is a signature, and - a failure.
	for history, want := range map[string]bool{"++++-----": false, "+++++": false, "++-+++-+++-+": false, "++++--++++": true, "++++++": true} {
		var g gaps
		recovered := false
		for i, result := range history {
			begun := fault.Add(time.Duration(i-2)*time.Second + time.Millisecond)
			g.add("n1", begun, begun, result == '+')
			recovered = recovered || g.unbroken("n1", fault) >= steady
		}
		if recovered != want {
			t.Errorf("%s: recovered is %v", history, recovered)
		}
	}
}
