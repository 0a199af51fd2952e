package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/cmd/signet/loadgen"
	"github.com/signet-kms/signet/raftstore/lease"
)

type failoverRow struct {
	RoundTrip     int // ms; 0 is loopback
	Name          string
	Signet, Vault outages
}

// outages has one time in ms for each kill. It is empty if the server was not measured.
type outages []float64

func (o outages) median() float64 { return slices.Sorted(slices.Values(o))[len(o)/2] }

func (o outages) String() string {
	if len(o) == 0 {
		return "–"
	}
	return fmt.Sprintf("%s (%s to %s)", number(o.median()), number(slices.Min(o)), number(slices.Max(o)))
}

// Ratio divides the medians. It shows at least two decimal places and two significant digits.
func (o outages) Ratio(base outages) string {
	if len(o) == 0 || len(base) == 0 {
		return "–"
	}
	ratio := o.median() / base.median()
	return fmt.Sprintf("**%.*f**", max(2, 1-int(math.Floor(math.Log10(ratio)))), ratio)
}

// failover repeatedly kills the leader of a Signet cluster and of a Vault cluster, in turns.
func (b *bench) failover(ctx context.Context) error {
	var clusters []*cluster
	for _, k := range []kind{signet, vault} {
		if b.binaries[k] == "" {
			continue
		}
		log.Print("starting three nodes of ", k)
		c, err := b.newCluster(ctx, k)
		if err != nil {
			return err
		}
		clusters = append(clusters, c)
	}
	for _, roundTrip := range []int{0, 80} {
		rows := []failoverRow{
			{RoundTrip: roundTrip, Name: "longest time without a signature"},
			{RoundTrip: roundTrip, Name: "until a write succeeds"},
			{RoundTrip: roundTrip, Name: "until a key is rotated"},
		}
		for _, c := range clusters {
			c.setRoundTrip(time.Duration(roundTrip) * time.Millisecond)
		}
		for kill := range b.Kills {
			for _, c := range clusters {
				took, err := c.killLeader(ctx, b.Rejoin, fmt.Sprintf("after-%d-%d", roundTrip, kill))
				if err != nil {
					return err
				}
				log.Printf("failover of %s at %d ms: %.0f ms", c.nodes[0].kind, roundTrip, took)
				for i, ms := range took {
					column := &rows[i].Signet
					if c.nodes[0].kind == vault {
						column = &rows[i].Vault
					}
					*column = append(*column, ms)
				}
			}
		}
		b.Failover = append(b.Failover, rows...)
	}
	return nil
}

// killLeader lets the cluster rest, kills its leader, and restarts that node after the others have
// recovered. It returns three times in ms, all measured at one follower: the longest gap in signing,
// the time until newKey is created, and the time until an existing key is rotated.
func (c *cluster) killLeader(ctx context.Context, rest time.Duration, newKey string) (took [3]float64, err error) {
	if err := loadgen.Sleep(ctx, time.Until(c.changed.Add(rest))); err != nil {
		return took, err
	}
	i, err := c.leader(ctx)
	if err != nil {
		return took, err
	}
	leader, follower := c.nodes[i], c.nodes[(i+1)%len(c.nodes)]
	if err := follower.await(ctx, func() error { return follower.signOnce(ctx) }); err != nil {
		return took, err
	}

	killed := time.Now()
	leader.Kill()
	var errs [3]error
	var clients sync.WaitGroup
	clients.Go(func() { took[0], errs[0] = longestGap(ctx, follower, killed) })
	for i, path := range []string{"transit/keys/" + newKey, "transit/keys/ed25519/rotate"} {
		clients.Go(func() {
			errs[1+i] = follower.await(ctx, func() error { return follower.apply(ctx, write{path, "{}"}) })
			took[1+i] = msSince(killed)
		})
	}
	clients.Wait()

	if err := errors.Join(errs[0], errs[1], errs[2], leader.start(ctx)); err != nil {
		return took, err
	}
	err = leader.unseal(ctx)
	c.changed = time.Now()
	return took, err
}

// longestGap signs every 2 ms, and returns the longest time without a signature since the kill, in ms.
// It continues until it gets a signature so late that no lease from the old leader can account for it.
func longestGap(ctx context.Context, s *server, killed time.Time) (longest float64, err error) {
	for last := killed; last.Sub(killed) < lease.Duration+time.Second; {
		if err := s.signOnce(ctx); err == nil {
			longest, last = max(longest, msSince(last)), time.Now()
		} else if time.Since(last) > time.Minute {
			return 0, fmt.Errorf("no signature for a minute: %w", err)
		}
		if err := loadgen.Sleep(ctx, 2*time.Millisecond); err != nil {
			return 0, err
		}
	}
	return longest, nil
}
