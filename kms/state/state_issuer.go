package state

import "github.com/signet-kms/signet/kms/state/stored"

// Issuer returns the named issuer, even if it is marked as deleted, or nil if there is none.
func (s *State) Issuer(name string) *stored.Issuer {
	i, _ := s.issuers.Get([]byte(name))
	return i
}

// Issuers calls fn for each issuer in name order, including deleted ones.
func (s *State) Issuers(fn func(*stored.Issuer)) {
	s.issuers.Root().Walk(func(_ []byte, i *stored.Issuer) bool { fn(i); return false })
}

// IssuerCount returns the number of issuers, including deleted ones.
func (s *State) IssuerCount() int { return s.issuers.Len() }

// IssuerURLTaken reports whether url conflicts with the URL of an existing issuer.
func (s *State) IssuerURLTaken(url string) bool { return urlTaken(s.issuers.Root(), url) }

// SameIssuers reports whether no issuer, profile or issuer key version changed between states s and o.
func (s *State) SameIssuers(o *State) bool { return s.issuers.Root() == o.issuers.Root() }

// Profile returns a profile of an issuer, or nil.
func (s *State) Profile(issuer, name string) *stored.Profile {
	p, _ := s.profiles.Get(stored.ProfilePath(issuer, name))
	return p
}

// Profiles calls fn for each profile of an issuer, in the order of their names.
func (s *State) Profiles(issuer string, fn func(*stored.Profile)) {
	s.profiles.Root().WalkPrefix(stored.ProfilePath(issuer, ""), func(_ []byte, p *stored.Profile) bool { fn(p); return false })
}

// PendingVersion returns the version of an issuer's key that is published and not
// active yet, or nil.
func (s *State) PendingVersion(i *stored.Issuer) *stored.KeyVersion {
	k := s.Key(i.Mount, i.Name)
	if k == nil {
		return nil
	}
	if v := s.Version(k.Mount, k.Name, k.Latest); v != nil && v.State == stored.Pending {
		return v
	}
	return nil
}

// Lifetime returns how long, in nanoseconds, verifiers may still accept the tokens signed so far by key version v. It
// includes the largest nbf offset, because a token's TTL counts from its nbf.
func (s *State) Lifetime(i *stored.Issuer, v *stored.KeyVersion) int64 {
	ttl := i.Marks.TTL
	if v.Imported && s.Membership.Level >= 2 { // v may have signed longer-lived tokens before it was imported
		former := v.FormerTTL
		if former == 0 {
			former = stored.MaxFormerTTL
		}
		ttl = max(ttl, former)
	}
	return stored.Nanos(stored.RetirementLag, ttl, i.Marks.NotBefore, i.Marks.Leeway, i.Marks.MaxAge)
}
