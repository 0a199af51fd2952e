//go:build slow

package keys_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestApprovalCountsAcrossNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 3)
	k := newRuledKey(t, c.Leader())
	id := k.approved(object{"signatures": 4})
	// signAll sends the same 9 inputs, each to a different node in each round.
	signAll := func(round int, want int32) {
		t.Helper()
		var signed atomic.Int32
		var group sync.WaitGroup
		for i := range 9 {
			group.Go(func() {
				body := object{"input": fixture.Base64(fmt.Sprint(i))}
				if r := c.Nodes[(i+round)%3].DoRetrying("POST", "transit/sign/release", k.job, body); r.Status == 200 {
					signed.Add(1)
				} else if r.Code() != "approval_required" {
					t.Error(r)
				}
			})
		}
		if group.Wait(); signed.Load() != want {
			t.Errorf("round %d: %d inputs were signed, want %d", round, signed.Load(), want)
		}
	}
	signAll(0, 4)
	signAll(1, 4)
	k.ok(k.decide(k.job, "cancel", id))
	signAll(2, 0)
}

// A node that doesn't know approval rules would sign without checking them.
func TestApprovalRuleWaitsForOlderNodes(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1, apitest.Limit(testhook.FeatureLevel, 10))
	n := c.Add("newer")
	c.Join(n, false)
	c.Settle()
	n.Must("transit/keys/release", object{"type": "ed25519"})
	rule := fixture.NewPeople(t, n, "people").Rule(nil)
	if r := n.Post("transit/keys/release/approval-rule", n.Root(), rule); r.Code() != "cluster_level" {
		t.Errorf("a rule was written while a node is at level 10: %s", r)
	}
}
