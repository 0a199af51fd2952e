package approval

import "slices"

// Rule says whose approval a key needs before it signs. The JSON form is part of the tombstone format.
type Rule struct {
	AuthMount     string   `codec:"a" json:"auth_mount"` // the UUID of the approvers' auth method
	Role          string   `codec:"r" json:"role"`
	Trust         string   `codec:"p" json:"trust"`     // authstate.LoginTrust of that method and role
	Approvers     []string `codec:"o" json:"approvers"` // sorted user claims
	Required      int      `codec:"q" json:"required"`
	TTL           int64    `codec:"t" json:"ttl"` // the seconds for which an approved request is valid
	MaxSignatures int      `codec:"s" json:"max_signatures"`
}

// KeyRule is the rule of one key.
type KeyRule struct {
	Mount string `codec:"m" json:"-"` // the UUID of the key's mount
	Key   string `codec:"n" json:"-"`
	Rule
	Changed int64 `codec:"c" json:"changed"` // when the rule was written, in Unix nanoseconds
}

// Valid reports whether r can be satisfied, and only with at least one approval.
func (r *Rule) Valid() bool {
	return r.Trust != "" && r.Required >= 1 && r.Required <= len(r.Approvers) && r.TTL > 0 && r.MaxSignatures > 0
}

// SameLogin reports whether both rules recognize their approvers in the same way.
func (r *Rule) SameLogin(o *Rule) bool {
	return r.AuthMount == o.AuthMount && r.Role == o.Role && r.Trust == o.Trust
}

// Weakens reports whether r allows something that old doesn't. A nil r stands for the removal of the rule.
func (r *Rule) Weakens(old *Rule) bool {
	isNew := func(name string) bool { return !slices.Contains(old.Approvers, name) }
	return r == nil || !r.SameLogin(old) || slices.ContainsFunc(r.Approvers, isNew) ||
		r.Required < old.Required || r.TTL > old.TTL || r.MaxSignatures > old.MaxSignatures
}

// Equal reports whether both rules allow the same, or both are nil.
func (r *Rule) Equal(o *Rule) bool {
	return r == o || r != nil && o != nil && !r.Weakens(o) && !o.Weakens(r)
}
