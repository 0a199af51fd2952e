package node

import (
	"errors"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// WarnUnrecorded makes a warning of what kept the outcome of something that is done out of
// the log until later. Error: errs.OutcomeUnknown where it is out for good.
func (c *Call) WarnUnrecorded(what string, err error) error {
	if errors.Is(err, errs.OutcomeUnknown) {
		return err
	}
	c.Warnings = append(c.Warnings, what+" is done, but its outcome is not in the audit log yet: "+err.Error())
	return nil
}

// Record writes the record. Its error is errs.AuditUnavailable with the reason, or
// errs.OutcomeUnknown for the outcome of a write that no log will ever have. The
// record names the code alone: an error's text may quote what the caller sent.
func (n *Node) Record(a *gate.Admission, err error) error {
	closeErr := a.Close(translate.Outcome(err), errs.Code(err))
	if errors.Is(closeErr, audit.ErrLost) {
		return translate.ErrOutcomeLost
	}
	return translate.Error(closeErr)
}

// Reject records a request that ended before any verb: no such route, a bad
// body, a bad token, a rate limit. Those of strangers and those of rate limits are
// recorded within limits, so that a flood of them cannot fill the disk.
func (n *Node) Reject(o Origin, c *Call, err error) {
	rec := &audit.Record{
		Type: audit.TypeRequest, RequestID: o.RequestID, Method: gate.ScrubMethod(o.Method), Path: gate.ScrubPath(o.Path), Remote: o.Remote,
		Outcome: translate.Outcome(err), Code: errs.Code(err),
	}
	if rec.Code == "internal" { // a refusal of a transport without a code of ours
		rec.Outcome = audit.OutcomeRefused
	}
	if c == nil || c.Token == nil {
		if c != nil {
			rec.Fields = c.RefusalFields
		}
		if c != nil && c.seen != nil { // a token in the wrong hands, perhaps: say whose
			rec.Accessor, rec.DisplayName, rec.Application = c.seen.Accessor, c.seen.DisplayName, c.seen.Application
		}
		n.Audit.Refuse(rec, sourceOf(o.Remote))
		return
	}
	rec.Accessor, rec.DisplayName, rec.Policies, rec.Application = c.Caller.Accessor, c.Caller.DisplayName, c.Caller.Policies, c.Caller.Application
	if errors.Is(err, errs.RateLimited) || errors.Is(err, errs.ApplicationBlocked) {
		// A limit is there for those who ask too often, and a block for those who
		// must not ask at all: their refusals are bounded by token as those of
		// strangers are by address.
		n.Audit.Refuse(rec, c.Caller.Accessor)
		return
	}
	if err := n.Audit.Append(rec); err != nil {
		n.Audit.AppendLate(rec)
	}
}

// Withhold records that the answer to a request, which was ready and is recorded,
// did not leave.
func (n *Node) Withhold(c *Call, err error) {
	n.Audit.AppendLate(&audit.Record{
		Type: audit.TypeOutcome, RequestID: c.RequestID, Method: c.Method, Path: gate.ScrubPath(c.Path), Remote: c.Remote,
		Accessor: c.Caller.Accessor, Application: c.Caller.Application, Outcome: audit.OutcomeWithheld, Code: errs.Code(err),
	})
}

// Count counts a public or health request for the audit log's summary.
func (n *Node) Count(what string) { n.Audit.Count(what) }

// NewRecord is a record of an operation on the node itself, which no token
// authorises.
func (n *Node) NewRecord(o Origin, operation string) *audit.Record {
	return &audit.Record{Type: audit.TypeNode, RequestID: o.RequestID, Operation: operation, Method: o.Method, Path: o.Path, Remote: o.Remote}
}
