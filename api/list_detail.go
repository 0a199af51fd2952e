package api

import (
	"cmp"
	"net/url"
	"strconv"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
)

// PageQuery selects one page of a list.
type PageQuery struct {
	After Param `json:"after"`                // Return only the names that follow this one in string order.
	Limit Param `json:"limit" type:"integer"` // The maximum number of names. With detail, it is 1 to 1000, and 1000 by default.
}

// DetailQuery is the query of a list that can also describe its objects.
type DetailQuery struct {
	PageQuery
	Detail Param `json:"detail" type:"boolean"` // Also describe the objects that the caller may read, one page at a time.
}

// DeletedQuery is the query of a list whose objects can be recovered after their deletion.
type DeletedQuery struct {
	DetailQuery
	Deleted Param `json:"deleted" type:"boolean"` // List the deleted objects that await destruction instead.
}

// listDetailed is like [list], but with ?detail=true it describes each object as a Data.
func listDetailed[Data any](names func(*kms.Call) ([]string, error), details kms.Listing) handler {
	return handleQuery(func(rq *request, q *DetailQuery, _ *nothing) (any, error) {
		return namesOrDetails(rq, q, names, details)
	}).returning(responseOf[wire.Keys](), responseOf[wire.DetailedList[Data]]())
}

// namesOrDetails lists names or, with ?detail=true, one page of names and their descriptions.
func namesOrDetails(rq *request, q *DetailQuery, names func(*kms.Call) ([]string, error), details kms.Listing) (any, error) {
	detail, err := q.Detail.Explicit()
	if err != nil {
		return nil, err
	}
	if !detail {
		all, err := names(rq.call)
		return &wire.Keys{Keys: all}, err
	}
	limit, err := strconv.Atoi(cmp.Or(q.Limit.Text(), strconv.Itoa(wire.MaxDetailPage)))
	if err != nil || rq.query().isMalformed() || limit < 1 || limit > wire.MaxDetailPage {
		return nil, errs.Errorf(errs.BadRequest, "with ?detail=true, limit must be 1 to %d, and the query must be escaped as %%XX", wire.MaxDetailPage)
	}
	return rq.s.kms.Core.ListDetails(rq.call, details, q.After.Text(), limit)
}

// GraceQuery is the query of a deletion that can be undone for a while.
type GraceQuery struct {
	// How long the object can still be recovered, in seconds or as a duration such as 24h or 30d. The
	// default is the grace period of its mount or issuer.
	Grace Param `json:"grace"`
}

// Period returns the grace period, or nil if the request names none.
func (q *GraceQuery) Period() (*time.Duration, error) {
	rq := q.Grace.rq
	if err := rq.refuseInBody("grace", "undelete"); err != nil {
		return nil, err
	}
	values, err := url.ParseQuery(rq.r.URL.RawQuery)
	if err == nil && !values.Has("grace") {
		return nil, nil
	}
	d, bad := wire.ParseDuration(q.Grace.Text())
	// Reject a malformed or ambiguous query instead of guessing the grace period.
	if err != nil || bad != nil || len(values["grace"]) > 1 {
		return nil, q.Grace.Invalid("must be a single duration; write ?grace= once, with seconds or 24h or 30d")
	}
	return &d, nil
}
