package scheduler

import (
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

// A step is over when the wall clock says so and as much time has passed here: a
// clock that is set ahead brings nothing forward, one that is set back delays.
func TestNothingIsEarlyByAClockThatIsSetAhead(t *testing.T) {
	at := time.Now().Add(time.Minute)
	d := &state.Due{Step: state.StepActivate, At: at.UnixNano(), Key: &stored.Key{Mount: "m", Name: "k"}, Number: 2}
	w := waits{}
	now := time.Now()
	if w.over(d, now, 0) || len(w) != 1 {
		t.Fatal("over a minute early")
	}
	if !w.over(d, now.Add(2*time.Minute), 0) {
		t.Fatal("not over when both clocks say so")
	}
	id := waitID{d.Step, d.Key.ID(), d.Number, d.At}
	w[id] = wait{now.Add(2 * time.Minute), time.Minute} // as much is left, whatever the wall clock says
	if w.over(d, now.Add(2*time.Minute+time.Second), 0) {
		t.Fatal("the wall clock alone ended the wait")
	}
	w.forget(nil)
	if len(w) != 0 {
		t.Fatal("what is not ahead is kept")
	}
}

// After a suspension the wall clock has passed the step and the monotonic clock has not.
func TestOnlyARotationFollowsTheWallClockAlone(t *testing.T) {
	now := time.Now()
	for _, step := range []state.Step{state.StepRotate, state.StepActivate, state.StepUnpublish} {
		for _, steady := range []bool{false, true} {
			d := &state.Due{Step: step, At: now.UnixNano(), Key: &stored.Key{}}
			w := waits{{step, d.Key.ID(), 0, d.At}: {now, time.Hour}}
			if got := w.ready(d, now, 0, steady); got != (steady && step == state.StepRotate) {
				t.Errorf("%s, steady %v: ready %v", step, steady, got)
			}
			if w.ready(d, now.Add(-time.Second), 0, steady) {
				t.Errorf("%s, steady %v: ready before its time", step, steady)
			}
		}
	}
}

// A step waits for what a node did that had not heard of its announcement: from when this
// process saw it, or, where it saw it late, from the command's time and a minute.
func TestAStepWaitsForThoseWhoHadNotHeard(t *testing.T) {
	begun := time.Now()
	since := func(d time.Duration) int64 { return begun.Add(d).UnixNano() }
	due := func(made, at, lasts time.Duration) *state.Due {
		return &state.Due{Step: state.StepActivate, At: since(at), Key: &stored.Key{Mount: "m", Name: "k"}, Number: 2, Since: since(made), Lasts: int64(lasts)}
	}
	for name, c := range map[string]struct {
		due  *state.Due
		left time.Duration
	}{
		"a short lead time":                   {due(0, 2*time.Second, time.Second), 3200 * time.Millisecond},
		"a lead time that is long enough":     {due(0, 10*time.Minute, 5*time.Minute), 10 * time.Minute},
		"committed late":                      {due(-10*time.Second, -8*time.Second, time.Second), 3200 * time.Millisecond},
		"seen late, and committed in time":    {due(-5*time.Minute, 5*time.Minute, 5*time.Minute), 5 * time.Minute},
		"seen late, of a short lead time":     {due(-62*time.Second, -58*time.Second, 2*time.Second), 2200 * time.Millisecond},
		"seen so late that it is over":        {due(-time.Hour, -time.Hour+2*time.Second, time.Second), 0},
		"nobody elsewhere relies on anything": {&state.Due{Step: state.StepActivate, At: since(time.Second), Key: &stored.Key{}}, time.Second},
	} {
		w := waits{}
		if got := w.left(c.due, begun, 0); max(0, got) != c.left {
			t.Errorf("%s: %v are left, not %v", name, got, c.left)
		}
		if c.left > 0 && (w.over(c.due, begun.Add(c.left-1), 0) || !w.over(c.due, begun.Add(c.left), 0)) {
			t.Errorf("%s: it is not over after just %v", name, c.left)
		}
	}
}

// A node whose clock is a day behind sees a step. When the clock is put right, and the node
// leads, the step is not late by that day.
func TestAClockThatIsPutRightHoldsNothingUp(t *testing.T) {
	right := time.Now()
	made := right.Add(-time.Second).UnixNano()
	for name, d := range map[string]*state.Due{
		"of an issuer":     {Step: state.StepActivate, At: right.Add(time.Minute).UnixNano(), Key: &stored.Key{}, Since: made, Lasts: 1},
		"of a transit key": {Step: state.StepActivate, At: right.Add(time.Minute).UnixNano(), Key: &stored.Key{}},
	} {
		w := waits{}
		if w.over(d, right.Add(-24*time.Hour), made) {
			t.Errorf("%s: it is early", name)
		}
		var id waitID
		for id = range w {
		}
		seen := w[id]
		seen.seen = right // the same moment, by the clock that is right now
		w[id] = seen
		if w.over(d, right.Add(time.Minute), made) {
			t.Errorf("%s: it is before the time that is known to have passed here", name)
		}
		if left := w.left(d, right.Add(time.Minute+time.Second), made); left > 0 {
			t.Errorf("%s: it waits for %v more", name, left)
		}
	}
}
