package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/note"

	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// stated returns the signed statement on disk about t, or an empty one. After a disaster restore it is
// newer than the state, and in a directory that was put back it is older.
func (s *Service) stated(v *replica.View, t *auditstate.Tree) *wire.AuditTree {
	key, err := keyring.NewLogKey(v.Cluster.AuditKey.Reveal(), origin(v.Cluster.ID, t.Node, t.ID))
	if err != nil {
		return new(wire.AuditTree)
	}
	signed, _ := s.log.Tree(t.ID).ReadNote(auditproof.StatementFile) // without it, the next call fails
	stated, err := auditproof.OpenStatement(signed, note.VerifierList(key.Verifier))
	if err != nil {
		return new(wire.AuditTree)
	}
	return stated
}

// publish puts the checkpoint and the statement of each local tree beside its tiles, so that a copy of
// the directory can be verified without the cluster. If the files know more than the state does, as after
// a disaster restore, it keeps their longer head and their findings.
func (s *Service) publish(v *replica.View, current *auditstate.Tree) error {
	if current == s.published {
		return nil
	}
	for _, t := range s.Local(v) {
		stated := s.stated(v, t)
		longer := stated.Size > t.Head.Size
		signed, err := Sign(v.State, t, func(d *wire.AuditTree) {
			findings := append(forgotten(t, stated), d.Findings...)
			if longer {
				*d = *stated
			}
			d.Findings = findings
			if t == current {
				d.Pruned = max(d.Pruned, s.pruning.Load()) // see signPruning
			}
		})
		if err != nil {
			return err
		}
		store := s.log.Tree(t.ID)
		err = store.WriteNote(auditproof.StatementFile, signed.Statement)
		switch {
		case longer: // a witness would take the shorter head for a fork
		case s.OnCheckpoint != nil:
			err = errors.Join(err, s.OnCheckpoint(t, signed.Checkpoint))
		default:
			err = errors.Join(err, store.WriteNote(auditproof.CheckpointFile, signed.Checkpoint))
		}
		if err != nil {
			return err
		}
	}
	s.published = current
	return nil
}

// forgotten returns the findings of a statement that t lacks. A finding of t stands for one with the same
// number, and for an open one that reconcile has reported again under a new number.
func forgotten(t *auditstate.Tree, stated *wire.AuditTree) []wire.AuditFinding {
	return slices.DeleteFunc(slices.Clone(stated.Findings), func(f wire.AuditFinding) bool {
		return slices.ContainsFunc(t.Findings, func(held auditstate.Finding) bool {
			p := describeProblem(held.Problem)
			return p.Kind == f.Kind && p.Has(f.From) && p.Has(f.To) &&
				(held.Number == f.Number || f.Acknowledged == nil && (p.Digest == "" || p.Digest == f.Digest))
		})
	})
}

// reconcile compares the statements on disk with the state, before publish replaces them. It reports the open
// findings that the state has lost, so that they can be acknowledged. A signed head that the log does not
// continue is a fork, and its files are kept under other names. It returns a state with the new findings.
func (s *Service) reconcile(ctx context.Context, v *replica.View) (*replica.View, error) {
	for _, t := range s.Local(v) {
		stated := s.stated(v, t)
		var problems []auditstate.Problem
		for _, f := range forgotten(t, stated) {
			// A tree that still grows has not ended, and such a finding would stop its comparisons.
			ends := f.Kind == wire.AuditCut || f.Kind == wire.AuditReplaced
			if p := storeProblem(f.AuditProblem); f.Acknowledged == nil && !(ends && t == s.current(v)) {
				p.Detail = f.Detail
				problems = append(problems, p)
			}
		}
		fork := s.forkFrom(t, stated)
		if fork != nil {
			problems = append(problems, *fork)
		}
		if err := s.Report(ctx, t, problems...); err != nil {
			return nil, err
		}
		if fork == nil {
			continue
		}
		for _, name := range []string{auditproof.CheckpointFile, auditproof.StatementFile} {
			if err := s.log.Tree(t.ID).RenameNote(name, fmt.Sprintf("%s.forked-%d", name, stated.Size)); err != nil {
				return nil, err
			}
		}
	}
	return s.view()
}

// forkFrom returns a problem if the log has lost records that a statement covers, or if t has other
// records in their place. Tiles that give no proof are not a fork.
func (s *Service) forkFrom(t *auditstate.Tree, stated *wire.AuditTree) *auditstate.Problem {
	compare := func(h wire.AuditTreeHead) (same, known bool) {
		if h.Size == 0 || h.Size > t.Head.Size {
			return false, false
		}
		_, root, err := s.log.Tree(t.ID).ProveTree(t.Head.Tree(), h.Size)
		return err == nil && root == auditproof.TreeOf(h).Hash, err == nil
	}
	lost := stated.Size > t.Head.Size && s.log.Found() < stated.LastSeq()
	if same, known := compare(stated.AuditTreeHead); !lost && (same || !known) {
		return nil
	}
	seqs := auditstate.Seqs{From: t.First, To: stated.LastSeq()}
	for _, h := range stated.Earlier {
		if same, _ := compare(h); same {
			seqs.From = t.First + uint64(h.Size)
		}
	}
	detail := fmt.Sprintf("the audit directory had a signed checkpoint of size %d that this log does not continue", stated.Size)
	return &auditstate.Problem{Kind: wire.AuditForked, Seqs: seqs, Detail: detail}
}

// described returns t with the heads that its records must match. For a tree of an earlier incarnation, a
// longer statement on disk replaces the state's.
func (s *Service) described(v *replica.View, t *auditstate.Tree) *wire.AuditTree {
	d := Describe(v.State, InPlace(t))
	if t.Incarnation == s.self.Incarnation || cutOf(t) != nil {
		return d
	}
	if stated := s.stated(v, t); stated.Size > t.Head.Size && stated.LastSeq() <= s.log.Found() {
		if d.Size > 0 {
			d.Earlier = append(d.Earlier, d.AuditTreeHead)
		}
		d.Earlier = append(d.Earlier, slices.DeleteFunc(stated.Earlier, func(h wire.AuditTreeHead) bool { return h.Size <= d.Size })...)
		d.AuditTreeHead = stated.AuditTreeHead
	}
	return d
}
