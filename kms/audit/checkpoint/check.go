package checkpoint

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// Options narrows a comparison. The zero value compares all records at full speed.
type Options struct {
	From  uint64 // first seq; 0 for the oldest record that is not pruned
	To    uint64 // the comparison ends at the first known head that covers this seq; 0 for the latest
	Paced bool   // yield to requests

	// Visit, if set, gets each line that is compared, without its line break. It may get a line more
	// than once. Only the result tells whether the lines were authentic.
	Visit func(seq uint64, line []byte)

	pause func(work time.Duration) time.Duration // set only by the self-check; see audit.Pace
}

// Check is the result of comparing the files with a tree.
type Check struct {
	Tree     *auditstate.Tree
	Time     time.Time
	Seqs     wire.AuditSeqs // what was compared; From exceeds To if nothing was
	Problems []wire.AuditProblem
	Unhashed []wire.AuditSeqs // records that stand in the place of placeholders

	derived  bool
	tilesErr error // why tiles could not be read or repaired
}

// Check compares this node's files with one of its Local trees, repairs the tiles, and has the cluster
// record new problems as findings. After a full comparison, the cluster also records which findings were
// repaired. If recording fails, the result is returned with the error.
func (s *Service) Check(ctx context.Context, t *auditstate.Tree, o Options) (*Check, error) {
	v, err := s.view()
	if err != nil {
		return nil, err
	}
	held := cmp.Or(v.Trees.ByID(t.ID), t) // its findings may be newer than those of t, and are older than the comparison
	c, err := s.compare(ctx, v, t, o)
	if err == nil && o.From > t.First && !c.derived {
		o.From = 0 // the fault may lie in the tiles that it started from
		c, err = s.compare(ctx, v, t, o)
	}
	if err != nil {
		return nil, err
	}
	if c.tilesErr != nil {
		s.say.Warn("hash tiles of the audit log cannot be read or repaired", "tree", t.ID, "error", c.tilesErr)
	}
	if len(unknown(held, c.Seqs, c.Problems...)) > 0 {
		// A finding is permanent, so rule out that logrotate or pruning moved a file under the reader.
		// The state must be the leader's too, since it says what was pruned.
		if v, err = s.latest(ctx); err != nil {
			return c, err
		}
		o.pause = nil // a finding must not wait for a second paced comparison
		repaired := s.repaired.Load()
		again, err := s.compare(ctx, v, t, o)
		if err != nil {
			return nil, err
		}
		again.Problems = slices.DeleteFunc(again.Problems, func(p wire.AuditProblem) bool {
			return !slices.ContainsFunc(c.Problems, func(q wire.AuditProblem) bool { return p.From <= q.To && q.From <= p.To })
		})
		c = again
		s.recording.Lock()
		outdated := s.repaired.Load() != repaired
		if !outdated {
			err = s.Report(ctx, held, unknown(held, c.Seqs, c.Problems...)...)
		}
		s.recording.Unlock()
		if outdated { // the damage that it read may be gone, and would be recorded as having returned
			return s.Check(ctx, t, o)
		}
		if err != nil {
			return c, err
		}
	}
	if o.From > t.First || o.To != 0 {
		return c, nil
	}
	s.mu.Lock()
	s.checked[t.ID] = c
	s.mu.Unlock()
	return c, s.reportRepairs(ctx, t, repairs(held.Findings, c))
}

// Repair rebuilds the tiles of a Local tree, unless the last comparison showed that it cannot. That may
// take longer than a request, so it goes on in the background, once for all callers. Error: errs.Busy.
func (s *Service) Repair(ctx context.Context, t *auditstate.Tree) error {
	if c := s.LastCheck(t.ID); c != nil && !c.derived {
		return nil
	}
	s.mu.Lock()
	done := s.repairs[t.ID]
	if done == nil {
		done = make(chan struct{})
		s.repairs[t.ID] = done
		go func() {
			_, _ = s.Check(s.node.Running, t, Options{Paced: true}) // callers see the outcome in the tiles
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.repairs, t.ID)
			close(done)
		}()
	}
	s.mu.Unlock()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	case <-time.After(repairWait):
	}
	return errBusy
}

// LastCheck returns the last comparison of a whole tree in this process, or nil.
func (s *Service) LastCheck(id string) *Check {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checked[id]
}

