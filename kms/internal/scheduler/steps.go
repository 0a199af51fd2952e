package scheduler

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/transit"
	"github.com/signet-kms/signet/raftstore"
)

// waits is when this process first saw a step that time brings, and how long was
// left then. Both are kept by the monotonic clock: a wall clock that is set ahead
// brings no activation forward, and no removal. It is used by tick alone.
type waits map[waitID]wait

type waitID struct {
	step   state.Step
	key    string // identity
	number uint32
	at     int64
}

type wait struct {
	seen time.Time
	left time.Duration
}

// slowestCommit is how long after its time a command is committed at the most, where
// this process cannot tell since it did not see it then.
const slowestCommit = time.Minute

// over says whether d has come; see left.
func (w waits) over(d *state.Due, now time.Time, known int64) bool {
	return w.left(d, now, known) <= 0
}

// ready reports whether d is carried out now. Activation and removal need both clocks, and a
// steady one. A rotation only publishes a version, so a steady wall clock is enough: the
// monotonic clock stands still while a machine is suspended.
func (w waits) ready(d *state.Due, now time.Time, known int64, steady bool) bool {
	if d.Step == state.StepRotate {
		return w.over(d, now, known) || steady && now.UnixNano() >= d.At
	}
	return w.over(d, now, known) && steady
}

// left is how long it is until d, by the wall clock now and by what has passed here. A
// command's time is from before it was committed, on a slow disk long before, and a node
// that is cut off hears of it when its lease has run out: so what d waits for is counted
// from when this process saw the command too, which is after the commit. Where it saw it
// late, as after a start, the command's own time and slowestCommit do.
//
// known is the replicated time of the state that d is from, which has come: where the
// clock of this node is behind it when d is first seen, d is not longer ahead than from
// then. A clock that is put right later would leave the node waiting for what it was
// wrong by.
func (w waits) left(d *state.Due, now time.Time, known int64) time.Duration {
	id := waitID{d.Step, d.Key.ID(), d.Number, d.At}
	seen, noted := w[id]
	if !noted {
		seen = wait{now, time.Duration(d.At - max(known, now.UnixNano()))}
		w[id] = seen
	}
	passed := now.Sub(seen.seen)
	left := max(time.Duration(d.At-now.UnixNano()), seen.left-passed)
	if d.Since == 0 {
		return left
	}
	return max(left, min(heard(d)-passed, time.Duration(d.Since-now.UnixNano())+slowestCommit+heard(d)))
}

// heard is how long after the commit of what announced d the last thing has ended that
// a node did which had not heard of it.
func heard(d *state.Due) time.Duration { return raftstore.LongestLease + time.Duration(d.Lasts) }

// watch notes what is ahead, and returns when the first of it comes, unix nanoseconds; 0
// never. Every node does, since the next leader may be any.
func (w waits) watch(v *replica.View) (next int64) {
	now := clock.Now()
	v.EachDue(func(d state.Due) {
		at := now.Add(w.left(&d, now, v.Time)).UnixNano()
		if d.Step == state.StepRotate {
			at = d.At
		}
		if next == 0 || at < next {
			next = at
		}
	})
	return next
}

// forget drops what is not ahead any more.
func (w waits) forget(ahead []state.Due) {
	keep := make(map[waitID]bool, len(ahead))
	for i := range ahead {
		keep[waitID{ahead[i].Step, ahead[i].Key.ID(), ahead[i].Number, ahead[i].At}] = true
	}
	for id := range w {
		if !keep[id] {
			delete(w, id)
		}
	}
}

// stepsDue does what time brings in the lives of key versions, each step as a
// command with its records. None is early: what would be is taken back by nobody.
// It returns when the next one comes, unix nanoseconds; 0 never. A node that does not
// lead only watches.
func (s *Scheduler) stepsDue(ctx context.Context, w waits) (next int64) {
	v := s.replica.View()
	if v == nil {
		return 0
	}
	var ahead []state.Due
	v.EachDue(func(d state.Due) { ahead = append(ahead, d) })
	w.forget(ahead)
	if !s.proposer.Leading() {
		w.watch(v)
		return 0
	}
	// Keys are made last: that takes its time, and nobody waits for them.
	for _, step := range []state.Step{state.StepActivate, state.StepUnpublish, state.StepRotate} {
		for i := range ahead {
			if d := &ahead[i]; d.Step == step && ctx.Err() == nil {
				s.stepDue(ctx, v, w, d)
			}
		}
	}
	if v = s.replica.View(); v == nil {
		return 0
	}
	return w.watch(v)
}

func (s *Scheduler) stepDue(ctx context.Context, v *replica.View, w waits, d *state.Due) {
	now := clock.Now()
	s.replica.CheckedNow() // after now: a jump in it is noticed
	if !w.ready(d, now, v.Time, s.replica.ClockSteady()) {
		return
	}
	var err error
	switch d.Step {
	case state.StepRotate:
		var c *node.Call
		if c, err = s.node.BeginAsNode("auto-rotate", "POST", "jwt/rotate/"+d.Issuer.Name); err == nil {
			_, err = s.jwt.RotateFrom(ctx, c, d.Issuer.Name, d.Number, nil)
		}
	case state.StepActivate:
		err = s.activate(ctx, v, d)
	case state.StepUnpublish:
		err = s.byNode(ctx, "auto-unpublish", "jwt/rotation/"+d.Issuer.Name, "jwt/unpublish", d, &state.UnpublishVersion{Issuer: d.Issuer.Name, Number: d.Number})
		s.transit.EvictGone()
	}
	if err != nil && ctx.Err() == nil {
		s.log.Warn("could not do what is due to a key's version, trying again", "step", d.Step, "key", d.Key.Name, "version", d.Number, "error", err)
	}
}

func (s *Scheduler) activate(ctx context.Context, v *replica.View, d *state.Due) error {
	if d.Issuer != nil {
		return s.byNode(ctx, "auto-activate", "jwt/rotation/"+d.Issuer.Name, "jwt/activate", d, &state.ActivateIssuer{Issuer: d.Issuer.Name, Number: d.Number})
	}
	return s.byNode(ctx, "auto-activate", transit.MountPath(v, d.Key)+"/keys/"+d.Key.Name, "transit/keys/activate", d, &state.ActivateVersion{Mount: d.Key.Mount, Name: d.Key.Name, Number: d.Number})
}

// byNode writes cmd as the node itself, under a name that stands in its records.
func (s *Scheduler) byNode(ctx context.Context, name, path, operation string, d *state.Due, cmd state.Command) error {
	c, err := s.node.BeginAsNode(name, "POST", path)
	if err != nil {
		return err
	}
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Record.Key, a.Record.KeyVersion = d.Key.Name, d.Number
		if k := c.View.Version(d.Key.Mount, d.Key.Name, d.Number); k != nil {
			a.Record.KID = k.KID
		}
		return cmd, nil
	})
	return err
}

// noticeStep has tick look at what a command announced, on every node: whoever leads
// when it comes has to know since when it was known.
func (s *Scheduler) noticeStep(cmd *state.Numbered, _ any) {
	switch cmd.Command.Kind() {
	case state.KindRotateIssuer, state.KindActivateIssuer, state.KindConfigIssuer, state.KindCompromiseVersion:
		s.node.WakeScheduler()
	}
}
