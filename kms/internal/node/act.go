package node

import (
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// Read runs a verb that changes nothing in the cluster: policy, then do, then one
// record with the outcome, durable before act returns nil. What do computed may
// be used only then. An error may be Doubted, and then there is no record.
func (n *Node) Read(c *Call, v Verb, do func(a *gate.Admission) error) error {
	a, err := n.Admit(c, v)
	if err != nil {
		return err
	}
	if err = translate.Error(do(a)); n.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	return n.Finish(c, a, err)
}

// Finish ends a verb that changed nothing, with its one record. The record may
// have taken its time, and the node may have been sealed, or have lost its right
// to answer, meanwhile: then the result is withheld. So is a refusal, whose text may
// describe the state.
func (n *Node) Finish(c *Call, a *gate.Admission, err error) error {
	if closeErr := n.Record(a, err); closeErr != nil || err != nil && translate.Outcome(err) != audit.OutcomeRefused {
		return errs.First(closeErr, err)
	}
	withheld := n.Confirm(c)
	if withheld != nil && errs.Code(withheld) != errs.Code(err) {
		rec := a.Record
		rec.Type, rec.Outcome, rec.Code = audit.TypeOutcome, audit.OutcomeWithheld, errs.Code(withheld)
		n.Audit.AppendLate(&rec)
	}
	return errs.First(withheld, err)
}
