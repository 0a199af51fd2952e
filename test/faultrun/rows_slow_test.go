//go:build slow

package faultrun

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/link"
)

// slowNetwork delays the traffic between every pair of nodes. The delays also simulate packet
// loss, which TCP turns into delay.
//
// The cluster must stay correct, but is not expected to make progress. A round trip takes at least
// a second, and a leader steps down after half a second without a majority.
func slowNetwork(r *run) {
	at := time.Now()
	links := r.net.Links(r.members()...)
	for i, from := range r.members() {
		for j, to := range r.others(from) {
			links.From(from).To(to).Each(func(l *link.Link) { l.SetDelay(lossyDelay(rand.New(rand.NewPCG(r.seed, uint64(2*i+j))))) })
		}
	}
	time.Sleep(20 * time.Second)
	links.SetRoundTrip(0)
	r.measureRecovery(at, nil)
	r.settle()
}

// lossyDelay delays traffic by 500 ms. To simulate retransmission, it delays 30% of the data chunks
// by another 500 ms, which also holds up later chunks.
func lossyDelay(random *rand.Rand) func() time.Duration {
	return func() time.Duration {
		d := 500 * time.Millisecond
		for random.IntN(10) < 3 {
			d += 500 * time.Millisecond
		}
		return d
	}
}

// lag pauses a follower until the leader has compacted the raft log. The follower then needs a
// snapshot to catch up.
func lag(r *run) {
	n := r.follower()
	at := time.Now()
	r.stop(n)
	r.checkMajority(at, r.others(n))
	behind, before := r.index(r.leader()), len(r.leader().Log())
	r.fillLog()
	r.res.notes = fmt.Sprintf("%d entries behind", r.index(r.leader())-behind)
	r.resume(n)
	r.settle()
	if !strings.Contains(r.leader().Log()[before:], logIsCut) {
		r.t.Errorf("%s came back without a snapshot from the leader", n.ID())
	}
}

// logIsCut is what raft logs on a leader that has compacted away the entries a follower needs, and
// so has to send a snapshot.
const logIsCut = "failed to get log"

// index returns a node's applied index.
func (r *run) index(n *apitest.Node) int64 {
	r.t.Helper()
	c := client{r: r}
	reply, _ := c.send(n, "GET", "transit/keys/"+r.signer, r.root, nil)
	index, err := strconv.ParseInt(reply.Header.Get(wire.HeaderIndex), 10, 64)
	if err != nil {
		r.t.Fatalf("the index of %s: %s", n.ID(), reply)
	}
	return index
}

// fillLog writes enough entries to make the nodes take a snapshot and compact their raft logs.
func (r *run) fillLog() {
	r.t.Helper()
	leader := r.leader()
	from := r.index(leader)
	var wg sync.WaitGroup
	done := atomic.Bool{}
	for range 48 {
		wg.Go(func() {
			for c := (client{r: r}); !done.Load() && !r.over(); {
				_, _ = c.send(leader, "POST", "auth/token/create", r.root, object{"policies": "default", "ttl": "1m"})
			}
		})
	}
	for end := time.Now().Add(8 * time.Minute); r.index(leader) < from+9500 && time.Now().Before(end); {
		time.Sleep(200 * time.Millisecond)
	}
	done.Store(true)
	wg.Wait()
	time.Sleep(11 * time.Second) // raft checks every 5 to 10 s whether a snapshot is due
}

// lagCut repeatedly breaks the connection while a lagging follower receives a snapshot.
func lagCut(r *run) {
	leader := r.leader()
	n := r.others(leader)[0]
	at := time.Now()
	r.stop(n)
	r.checkMajority(at, r.others(n))
	r.fillLog()
	if r.leader() != leader {
		r.t.Fatal("the leader changed; run the scenario again")
	}
	stream := r.net.Links(leader, n)[[2]*apitest.Node{leader, n}]
	stream.BreakAfter(150 << 10)
	r.resume(n)
	r.eventually("four snapshot streams are cut", func() bool { return stream.Broken() >= 4 })
	stream.BreakAfter(0)
	r.settle()
	r.res.notes = fmt.Sprintf("%d streams were cut", stream.Broken())
}
