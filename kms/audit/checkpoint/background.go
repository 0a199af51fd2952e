package checkpoint

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/feature"
)

const (
	// Between two self-checks, the node waits restFactor times as long as the last one worked, within these bounds.
	restFactor = 100
	minRest    = 10 * time.Minute
	maxRest    = 7 * 24 * time.Hour

	recentRecords = 200_000 // a self-check looks at these first

	// A restart makes a self-check repeat at most partRecords, which take a few minutes. The number is a multiple of a
	// tile's width, so that a part's head can be proved after its records are pruned.
	partRecords = 10_240_000

	// A self-check reads promptRecords without pausing. After that, it pauses pauseFactor times as long as it
	// works, and so uses a tenth of one core. maxPause keeps a stalled read from causing a long pause.
	promptRecords = 500_000
	pauseFactor   = 9
	maxPause      = time.Second
)

// cause contains the values whose change starts a self-check.
type cause struct {
	serving, missing uint64
	damaged          int
	repairs          bool
}

// cause returns the current values, and the error of view.
func (s *Service) cause() (cause, error) {
	stats := s.log.Stats()
	v, err := s.view()
	return cause{s.node.Replica.ServingPeriod.Load(), stats.Missing, stats.Damaged, err == nil && v.AtLevel(feature.AuditRepairs)}, err
}

// selfCheck is one run of the background comparison.
type selfCheck struct {
	cause    cause
	periodic bool   // the cause is the same as that of the previous run
	stop     func() // cancels the run

	records uint64 // read so far
	paused  time.Duration
}

// pause returns how long to pause after the given work. now has the current values of the cause.
func (c *selfCheck) pause(work time.Duration, now cause) time.Duration {
	if now.serving != c.cause.serving {
		c.stop() // the run refers to the decrypted state, and the next unseal starts another run anyway
		return 0
	}
	// If the log has noticed a loss, hurry, because the run that records the finding waits for this one.
	if c.records <= promptRecords || now.missing > c.cause.missing || now.damaged > c.cause.damaged {
		return 0
	}
	pause := min(pauseFactor*work, maxPause)
	c.paused += pause
	return pause
}

// RunChecks compares the files with the trees after each unseal, when the log notices a loss, when the cluster can
// first record repairs, and otherwise periodically. For a large log, it uses a tenth of one core while it
// runs, and about one percent on average.
func (s *Service) RunChecks(ctx context.Context) {
	var last cause
	var due time.Time
	for ; ctx.Err() == nil; clock.Sleep(ctx, retry) {
		now, err := s.cause()
		if err != nil || now == last && time.Now().Before(due) {
			continue
		}
		running, stop := context.WithCancel(ctx)
		run, began := &selfCheck{cause: now, periodic: now == last, stop: stop}, time.Now()
		err = s.checkAll(running, run)
		switch worked := time.Since(began) - run.paused; {
		case err == nil:
			last, due = now, time.Now().Add(min(max(restFactor*worked, minRest), maxRest))
		case errors.Is(err, errBusy) || errors.Is(err, errs.Sealed) || errors.Is(err, errs.NoLease):
		case running.Err() == nil:
			s.say.Warn("the audit log could not be compared with its checkpoint; trying again", "error", err)
			last, due = now, time.Now().Add(max(time.Minute, worked))
		}
		stop()
	}
}

// checkAll goes on if the checkpoint fails: the cluster's last head is as binding as a new one.
func (s *Service) checkAll(ctx context.Context, run *selfCheck) error {
	if _, err := s.latest(ctx); err != nil {
		return err
	}
	want := s.log.Committed()
	if t, err := s.Checkpoint(ctx); err == nil && t.Last() < want {
		return errBusy
	}
	v, err := s.latest(ctx)
	if err != nil {
		return err
	}
	t := s.current(v)
	if t == nil {
		return errBusy
	}

	level := hclog.Info
	if run.periodic && t.Last() <= promptRecords { // this takes a moment, every ten minutes
		level = hclog.Debug
	}
	began := time.Now()
	s.say.Log(level, "the self-check of the audit log has started", "last_seq", t.Last())
	all := Options{
		Paced: true,
		Visit: func(uint64, []byte) { run.records++ },
		pause: func(work time.Duration) time.Duration {
			now, _ := s.cause() // a seal shows in now.serving
			return run.pause(work, now)
		},
	}
	if t.Head.Size > 2*recentRecords {
		recent := all
		recent.From = t.Last() - recentRecords
		if _, err := s.Check(ctx, t, recent); err != nil {
			return err
		}
	}
	problems, err := s.CheckInParts(ctx, partRecords, all)
	if err != nil {
		return err
	}
	s.say.Log(level, "the self-check of the audit log has finished", "records_read", run.records, "problems", problems,
		"duration", time.Since(began).Round(time.Millisecond))
	return nil
}
