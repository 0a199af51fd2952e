package main

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/signet-kms/signet/api/apitest/daemon"
)

const barrierLimit = 50 // allowed time for a key suspension to reach every node, in ms

// barrier measures the revocation barrier: the time until a key's suspension has taken effect on
// every node.
func (b *bench) barrier(ctx context.Context) error {
	b.progress("barrier: starting a cluster")
	c, err := startCluster(ctx, b.signet, filepath.Join(b.dir, "barrier"), "sync", `path "transit/*" { capabilities = ["create", "read", "update"] }`)
	if err != nil {
		return err
	}
	defer c.kill()
	if err := c.nodes[0].makeKey(ctx, signingKey, signingKey); err != nil {
		return err
	}
	leader, others, err := c.leader(ctx)
	if err != nil {
		return err
	}
	for _, at := range []struct {
		name string
		*node
	}{{"the leader", leader}, {"a follower", others[0]}} {
		b.progress("barrier: disabling a key at %s, %d times", at.name, b.disables)
		took, err := at.disable(ctx, b.disables)
		if err != nil {
			return err
		}
		slices.Sort(took)
		var ms []float64
		for _, t := range took {
			ms = append(ms, micros(t)/1000)
		}
		b.clusterFigure(figure{Name: fmt.Sprintf("barrier: disabling a key at %s, until no node signs with it", at.name), Unit: "ms", Value: spreadOf(ms), Aim: barrierLimit})
		p99 := quantile(took, 0.99) / 1000
		b.clusterFigure(figure{Name: "barrier: the same, p99", Unit: "ms", Value: spread{p99, p99, p99}})
	}
	return c.stop(ctx)
}

// disable repeatedly suspends and reactivates a key version, and returns the duration of each
// suspension request.
func (n *node) disable(ctx context.Context, times int) ([]time.Duration, error) {
	a := daemon.NewClient(n.URL, n.token)
	put := func(state string) error {
		return a.Call(ctx, http.MethodPost, "transit/keys/"+signingKey+"/state", map[string]any{"version": 1, "state": state}, nil)
	}
	var took []time.Duration
	for range times {
		begin := time.Now()
		if err := put("suspended"); err != nil {
			return nil, err
		}
		took = append(took, time.Since(begin))
		if err := put("active"); err != nil {
			return nil, err
		}
	}
	return took, nil
}
