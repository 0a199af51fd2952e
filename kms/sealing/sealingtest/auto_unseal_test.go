package sealingtest

import (
	"context"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestAutoUnsealEndsWithAnyUnseal(t *testing.T) {
	t.Parallel()
	wrapper := &flakySeal{reversingSeal: reversingSeal{"a"}}
	n := newSealedNode(t, wrapper)
	wrapper.calls.Store(0)
	wrapper.down.Store(true)
	var running sync.WaitGroup
	running.Go(func() { n.Sealing.AutoUnseal(t.Context()) })
	for wrapper.calls.Load() == 0 {
		time.Sleep(time.Millisecond)
	}
	n.Unseal() // unseal manually, with the share
	running.Wait()
	if st := n.Sealing.SealStatus(); st.Sealed || st.Waiting != "" || !st.Recovery || st.Type != "exec" {
		t.Errorf("%+v", st)
	}
	wrapper.down.Store(false)
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	n.Sealing.AutoUnseal(t.Context()) // returns at once, because an operator sealed the node
	if st := n.Sealing.SealStatus(); !st.Sealed || !strings.Contains(st.Waiting, "an operator sealed") {
		t.Errorf("%+v", st)
	}
	n.Unseal()
}

// A late response from the external KMS has no effect once an operator has sealed the node or
// unsealed it with shares.
func TestUnwrapThatComesTooLate(t *testing.T) {
	t.Parallel()
	for _, seals := range []bool{true, false} {
		wrapper := &flakySeal{reversingSeal: reversingSeal{"a"}}
		n := newSealedNode(t, wrapper)
		wrapper.calls.Store(0)
		wrapper.block = make(chan struct{})
		var running sync.WaitGroup
		running.Go(func() { n.Sealing.AutoUnseal(t.Context()) })
		for wrapper.calls.Load() == 0 {
			time.Sleep(time.Millisecond)
		}
		n.Unseal()
		bar := n.Core.Proposer.Barrier()
		if seals {
			if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
				t.Fatal(err)
			}
		}
		close(wrapper.block)
		running.Wait()
		if st := n.Sealing.SealStatus(); st.Sealed != seals {
			t.Errorf("sealed: %t", st.Sealed)
		}
		if !seals && n.Core.Proposer.Barrier() != bar {
			t.Error("it was unsealed twice")
		}
	}
}

func TestAutoUnsealGivesUpWithItsContext(t *testing.T) {
	t.Parallel()
	wrapper := &flakySeal{reversingSeal: reversingSeal{"a"}}
	n := newSealedNode(t, wrapper)
	wrapper.calls.Store(0)
	wrapper.down.Store(true)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { n.Sealing.AutoUnseal(ctx) })
	for n.Sealing.SealStatus().Waiting == "" {
		time.Sleep(time.Millisecond)
	}
	if h := n.Sys.Health(); !strings.Contains(h.Why, "the exec seal a: unreachable") || h.Serving {
		t.Errorf("%+v", h)
	}
	cancel()
	running.Wait()
	n.Unseal()
}
