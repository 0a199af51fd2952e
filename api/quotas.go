package api

import (
	"reflect"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

var errCoalesced = errs.Errorf(errs.BadRequest, "a rate limit or the token's num_uses counts these calls, so they cannot share a batch; nothing was counted: send each by itself")

// limitSource applies the rate limits for the source address. It runs before authentication, so
// that a request over the limit costs only a map lookup.
func (s *Server) limitSource(rq *request) error {
	o := rq.origin
	if o.Path == "/metrics" {
		o.Path = "sys/metrics"
	}
	if o.Path == "sys/metrics" && s.cfg.PublicMetrics {
		return nil
	}
	if rq.r.Header.Get(wire.HeaderCoalesce) == wire.CoalesceBatch && s.kms.Quota.CoversSource(o) {
		return errCoalesced
	}
	return s.kms.Quota.LimitSource(o)
}

// authenticateCoalescing is authenticateToken that also answers wire.HeaderCoalesce.
func (rq *request) authenticateCoalescing() error {
	asked := rq.r.Header.Get(wire.HeaderCoalesce)
	if asked == wire.CoalesceBatch {
		rq.call.RateChecked = true // either no limit covers the batch, or it is refused without being counted
	}
	if err := rq.authenticateToken(); err != nil || asked == "" {
		return err
	}
	switch counted := rq.call.Token.Uses != 0 || rq.call.UseConsumed || rq.s.kms.Quota.Covers(rq.call); {
	case !counted:
		rq.w.Header().Set(wire.HeaderCoalesce, wire.CoalesceAllowed)
	case asked == wire.CoalesceBatch:
		rq.call.Uncounted = true
		return errCoalesced
	}
	return nil
}

// limitItems applies the rate limits that count the items of a batch. in points to the request decoded
// from b.
func (rq *request) limitItems(b *body, in any) error {
	if b.counted || rq.anonymous() {
		return nil
	}
	b.counted = true
	return rq.s.kms.Quota.LimitItems(rq.call, func() int {
		// Reflection covers every route that takes a batch, and runs only if such a limit exists.
		if request := reflect.ValueOf(in).Elem(); request.Kind() == reflect.Struct {
			if batch := request.FieldByName("BatchInput"); batch.Kind() == reflect.Slice {
				return batch.Len()
			}
		}
		return 0
	})
}
