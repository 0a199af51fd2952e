package client

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/signet-kms/signet/client/wire"
)

func TestCallsAreCoalescedOnlyWhileTheNodeAllowsIt(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		g.c.coalescer.permits.assumed = false
		inputs := numbered(12)
		alone := func() {
			t.Helper()
			calls := g.start(t.Context(), g.signer(), inputs...)
			for _, h := range g.want(inputs...) {
				h.succeed()
			}
			wantOwnResults(calls...)
		}
		g.forbids = true // as an older node
		alone()
		g.forbids = false
		alone()
		calls, batch := g.batch(t.Context(), g.signer())
		if got := batch.Header.Get(wire.HeaderCoalesce); got != wire.CoalesceBatch {
			t.Errorf("the batch is marked %q", got)
		}
		g.forbids = true // a rate limit was written
		batch.answer <- reply(http.StatusBadRequest, `{"errors":["counted"],"code":"bad_request"}`)
		synctest.Wait()
		for _, h := range g.sent() {
			h.succeed()
		}
		wantOwnResults(calls...)
		alone()
	})
}

func TestALimitOnItemsFailsOnAnOlderNode(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		done := make(chan error)
		go func() { done <- g.c.Sys().WriteQuota(t.Context(), "q", Quota{Rate: 1, CountItems: true}) }()
		g.sent()[0].answer <- reply(http.StatusNoContent, "")
		g.sent()[0].answer <- data(`{"name":"q","rate":1}`)
		if err, network := <-done, (*NetworkError)(nil); err == nil || errors.As(err, &network) {
			t.Errorf("got %v", err)
		}
	})
}
