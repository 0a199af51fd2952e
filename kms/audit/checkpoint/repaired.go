package checkpoint

import (
	"cmp"
	"context"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/feature"
)

// repairs returns the seqs of findings that a comparison has shown to be intact again. The findings must be
// older than the comparison.
func repairs(findings []auditstate.Finding, c *Check) (all []auditstate.Repaired) {
	for _, f := range findings {
		if f.Problem.Kind == wire.AuditCut || f.Problem.Kind == wire.AuditForked { // the files cannot disprove these
			continue
		}

		// A finding may have been widened over intact records. A partial comparison would mistake those for repairs.
		seqs := wire.AuditSeqs(f.Problem.Seqs)
		allIntact := c.Seqs.Has(seqs.From) && c.Seqs.Has(seqs.To) && !overlapsAny(seqs, c.Problems)
		if !c.whole && !allIntact {
			continue
		}

		bad := slices.Clone(c.Unhashed)
		for _, p := range c.Problems {
			// An extra or misplaced line does not keep the record itself from being back.
			if p.Kind == f.Problem.Kind || p.Kind != wire.AuditInserted && p.Kind != wire.AuditReordered {
				bad = append(bad, p.AuditSeqs)
			}
		}
		compared := auditstate.Seqs{From: max(f.Problem.Seqs.From, c.Seqs.From), To: min(f.Problem.Seqs.To, c.Seqs.To)}
		if intact := slices.DeleteFunc(subtract(compared, bad), f.Repaired.Covers); len(intact) > 0 {
			all = append(all, auditstate.Repaired{Finding: f.Number, Seqs: intact})
		}
	}
	return all
}

// subtract returns the parts of seqs that are in none of the ranges, which it sorts.
func subtract(seqs auditstate.Seqs, ranges []wire.AuditSeqs) (rest []auditstate.Seqs) {
	slices.SortFunc(ranges, func(a, b wire.AuditSeqs) int { return cmp.Compare(a.From, b.From) })
	for _, r := range ranges {
		if to := min(r.From-1, seqs.To); seqs.From <= to {
			rest = append(rest, auditstate.Seqs{From: seqs.From, To: to})
		}
		seqs.From = max(seqs.From, r.To+1)
	}
	if seqs.From <= seqs.To {
		rest = append(rest, seqs)
	}
	return rest
}

// ReportCosigned tells the cluster that all witnesses have cosigned t, so that its acknowledged forks do not
// explain later ones. Open forks stay as they are, or a witness could cause one finding after another.
func (s *Service) ReportCosigned(ctx context.Context, t *auditstate.Tree) error {
	var forks []auditstate.Repaired
	for _, f := range t.Findings {
		if f.Problem.Kind == wire.AuditForked && f.Acknowledged != nil && f.Repaired == nil {
			forks = append(forks, auditstate.Repaired{Finding: f.Number, Seqs: []auditstate.Seqs{f.Problem.Seqs}})
		}
	}
	return s.reportRepairs(ctx, t, forks)
}

// reportRepairs has the cluster record repairs. It does nothing while a member is too old to store them.
func (s *Service) reportRepairs(ctx context.Context, t *auditstate.Tree, repairs []auditstate.Repaired) error {
	if len(repairs) == 0 {
		return nil
	}
	s.recording.Lock()
	defer s.recording.Unlock()
	v, err := s.view()
	if err != nil || !v.AtLevel(feature.AuditRepairs) {
		return err
	}
	// A concurrent comparison may have recorded the same repairs.
	if repairs = slices.DeleteFunc(repairs, cmp.Or(v.Trees.ByID(t.ID), t).KnowsRepair); len(repairs) == 0 {
		return nil
	}
	s.repaired.Add(1)
	_, err = s.propose(ctx, &auditstate.AddFindings{Tree: t.ID, Repairs: repairs})
	return err
}
