package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

// A failoverRow holds times in ms.
type failoverRow struct {
	Name             string
	Median, Min, Max float64
}

// failover kills the leader of three nodes, again and again.
func (b *bench) failover(ctx context.Context) error {
	log.Print("failover")
	nodes, err := b.newCluster(ctx)
	if err != nil {
		return err
	}
	var gaps, writes, rotations []float64
	for kill := range b.Kills {
		i, err := awaitCluster(ctx, nodes)
		if err != nil {
			return err
		}
		leader, survivor := nodes[i], nodes[(i+1)%len(nodes)]

		signing, stop := context.WithCancel(ctx)
		gap := make(chan float64, 1)
		go func() { gap <- longestGap(signing, survivor) }()
		killed := time.Now()
		leader.Kill()
		var took [2]float64
		var errs [2]error
		var writers sync.WaitGroup
		for i, path := range []string{fmt.Sprint("transit/keys/after", kill), "transit/keys/ed25519/rotate"} {
			writers.Go(func() {
				errs[i] = survivor.await(ctx, func() error { return survivor.apply(ctx, write{path, "{}"}) })
				took[i] = msSince(killed)
			})
		}
		writers.Wait()
		stop()
		gaps, writes, rotations = append(gaps, <-gap), append(writes, took[0]), append(rotations, took[1])

		if err := errors.Join(errs[0], errs[1], leader.start(ctx)); err != nil {
			return err
		}
		if err := leader.unseal(ctx); err != nil {
			return err
		}
	}
	row := func(name string, ms []float64) failoverRow {
		slices.Sort(ms)
		return failoverRow{name, ms[len(ms)/2], ms[0], ms[len(ms)-1]}
	}
	b.Failover = []failoverRow{
		row("longest time without a signature", gaps),
		row("until a write succeeds", writes),
		row("until a key is rotated", rotations),
	}
	return nil
}

func (b *bench) newCluster(ctx context.Context) ([]*server, error) {
	first, err := b.newNode(ctx, signet, "n1")
	if err != nil {
		return nil, err
	}
	certificate, err := os.ReadFile(first.config.TLSCert)
	if err != nil {
		return nil, err
	}
	nodes := []*server{first}
	for _, id := range []string{"n2", "n3"} {
		s, err := b.newServer(ctx, signet, id)
		if err != nil {
			return nil, err
		}
		var out struct {
			Data struct {
				Token string `json:"join_token"`
			}
		}
		if err := first.admin(ctx, "POST", "sys/storage/raft/join-token", fmt.Sprintf(`{"node_id":%q}`, id), &out); err != nil {
			return nil, err
		}
		join := fmt.Sprintf(`{"leader_api_addr":%q,"leader_ca_cert":%q,"join_token":%q}`, first.URL, certificate, out.Data.Token)
		if err := s.apply(ctx, write{"sys/storage/raft/join", join}); err != nil {
			return nil, err
		}
		s.share, s.root = first.share, first.root
		if err := s.unseal(ctx); err != nil {
			return nil, err
		}
		nodes = append(nodes, s)
	}
	return nodes, nil
}

// awaitCluster waits until all nodes vote, and returns the index of the leader.
func awaitCluster(ctx context.Context, nodes []*server) (leader int, err error) {
	err = nodes[0].await(ctx, func() error {
		var out struct {
			Data struct {
				Config struct {
					Servers []struct {
						ID            string `json:"node_id"`
						Leader, Voter bool
					}
				}
			}
		}
		if err := nodes[0].admin(ctx, "GET", "sys/storage/raft/configuration", "", &out); err != nil {
			return err
		}
		leader = -1
		voters := 0
		for _, member := range out.Data.Config.Servers {
			if member.Voter {
				voters++
			}
			if member.Leader {
				leader = slices.IndexFunc(nodes, func(s *server) bool { return s.config.NodeID == member.ID })
			}
		}
		if leader < 0 || voters < len(nodes) {
			return errors.New("the cluster lacks a leader or a voter")
		}
		return nil
	})
	return leader, err
}

// longestGap signs every 2 ms until ctx ends, and returns the longest time without a signature, in ms.
func longestGap(ctx context.Context, s *server) (longest float64) {
	for last := time.Now(); ; {
		err := s.signOnce(ctx)
		longest = max(longest, msSince(last))
		if err == nil {
			last = time.Now()
		}
		if loadgen.Sleep(ctx, 2*time.Millisecond) != nil {
			return longest
		}
	}
}
