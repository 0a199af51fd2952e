package auth

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// TokenRequest asks for a new token.
type TokenRequest struct {
	Policies        []string // nil: those of the role, or of the caller
	Meta            map[string]string
	DisplayName     string
	TTL             time.Duration // 0: that of the role, or the default
	Period          time.Duration // 0: not periodic. Needs sudo, or a role with a period
	ExplicitMax     time.Duration // from creation; 0: none
	Uses            int64         // 0: no limit
	NotRenewable    bool
	NoDefaultPolicy bool
	Orphan          bool   // needs sudo, or the path auth/token/create-orphan; a role decides it alone
	OrphanPath      bool   // asked through auth/token/create-orphan
	Role            string // asked through auth/token/create/<role>; "" none
}

// maxUses is more than anybody counts: past it a number is a mistake.
const maxUses = 1 << 31

// CreateToken makes a token. It needs update on the request's path; a period or
// an orphan that neither a role gives nor auth/token/create-orphan needs sudo
// there too: errs.BadRequest without. A caller without sudo gives away only policies it has itself, or
// that the role allows. A caller whose uses are counted makes no tokens: they
// would not be counted.
func (s *Service) CreateToken(ctx context.Context, c *node.Call, req TokenRequest) (credential.Token, TokenInfo, error) {
	var role *stored.TokenRole
	if req.Role != "" {
		if err := s.node.Fence(ctx, c); err != nil {
			s.node.Reject(c.Origin, c, err)
			return credential.Token{}, TokenInfo{}, err
		}
		role = c.View.TokenRole(req.Role)
	}
	token := credential.NewToken(c.View.Cluster.TokenKey)
	var record stored.Token
	_, err := s.node.Write(ctx, c, node.Operation{Name: "auth/token/create", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		if c.UseConsumed {
			return nil, errs.Errorf(errs.BadRequest, "restricted use token cannot generate child tokens")
		}
		if req.Role != "" && role == nil {
			return nil, errs.Errorf(errs.BadRequest, "unknown role %s", stateerr.Quote(req.Role))
		}
		policies, err := grantable(c, &req, role)
		if err != nil {
			return nil, err
		}
		if err := req.privileged(c, role); err != nil {
			return nil, err
		}
		c.Warnings = append(c.Warnings, req.through(role)...)
		if record, err = newTokenRecord(c, &req, role, policies, token); err != nil {
			return nil, err
		}
		warnOfPolicies(c, &c.Warnings, policies)
		a.Record.Fields = map[string]string{"new_accessor": record.Accessor, "new_policies": strings.Join(policies, ", ")}
		cmd := &state.CreateToken{Token: record}
		if role != nil {
			a.Record.Fields["role"], cmd.Basis = role.Name, state.BasedOn(role)
		}
		return cmd, nil
	})
	if err == nil {
		err = s.node.ConfirmSecret(c, "token")
	}
	if err != nil {
		return credential.Token{}, TokenInfo{}, err
	}
	return token, infoOf(&record, c.Now()), nil
}

// privileged refuses what only a caller with sudo on the path may ask for. It is a bad
// request and no missing permission, as in Vault: without it the same caller makes a token.
func (r *TokenRequest) privileged(c *node.Call, role *stored.TokenRole) error {
	switch {
	case maySudo(c):
	case r.Orphan && !r.OrphanPath && role == nil:
		return errs.Errorf(errs.BadRequest, "root or sudo privileges required to create orphan token")
	case r.Period != 0 && (role == nil || role.Period == 0):
		return errs.Errorf(errs.BadRequest, "root or sudo privileges required to create periodic token")
	}
	return nil
}

// through applies what a role says: whether the token is an orphan, and of two limits the
// lesser.
func (r *TokenRequest) through(role *stored.TokenRole) (warnings []string) {
	if role == nil {
		return nil
	}
	r.NotRenewable = r.NotRenewable || role.NotRenewable
	if r.Orphan && !role.Orphan {
		warnings = append(warnings, "no_parent is ignored: the role decides whether its tokens are orphans, and this one has a parent")
	}
	r.Orphan = role.Orphan
	if r.TTL == 0 {
		r.TTL = clock.Seconds(role.TTL)
	}
	if role.Uses != 0 && (r.Uses == 0 || role.Uses < r.Uses) {
		r.Uses = role.Uses
	}
	lesser := func(asked *time.Duration, limit int64, what string) {
		switch l := clock.Seconds(limit); {
		case l == 0:
		case *asked == 0:
			*asked = l
		default:
			*asked = min(*asked, l)
			warnings = append(warnings, fmt.Sprintf("%s specified both during creation call and in role; using the lesser value of %d seconds", what, int64(*asked/time.Second)))
		}
	}
	lesser(&r.ExplicitMax, role.ExplicitMax, "Explicit max TTL")
	lesser(&r.Period, role.Period, "Period")
	return warnings
}

const (
	maxMeta        = 64       // entries
	maxMetaBytes   = 16 << 10 // of all names and values
	maxDisplayName = 256
	maxPolicies    = 128
)

