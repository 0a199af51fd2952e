package sysapi

import "github.com/signet-kms/signet/api/internal/rest"

// disableAuthQuery is the query of a request to disable an auth method.
type disableAuthQuery struct {
	rest.GraceQuery
	// Disable the auth method even if a key's approvers log in with it. Nobody can then approve until you recover the
	// key's approval rule with the unseal key shares.
	Force rest.Param `json:"force" type:"boolean"`
}

func disableAuth(rq *rest.Request, q *disableAuthQuery, _ *rest.Nothing) (rest.Nothing, error) {
	grace, err := q.Period()
	if err != nil {
		return rest.Nothing{}, err
	}

	disable := rq.Server.KMS.Mounts.Disable
	if q.Force.Bool().Value {
		disable = rq.Server.KMS.Mounts.ForceDisable
	}
	return rest.Nothing{}, disable(rq.Context(), rq.Call, mountRef(rq), grace)
}
