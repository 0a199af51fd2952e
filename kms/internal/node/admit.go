package node

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
)

// Operation describes a request to policy and to the audit log.
type Operation struct {
	Name       string            // for the audit record, such as "transit/sign"
	Need       policy.Capability // required on the path of the call
	Action     pass.Action       // the action to perform with Key; "" if no key is used
	Key        string            // "<mount uuid>/<name>"
	DeferAudit bool              // proceed even if the audit log is unwritable, and record later

	// These optional lookups run after Admit has moved the call to the latest view.
	FindKey func() string       // overrides Key; returns "" if no key is used
	Further func() []gate.Right // returns actions on other keys that the operation also needs
}

// CheckPath refuses a caller that has no capability at all on the request path. It runs before the
// body is read; the operation checks its exact capabilities later. operation is the name for the
// audit record of a refusal. Errors: errs.PermissionDenied and audit log errors.
func (n *Node) CheckPath(c *Call, operation string) error {
	if caps := c.Caller.Capabilities(c.Path); caps != 0 && caps&policy.Deny == 0 {
		return nil
	}
	_, err := n.Admit(c, Operation{Name: operation, Need: policy.Update})
	return err
}

// Admit reauthenticates the caller and checks policy. Refusals are recorded. After a success, end
// the admission with Finish or Record.
func (n *Node) Admit(c *Call, op Operation) (*gate.Admission, error) {
	if err := n.Reauthenticate(c); err != nil {
		n.Reject(c.Origin, c, err)
		return nil, err
	}
	if op.FindKey != nil {
		if op.Key = op.FindKey(); op.Key == "" {
			op.Action = ""
		}
	}
	var further []gate.Right
	if op.Further != nil {
		further = op.Further()
	}
	a, err := n.Gate.Admit(&gate.Request{
		Caller: &c.Caller, RequestID: c.RequestID, Operation: op.Name, Method: c.Method, Path: c.Path,
		Need: op.Need, Action: op.Action, Key: op.Key, Further: further, Remote: c.Remote, DeferAudit: op.DeferAudit,
	})
	if err == gate.ErrDenied {
		return nil, errs.PermissionDenied
	}
	c.needs |= op.Need
	return a, translate.Error(err)
}

// Refuse ends an operation with err. It checks policy first, so that an unauthorized caller learns
// nothing about the resource.
func (n *Node) Refuse(c *Call, op Operation, err error) error {
	return n.Read(c, op, func(*gate.Admission) error { return err })
}
