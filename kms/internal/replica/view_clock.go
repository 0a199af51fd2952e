package replica

import (
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// Clock reads the wall clock, and returns what its reading means in this view.
func (v *View) Clock() clusterstate.Clock { return v.ClockAt(clock.Now().UnixNano()) }

// ClockAt is like Clock, for a reading that was just taken, in Unix nanoseconds.
func (v *View) ClockAt(wall int64) clusterstate.Clock {
	var idle time.Duration
	if v.Ahead != 0 { // it makes no difference otherwise, and every request comes here
		idle = time.Since(v.timeChanged)
	}
	return v.State.ClockAt(wall, int64(idle))
}

// noteTime records when this node first saw the view's time. previous may be nil.
func (v *View) noteTime(previous *View) {
	if previous != nil && previous.Time == v.Time {
		v.timeChanged = previous.timeChanged
		return
	}
	v.timeChanged = time.Now()
}
