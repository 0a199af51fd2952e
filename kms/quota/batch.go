package quota

import (
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// scopes returns the quotas for an authenticated call, in the order in which they are locked.
func (q *quotaSet) scopes(c *node.Call) []scope {
	return []scope{q.sourceScope(&c.Origin), q.tokenScope(c, c.Caller.Accessor), q.applicationScope(c.Caller.Application)}
}

func (c scope) covers(path string) bool {
	return slices.ContainsFunc(c.limiters, func(l *limiter) bool { return l.path.covers(path) })
}

// CoversSource reports whether a per-source quota covers a request's path. It counts nothing.
func (s *Service) CoversSource(o node.Origin) bool {
	v := s.replica.View()
	return v != nil && quotasOf(v) != nil && quotasOf(v).sourceScope(&o).covers(o.Path)
}

// Covers reports whether any quota covers an authenticated call. It counts nothing.
func (s *Service) Covers(c *node.Call) bool {
	quotas := quotasOf(c.View)
	return quotas != nil && slices.ContainsFunc(quotas.scopes(c), func(in scope) bool { return in.covers(c.Path) })
}

// LimitItems counts the items of an authenticated batch against the quotas that count items. The request
// itself has paid for the first one. count returns their number, and is called only if there are such
// quotas.
//
// Errors: *errs.Limited, and errs.BadRequest for a batch that even a full bucket could not take.
func (s *Service) LimitItems(c *node.Call, count func() int) error {
	quotas := quotasOf(c.View)
	if quotas == nil || quotas.items == nil {
		return nil
	}
	n := int64(count())
	if n < 2 {
		return nil
	}
	scopes := quotas.items.scopes(c)
	for _, in := range scopes {
		for _, l := range in.limiters {
			if burst := l.capacity / l.cost; n > burst && l.path.covers(c.Path) {
				l.refused.Add(1)
				return errs.Errorf(errs.BadRequest, "the batch has %d items, but the rate limit %s allows at most "+
					"%d in one request; send smaller batches", n, l.quota.Name, burst)
			}
		}
	}
	return admitMany(c.Path, s.elapsed(), n, 1, scopes...)
}
