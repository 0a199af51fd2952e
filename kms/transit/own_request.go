package transit

import (
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/approval"
)

// FindOwnRequest returns a request for approval, in any state, if the caller made it or has sudo on the call's path.
// Errors: errs.KeyNotFound, errs.NotFound, errs.ApprovalNotAllowed.
func FindOwnRequest(c *node.Call, ref KeyRef, id string) (*approval.Request, error) {
	request, err := findRequest(c, ref, id)
	if err != nil {
		return nil, err
	}

	caller, err := access.LoginIdentity(c.View, c.Token)
	isRequester := err == nil && caller.Equal(&request.Requester)
	if !isRequester && !c.Caller.Allow(c.Path, policy.Read|policy.Sudo) {
		return nil, errs.Errorf(errs.ApprovalNotAllowed,
			"your login didn't make this request; use the requester's login, or a token with sudo on this path")
	}
	return request, nil
}
