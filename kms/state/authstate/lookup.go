package authstate

import (
	"bytes"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/mounts"
)

// TokenRole returns the named token role, or nil.
func (s *Table) TokenRole(name string) *TokenRole { return s.TokenRoleTree.At([]byte(name)) }

// TokenRoleNames returns the names of the token roles, sorted.
func (s *Table) TokenRoleNames() []string { return btree.Names(s.TokenRoleTree) }

// Quota returns the named rate limit, or nil.
func (s *Table) Quota(name string) *Quota { return s.QuotaTree.At([]byte(name)) }

// Quotas calls fn for each rate limit, in the order of their names.
func (s *Table) Quotas(fn func(*Quota)) {
	btree.Walk(s.QuotaTree.Root(), func(_ []byte, q *Quota) bool { fn(q); return false })
}

// SameQuotas reports whether no rate limit was written or deleted between states s and o.
func (s *Table) SameQuotas(o *Table) bool { return s.QuotaTree.Root() == o.QuotaTree.Root() }

// TokenByAccessor returns the token with the given accessor, or nil.
func (s *Table) TokenByAccessor(accessor string) *Token {
	if hash, ok := s.AccessorIndex.Get([]byte(accessor)); ok {
		return s.Token(hash)
	}
	prefix, ok := AccessorPrefix(accessor)
	if !ok {
		return nil
	}
	var found *Token
	btree.WalkPrefix(s.TokenTree.Root(), prefix, func(_ []byte, t *Token) bool {
		if t.Accessor == accessor {
			found = t
		}
		return found != nil
	})
	return found
}

// Sessions counts a token's console sessions that are valid at now, in Unix nanoseconds.
func (s *Table) Sessions(parent []byte, now int64) (n int) {
	for _, t := range s.childrenOf(parent) {
		if t.IsSession() && !t.Expired(now) {
			n++
		}
	}
	return n
}

// Accessors returns the sorted accessors of all tokens that have not reached their use limit.
func (s *Table) Accessors() []string {
	out := make([]string, 0, s.TokenTree.Len())
	btree.Walk(s.TokenTree.Root(), func(_ []byte, t *Token) bool {
		if !t.Exhausted() {
			out = append(out, t.Accessor)
		}
		return false
	})
	slices.Sort(out)
	return out
}

// CountTokens returns the number of selected tokens. It scans all of them.
func (s *Table) CountTokens(selected func(*Token) bool) (n int) {
	btree.Walk(s.TokenTree.Root(), func(_ []byte, t *Token) bool {
		if selected(t) {
			n++
		}
		return false
	})
	return n
}

// Policy returns the named policy, or nil.
func (s *Table) Policy(name string) *Policy { return s.PolicyTree.At([]byte(name)) }

// PolicyNames returns the sorted names of the stored policies.
func (s *Table) PolicyNames() []string { return btree.Names(s.PolicyTree) }

// SamePolicies reports whether no policy changed between states s and o, so that compiled policies can be reused.
func (s *Table) SamePolicies(o *Table) bool {
	return s.PolicyTree.Root() == o.PolicyTree.Root()
}

// Token returns the token with the given hash, or nil. Expiry is not checked.
func (s *Table) Token(hash []byte) *Token { return s.TokenTree.At(hash) }

// Rights returns a revision number for the token's policies. The number changes whenever one of
// those policies is written or deleted, and is never 0. See state.Numbered.Rights.
func (s *Table) Rights(t *Token) uint64 { return s.PolicyRevision(t.Policies) }

// PolicyRevision packs two values into one number: how many of the named policies exist, and the log index of the
// latest write to any of them. A deletion lowers the count, and a write raises the index.
func (s *Table) PolicyRevision(names []string) uint64 {
	there, last := uint64(1), uint64(0)
	for _, name := range names {
		if p := s.Policy(name); p != nil {
			there++
			last = max(last, p.Index)
		}
	}
	return last<<16 | min(there, 1<<16-1)
}

// Application returns the named application, or nil.
func (s *Table) Application(name string) *Application { return s.ApplicationTree.At([]byte(name)) }

// ApplicationNames returns the names of the applications, sorted.
func (s *Table) ApplicationNames() []string { return btree.Names(s.ApplicationTree) }

