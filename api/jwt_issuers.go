package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/jwt"
)

// listIssuers lists active issuers or, with ?deleted=true, deleted issuers awaiting destruction.
func listIssuers(rq *request, _ *nothing) (any, error) {
	if !rq.query().boolean("deleted").Value {
		return namesOrDetails(rq, rq.s.kms.JWT.ListIssuers, jwt.IssuerListing())
	}
	return rq.s.kms.JWT.DeletedIssuers(rq.call)
}

func writeIssuer(rq *request, in *wire.IssuerRequest) (wire.IssuerData, error) {
	ctx, cancel := rq.context()
	defer cancel()
	return rq.s.kms.JWT.WriteIssuer(ctx, rq.call, rq.vars["issuer"], *in)
}

func deleteIssuer(rq *request, _ *nothing) (nothing, error) {
	ctx, cancel := rq.context()
	defer cancel()
	grace, err := rq.grace()
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return nothing{}, err
	}
	return nothing{}, rq.s.kms.JWT.DeleteIssuer(ctx, rq.call, rq.vars["issuer"], grace)
}
