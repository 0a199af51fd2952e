package state

import (
	"slices"
	"strings"
)

// LoginPath is where the tokens of logins come from, as they say themselves.
const LoginPath = "auth/approle/login"

// LoginRole is the member of a login's metadata that names its role.
const LoginRole = "role_name"

// defaultPolicy is the policy that logins have unless their role declines it.
const defaultPolicy = "default"

// LoginPolicies are the policies that logins by the role have, those of its
// application among them, sorted. a is nil where it has none.
func (r *AppRole) LoginPolicies(a *Application) []string {
	policies := lowerCase(r.Policies)
	if a != nil {
		policies = append(policies, a.Policies...)
	}
	if !r.NoDefault {
		policies = append(policies, defaultPolicy)
	}
	slices.Sort(policies)
	return slices.Compact(policies)
}

// lowerCase is what names of policies are in, however they are written.
func lowerCase(names []string) []string {
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = strings.ToLower(name)
	}
	return out
}

// gives says whether a login by the role, with a secret id that is nil where the role
// wants none, gives a token like t, or one that may do more.
func (r *AppRole) gives(a *Application, s *SecretID, t *Token) bool {
	allowed := r.LoginPolicies(a)
	for _, p := range t.Policies {
		if _, ok := slices.BinarySearch(allowed, p); !ok {
			return false
		}
	}
	if !boundWithin(t.BoundCIDRs, r.TokenCIDRs) || s != nil && !boundWithin(t.BoundCIDRs, s.TokenCIDRs) {
		return false
	}
	// Without a period a token lives for the role's TTL at most.
	if r.Period == 0 && (t.Period != 0 || !limited(t.TTL, r.TTL)) {
		return false
	}
	return limited(t.Period, r.Period) && limited(t.TTL, r.Period) && limited(t.TTL, r.MaxTTL) &&
		limited(t.ExplicitMax, r.ExplicitMax) && limited(t.TTL, r.ExplicitMax) && limited(t.Uses, r.Uses)
}

// roleDeleted reports whether the token role or the AppRole that gave t is gone.
func (tx *txn) roleDeleted(t *Token) bool {
	exists := true
	switch {
	case t.Path == LoginPath:
		_, exists = tx.approles.Get([]byte(t.Meta[LoginRole]))
	case t.Role != "":
		_, exists = tx.roles.Get([]byte(t.Role))
	}
	return !exists
}

// endRenewals keeps the tokens of a deleted role from being renewed: a role that is made
// again under its name, or restored from a backup, is not the one that gave them.
func (tx *txn) endRenewals(ofRole func(*Token) bool) {
	var theirs []*Token
	tx.tokens.Root().Walk(func(_ []byte, t *Token) bool {
		if t.Renewable && ofRole(t) {
			theirs = append(theirs, t)
		}
		return false
	})
	for _, old := range theirs {
		t := *old
		t.Renewable = false
		tx.tokens.Insert(t.Hash, &t)
	}
}

// boundWithin says whether who is bound to some addresses is bound to those that are
// allowed. No addresses are all.
func boundWithin(bound, allowed []string) bool {
	return len(allowed) == 0 || len(bound) != 0 && BoundsInside(bound, allowed)
}

// limited says whether n keeps to a limit; 0 is none.
func limited(n, limit int64) bool { return limit == 0 || n != 0 && n <= limit }
