package replica

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state"
)

func TestAReportIsValidFromItsIndexUntilItsEpochEnds(t *testing.T) {
	t.Parallel()
	var m missingPolicies
	m.noteSent([]string{"p"}, reportedAt{epoch: 2, index: 10})
	for at, valid := range map[reportedAt]bool{{2, 9}: false, {2, 10}: true, {2, 11}: true, {3, 12}: false} {
		v := &View{State: state.New()}
		v.Epoch, v.Index = at.epoch, at.index
		if unsent := m.unsent(v, []string{"root", "p"}); (len(unsent) == 0) != valid {
			t.Errorf("at %+v, the names to report are %q", at, unsent)
		}
	}
}

func TestTooManyMissingPoliciesMakeEveryCreationWait(t *testing.T) {
	t.Parallel()
	var m missingPolicies
	for i := range 3 * maxMissingPolicies {
		if got := m.wasReceived("other"); got != (i > maxMissingPolicies) {
			t.Fatalf("after %d names, another one counts as received: %v", i, got)
		}
		m.noteReceived([]string{fmt.Sprint(i)})
		m.noteSent([]string{fmt.Sprint(i)}, reportedAt{})
	}
	if len(m.received) > maxMissingPolicies || len(m.sent) > maxMissingPolicies+1 {
		t.Errorf("%d and %d names are remembered", len(m.received), len(m.sent))
	}
}
