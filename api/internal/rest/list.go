package rest

import (
	"cmp"
	"slices"
	"strconv"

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

// ListDetailed is like [List], but with ?detail=true it describes each object as a Data. It calls details for each
// request, because a Listing may cache what it reads for one page.
func ListDetailed[Data any](names func(*kms.Call) ([]string, error), details func() kms.Listing) Handler {
	return HandleQuery(func(rq *Request, q *DetailQuery, _ *Nothing) (any, error) {
		return NamesOrDetails(rq, q, names, details())
	}).Returning(ResponseOf[wire.Keys](), ResponseOf[wire.DetailedList[Data]]())
}

// NamesOrDetails lists names or, with ?detail=true, one page of names and their descriptions.
func NamesOrDetails(rq *Request, q *DetailQuery, names func(*kms.Call) ([]string, error), details kms.Listing) (any, error) {
	detail, err := q.Detail.Explicit()
	if err != nil {
		return nil, err
	}
	if !detail {
		all, err := names(rq.Call)
		return &wire.Keys{Keys: all}, err
	}
	limit, err := strconv.Atoi(cmp.Or(q.Limit.Text(), strconv.Itoa(wire.MaxDetailPage)))
	if err != nil || rq.query().isMalformed() || limit < 1 || limit > wire.MaxDetailPage {
		return nil, errs.Errorf(errs.BadRequest, "with ?detail=true, limit must be 1 to %d, and the query must be escaped as %%XX", wire.MaxDetailPage)
	}
	return rq.Server.KMS.Core.ListDetails(rq.Call, details, q.After.Text(), limit)
}

// page applies ?after= and ?limit= to list, as OpenBao does. Pages are in string order. An empty
// page is a 404, like an empty list.
func (rq *Request) page(list *wire.Keys) error {
	if rq.HTTP.URL.RawQuery == "" {
		return nil
	}
	q := QueryOf[PageQuery](rq)
	after := q.After.Text()
	limit := 0
	if text := q.Limit.Text(); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil {
			// The listing was audited as a success, so record that it was not sent.
			rq.Server.KMS.Core.Withhold(rq.Call, errLimit)
			return errLimit
		}
		limit = n
	}
	if after == "" && limit <= 0 {
		return nil
	}

	keys := slices.Sorted(slices.Values(list.Keys))
	from, found := slices.BinarySearch(keys, after)
	if found {
		from++
	}
	keys = keys[from:]
	if limit > 0 {
		keys = keys[:min(limit, len(keys))]
	}

	list.Keys = keys
	if len(keys) == 0 {
		return errs.NotFound
	}
	return nil
}
