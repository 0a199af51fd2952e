package node

import (
	"cmp"
	"fmt"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// Read runs an operation that does not change replicated state: it checks policy, runs the
// callback, and writes one durable audit record. The callback's results may be used only if Read
// returns nil. No record is written for an error that satisfies errs.IsStale.
func (n *Node) Read(c *Call, op Operation, do func(a *gate.Admission) error) error {
	a, err := n.Admit(c, op)
	if err != nil {
		return err
	}
	if err = translate.Error(do(a)); n.NeedsLatest(c, err) {
		return errs.Stale(err)
	}
	return n.Finish(c, a, err)
}

// Finish audits the outcome of an operation that changed nothing. It then calls Confirm, because
// the node may have been sealed or lost its serving lease meanwhile. If Confirm fails, Finish
// returns that error instead of the outcome. Even a refusal is withheld, because its reason can
// reveal stored data.
func (n *Node) Finish(c *Call, a *gate.Admission, err error) error {
	if v := c.compromised; v != nil {
		a.Note("compromised", fmt.Sprintf("%s:v%d", c.View.Mounts().Label(v.Mount, v.Name), v.Number))
	}
	if closeErr := n.Record(a, err); closeErr != nil || err != nil && translate.Outcome(err) != audit.OutcomeRefused {
		return c.unknownIfSpent(cmp.Or(closeErr, err))
	}
	withheld := n.Confirm(c)
	if withheld != nil && errs.Code(withheld) != errs.Code(err) {
		rec := a.Record
		rec.Type, rec.Outcome, rec.Code = audit.TypeOutcome, audit.OutcomeWithheld, errs.Code(withheld)
		n.Audit.AppendLate(&rec)
	}
	return cmp.Or(withheld, err)
}
