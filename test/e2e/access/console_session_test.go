//go:build slow

package access_test

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestConsoleSessionEnds(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Clocked(), apitest.Durability("os"))
	polled, used := fixture.SessionToken(t, n), fixture.SessionToken(t, n)
	for age := 20 * time.Minute; age < 8*time.Hour; age += 20 * time.Minute {
		n.SetClock(age)
		apitest.WantStatus(t, n.DoRetrying("POST", "sys/console/session/renew", used, nil), 200)
		if got := n.DoRetrying("GET", "sys/mounts", polled, nil); (got.Status == 200) != (age < 30*time.Minute) {
			t.Fatalf("a session that only reads, after %s: %s", age, got)
		}
	}
	n.SetClock(8 * time.Hour)
	apitest.WantError(t, n.DoRetrying("POST", "sys/console/session/renew", used, nil), 403, "invalid_token")
}

func TestConsoleCanBeTurnedOff(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	apitest.WantStatus(t, n.Get("/ui/tokens", ""), 200)
	n.Configure("ui = false")
	n.Restart()
	apitest.WantStatus(t, n.Get("/ui/tokens", ""), 404)
}
