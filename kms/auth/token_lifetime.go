package auth

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Lifetimes of tokens, unless their auth method is tuned.
const (
	// DefaultTTL is the default lease time (default_lease_ttl): the lifetime of a token that
	// requests no TTL. It must not exceed MaxTTL.
	DefaultTTL = 32 * 24 * time.Hour

	// MaxTTL (max_lease_ttl) limits a token's lifetime including renewals. For a periodic token it
	// limits only the period. DefaultTTL and MaxTTL match Vault's defaults.
	MaxTTL = 32 * 24 * time.Hour
)

// grantTTL returns the remaining lifetime to grant a token of the given age, by Vault's rules. A
// result of zero or less means that no time is left. The warnings describe any capping.
//
// The requested TTL is capped so that the total lifetime exceeds none of the auth method's maximum, a
// role's limit (0 for none) and the explicit max TTL. A periodic token gets its period instead, and only the explicit max TTL limits its total
// lifetime.
//
// The result is not rounded to seconds. A fraction of a second could round to 0, which elsewhere
// means "never expires".
func grantTTL(m *mounts.Mount, limit, requested, period, explicit, age time.Duration) (ttl time.Duration, warnings []string) {
	longest := longestLife(m, limit, explicit)
	ttl, left := requested, longest-age
	if period > 0 {
		if period > longest {
			warnings = append(warnings, fmt.Sprintf("period of %s exceeded the effective max_ttl of %s; period value is capped accordingly", period, longest))
		}
		ttl = min(period, longest)
		left = ttl
		if explicit > 0 {
			left = explicit - age
		}
	}
	if ttl > left {
		warnings = append(warnings, fmt.Sprintf("TTL of %s exceeded the effective max_ttl of %s; TTL value is capped accordingly", ttl, max(0, left).Round(time.Second)))
		ttl = left
	}
	return ttl, warnings
}

// longestLife returns the lowest of the auth method's maximum TTL and the limits that aren't 0.
func longestLife(m *mounts.Mount, limits ...time.Duration) time.Duration {
	longest := LongestTTL(m)
	for _, limit := range limits {
		if limit > 0 {
			longest = min(longest, limit)
		}
	}
	return longest
}

// RenewToken resets a token's remaining lifetime to the given increment; 0 means the token's
// original TTL. The total lifetime is capped by MaxTTL and the explicit max TTL. A periodic token
// is always renewed for its period, and a console session for at most its idle limit. The caller needs
// the update capability.
func (s *Service) RenewToken(ctx context.Context, c *node.Call, ref TokenRef, increment time.Duration) (TokenInfo, error) {
	result, err := s.node.Write(ctx, c, node.Operation{Name: "auth/token/renew", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		t, err := s.resolve(c, ref)
		if err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"accessor": t.Accessor}
		if err := checkSessionRenewal(c, t); err != nil {
			return nil, err
		}
		return s.renewal(ctx, c, t, increment)
	})
	if err != nil {
		return TokenInfo{}, err
	}
	t, ok := result.(*authstate.Token)
	if !ok { // the result has no token only if this is a retried renewal and the token has since been removed
		return TokenInfo{}, errs.Errorf(errs.TokenNotFound, "token not found")
	}
	s.warnOfParent(c, t)
	return s.describe(c, t), nil
}

// checkSessionRenewal keeps a console session from renewing itself as a token while a policy denies sessions
// (invariant 2: nothing happens without a policy check).
func checkSessionRenewal(c *node.Call, t *authstate.Token) error {
	isOwnSession := t.IsSession() && t.ID() == c.Token.ID()
	if isOwnSession && !c.Caller.MayRenewSession() {
		return errs.Errorf(errs.PermissionDenied, "permission denied: a policy denies console sessions, so "+
			"this session can't be renewed")
	}
	return nil
}

// checkRenewable decides whether t may be renewed at all. A token whose role is gone must expire (invariant 11:
// anything that was revoked stays that way).
func checkRenewable(c *node.Call, t *authstate.Token, increment time.Duration) error {
	switch {
	case t.Batch() != nil:
		return errBatchRenewed
	case !t.Renewable && t.FromLogin():
		return errs.Errorf(errs.TokenNotRenewable, "the token can't be renewed because its role was deleted, "+
			"or its role or auth method was restricted after the login; log in again")
	case t.Role != "" && c.View.TokenRole(t.Role) == nil:
		return errs.Errorf(errs.TokenNotRenewable,
			"original token role %s could not be found, not renewing", stateerr.Quote(t.Role))
	case t.Expire == 0:
		return errs.Errorf(errs.TokenNotRenewable, "lease is not renewable: the token never expires")
	case !t.Renewable:
		return errs.Errorf(errs.TokenNotRenewable, "lease is not renewable: the token was created as "+
			"non-renewable, or its role was deleted; get a new token")
	case increment < 0:
		return errs.Errorf(errs.TokenNotRenewable, "lease is not renewable: increment must not be negative")
	case c.LastUse() && t.ID() == c.Token.ID():
		return errs.Errorf(errs.TokenNotRenewable, "lease is not renewable: this request was the token's last use")
	}
	return nil
}

