package api

import (
	"cmp"
	"strconv"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
)

func listAccessors(rq *request, _ *nothing) (any, error) {
	return namesOrDetails(rq, rq.s.kms.Auth.ListAccessors, auth.AccessorListing(rq.s.kms.Auth))
}

func listApplications(rq *request, _ *nothing) (any, error) {
	return namesOrDetails(rq, rq.s.kms.Auth.ListApplications, auth.ApplicationListing())
}

// namesOrDetails lists names or, with ?detail=true, one page of names and their descriptions.
func namesOrDetails(rq *request, names func(*kms.Call) ([]string, error), details kms.Listing) (any, error) {
	q := rq.query()
	detail, err := q.explicit("detail")
	if err == nil && !detail {
		all, err := names(rq.call)
		return &wire.Keys{Keys: all}, err
	}
	limit, bad := strconv.Atoi(cmp.Or(q.Get("limit"), strconv.Itoa(wire.MaxDetailPage)))
	if err == nil && (bad != nil || q.isMalformed() || limit < 1 || limit > wire.MaxDetailPage) {
		err = errs.Errorf(errs.BadRequest, "with ?detail=true, limit must be 1 to %d, and the query must be escaped as %%XX", wire.MaxDetailPage)
	}
	if err != nil {
		rq.s.kms.Core.Reject(rq.origin, rq.call, err)
		return nil, err
	}
	return rq.s.kms.Core.ListDetails(rq.call, details, q.Get("after"), limit)
}
