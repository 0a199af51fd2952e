package checkpoint

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// Options narrows a comparison. The zero value compares all records at full speed. If the tiles are damaged, a
// comparison may cover more records than it was asked to.
type Options struct {
	From  uint64 // first seq; 0 for the oldest record that is not pruned
	To    uint64 // last seq; 0 for that of the latest head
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
	Seqs     wire.AuditSeqs // see merkle.Result; From exceeds To if nothing was compared
	Problems []wire.AuditProblem
	Unhashed []wire.AuditSeqs // records that stand in the place of placeholders

	whole    bool // it covered all records that weren't pruned
	derived  bool
	tilesErr error // why tiles could not be read or repaired
}

// Check compares this node's files with one of its Local trees, repairs the tiles, and has the cluster
// record new problems as findings. The cluster also records which findings were repaired.
// If recording fails, the result is returned with the error.
func (s *Service) Check(ctx context.Context, t *auditstate.Tree, o Options) (*Check, error) {
	v, err := s.view()
	if err != nil {
		return nil, err
	}
	held := cmp.Or(v.Trees.ByID(t.ID), t) // its findings may be newer than those of t, and are older than the comparison
	c, err := s.compare(ctx, v, t, o)
	if err == nil && !c.whole && !c.derived && len(unknown(held, c.Seqs, c.Problems...)) > 0 {
		// The fault may lie in the tiles that it started from. This can't be resumed after a restart, so it doesn't pause.
		o = Options{Paced: o.Paced, Visit: o.Visit}
		c, err = s.compare(ctx, v, t, o)
	}
	if err != nil {
		return nil, err
	}
	if c.tilesErr != nil {
		s.say.Warn("hash tiles of the audit log cannot be read or repaired", "tree", t.ID, "error", c.tilesErr)
	}
	if len(unknown(held, c.Seqs, c.Problems...)) > 0 {
		// A finding is permanent, so rule out that logrotate moved a file under the reader.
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
		again.Problems = confirmed(c.Problems, again)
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
	if c.whole {
		s.setLastCheck(c)
	}
	return c, s.reportRepairs(ctx, t, repairs(held.Findings, c))
}

// confirmed returns the problems that a second comparison has found again, and those that it couldn't look for because
// their records have been pruned since. Otherwise, pruning would hide an edit that was already seen (invariant 1).
func confirmed(first []wire.AuditProblem, second *Check) (problems []wire.AuditProblem) {
	for _, p := range first {
		if p.From < second.Seqs.From && !overlapsAny(p.AuditSeqs, second.Problems) {
			problems = append(problems, p)
		}
	}

	for _, p := range second.Problems {
		if overlapsAny(p.AuditSeqs, first) {
			problems = append(problems, p)
		}
	}
	return problems
}

func overlapsAny(seqs wire.AuditSeqs, problems []wire.AuditProblem) bool {
	return slices.ContainsFunc(problems, func(p wire.AuditProblem) bool { return p.From <= seqs.To && seqs.From <= p.To })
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

func (s *Service) setLastCheck(c *Check) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checked[c.Tree.ID] = c
}

// LastCheck returns the last comparison of a whole tree in this process, or nil. For one that was made in parts, only
// Tree and Time are set.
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
