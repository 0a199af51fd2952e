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

	Requester *Pin `codec:"w,omitempty" json:"requester,omitzero"`  // nil if any login may ask for signatures
	SameToken bool `codec:"k,omitempty" json:"same_token,omitzero"` // only the token that asked can sign
}

// Pin names a JWT or OIDC role, together with the settings that it must have had at a login.
type Pin struct {
	AuthMount string `codec:"a" json:"auth_mount"` // the UUID of the auth method
	Role      string `codec:"r" json:"role"`
	Trust     string `codec:"p" json:"trust"` // authstate.LoginTrust
}

// ApproverPin returns the login that the approvers must use.
func (r *Rule) ApproverPin() *Pin {
	return &Pin{AuthMount: r.AuthMount, Role: r.Role, Trust: r.Trust}
}

// MayAskToSign reports whether the rule accepts a request for signatures from the given login.
func (r *Rule) MayAskToSign(id *Identity) bool {
	return r.Requester == nil || *r.Requester == id.Pin()
}

// IsRequester reports whether the rule treats the caller as the job that made the request. Nobody else can use its
// approval (invariant 13).
func (r *Rule) IsRequester(caller *Identity, request *Request) bool {
	if r.SameToken && caller.Token != request.Requester.Token {
		return false
	}
	return caller.Equal(&request.Requester)
}

// ChangesRequester reports whether r changes who can ask or sign in a way that needs approval. That includes the first
// pin, which tells approvers and verifiers to trust settings that one administrator may have written.
func (r *Rule) ChangesRequester(old *Rule) bool {
	switch {
	case old.SameToken && !r.SameToken:
		return true
	case r.Requester == nil || old.Requester == nil:
		return r.Requester != old.Requester
	}
	return *r.Requester != *old.Requester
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
	if r.Requester != nil && r.Requester.Trust == "" {
		return false
	}

	satisfiable := r.Required >= 1 && r.Required <= len(r.Approvers)
	return r.Trust != "" && satisfiable && r.TTL > 0 && r.MaxSignatures > 0
}

// SameLogin reports whether both rules recognize their approvers in the same way.
func (r *Rule) SameLogin(o *Rule) bool {
	return r.AuthMount == o.AuthMount && r.Role == o.Role && r.Trust == o.Trust
}

// Weakens reports whether r allows or trusts something that old doesn't, so that the change needs approval
// (invariant 13). A nil r stands for the removal of the rule.
func (r *Rule) Weakens(old *Rule) bool {
	if r == nil {
		return true
	}

	isNew := func(name string) bool { return !slices.Contains(old.Approvers, name) }
	trustsOthers := !r.SameLogin(old) || r.ChangesRequester(old) || slices.ContainsFunc(r.Approvers, isNew)
	needsFewer := r.Required < old.Required
	allowsMore := r.TTL > old.TTL || r.MaxSignatures > old.MaxSignatures
	return trustsOthers || needsFewer || allowsMore
}

// Equal reports whether both rules allow the same, or both are nil.
func (r *Rule) Equal(o *Rule) bool {
	if r == nil || o == nil {
		return r == o
	}
	return !r.Weakens(o) && !o.Weakens(r)
}
