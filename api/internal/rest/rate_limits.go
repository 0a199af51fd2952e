package rest

import (
	"cmp"
	"reflect"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

var errCoalesced = errs.Errorf(errs.BadRequest, "these calls cannot share a batch, because a rate limit or the "+
	"token's num_uses applies to each of them; nothing was counted, so send them as separate requests")

// limitSource applies the rate limits for the source address. It runs before authentication, so
// that a request over the limit costs only a map lookup.
func (s *Server) limitSource(rq *Request) error {
	o := rq.Origin
	if rule := rq.pathRule; rule != nil {
		if rule.Unlimited != nil && rule.Unlimited(&s.Config) {
			return nil
		}
		o.Path = cmp.Or(rule.RateLimitPath, o.Path)
	}

	if rq.HTTP.Header.Get(wire.HeaderCoalesce) == wire.CoalesceBatch && s.KMS.Quota.CoversSource(o) {
		return errCoalesced
	}
	return s.KMS.Quota.LimitSource(o)
}

// identifyAndOfferCoalescing identifies the caller by its token, and tells an SDK that asks whether it may merge its
// calls into batches. A merged batch counts as one request, so it is rejected if any limit counts the calls.
func (rq *Request) identifyAndOfferCoalescing() error {
	asked := rq.HTTP.Header.Get(wire.HeaderCoalesce)
	if asked == wire.CoalesceBatch {
		rq.Call.RateChecked = true // either no limit covers the batch, or it is rejected without being counted
	}
	if err := rq.IdentifyByToken(); err != nil {
		return err
	}
	if asked == "" {
		return nil
	}

	limitedUses := rq.Call.Token.Uses != 0 || rq.Call.UseConsumed
	callsAreCounted := limitedUses || rq.Server.KMS.Quota.Covers(rq.Call)
	if !callsAreCounted {
		rq.W.Header().Set(wire.HeaderCoalesce, wire.CoalesceAllowed)
		return nil
	}
	if asked == wire.CoalesceBatch {
		rq.Call.Uncounted = true
		return errCoalesced
	}
	return nil
}

// limitItems applies the rate limits that count the items of a batch. in points to the request decoded
// from b.
func (rq *Request) limitItems(b *body, in any) error {
	if b.counted || rq.anonymous() {
		return nil
	}
	b.counted = true
	return rq.Server.KMS.Quota.LimitItems(rq.Call, func() int { return batchSize(in) })
}

// batchSize returns the number of items in the decoded request that in points to. It uses reflection to cover every
// route that takes a batch, so call it only if a limit needs the result.
func batchSize(in any) int {
	if request := reflect.ValueOf(in).Elem(); request.Kind() == reflect.Struct {
		if batch := request.FieldByName("BatchInput"); batch.Kind() == reflect.Slice {
			return batch.Len()
		}
	}
	return 0
}
