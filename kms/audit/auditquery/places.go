package auditquery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/node"
)

// place is a request in progress.
type place struct {
	accessor, displayName string // of the token, or of the one that opened the console session
	family                string
	follows               bool
}

func placeOf(c *node.Call, follows bool) place {
	t := c.Token
	if t.IsSession() {
		t = cmp.Or(c.View.Token(t.Parent), t)
	}
	return place{t.Accessor, t.DisplayName, access.Family(c.View, t), follows}
}

// enter counts a request against the limits until leave is called. Errors: errs.RateLimited, errs.Busy.
func (s *Service) enter(p place) (leave func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	same, related := 0, 0
	for _, other := range s.running {
		if other == p {
			same++
		}
		if other.family == p.family {
			related++
		}
	}
	limited := func(format string, args ...any) error {
		return &errs.Limited{After: time.Second, Text: fmt.Sprintf(format, args...)}
	}
	switch {
	case !p.follows && same >= maxPerCaller:
		return nil, limited("this token is already running %d audit searches, which is the limit; wait for one to finish", same)
	case same >= maxPerCaller:
		return nil, limited("this token already follows the audit log in %d requests, which is the limit; stop one of them", same)
	case related >= maxPerFamily:
		return nil, limited("the tokens of %s are already running %d audit searches, which is their shared limit; stop one of them", p.family, related)
	case len(s.running) >= maxRequests:
		var holders []string
		for _, h := range s.searchers() {
			holders = append(holders, fmt.Sprintf("%d by %s (%s)", h.Places, h.Accessor, h.Family))
		}
		return nil, errs.Errorf(errs.Busy, "this node is already running its limit of %d audit searches; try again, use another node, "+
			"or revoke one of these accessors: %s", maxRequests, strings.Join(holders, ", "))
	}
	s.running = append(s.running, p)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		i := slices.Index(s.running, p)
		s.running = slices.Delete(s.running, i, i+1)
	}, nil
}

// searchers lists the tokens that hold places, most places first. The caller holds s.mu.
func (s *Service) searchers() (all []wire.AuditSearcher) {
	for _, p := range s.running {
		i := slices.IndexFunc(all, func(h wire.AuditSearcher) bool { return h.Accessor == p.accessor })
		if i < 0 {
			i, all = len(all), append(all, wire.AuditSearcher{Accessor: p.accessor, DisplayName: p.displayName, Family: p.family})
		}
		all[i].Places++
	}
	slices.SortStableFunc(all, func(a, b wire.AuditSearcher) int { return cmp.Compare(b.Places, a.Places) })
	return all
}
