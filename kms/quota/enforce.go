package quota

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// quotaSet holds a limiter for each quota. It is rebuilt only when a quota changes.
//
// Each list is sorted by quota name. To avoid deadlock, limiters must be locked in the order of the
// fields below, and then by name.
type quotaSet struct {
	source      []*limiter
	token       []*limiter
	application []*limiter

	items *quotaSet // the same limiters, but only those that count items; nil if none does
}

func (q *quotaSet) add(l *limiter) {
	switch l.quota.Per {
	case authstate.QuotaPerToken:
		q.token = append(q.token, l)
	case authstate.QuotaPerApplication:
		q.application = append(q.application, l)
	default:
		q.source = append(q.source, l)
	}
}

func (q *quotaSet) all() []*limiter { return slices.Concat(q.source, q.token, q.application) }

// quotasOf returns the limiters for the state in v, or nil if there are no quotas.
func quotasOf(v *replica.View) *quotaSet {
	set, _ := v.QuotaCache.(*quotaSet)
	return set
}

// carryQuotas carries the limiters over from one version of the replicated state to the next.
// Unchanged quotas keep their counters.
func carryQuotas(prev, next *replica.View) {
	switch {
	case prev == nil:
		next.QuotaCache = compileQuotas(next.State, nil)
	case prev.SameQuotas(&next.AuthTable):
		next.QuotaCache = prev.QuotaCache
	default:
		next.QuotaCache = compileQuotas(next.State, quotasOf(prev))
	}
}

// compileQuotas builds a limiter for each quota in the state, or returns nil if there are none.
// Unchanged quotas keep their old limiters, so that writing one quota does not reset the others.
func compileQuotas(st *state.State, old *quotaSet) *quotaSet {
	known := map[string]*limiter{}
	if old != nil {
		for _, l := range old.all() {
			known[l.quota.Name] = l
		}
	}
	var set quotaSet
	st.Quotas(func(q *authstate.Quota) {
		l := known[q.Name]
		if l == nil || l.quota != *q {
			l = newLimiter(*q, maxBuckets)
		}
		set.add(l)
		if q.Items {
			set.items = cmp.Or(set.items, &quotaSet{})
			set.items.add(l)
		}
	})
	if set.source == nil && set.token == nil && set.application == nil {
		return nil
	}
	return &set
}

// LimitSource counts a request against the per-source quotas, before any other processing. The
// address comes from the connection, never from a header. A sealed node has no quotas. Error:
// *errs.Limited.
func (s *Service) LimitSource(o node.Origin) error {
	v := s.replica.View()
	if v == nil || quotasOf(v) == nil || len(quotasOf(v).source) == 0 {
		return nil
	}
	if neverLimited(o.Path) || isQuotaAdminPath(o.Path) {
		return nil
	}
	return admit(o.Path, s.elapsed(), quotasOf(v).sourceScope(&o))
}

// LimitToken counts an authenticated request against the per-token and per-application quotas.
// Error: *errs.Limited.
func (s *Service) LimitToken(c *node.Call, caller policy.Caller) error {
	quotas := quotasOf(c.View)
	if quotas == nil || len(quotas.token) == 0 && (len(quotas.application) == 0 || caller.Application == "") {
		return nil
	}
	if neverLimited(c.Path) || isQuotaAdminPath(c.Path) && caller.Allow(c.Path, policy.Sudo) {
		return nil
	}
	if caller.Public { // it has no credential, so a per-token limit would be shared by all users
		return s.LimitLogin(c, caller.Application)
	}
	return admit(c.Path, s.elapsed(), quotas.tokenScope(c, caller.Accessor), quotas.applicationScope(caller.Application))
}

// LimitLogin counts a login with valid credentials against the per-application quotas. Error:
// *errs.Limited.
func (s *Service) LimitLogin(c *node.Call, application string) error {
	quotas := quotasOf(c.View)
	if quotas == nil || len(quotas.application) == 0 || application == "" {
		return nil
	}
	return admit(c.Path, s.elapsed(), quotas.applicationScope(application))
}

func (q *quotaSet) sourceScope(o *node.Origin) scope {
	return scope{q.source, o.Source(), "from this address"}
}

func (q *quotaSet) tokenScope(c *node.Call, accessor string) scope {
	if c.Token != nil && c.Token.IsSession() { // or any token could multiply its limit by opening sessions
		accessor = c.Token.Meta[authstate.SessionParent]
	}
	return scope{q.token, accessor, "with this token"}
}

// applicationScope returns the scope for an application, or an empty scope if name is empty.
func (q *quotaSet) applicationScope(name string) scope {
	if name == "" {
		return scope{}
	}
	return scope{q.application, name, "of this application"}
}

// elapsed returns the nanoseconds since the service started, which the limiters use as their clock.
// Setting the system clock does not affect the result.
func (s *Service) elapsed() int64 { return int64(time.Since(s.started)) }

// neverLimited reports whether path is exempt from all quotas. Operators must always be able to
// monitor, initialize, unseal and seal a node.
func neverLimited(path string) bool {
	switch path {
	case "sys/health", "sys/seal-status", "sys/leader", "sys/init", "sys/unseal", "sys/verify-share", "sys/seal":
		return true
	}
	return false
}

// isQuotaAdminPath reports whether path manages quotas. Operators need these paths to find and
// remove a quota that locks everyone out.
func isQuotaAdminPath(path string) bool { return strings.HasPrefix(path, "sys/quotas/") }

// scope holds the limiters of one kind (per source, token or application), and the key that
// identifies the caller to them.
type scope struct {
	limiters []*limiter
	key      string
	label    string // describes the caller in the error message
}

// admit counts a request against every quota that covers path. A request that any quota refuses
// counts against none of them. All matching limiters are locked together to make the check and the
// update atomic.
func admit(path string, now int64, scopes ...scope) error {
	return admitMany(path, now, 1, 0, scopes...)
}

// admitMany is admit for n requests at once, of which paid are counted already. n must not exceed the
// burst of a quota that covers path. A refusal gives the time until all n fit, because a retry is
// counted from the start.
func admitMany(path string, now, n, paid int64, scopes ...scope) error {
	type hold struct {
		l *limiter
		b *bucket
	}
	var (
		buf       [8]hold // avoids an allocation in the common case
		holds     = buf[:0]
		strictest *limiter // of the limiters that refuse the request, the one with the longest wait
		label     string
		wait      int64
	)
	for _, c := range scopes {
		for _, l := range c.limiters {
			if !l.path.covers(path) {
				continue
			}
			l.mu.Lock()
			b := l.bucket(c.key, now)
			holds = append(holds, hold{l, b})
			if l.wait(b, now, n-paid) == 0 {
				continue
			}
			l.startBlock(b, now)
			if w := l.wait(b, now, n); w > wait {
				strictest, label, wait = l, c.label, w
			}
		}
	}
	for _, h := range holds {
		if strictest == nil {
			h.l.consume(h.b, now, n-paid)
		}
		h.l.mu.Unlock()
	}
	if strictest == nil {
		return nil
	}
	strictest.refused.Add(1)
	e := &errs.Limited{After: time.Duration(wait)}
	e.Text = fmt.Sprintf("too many requests %s: the rate limit %s allows another request in %d s", label, strictest.quota.Name, e.Seconds())
	return e
}
