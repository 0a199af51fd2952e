package sealingtest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/seal"
)

// watchedSeal is a fake auto-unseal provider that calls onWrap with the context of each Wrap call.
type watchedSeal struct {
	reversingSeal
	onWrap func(context.Context)
}

func (watchedSeal) MaxWrapTime() time.Duration { return 2 * time.Minute }

func (w watchedSeal) Wrap(ctx context.Context, secret, binding []byte) (seal.Wrapping, error) {
	w.onWrap(ctx)
	return w.reversingSeal.Wrap(ctx, secret, binding)
}

// endsWhen is a context that counts as cancelled once its callback returns true.
type endsWhen struct {
	context.Context
	ended func() bool
}

func (c endsWhen) Err() error {
	if c.ended() {
		return context.Canceled
	}
	return nil
}

func TestAbandonedInitMakesNoCluster(t *testing.T) {
	t.Parallel()
	duringWrap, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	n := openWith(t, t.TempDir(), watchedSeal{reversingSeal{"a"}, func(context.Context) { hangUp() }})
	defer n.Close()
	duringElection := endsWhen{t.Context(), func() bool { return n.Core.Store.Indexes().Commit > 0 }}
	for i, ctx := range []context.Context{duringWrap, duringElection} {
		if _, err := n.Sealing.Init(ctx, node.Origin{}, sealing.InitRequest{}); !errors.Is(err, errs.Busy) || n.Core.Replica.Initialized() {
			t.Fatalf("case %d: initialized %t, %v", i, n.Core.Replica.Initialized(), err)
		}
	}
	if _, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{}); err != nil {
		t.Fatal(err)
	}
}

func TestSealsAreBoundByTheirOwnTimeouts(t *testing.T) {
	t.Parallel()
	n := newSealedNode(t, watchedSeal{reversingSeal{"a"}, func(ctx context.Context) {
		if deadline, ok := ctx.Deadline(); ok {
			t.Errorf("the seal is cut off after %s", time.Until(deadline))
		}
	}})
	n.Unseal()
	if _, err := n.Sealing.MigrateSeal(t.Context(), n.RootCall("sys/migrate-seal"), ""); err != nil || n.Sealing.MaxWrapTime() != 2*time.Minute {
		t.Error(n.Sealing.MaxWrapTime(), err)
	}
}

// A shutdown cancels Init even if the request's context stays live, as it does when the client has
// half-closed its connection.
func TestAStopAbandonsInit(t *testing.T) {
	t.Parallel()
	var n *kmstest.Node
	closed := make(chan error, 1)
	n = openWith(t, t.TempDir(), watchedSeal{reversingSeal{"a"}, func(ctx context.Context) {
		go func() { closed <- n.Close() }()
		clock.Sleep(ctx, 30*time.Second)
	}})
	if _, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{}); !errors.Is(err, errs.Busy) {
		t.Errorf("init during the stop: %v", err)
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
}
