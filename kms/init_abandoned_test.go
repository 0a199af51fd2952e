package kms

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/seal"
)

// watchedSeal is a mirror that shows the context of each Wrap to the test.
type watchedSeal struct {
	mirror
	onWrap func(context.Context)
}

func (watchedSeal) MaxWrapTime() time.Duration { return 2 * time.Minute }

func (w watchedSeal) Wrap(ctx context.Context, secret, binding []byte) (seal.Wrapping, error) {
	w.onWrap(ctx)
	return w.mirror.Wrap(ctx, secret, binding)
}

// endsWhen is a context that counts as cancelled once ended reports true.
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
	n := openWith(t, t.TempDir(), watchedSeal{mirror{"a"}, func(context.Context) { hangUp() }})
	defer n.Close()
	duringElection := endsWhen{t.Context(), func() bool { return n.store.Indexes().Commit > 0 }}
	for i, ctx := range []context.Context{duringWrap, duringElection} {
		if _, err := n.Init(ctx, Origin{}, InitRequest{}); !errors.Is(err, ErrBusy) || n.Initialized() {
			t.Fatalf("case %d: initialized %t, %v", i, n.Initialized(), err)
		}
	}
	if _, err := n.Init(t.Context(), Origin{}, InitRequest{}); err != nil {
		t.Fatal(err)
	}
}

func TestSealsAreBoundByTheirOwnTimeouts(t *testing.T) {
	t.Parallel()
	n := made(t, watchedSeal{mirror{"a"}, func(ctx context.Context) {
		if deadline, ok := ctx.Deadline(); ok {
			t.Errorf("the seal is cut off after %s", time.Until(deadline))
		}
	}})
	n.unseal()
	if _, err := n.MigrateSeal(t.Context(), n.rootCall("sys/migrate-seal"), ""); err != nil || n.MaxWrapTime() != 2*time.Minute {
		t.Error(n.MaxWrapTime(), err)
	}
}

// The request of a client that has half-closed does not end with its connection.
func TestAStopAbandonsInit(t *testing.T) {
	t.Parallel()
	var n *node
	closed := make(chan error, 1)
	n = openWith(t, t.TempDir(), watchedSeal{mirror{"a"}, func(ctx context.Context) {
		go func() { closed <- n.Close() }()
		pause(ctx, 30*time.Second)
	}})
	if _, err := n.Init(t.Context(), Origin{}, InitRequest{}); !errors.Is(err, ErrBusy) {
		t.Errorf("init during the stop: %v", err)
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
}
