package proof

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/audit/cosign"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

const wasPruned = "is no longer available: " + audit.HolePruned

// receiptAnswer has a receipt, or one reason against it.
type receiptAnswer struct {
	Receipt      string `json:"receipt,omitempty"`
	Absent       string `json:"absent,omitempty"`       // there is no such record, or no tree has it
	Later        string `json:"later,omitempty"`        // no checkpoint or tile has it yet
	Contradicted string `json:"contradicted,omitempty"` // the files differ from the tree

	Witnesses []wire.AuditWitness `json:"witnesses,omitempty"` // as of the receipt's checkpoint
}

// Receipt returns a record with its inclusion proof, after a checkpoint if it has none yet. It requires
// update and sudo, like a search. Errors: errs.BadRequest, errs.NotFound, errs.Busy,
// errs.AuditContradicted, errs.ClusterLevel.
func (s *Service) Receipt(ctx context.Context, c *node.Call, req wire.AuditReceiptRequest) (out wire.AuditReceipt, err error) {
	err = s.read(ctx, c, node.Operation{Name: "sys/audit-log/receipt", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) error {
		members, err := s.node.Machine.Membership()
		if err != nil {
			return err
		}
		switch m := members.Member(req.Node); {
		case req.Node == "" || req.Seq == 0:
			return errs.Errorf(errs.BadRequest, "'node' and 'seq' are required; find the record's node and sequence number with 'signet audit search'")
		case m == nil:
			return errs.Errorf(errs.BadRequest, "the cluster has no node %s", stateerr.Quote(gate.Scrub(req.Node)))
		case m.Removed:
			return errs.Errorf(errs.NotFound, "node %s was removed; verify a copy of its audit directory instead", req.Node)
		}
		a.Note("of_node", req.Node)
		a.Note("of_seq", strconv.FormatUint(req.Seq, 10))
		answer, err := s.fetchReceipt(ctx, req)
		if err != nil {
			return err
		}
		out.Receipt = answer.Receipt
		c.Warn(cosign.Warnings(req.Node, answer.Witnesses)...)
		return nil
	})
	return out, err
}

// fetchReceipt asks the node that wrote a record for its receipt.
func (s *Service) fetchReceipt(ctx context.Context, at wire.AuditReceiptRequest) (_ receiptAnswer, err error) {
	answer, why := s.askReceipt.Ask(ctx, at.Node, at.Seq)
	record := fmt.Sprintf("seq %d of node %s", at.Seq, at.Node)
	switch {
	case why != "":
		err = errs.Errorf(errs.Busy, "can't create the receipt, because node %s, which stores the record, did not respond: %s", at.Node, why)
	case answer.Absent != "":
		err = errs.Errorf(errs.NotFound, "%s %s", record, answer.Absent)
	case answer.Later != "":
		err = errs.Errorf(errs.Busy, "%s %s", record, answer.Later)
	case answer.Contradicted != "":
		err = errs.Errorf(errs.AuditContradicted, "%s %s; run 'signet audit verify'", record, answer.Contradicted)
	}
	return answer, err
}

