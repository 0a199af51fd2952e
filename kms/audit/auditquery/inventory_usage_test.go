package auditquery

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

func TestOneFamilyLeavesRoomForOtherPausedCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var paused pausedCounts
		wantRoom := func(family string, want int) {
			t.Helper()
			for i := range want {
				if err := paused.put(countID{accessor: family + strconv.Itoa(i)}, family, nil); err != nil {
					t.Fatalf("count %d of the %s family: %v", i+1, family, err)
				}
			}
			if err := paused.put(countID{accessor: family}, family, nil); !errors.Is(err, errs.Busy) {
				t.Fatalf("count %d of the %s family: got %v, want a rejection", want+1, family, err)
			}
		}

		wantRoom("first", maxPausedPerFamily)
		wantRoom("second", maxPaused-maxPausedPerFamily)
		wantRoom("third", 0)

		time.Sleep(2 * pauseTime)
		wantRoom("first", maxPausedPerFamily)
	})
}
