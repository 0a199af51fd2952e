package node

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/approval"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// SignsUnder notes that a transit key signs part of the response, under the given request or, if that is nil, without
// an approval rule. Confirm withholds the response if the request is no longer approved, or if the key has gained a rule.
func (c *Call) SignsUnder(k *keystate.Key, request *approval.Request) {
	c.signer, c.approval = k, request
}

func (c *Call) stillApproved(v *replica.View) error {
	switch {
	case c.approval != nil && !v.Approvals.Request(c.approval.Ref).Approved(max(c.Now(), v.Time)):
		return errs.Errorf(errs.ApprovalRequired, "the approval expired or was withdrawn during the request, so no signature was returned")
	case c.approval == nil && c.signer != nil && v.Approvals.Rule(c.signer.Mount, c.signer.Name) != nil:
		return errs.Errorf(errs.ApprovalRequired,
			"the key %s got an approval rule during the request, so no signature was returned", c.signer.Name)
	}
	return nil
}