// ownReceipt is one node's side of Receipt.
func (s *Service) ownReceipt(ctx context.Context, seq uint64) (out receiptAnswer, err error) {
	if last := s.node.Audit.Committed(); seq > last {
		return receiptAnswer{Absent: fmt.Sprintf("is not written yet: the log ends at seq %d", last)}, nil
	}
	current, err := s.checkpoints.Checkpoint(ctx)
	if err != nil {
		return out, err
	}
	if seq > current.Last() {
		return receiptAnswer{Later: fmt.Sprintf("isn't covered by a checkpoint yet, because the latest one ends at seq %d; try again in a moment", current.Last())}, nil
	}
	pruned := func() bool { return seq <= s.checkpoints.Pruned() }
	if pruned() {
		return receiptAnswer{Absent: wasPruned}, nil
	}
	v, err := s.view()
	if err != nil {
		return out, err
	}
	var t *auditstate.Tree
	for _, local := range s.checkpoints.Local(v) {
		if local.First <= seq && seq <= checkpoint.InPlace(local).Last() {
			t = local
		}
	}
	e, err := s.node.Audit.NewReader(seq).Next(ctx)
	switch {
	case err != nil:
		return out, err
	case e.Hole != nil && pruned():
		return receiptAnswer{Absent: wasPruned}, nil
	case e.Hole != nil && t == nil:
		return receiptAnswer{Absent: "is no longer available: " + e.Hole.Cause}, nil
	case e.Hole != nil && e.Hole.Cause == audit.HoleDamaged:
		return receiptAnswer{Contradicted: "cannot be read"}, nil
	case e.Hole != nil:
		return receiptAnswer{Contradicted: "is missing from the audit files, although Signet didn't prune it"}, nil
	case t == nil:
		return receiptAnswer{Absent: "cannot be proved, because it was written after one hash tree ended and before the next one began"}, nil
	}
	return s.receipt(ctx, t, seq, bytes.Clone(e.Line))
}

func (s *Service) receipt(ctx context.Context, t *auditstate.Tree, seq uint64, line []byte) (out receiptAnswer, err error) {
	cosigned := s.cosign.Await(ctx, t)[0]
	t = cosigned.Tree
	index := int64(seq - t.First)
	if part := checkpoint.InPlace(t); part != t {
		if _, _, err := s.node.Audit.Tree(t.ID).ProveRecord(t.Head.Tree(), index); err != nil { // the tiles were cut too
			t, cosigned = part, cosign.Cosigned{}
		}
	}
	var proof tlog.RecordProof
	var leaf tlog.Hash
	retained := func() bool { return seq > s.checkpoints.Pruned() }
	err = s.withTiles(ctx, t, retained, func(store merkle.Store) (err error) {
		proof, leaf, err = store.ProveRecord(t.Head.Tree(), index)
		return err
	})
	switch {
	case errors.Is(err, errs.Busy):
		return receiptAnswer{Later: "can't be proved until the node has rebuilt its stored hashes; try again later"}, nil
	case errors.Is(err, merkle.ErrTiles) && !retained():
		return receiptAnswer{Absent: wasPruned}, nil
	case errors.Is(err, merkle.ErrTiles):
		return receiptAnswer{Contradicted: "cannot be proved, because the audit log and its stored hashes don't match the signed checkpoint"}, nil
	case err != nil:
		return out, err
	case leaf == tlog.RecordHash(merkle.Placeholder(seq)):
		return receiptAnswer{Absent: "cannot be proved, because it was lost before it was hashed, or was appended by another program"}, nil
	case leaf != tlog.RecordHash(line):
		_ = s.checkpoints.ReportChanged(ctx, t, seq, line) // if that fails, the next comparison finds it again
		return receiptAnswer{Contradicted: "was changed since it was hashed"}, nil
	}
	v, err := s.view()
	if err != nil {
		return out, err
	}
	signed, err := checkpoint.Sign(v.State, t, func(d *wire.AuditTree) { d.Earlier, d.Findings = nil, nil })
	if err != nil {
		return out, err
	}
	text := auditproof.FormatReceipt(line, index, proof, append(signed.Checkpoint, cosigned.Cosignatures...), signed.Statement)
	return receiptAnswer{Receipt: string(text), Witnesses: cosigned.Witnesses}, nil
}

// withTiles runs read. If the tiles do not lead to the tree's head and are repairable, it has them rebuilt,
// and runs read again. If that takes long, the error is errs.Busy.
func (s *Service) withTiles(ctx context.Context, t *auditstate.Tree, repairable func() bool, read func(merkle.Store) error) error {
	store := s.node.Audit.Tree(t.ID)
	if err := read(store); !errors.Is(err, merkle.ErrTiles) || !repairable() {
		return err
	}
	if err := s.checkpoints.Repair(ctx, t); err != nil {
		return err
	}
	return read(store)
}
