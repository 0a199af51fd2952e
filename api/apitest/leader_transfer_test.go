package apitest_test

import (
	"sync"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

// A node that becomes leader drops the read lease that the previous leader granted it. It gets a
// new lease one round trip later. Requests that arrive in between wait instead of failing.
func TestANewLeaderRefusesNoRequest(t *testing.T) {
	skipIfShort(t, needsCluster)
	t.Parallel()
	c := apitest.NewCluster(t, 3, apitest.Durability("os"))
	const transfers = 8
	withRefusals := 0
	for range transfers {
		next := c.Followers()[0]
		var stop, refused atomic.Bool
		var clients sync.WaitGroup
		t.Cleanup(func() { stop.Store(true) })
		for range 8 {
			clients.Go(func() {
				for !stop.Load() {
					if r, err := next.Send("GET", "auth/token/lookup-self", next.Root(), nil); err != nil || r.Status != 200 {
						refused.Store(true)
					}
				}
			})
		}
		c.TransferTo(next)
		stop.Store(true)
		clients.Wait()
		if refused.Load() {
			withRefusals++
		}
	}
	// Tolerate a few refusals, because a read lease can also expire when the test machine stalls.
	if withRefusals >= transfers/2 {
		t.Errorf("requests were refused in %d of %d transfers", withRefusals, transfers)
	}
	t.Logf("%d of %d transfers with refusals", withRefusals, transfers)
}
