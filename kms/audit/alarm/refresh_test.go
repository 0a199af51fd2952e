package alarm

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
)

func TestVouchedRepeatsAreNotShared(t *testing.T) {
	t.Parallel()
	for vouched, want := range map[string]int64{"": 1, "true": 0} {
		s := &Service{events: newEvents(time.Now()), networks: newNetworks(time.Now())}
		s.observe(&audit.Record{Type: audit.TypeOutcome, Operation: "jwt/token", Outcome: audit.OutcomeOK, Fields: map[string]string{"shared_turns": "100", "vouched": vouched}})
		if got := s.events.totals[refreshShared]; got != want {
			t.Errorf("vouched %q: %d events, want %d", vouched, got, want)
		}
	}
}
