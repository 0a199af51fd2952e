package state

import (
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// RevocationStatus returns the revocation status of a JWT from the issuer with key k.
func (s *State) RevocationStatus(k *revocation.Key, c *revocation.Claims) revocation.Status {
	return s.revocations.Lookup(k, c)
}

// ApplicationDeleted returns the revoked-before time for a deleted application's JWTs, in Unix seconds, or 0 if there is
// none. The time applies to all issuers, even those created from an imported key after the deletion.
func (s *State) ApplicationDeleted(name string) int64 {
	if name == "" || s.revocations.Counts().Applications == 0 {
		return 0
	}
	all := s.RevocationKey("")
	return s.RevokedBefore(all.Application(name))
}

// NeedsKID reports whether tokens signed by key version v must carry a kid. This guards against lost revocations: a
// destroyed issuer may have had the same URL and key, and its revocations may be gone. A token without a kid could then be
// one that the destroyed issuer had revoked.
func (s *State) NeedsKID(k *revocation.Key, v *keystate.KeyVersion) bool {
	barred, _ := s.Issued(k.NeedsKID(v.Public))
	return barred
}

// KeyCompromised reports whether the key with this public half, in SPKI DER, was ever marked as compromised in
// the cluster. The mark outlives the key and its issuer.
func (s *State) KeyCompromised(public []byte) bool {
	banned, _ := s.Issued(keystate.CompromisedKeyID(s.RevocationKey(""), "", public))
	return banned
}

// Issued reports whether a JWT is revoked and, for a single-use one, whether it has been used.
func (s *State) Issued(id revocation.ID) (revoked, spent bool) {
	_, mark, _ := s.revocations.Get(&id)
	return mark&revocation.MarkRevoked != 0, mark&revocation.MarkUsed != 0
}

// RevokedBefore returns the revoked-before time for id in Unix seconds, or 0.
func (s *State) RevokedBefore(id revocation.ID) int64 {
	_, mark, _ := s.revocations.Get(&id)
	return mark.RevokedBefore()
}

// KeptUntil returns the expiry time of a revocation entry in Unix nanoseconds, or 0 if the entry does not exist.
func (s *State) KeptUntil(id revocation.ID) int64 {
	until, _, found := s.revocations.Get(&id)
	if !found {
		return 0
	}
	return revocation.NanosOf(until)
}

// CountIssued returns the number of revocation entries of each kind.
func (s *State) CountIssued() revocation.Counts {
	return s.revocations.Counts()
}

// IssuedKey returns the key that derives the IDs of i's revocation entries.
func (s *State) IssuedKey(i *issuerstate.Issuer) revocation.Key {
	return s.RevocationKey(i.RevocationOwner())
}

// Lifetime is issuerstate.Issuer.Lifetime at the cluster's feature level.
func (s *State) Lifetime(i *issuerstate.Issuer, v *keystate.KeyVersion) int64 {
	return i.Lifetime(s.Membership.Level, v)
}
