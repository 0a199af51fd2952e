package quota

import (
	"slices"

	"github.com/signet-kms/signet/kms/internal/node"
)

// LimitAs counts an authenticated request that uses the caller's permission on another path against
// the quotas of that path. Those that cover the request's own path have counted it already.
// Error: *errs.Limited.
func (s *Service) LimitAs(c *node.Call, path string) error {
	quotas := quotasOf(c.View)
	if quotas == nil {
		return nil
	}
	scopes := quotas.scopes(c)
	for i := range scopes {
		scopes[i].limiters = slices.DeleteFunc(slices.Clone(scopes[i].limiters), func(l *limiter) bool { return l.path.covers(c.Path) })
	}
	return admit(path, s.elapsed(), scopes...)
}

// LimitUser counts the request of a caller whose only credential is a user's token of an application. Where a quota per
// application applies, the user stands for the token in the quotas per token, which gives each user a
// share. Error: *errs.Limited.
func (s *Service) LimitUser(c *node.Call, application, user string) error {
	quotas := quotasOf(c.View)
	if quotas == nil {
		return nil
	}
	shared := quotas.applicationScope(application)
	if !shared.covers(c.Path) {
		return nil
	}
	return admit(c.Path, s.elapsed(), scope{quotas.token, "user:" + user, "of this user"}, shared)
}
