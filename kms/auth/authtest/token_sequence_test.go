package authtest

import (
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// globRegexp translates a glob to a regular expression, as a reference implementation.
func globRegexp(glob string) *regexp.Regexp {
	return regexp.MustCompile(`\A(?s:` + strings.ReplaceAll(regexp.QuoteMeta(glob), `\*`, `.*`) + `)\z`)
}

// attacker is a caller without sudo that creates and renews tokens at random, and tracks the
// results.
type attacker struct {
	*kmstest.Node
	r     *rand.Rand
	texts []string
	mine  map[string]bool // accessors of the attacker's tokens
	by    map[string]int  // role → number of tokens created with it
	roles map[string]wire.TokenRoleRequest
}

func newAttacker(t *testing.T) *attacker {
	a := &attacker{Node: kmstest.NewNode(t), r: rand.New(rand.NewPCG(5, 6)), mine: map[string]bool{}, by: map[string]int{}, roles: map[string]wire.TokenRoleRequest{}}
	for name, text := range map[string]string{
		"maker": `path "auth/token/*" { capabilities = ["create", "read", "update", "list"] }`,
		"boss":  `path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }`,
		"x":     `path "transit/sign/x" { capabilities = ["update"] }`,
		"y":     `path "transit/sign/y" { capabilities = ["update"] }`,
		"team":  `path "transit/sign/team" { capabilities = ["update"] }`,
	} {
		if err := a.Auth.WritePolicy(t.Context(), a.RootCall("sys/policies/acl/"+name), name, text); err != nil {
			t.Fatal(err)
		}
	}
	hour, twoHours, uses, yes := time.Hour, 2*time.Hour, int64(3), true
	a.roles = map[string]wire.TokenRoleRequest{
		"plain":    {},
		"lists":    {AllowedPolicies: []string{"y"}, DisallowedPolicies: []string{"boss"}, TokenExplicitMaxTTL: wire.DurationOf(twoHours)},
		"globs":    {AllowedPoliciesGlob: []string{"t*", "mak*", "*oo*"}, DisallowedPoliciesGlob: []string{"b*"}, TokenPeriod: wire.DurationOf(hour), Orphan: wire.BoolOf(yes)},
		"deny":     {DisallowedPolicies: []string{"x"}},
		"periodic": {TokenPeriod: wire.DurationOf(hour), TokenExplicitMaxTTL: wire.DurationOf(twoHours), TokenNoDefaultPolicy: wire.BoolOf(yes)},
		"few":      {AllowedPolicies: []string{"maker", "x"}, TokenNumUses: wire.IntOf(int(uses))},
	}
	for name, change := range a.roles {
		if err := a.Auth.WriteTokenRole(t.Context(), a.RootCall("auth/token/roles/"+name), name, change); err != nil {
			t.Fatal(err)
		}
	}
	text, info := a.Token(auth.TokenRequest{Policies: []string{"maker", "x"}})
	a.texts, a.mine[info.Accessor] = []string{text}, true
	return a
}

func (a *attacker) some(words ...string) (out []string) {
	for _, w := range words {
		if a.r.IntN(6) == 0 {
			out = append(out, w)
		}
	}
	return out
}

func (a *attacker) span() time.Duration {
	spans := []time.Duration{0, 0, time.Millisecond, time.Minute, time.Hour, 3 * time.Hour, 40 * day, field.MaxLifetime + 1}
	return spans[a.r.IntN(len(spans))]
}

// create requests a child token, an orphan token or a token from a role, at random.
func (a *attacker) create() {
	text := a.texts[a.r.IntN(len(a.texts))]
	if a.r.IntN(3) == 0 {
		text = a.texts[0] // favor the initial token, which stays valid and keeps its policies
	}
	req := auth.TokenRequest{
		TTL: a.span(), Period: a.span(), ExplicitMax: a.span(), Uses: int64(a.r.IntN(4)) * int64(a.r.IntN(2)),
		NoDefaultPolicy: a.r.IntN(2) == 0, NotRenewable: a.r.IntN(4) == 0, Orphan: a.r.IntN(5) == 0,
	}
	if a.r.IntN(2) == 0 {
		req.Period = 0
	}
	if a.r.IntN(3) > 0 {
		req.Policies = a.some("maker", "x", "X ", "y", "team", "boss", "Boss", "root", "ROOT", "default")
	}
	path := "auth/token/create"
	switch a.r.IntN(3) {
	case 0:
		req.Orphan, req.OrphanPath, path = true, true, "auth/token/create-orphan"
	case 1:
		names := []string{"plain", "lists", "globs", "deny", "periodic", "few", "gone"}
		req.Role = names[a.r.IntN(len(names))]
		path += "/" + req.Role
	}
	c := a.Begin("POST", path, "127.0.0.1")
	if err := a.Core.Authenticate(c, text); err != nil {
		return
	}
	if c.Caller.Root || c.Caller.Capabilities(c.Path).Has(policy.Sudo) {
		a.T.Fatalf("the attacker has sudo: %+v", c.Caller)
	}
	tok, info, err := a.Auth.CreateToken(a.T.Context(), c, req)
	if err != nil {
		if errs.Code(err) == "internal" {
			a.T.Fatal(err)
		}
		return
	}
	a.checkPolicies(c, &req, info)
	if req.Role == "" && (info.Period != 0 || info.Orphan != req.OrphanPath) {
		a.T.Fatalf("a period, or an orphan, without sudo: %+v for %+v", info, req)
	}
	if c.UseConsumed || len(c.Token.BoundCIDRs) != 0 {
		a.T.Fatalf("a token with limited uses made another: %+v", info)
	}
	a.texts, a.mine[info.Accessor] = append(a.texts, tok.Reveal()), true
	a.by[req.Role]++
}

func (a *attacker) checkPolicies(c *node.Call, req *auth.TokenRequest, info auth.TokenInfo) {
	role := a.roles[req.Role]
	for _, name := range info.Policies {
		byRole := slices.Contains(role.AllowedPolicies, name)
		for _, g := range role.AllowedPoliciesGlob {
			byRole = byRole || globRegexp(g).MatchString(name)
		}
		listed := len(role.AllowedPolicies)+len(role.AllowedPoliciesGlob) != 0
		byRole = byRole || listed && name == "default"
		if name == "root" || name == "boss" || slices.Contains(role.DisallowedPolicies, name) || !byRole && !slices.Contains(c.Caller.Policies, name) {
			a.T.Fatalf("a caller with %q got %q by the role %q, asking for %q", c.Caller.Policies, info.Policies, req.Role, req.Policies)
		}
	}
}

func (a *attacker) renew() {
	if len(a.texts) == 1 {
		return
	}
	text := a.texts[1+a.r.IntN(len(a.texts)-1)] // skip the initial token: a renewal could shorten its life
	c := a.Begin("POST", "auth/token/renew-self", "127.0.0.1")
	if err := a.Core.Authenticate(c, text); err != nil {
		return
	}
	if _, err := a.Auth.RenewToken(a.T.Context(), c, auth.TokenRef{Self: true}, a.span()); errs.Code(err) == "internal" {
		a.T.Fatal(err)
	}
}

// check verifies that each of the attacker's tokens expires within its limits.
func (a *attacker) check() {
	v := a.Core.Replica.View()
	for accessor := range a.mine {
		t := v.TokenByAccessor(accessor)
		if t == nil {
			continue
		}
		longest := int64(auth.MaxTTL)
		if t.Period != 0 {
			longest = 1 << 62
		}
		if t.ExplicitMax != 0 {
			longest = min(longest, t.ExplicitMax*int64(time.Second))
		}
		if t.Expire == 0 || t.Expire-t.Created > longest || t.Expire-max(v.Time, time.Now().UnixNano()) > int64(auth.MaxTTL) {
			a.T.Fatalf("a token outlives its max TTL: %+v", t)
		}
		if r := a.roles[t.Role]; r.TokenExplicitMaxTTL.Set && (t.ExplicitMax == 0 || clock.Seconds(t.ExplicitMax) > r.TokenExplicitMaxTTL.Value) {
			a.T.Fatalf("a token outlives its role's limit: %+v", t)
		}
	}
}

// A caller without sudo cannot escalate through any sequence of token creations and renewals. It
// gains a new policy only if a role allows that policy. Each of its tokens expires, and none
// outlives its explicit max TTL.
func TestNoSequenceOfCallsEscalates(t *testing.T) {
	t.Parallel()
	a := newAttacker(t)
	at := time.Duration(0)
	for step := range 4000 {
		switch a.r.IntN(8) {
		case 0, 1:
			a.renew()
		case 2:
			if step%5 == 0 {
				at += time.Duration(a.r.Int64N(int64(20 * time.Minute)))
				a.AdvanceTime(at)
			}
		default:
			a.create()
		}
		a.check()
	}
	if len(a.by) != len(a.roles)+1 || a.by[""] < 100 {
		t.Fatalf("tokens by role: %v; too few for a meaningful test", a.by)
	}
	_, err := a.Auth.ListAccessors(a.Call(a.texts[0], "LIST", "auth/token/accessors"))
	if !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("list accessors without sudo: %v", err)
	}
}