// check refuses what no token can have.
func (r *TokenRequest) check(policies []string) error {
	size, secret := 0, gate.LooksSecret(r.DisplayName)
	for k, v := range r.Meta {
		size += len(k) + len(v)
		secret = secret || gate.LooksSecret(k) || gate.LooksSecret(v)
	}
	switch {
	case secret:
		return fmt.Errorf("%w: display_name or meta looks like a token or a share, and both are stored and shown in clear", errs.BadRequest)
	case len(r.Meta) > maxMeta || size > maxMetaBytes || len(r.DisplayName) > maxDisplayName || len(policies) > maxPolicies:
		return fmt.Errorf("%w: at most %d meta entries of %d bytes together, a display name of %d and %d policies", errs.BadRequest, maxMeta, maxMetaBytes, maxDisplayName, maxPolicies)
	case r.TTL < 0 || r.Period < 0 || r.ExplicitMax < 0:
		return fmt.Errorf("%w: ttl, period and explicit_max_ttl must not be negative, not %s, %s and %s", errs.BadRequest, r.TTL, r.Period, r.ExplicitMax)
	case r.ExplicitMax > maxExplicit:
		return fmt.Errorf("%w: explicit_max_ttl is at most 876000h, not %s; without one a token has no explicit end", errs.BadRequest, r.ExplicitMax)
	case r.Uses < 0:
		return errs.Errorf(errs.BadRequest, "number of uses cannot be negative")
	case r.Uses > maxUses:
		return fmt.Errorf("%w: num_uses is at most %d, not %d; 0 is no limit", errs.BadRequest, maxUses, r.Uses)
	}
	return nil
}

func newTokenRecord(c *node.Call, req *TokenRequest, role *stored.TokenRole, policies []string, token credential.Token) (stored.Token, error) {
	if err := req.check(policies); err != nil {
		return stored.Token{}, err
	}
	ttl, period, explicit, err := lifetime(c, req, slices.Contains(policies, policy.RootName))
	if err != nil {
		return stored.Token{}, err
	}
	now := c.Now()
	t := stored.Token{
		Hash: token.Hash(), Accessor: stored.AccessorFor(token.Hash(), random.Text(8)), Policies: policies, Meta: req.Meta, Path: "auth/token/create",
		DisplayName: displayName(req.DisplayName), Created: now, TTL: int64(ttl / time.Second), Renewable: !req.NotRenewable && ttl != 0,
		Period: int64(period / time.Second), ExplicitMax: int64(explicit / time.Second), Uses: req.Uses,
		// Where the caller may not be, a token that it makes may not be either.
		// A role decides for itself: it is what its writer wants it to be.
		BoundCIDRs: c.Token.BoundCIDRs,
		// What an application makes is the application's, orphans included: a block
		// must reach all of it.
		Application: c.Caller.Application,
	}
	switch {
	case role != nil:
		t.Path += "/" + role.Name
		if role.PathSuffix != "" {
			t.Path += "/" + role.PathSuffix
		}
		t.Role, t.BoundCIDRs = role.Name, role.BoundCIDRs
	case req.OrphanPath:
		t.Path = "auth/token/create-orphan"
	}
	if ttl != 0 {
		t.Expire = now + int64(ttl)
	}
	if !req.Orphan {
		t.Parent = c.Token.Hash
		if generation(c) >= maxGenerations {
			return stored.Token{}, errs.Errorf(errs.BadRequest, "the caller's token is the child of %d others, one below the other, and each request looks at all of them: make an orphan, or use a token further up", maxGenerations-1)
		}
	}
	return t, nil
}

// lifetime is what a new token gets, 0 for a root token that never expires, and
// the period and explicit end as they are kept.
func lifetime(c *node.Call, req *TokenRequest, root bool) (ttl, period, explicit time.Duration, err error) {
	ttl, period, explicit = wholeSeconds(req.TTL), min(wholeSeconds(req.Period), MaxTTL), wholeSeconds(req.ExplicitMax)
	switch {
	case ttl != 0 || period != 0:
	case !root:
		ttl = DefaultTTL
		if explicit > 0 { // what nobody asked for is no reason for a warning
			ttl = min(ttl, explicit)
		}
	case explicit != 0:
		ttl = explicit
	case c.Token.Expire != 0:
		// Vault's rule: a root token that expires cannot make one that does not.
		return 0, 0, 0, errs.Errorf(errs.BadRequest, "expiring root tokens cannot create non-expiring root tokens")
	default:
		return 0, 0, 0, nil
	}
	ttl, warnings := granted(ttl, wholeSeconds(req.Period), explicit, 0)
	c.Warnings = append(c.Warnings, warnings...)
	return ttl, period, explicit, nil
}

// displayName is Vault's form: "token", or "token-" and the name with everything
// but letters, digits and dashes turned into dashes.
func displayName(name string) string {
	if name == "" {
		return "token"
	}
	return "token-" + strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' {
			return r
		}
		return '-'
	}, name)
}

// maxGenerations is how many tokens may hang one below the other. Each request looks at
// all above its own, and whoever may make tokens could make that as slow as they like.
const maxGenerations = 64

// generation is how many tokens there are from the caller's up to the one without a
// parent, at most maxGenerations.
func generation(c *node.Call) (n int) {
	for t := c.Token; t != nil && n < maxGenerations; t = c.View.Token(t.Parent) {
		n++
		if len(t.Parent) == 0 {
			break
		}
	}
	return n
}
