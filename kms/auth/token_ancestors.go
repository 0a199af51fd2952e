package auth

import (
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// This file tells callers when a token expires with an ancestor. It only describes: the request path enforces that.
// An ancestor can't run out of uses, because a token with a use limit has no children.

// never stands for the expiry of a token that doesn't expire.
const never = math.MaxInt64

// parentSlack is how much longer than its parent a token may be asked to live without a warning. A
// client that gives both the same lifetime means them to end together.
const parentSlack = time.Minute

// ancestors yields t's parent, that token's parent, and so on. maxGenerations limits their number.
func ancestors(c *node.Call, t *authstate.Token) iter.Seq[*authstate.Token] {
	return func(yield func(*authstate.Token) bool) {
		for parent := c.View.Token(t.Parent); parent != nil; parent = c.View.Token(parent.Parent) {
			if !yield(parent) {
				return
			}
		}
	}
}

func expiryOf(t *authstate.Token) int64 {
	if t.Expire == 0 {
		return never
	}
	return t.Expire
}

// chainEnd is the time at which the first of a token's ancestors expires, in Unix nanoseconds.
type chainEnd struct {
	current int64 // if none of them is renewed
	latest  int64 // if all of them are renewed as far as possible
}

func (s *Service) ancestorsEnd(c *node.Call, t *authstate.Token) chainEnd {
	end := chainEnd{current: never, latest: never}
	for ancestor := range ancestors(c, t) {
		end.current = min(end.current, expiryOf(ancestor))
		end.latest = min(end.latest, s.latestExpiry(c, ancestor))
	}
	return end
}

// latestExpiry returns the time beyond which no renewal can extend t, under the current limits of its role and its
// auth method.
func (s *Service) latestExpiry(c *node.Call, t *authstate.Token) int64 {
	if !t.Renewable || t.Expire == 0 {
		return expiryOf(t)
	}
	limits, err := s.renewalLimitsOf(c, t)
	if err != nil {
		return t.Expire
	}

	life := clock.Seconds(t.ExplicitMax)
	if limits.period == 0 {
		life = longestLife(limits.mount, clock.Seconds(limits.maxTTL), life)
	}
	if life == 0 {
		return never
	}
	return max(t.Expire, t.Created+int64(life))
}

// limits describes the effect of e on t.
func (e chainEnd) limits(t *authstate.Token, now int64) wire.ParentLimits {
	var limits wire.ParentLimits
	if e.current < expiryOf(t) {
		limits.EffectiveExpireTime = new(time.Unix(0, e.current).UTC())
		limits.EffectiveTTL = max(1, clock.CeilSeconds(max(0, e.current-now))) // 0 would mean that there is no limit
	}
	if e.latest != never {
		limits.ParentMaxExpireTime = new(time.Unix(0, e.latest).UTC())
	}
	return limits
}

// warnOfParent warns if a token that was just created or renewed will expire with an ancestor. A periodic token is
// meant to last indefinitely, so its creation gets the warning even if the ancestor outlasts the first period.
func (s *Service) warnOfParent(c *node.Call, t *authstate.Token) {
	end := s.ancestorsEnd(c, t)
	if end.current == never || t.IsSession() {
		return
	}

	cutShort := time.Duration(expiryOf(t)-end.current) > parentSlack
	newPeriodic := t.Period != 0 && t.Renewable && t.Renewed == 0
	if !cutShort && !newPeriodic {
		return
	}

	orphan := "create an orphan token (--orphan)"
	if t.Role != "" {
		orphan = "set orphan in its token role and create another token"
	}
	c.Warnf("the token expires with its parent, %s; if you need it for longer, %s, or let the service log in itself",
		end.describe(c.Now()), orphan)
}

// describe says when the ancestors expire, and whether renewing them helps.
func (e chainEnd) describe(now int64) string {
	left := time.Duration(e.current - now).Round(time.Second)
	switch {
	case e.latest == never:
		return fmt.Sprintf("in %s unless the parent is renewed", left)
	case time.Duration(e.latest-e.current) <= parentSlack:
		return fmt.Sprintf("in %s, and no renewal can extend that", left)
	}

	longest := time.Duration(e.latest - now).Round(time.Second)
	return fmt.Sprintf("in %s, or in at most %s if the parent is renewed", left, longest)
}
