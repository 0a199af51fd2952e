package raftstore

import (
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/link"
	"github.com/signet-kms/signet/test/harness/poll"
)

// BenchmarkDistantReplica writes entries of the size of a new token at a fixed rate for 15 seconds, to a leader whose replica
// is a round trip of 250 ms away. It reports the replica's longest lag in the last 10 seconds, and the snapshots that it had
// to install. A replica keeps up if the lag stays at a few round trips. Run it with -benchtime 1x.
func BenchmarkDistantReplica(b *testing.B) {
	const warmUp, duration = 5 * time.Second, 15 * time.Second
	for _, rate := range []float64{2000, 4000, 8000} {
		b.Run(fmt.Sprint(rate), func(b *testing.B) {
			c := newMeshWith(b, 2, Options{
				TrailingLogs:     512,
				SnapshotInterval: time.Second,
				electionTimeout:  productionElectionTimeout,
			})
			leader := c.stores[0]
			must(b, leader.node.Load().raft.DemoteVoter("node1", 0, 0).Error())
			moveAway(c, 1, 250*time.Millisecond)
			replica := c.machines[1]

			data, began, sent := make([]byte, 500), time.Now(), 0
			var lag time.Duration
			for ; time.Since(began) < duration; time.Sleep(5 * time.Millisecond) {
				for due := int(time.Since(began).Seconds() * rate); sent < due; sent++ {
					leader.Enqueue(data)
				}
				if applied, _ := replica.count(); time.Since(began) > warmUp {
					lag = max(lag, time.Since(began)-time.Duration(float64(applied)/rate*float64(time.Second)))
				}
			}
			_, restores := replica.count()
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(sent)/time.Since(began).Seconds(), "writes/s")
			b.ReportMetric(float64(lag.Milliseconds()), "ms-lag")
			b.ReportMetric(float64(restores), "snapshots")
		})
	}
}

// moveAway restarts a node at a new address, behind a link with the given round trip.
func moveAway(c *mesh, i int, roundTrip time.Duration) {
	must(c.t, c.stores[i].Close())
	c.open(i)
	c.admit(i)
	member := *c.memberList.Member(c.stores[i].identity.NodeID)
	l, err := link.To(member.Address)
	must(c.t, err)
	c.t.Cleanup(l.Close)
	l.SetRoundTrip(roundTrip)
	member.Address = l.Address()
	c.memberList = c.memberList.With(member)
	c.publishMemberList()
	poll.Eventually(c.t, "the leader reaches the node", func() bool { return !c.stores[i].LastContact().IsZero() })
}
