package node

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
)

// MayAsk refuses a caller to whom policy gives nothing at all at its path. It is asked
// before the body is read, and the verb asks for what it needs afterwards. operation
// names the verb in the record of a refusal. Errors: errs.PermissionDenied, and those of
// the audit log.
func (n *Node) MayAsk(c *Call, operation string) error {
	if caps := c.Caller.Capabilities(c.Path); caps != 0 && caps&policy.Deny == 0 {
		return nil
	}
	_, err := n.Admit(c, Verb{Operation: operation, Need: policy.Update})
	return err
}

// Verb is what a Call is about, for policy and audit.
type Verb struct {
	Operation string
	Need      policy.Capability
	Action    pass.Action // "" where no key is used
	Key       string      // identity, "<mount uuid>/<name>"
	Late      bool        // works even while the audit log cannot be written

	// These look up in the state that the caller is admitted on, which may be newer than that
	// of the Call before.
	Find    func() string       // key, or "" where none is used; nil: key is set
	Further func() []gate.Right // what the verb does beside action, with other keys; nil: nothing
}

// Admit asks policy, for the caller as it is now.
func (n *Node) Admit(c *Call, v Verb) (*gate.Admission, error) {
	if err := n.Reauthenticate(c); err != nil {
		n.Reject(c.Origin, c, err)
		return nil, err
	}
	if v.Find != nil {
		if v.Key = v.Find(); v.Key == "" {
			v.Action = ""
		}
	}
	var further []gate.Right
	if v.Further != nil {
		further = v.Further()
	}
	a, err := n.Gate.Admit(&gate.Request{
		Caller: &c.Caller, RequestID: c.RequestID, Operation: v.Operation, Method: c.Method, Path: c.Path,
		Need: v.Need, Action: v.Action, Key: v.Key, Further: further, Remote: c.Remote, Late: v.Late,
	})
	if err == gate.ErrDenied {
		return nil, errs.PermissionDenied
	}
	c.needs |= v.Need
	return a, translate.Error(err)
}

// Refuse ends a verb with err, but asks policy first: who may not use a path is
// not told what is there.
func (n *Node) Refuse(c *Call, v Verb, err error) error {
	return n.Read(c, v, func(*gate.Admission) error { return err })
}