// unknown returns the problems that no finding explains, of a comparison of the given seqs.
func unknown(t *auditstate.Tree, compared wire.AuditSeqs, problems ...wire.AuditProblem) (fresh []auditstate.Problem) {
	for _, p := range problems {
		if !slices.ContainsFunc(t.Findings, func(f auditstate.Finding) bool { return describeFinding(f).Explains(p, compared) }) {
			fresh = append(fresh, storeProblem(p))
		}
	}
	return fresh
}

// ReportChanged is Report for one line that is not its leaf.
func (s *Service) ReportChanged(ctx context.Context, t *auditstate.Tree, seq uint64, line []byte) error {
	p := merkle.Changed(seq, line)
	return s.Report(ctx, t, unknown(t, p.AuditSeqs, p)...)
}

// Report has the cluster record findings against a tree, unless it has them.
func (s *Service) Report(ctx context.Context, t *auditstate.Tree, problems ...auditstate.Problem) error {
	if problems = slices.DeleteFunc(problems, t.Knows); len(problems) == 0 {
		return nil
	}
	for _, p := range problems {
		s.say.Error("the audit log contradicts its checkpoint and may have been tampered with; "+
			"run 'signet audit verify'", "tree", t.ID, "finding", describeProblem(p).String())
	}
	_, err := s.propose(ctx, &auditstate.AddFindings{Tree: t.ID, Problems: problems})
	return err
}

// compare is Check without findings.
func (s *Service) compare(ctx context.Context, v *replica.View, t *auditstate.Tree, o Options) (*Check, error) {
	current := s.current(v)
	if current == nil {
		current = t
	}
	heads := auditproof.Heads(s.described(v, t))
	for o.To != 0 && len(heads) > 1 && t.First+uint64(heads[len(heads)-2].N) > o.To {
		heads = heads[:len(heads)-1]
	}
	for {
		from := max(o.From, s.pruned(current)+1)
		var tilesErr error
		pass := func(repair *merkle.Result) (*merkle.Comparison, *merkle.Result, error) {
			c := s.log.Tree(t.ID).Compare(t.First, from, heads)
			c.Repair(repair)
			err := s.log.Lines(ctx, audit.Span(c.Seqs()), audit.Pace{Yield: o.Paced, Pause: o.pause}, func(seq uint64, line []byte) {
				if c.Line(seq, line); o.Visit != nil && c.Seqs().Has(seq) {
					o.Visit(seq, line)
				}
			})
			if err != nil {
				return nil, nil, err
			}
			r, err := c.Finish()
			// Whoever changes a record must not get away by blocking a tile, or by filling the disk.
			if tilesErr = cmp.Or(tilesErr, err); r.Derived || repair != nil || audit.Unreadable(err) {
				err = nil
			}
			return c, r, err
		}
		c, r, err := pass(nil)
		if err != nil {
			return nil, err
		}
		if s.pruned(current) >= from && (len(r.Problems) > 0 || r.Stale) {
			o.pause = nil // pruning has overtaken the comparison, and could overtake a paced one every time
			continue
		}
		if r.Stale && r.Derived {
			if _, _, err := pass(r); err != nil {
				return nil, err
			}
		}
		if err := s.markMissing(ctx, r); err != nil {
			return nil, err
		}
		dropDriftingDigests(v, t, r.Problems)
		if cut := cutOf(t); cut != nil && cut.Seqs.To >= from {
			r.Problems = append(r.Problems, describeProblem(*cut))
		}
		return &Check{Tree: t, Time: clock.Now(), Seqs: c.Seqs(), Problems: r.Problems, Unhashed: r.Unhashed, derived: r.Derived, tilesErr: tilesErr}, nil
	}
}

// markMissing sorts out the removed records that the log lists as missing.
func (s *Service) markMissing(ctx context.Context, r *merkle.Result) error {
	var gaps audit.Span
	for _, p := range r.Problems {
		if p.Kind == wire.AuditRemoved {
			if gaps.To = p.To; gaps.From == 0 {
				gaps.From = p.From
			}
		}
	}
	if gaps.From == 0 {
		return nil
	}
	missing, err := s.log.RecordedMissing(ctx, gaps)
	for _, seqs := range missing {
		r.Reclassify(wire.AuditSeqs(seqs), wire.AuditMissing)
	}
	if err != nil && ctx.Err() == nil { // a file that stops the search must not stop the finding
		s.say.Warn("could not check the audit log for reports of missing records", "error", err)
	}
	return ctx.Err()
}
