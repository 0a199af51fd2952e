package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// A cluster is three nodes of Signet or of Vault.
type cluster struct {
	nodes   []*server
	changed time.Time // when a node last started, or the round trip changed
}

func (b *bench) newCluster(ctx context.Context, k kind) (*cluster, error) {
	first, err := b.newNode(ctx, k, "n1")
	if err != nil {
		return nil, err
	}
	c := &cluster{nodes: []*server{first}}
	for _, id := range []string{"n2", "n3"} {
		s, err := b.newServer(ctx, k, id)
		if err != nil {
			return nil, err
		}
		if err := s.join(ctx, first); err != nil {
			return nil, err
		}
		c.nodes, c.changed = append(c.nodes, s), time.Now()
	}
	return c, nil
}

// join adds s to the leader's cluster, and unseals it.
func (s *server) join(ctx context.Context, leader *server) error {
	certificate, err := os.ReadFile(leader.config.TLSCert)
	if err != nil {
		return err
	}
	fields := fmt.Sprintf(`"leader_api_addr":%q,"leader_ca_cert":%q`, leader.URL, certificate)
	if s.kind != vault {
		var out struct {
			Data struct {
				Token string `json:"join_token"`
			}
		}
		if err := leader.admin(ctx, "POST", "sys/storage/raft/join-token", fmt.Sprintf(`{"node_id":%q}`, s.config.NodeID), &out); err != nil {
			return err
		}
		fields += fmt.Sprintf(`,"join_token":%q`, out.Data.Token)
	}
	if err := s.apply(ctx, write{"sys/storage/raft/join", "{" + fields + "}"}); err != nil {
		return err
	}
	s.share, s.root = leader.share, leader.root
	return s.unseal(ctx)
}

func (c *cluster) setRoundTrip(d time.Duration) {
	for _, s := range c.nodes {
		s.link.SetRoundTrip(d)
	}
	c.changed = time.Now()
}

// leader waits until all nodes vote, and returns the index of the leader.
func (c *cluster) leader(ctx context.Context) (leader int, err error) {
	err = c.nodes[0].await(ctx, func() error {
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
		if err := c.nodes[0].admin(ctx, "GET", "sys/storage/raft/configuration", "", &out); err != nil {
			return err
		}
		leader = -1
		voters := 0
		for _, member := range out.Data.Config.Servers {
			if member.Voter {
				voters++
			}
			if member.Leader {
				leader = slices.IndexFunc(c.nodes, func(s *server) bool { return s.config.NodeID == member.ID })
			}
		}
		if leader < 0 || voters < len(c.nodes) {
			return errors.New("the cluster lacks a leader or a voter")
		}
		return nil
	})
	return leader, err
}
