package tables

import (
	"slices"

	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Mounts returns the table of transit engines and auth methods.
func (s *Tables) Mounts() mounts.Reader { return s.Trees.Mounts.Read() }

// Mount returns the transit mount at path ("transit/"), or nil.
func (s *Tables) Mount(path string) *stored.Mount {
	if m := s.Mounts().At(path); m != nil && m.Type == stored.TransitMount {
		return m
	}
	return nil
}

// HoldsIssuers reports whether a mount has the key of an issuer, or the tombstone of one.
// Such a mount can be neither moved nor deleted.
func (s *Tables) HoldsIssuers(m *stored.Mount) (found bool) {
	s.Trees.Tombstones.Root().WalkPrefix([]byte(m.UUID+"/"), func(_ []byte, t *stored.Tombstone) bool {
		found = t.OfIssuer()
		return found
	})
	return found || slices.ContainsFunc(s.KeysOf(m.UUID), func(k *stored.Key) bool { return k.Issuer != "" })
}

// ProtectsKeys reports whether a mount has a key that does not allow its deletion, or that is within
// its grace period.
func (s *Tables) ProtectsKeys(m *stored.Mount) bool {
	return slices.ContainsFunc(s.KeysOf(m.UUID), func(k *stored.Key) bool { return !k.DeletionAllowed || k.Deleted != 0 })
}

// MountUsed reports whether a mount was enabled, or has transit keys or roles. A built-in mount that
// is unused can be enabled like a free path, since set-ups written for Vault begin with that.
func (s *Tables) MountUsed(m *stored.Mount) bool {
	return !m.IsBuiltIn() || m.Type == stored.TokenMount || len(s.AppRoleNames(m)) != 0 ||
		slices.ContainsFunc(s.KeysOf(m.UUID), func(k *stored.Key) bool { return k.Issuer == "" })
}

// MountGivesWay reports whether another mount may take m's place by moving to path.
func (s *Tables) MountGivesWay(m *stored.Mount, path string) bool {
	return m.Path == path && !s.MountUsed(m) && !s.HoldsIssuers(m)
}
