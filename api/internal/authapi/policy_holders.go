package authapi

import (
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

type policyHoldersQuery struct {
	Policy rest.Param `json:"policy"` // Report only the policy with this name, which doesn't have to exist.
}

func policyHolders(rq *rest.Request, q *policyHoldersQuery, _ *rest.Nothing) (wire.PolicyHoldersData, error) {
	return rq.Server.KMS.Auth.PolicyHolders(rq.Context(), rq.Call, q.Policy.Text())
}

type writePolicyQuery struct {
	// Reject the write if the policy exists, or if a token, a role, or an application already names it.
	RequireUnused rest.Param `json:"require_unused" type:"boolean"`
}

func writeOrCreatePolicy(rq *rest.Request, q *writePolicyQuery, in *wire.PolicyRequest) (rest.Nothing, error) {
	requireUnused, err := q.RequireUnused.Explicit()
	if err != nil {
		return rest.Nothing{}, err
	}
	return writePolicy(rq, in, requireUnused)
}
