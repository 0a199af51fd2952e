package access

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

// aclCache holds compiled ACLs, keyed by their set of policy names. The whole cache is replaced
// whenever a policy changes, so no entry is ever stale.
type aclCache struct {
	bySet  sync.Map      // policy names joined by "\x00" → *policy.ACL
	stored atomic.Uint64 // entries stored so far
}

// maxCachedACLs bounds an aclCache, which is emptied when it is full. Batch tokens can bring new sets
// of policy names without a write, and nothing tells when a set falls out of use.
const maxCachedACLs = 1 << 15

// Carry sets the ACL cache of a new state view. It reuses the cache of the previous view if no
// policy has changed. Register it with Replica.OnView.
func Carry(prev, next *replica.View) {
	if prev != nil && prev.SamePolicies(&next.AuthTable) {
		next.ACLCache = prev.ACLCache
	} else {
		next.ACLCache = &aclCache{}
	}
}

// TokenACL returns the compiled policies of a token.
func TokenACL(v *replica.View, t *authstate.Token) *policy.ACL {
	return v.ACLCache.(*aclCache).bySetOf(v.State, t.PolicySet(), t.Policies)
}

// PoliciesACL returns the compiled form of a sorted list of policies.
func PoliciesACL(v *replica.View, policies []string) *policy.ACL {
	return v.ACLCache.(*aclCache).bySetOf(v.State, strings.Join(policies, "\x00"), policies)
}

func (c *aclCache) bySetOf(s *state.State, set string, policies []string) *policy.ACL {
	if acl, ok := c.bySet.Load(set); ok {
		return acl.(*policy.ACL)
	}
	parsed, _, _ := ParsePolicies(s, policies)
	acl := policy.Compile(parsed...)
	if c.stored.Add(1)%maxCachedACLs == 0 {
		c.bySet.Clear()
	}
	c.bySet.Store(set, acl)
	return acl
}

// ParsePolicies parses the named policies. A missing policy grants nothing, as in Vault.
//
// A policy written by a different build may fail to parse. ParsePolicies then returns an error and
// no policies at all, because the remaining policies might grant access that the unreadable policy
// denies.
func ParsePolicies(s *state.State, names []string) (parsed []*policy.Policy, missing []string, err error) {
	for _, name := range names {
		p := s.Policy(name)
		if p == nil {
			missing = append(missing, name)
			continue
		}
		q, err := policy.Parse(name, p.Text)
		if err != nil {
			return nil, missing, err
		}
		parsed = append(parsed, q)
	}
	return parsed, missing, nil
}
