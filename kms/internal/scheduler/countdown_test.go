package scheduler

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A scheduled step is due only when both the wall clock and the monotonic clock have reached its
// time. Setting the wall clock ahead does not make the step early, but setting it back delays the
// step.
func TestClockSetAheadDoesNotRunStepsEarly(t *testing.T) {
	t.Parallel()
	at := time.Now().Add(time.Minute)
	d := &state.Due{Step: state.StepActivate, At: at.UnixNano(), Key: &keystate.Key{Mount: "m", Name: "k"}, Number: 2}
	cs := countdowns{}
	now := time.Now()
	if cs.expired(d, now, 0) || len(cs) != 1 {
		t.Fatal("expired a minute early")
	}
	if !cs.expired(d, now.Add(2*time.Minute), 0) {
		t.Fatal("not expired although both clocks passed the due time")
	}
	id := stepID{d.Step, d.Key.ID(), d.Number, d.At}
	cs[id] = countdown{now.Add(2 * time.Minute), time.Minute} // restart the countdown, so that the next check comes only a second into its minute
	if cs.expired(d, now.Add(2*time.Minute+time.Second), 0) {
		t.Fatal("the wall clock alone ended the wait")
	}
	cs.prune(nil)
	if len(cs) != 0 {
		t.Fatal("prune kept a step that is no longer scheduled")
	}
}

// After a host resumes from suspend, a step can be due by the wall clock but not yet by the
// monotonic clock. Only a rotation may run in that situation.
func TestOnlyARotationFollowsTheWallClockAlone(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for _, step := range []state.Step{state.StepRotate, state.StepActivate, state.StepUnpublish} {
		for _, steady := range []bool{false, true} {
			d := &state.Due{Step: step, At: now.UnixNano(), Key: &keystate.Key{}}
			cs := countdowns{{step, d.Key.ID(), 0, d.At}: {now, time.Hour}}
			if got := cs.ready(d, now, 0, steady); got != (steady && step == state.StepRotate) {
				t.Errorf("%s, steady %v: ready %v", step, steady, got)
			}
			if cs.ready(d, now.Add(-time.Second), 0, steady) {
				t.Errorf("%s, steady %v: ready before its time", step, steady)
			}
		}
	}
}

// A scheduled step waits until partitioned nodes can no longer serve the old state. The wait starts
// when this process sees the scheduling command or a minute after that command's timestamp,
// whichever is earlier.
func TestStepWaitsOutPartitionedNodes(t *testing.T) {
	t.Parallel()
	begun := time.Now()
	since := func(d time.Duration) int64 { return begun.Add(d).UnixNano() }
	due := func(made, at, lasts time.Duration) *state.Due {
		return &state.Due{Step: state.StepActivate, At: since(at), Key: &keystate.Key{Mount: "m", Name: "k"}, Number: 2, Since: since(made), Lasts: int64(lasts)}
	}
	for name, c := range map[string]struct {
		due  *state.Due
		left time.Duration
	}{
		"a short lead time":                 {due(0, 2*time.Second, time.Second), 3200 * time.Millisecond},
		"a lead time that is long enough":   {due(0, 10*time.Minute, 5*time.Minute), 10 * time.Minute},
		"committed late":                    {due(-10*time.Second, -8*time.Second, time.Second), 3200 * time.Millisecond},
		"seen late, and committed in time":  {due(-5*time.Minute, 5*time.Minute, 5*time.Minute), 5 * time.Minute},
		"seen late, with a short lead time": {due(-62*time.Second, -58*time.Second, 2*time.Second), 2200 * time.Millisecond},
		"seen after the wait ended":         {due(-time.Hour, -time.Hour+2*time.Second, time.Second), 0},
		"no propagation delay":              {&state.Due{Step: state.StepActivate, At: since(time.Second), Key: &keystate.Key{}}, time.Second},
	} {
		cs := countdowns{}
		if got := cs.remaining(c.due, begun, 0); max(0, got) != c.left {
			t.Errorf("%s: remaining = %v, want %v", name, got, c.left)
		}
		if c.left > 0 && (cs.expired(c.due, begun.Add(c.left-1), 0) || !cs.expired(c.due, begun.Add(c.left), 0)) {
			t.Errorf("%s: did not expire after exactly %v", name, c.left)
		}
	}
}

// A node first sees a scheduled step while its clock is a day behind. Once the clock is corrected,
// the step must not run a day late.
func TestCorrectedClockDoesNotDelayStep(t *testing.T) {
	t.Parallel()
	right := time.Now()
	made := right.Add(-time.Second).UnixNano()
	for name, d := range map[string]*state.Due{
		"issuer":      {Step: state.StepActivate, At: right.Add(time.Minute).UnixNano(), Key: &keystate.Key{}, Since: made, Lasts: 1},
		"transit key": {Step: state.StepActivate, At: right.Add(time.Minute).UnixNano(), Key: &keystate.Key{}},
	} {
		cs := countdowns{}
		if cs.expired(d, right.Add(-24*time.Hour), made) {
			t.Errorf("%s: expired early", name)
		}
		var id stepID
		for id = range cs {
		}
		c := cs[id]
		c.start = right // simulate correcting the wall clock while no monotonic time passes
		cs[id] = c
		if cs.expired(d, right.Add(time.Minute), made) {
			t.Errorf("%s: expired before enough monotonic time had passed", name)
		}
		if left := cs.remaining(d, right.Add(time.Minute+time.Second), made); left > 0 {
			t.Errorf("%s: %v remaining, want none", name, left)
		}
	}
}
