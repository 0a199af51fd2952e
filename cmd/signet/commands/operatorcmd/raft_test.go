package operatorcmd

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestClockProblem(t *testing.T) {
	t.Parallel()
	const anHourOff = "its clock is 1h0m0s off the other nodes; correct its clock"
	for offset, want := range map[int64]string{5000: "", -5000: "", 3_600_000: anHourOff, -3_600_000: anHourOff} {
		if got := clockProblem(wire.RaftServer{ClockOffsetMs: &offset}); got != want {
			t.Errorf("with an offset of %d ms: got %q, want %q", offset, got, want)
		}
	}

	if got := clockProblem(wire.RaftServer{}); got != "" {
		t.Errorf("with an unknown offset: got %q", got)
	}
}
