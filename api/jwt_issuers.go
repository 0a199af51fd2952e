package api

import (
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/jwt"
)

// listIssuers lists active issuers or, with ?deleted=true, deleted issuers awaiting destruction.
func listIssuers(rq *request, q *DeletedQuery, _ *nothing) (any, error) {
	if !q.Deleted.Bool().Value {
		return namesOrDetails(rq, &q.DetailQuery, rq.s.kms.JWT.ListIssuers, jwt.IssuerListing())
	}
	return rq.s.kms.JWT.DeletedIssuers(rq.call)
}

func writeIssuer(rq *request, in *wire.IssuerRequest) (wire.IssuerData, error) {
	return rq.s.kms.JWT.WriteIssuer(rq.context(), rq.call, rq.vars["issuer"], *in)
}

func deleteIssuer(rq *request, q *GraceQuery, _ *nothing) (nothing, error) {
	grace, err := q.Period()
	if err != nil {
		return nothing{}, err
	}
	return nothing{}, rq.s.kms.JWT.DeleteIssuer(rq.context(), rq.call, rq.vars["issuer"], grace)
}