func (s *Service) renewal(
	ctx context.Context, c *node.Call, t *authstate.Token, increment time.Duration,
) (state.Command, error) {
	if err := checkRenewable(c, t, increment); err != nil {
		return nil, err
	}

	limits, err := s.renewalLimitsOf(c, t)
	if err != nil {
		return nil, err
	}
	c.UsesMount(limits.mount)

	now := c.Now()
	ttl, warnings, err := limits.grant(t, limits.increment(c, t, increment), time.Duration(now-t.Created))
	if err != nil {
		return nil, err
	}

	// The method comes last, because it may ask another server.
	if method, ok := s.methods[limits.mount.Type].(Renewer); ok {
		if err := method.CheckRenewal(ctx, c, limits.mount, t); err != nil {
			return nil, err
		}
	}

	c.Warn(warnings...)
	return &authstate.RenewToken{Hash: t.Hash, Expire: now + int64(ttl), Role: limits.role, Basis: limits.basis}, nil
}

// renewalLimits holds the durations that govern a renewal, in seconds.
type renewalLimits struct {
	ttl, maxTTL, period int64
	mount               *mounts.Mount // auth method that issued the token
	role                string        // stored name of the role that supplied the limits, if the token came from a login
	basis               stored.Basis  // of that role
}

// increment returns the lifetime that a renewal asks for, and warns if the requested one doesn't apply.
func (l renewalLimits) increment(c *node.Call, t *authstate.Token, requested time.Duration) time.Duration {
	asked := field.WholeSeconds(requested)
	period := clock.Seconds(l.period)
	if period != 0 && asked != 0 && asked != period {
		c.Warnf("increment is ignored: a periodic token is renewed for its period, %s", period)
	}

	increment := cmp.Or(asked, clock.Seconds(l.ttl))
	if t.IsSession() && increment > sessionIdleTTL { // a longer renewal would lift the idle limit
		c.Warnf("increment is capped at %s, the idle timeout of a console session", sessionIdleTTL)
		return sessionIdleTTL
	}
	return increment
}

// grant decides how long t, which has the given age, lives after a renewal. The warnings describe any capping.
func (l renewalLimits) grant(t *authstate.Token, increment, age time.Duration) (time.Duration, []string, error) {
	maxTTL := clock.Seconds(l.maxTTL)
	ttl, warnings := grantTTL(l.mount, maxTTL, increment, clock.Seconds(l.period), clock.Seconds(t.ExplicitMax), age)
	if ttl <= 0 {
		return 0, nil, errs.Errorf(errs.TokenNotRenewable, "past the max TTL, cannot renew: the token is %s old, "+
			"which is more than its role or auth method allows now; get a new token", age.Round(time.Second))
	}
	return ttl, warnings, nil
}

// renewalLimitsOf returns the limits for renewing t. They are stored in the token, unless it came from a login.
func (s *Service) renewalLimitsOf(c *node.Call, t *authstate.Token) (renewalLimits, error) {
	if !t.FromLogin() {
		return renewalLimits{ttl: t.TTL, period: t.Period, mount: tokenMount(c)}, nil
	}

	var role *Role
	var basis stored.Basis
	m := t.LoginMount(c.View.Mounts())
	if m != nil && s.methods[m.Type] != nil {
		role, basis = s.methods[m.Type].Role(c, m, t.Meta[authstate.LoginRole])
	}
	return loginRenewalLimits(t, m, role, basis)
}

// loginRenewalLimits returns the current limits of a login's role, which is nil if it is gone. As in Vault, tightening
// or deleting a role therefore also affects clients that are already logged in (invariant 11: anything that was revoked
// stays that way). A renewal never changes a token's policies.
func loginRenewalLimits(t *authstate.Token, m *mounts.Mount, role *Role, basis stored.Basis) (renewalLimits, error) {
	sameRole := role != nil && role.Application == t.Application
	if !sameRole {
		return renewalLimits{}, errs.Errorf(errs.TokenNotRenewable, "the token cannot be renewed because its role no "+
			"longer exists; log in again with another role")
	}

	return renewalLimits{
		ttl:    cmp.Or(role.TTL, t.TTL),
		maxTTL: role.MaxTTL,
		period: role.Period,
		mount:  m,
		role:   role.Name,
		basis:  basis,
	}, nil
}
