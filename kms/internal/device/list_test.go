package device_test

import (
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/internal/device"
)

func TestSlowListsLeaveSlotsForSignatures(t *testing.T) {
	t.Parallel()
	for _, duration := range []time.Duration{timeout / 2, 6 * timeout} {
		simulate(t, func(t *testing.T, n *node) {
			n.hsm.OnList(func() { time.Sleep(duration) })
			n.start()

			var listing sync.WaitGroup
			everySecond(time.Minute, func() {
				for range n.config.MaxParallel {
					listing.Go(func() { _, _ = n.List(t.Context(), "hsm", "", false) })
				}
				time.Sleep(time.Millisecond)
				n.wantSign(device.Wait{}, nil, 0)
			})
			listing.Wait()

			time.Sleep(duration)
			n.hsm.OnList(nil)
			_, err := n.List(t.Context(), "hsm", "", false)
			want(t, "error of a later list", err, nil)
		})
	}
}