// AppRole returns the named role, or nil.
func (s *Table) AppRole(name string) *AppRole { return s.AppRoleTree.At([]byte(name)) }

// AppRoleByID returns the role with the given role ID, or nil.
func (s *Table) AppRoleByID(id string) *AppRole {
	name, ok := s.RoleIDIndex.Get([]byte(id))
	if !ok {
		return nil
	}
	return s.AppRole(name)
}

// AppRoleNames returns the names of a mount's roles, sorted and without their prefix.
func (s *Table) AppRoleNames(m *mounts.Mount) []string {
	var names []string
	for _, r := range btree.Values(s.AppRoleTree, []byte(m.RoleName(""))) {
		if mount, name := mounts.CutRoleName(r.Name); mount == m.UUID {
			names = append(names, name)
		}
	}
	return names
}

// RolesOf returns the stored names of an application's roles, at all auth methods.
func (s *Table) RolesOf(application string) (names []string) {
	s.eachRole(func(role, of string) {
		if of == application {
			names = append(names, role)
		}
	})
	return names
}

func (s *Table) eachRole(fn func(role, application string)) {
	for _, r := range btree.Values(s.AppRoleTree, nil) {
		fn(r.Name, r.Application)
	}
	for _, r := range btree.Values(s.ExternalRoleTree, nil) {
		fn(r.Name, r.Application)
	}
}

// SecretID returns the role's secret ID with the given hash, or nil. Expiry is not checked.
func (s *Table) SecretID(role string, hash []byte) *SecretID {
	return s.SecretIDTree.At(SecretPath(role, hash))
}

// SecretIDByAccessor returns the role's secret ID with the given accessor, or nil.
func (s *Table) SecretIDByAccessor(role, accessor string) (found *SecretID) {
	prefix, ok := SecretAccessorPrefix(accessor)
	if !ok {
		return nil
	}
	btree.WalkPrefix(s.SecretIDTree.Root(), SecretPath(role, prefix), func(_ []byte, id *SecretID) bool {
		if id.Accessor == accessor {
			found = id
		}
		return found != nil
	})
	return found
}

// SecretIDs calls fn for each of a role's secret IDs, including expired ones.
func (s *Table) SecretIDs(role string, fn func(*SecretID)) {
	btree.WalkPrefix(s.SecretIDTree.Root(), SecretPath(role, nil), func(_ []byte, id *SecretID) bool { fn(id); return false })
}

// ApplicationNamesAfter returns a page of ApplicationNames.
func (s *Table) ApplicationNamesAfter(after string, limit int) []string {
	return btree.NamesAfter(s.ApplicationTree, "", after, limit, func(*Application) bool { return true })
}

// AccessorsAfter returns a page of Accessors.
func (s *Table) AccessorsAfter(after string, limit int) []string {
	// Accessors of earlier builds have an index. The others begin with their token's hash in hex, so
	// the tree of tokens has them in order, unless two hashes share all of those bytes.
	indexed := btree.NamesAfter(s.AccessorIndex, "", after, limit, func(hash []byte) bool { return !s.Token(hash).Exhausted() })
	var embedded []string
	var last []byte
	btree.WalkFrom(s.TokenTree.Root(), hashBefore(after), func(hash []byte, t *Token) bool {
		if len(embedded) >= limit && !bytes.HasPrefix(hash, last) {
			return true
		}
		if t.Accessor > after && !t.Exhausted() && AccessorEmbedsHash(t.Accessor, hash) {
			embedded = append(embedded, t.Accessor)
			last, _ = AccessorPrefix(t.Accessor)
		}
		return false
	})
	all := append(indexed, embedded...)
	slices.Sort(all)
	return all[:min(limit, len(all))]
}

// hashBefore returns a lower bound for the hashes that accessors greater than after can embed.
func hashBefore(after string) []byte {
	if prefix, ok := AccessorPrefix(after); ok && strings.HasPrefix(after, hex.EncodeToString(prefix)) {
		return prefix
	}
	return nil
}

// RolesByApplication returns RolesOf for all applications, at the cost of one call of it.
func (s *Table) RolesByApplication() map[string][]string {
	roles := map[string][]string{}
	s.eachRole(func(role, application string) {
		if application != "" {
			roles[application] = append(roles[application], role)
		}
	})
	return roles
}
