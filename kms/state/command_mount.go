package state

import (
	"crypto/sha256"
	"slices"
	"strings"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Mounts returns the table of transit engines and auth methods.
func (s *State) Mounts() mounts.Table { return s.mounts }

// Mount returns the transit mount at path ("transit/"), or nil.
func (s *State) Mount(path string) *mounts.Mount {
	if m := s.Mounts().At(path); m != nil && m.Type == mounts.TransitMount {
		return m
	}
	return nil
}

// MountUsed reports whether a mount was enabled, or has transit keys or roles. A built-in mount that
// is unused can be enabled like a free path, since set-ups written for Vault begin with that.
func (s *State) MountUsed(m *mounts.Mount) bool {
	return !m.IsBuiltIn() || m.Type == mounts.TokenMount || len(s.AppRoleNames(m)) != 0 ||
		slices.ContainsFunc(s.KeysOf(m.UUID), func(k *keystate.Key) bool { return k.Issuer == "" })
}

// MountGivesWay reports whether another mount may take m's place by moving to path.
func (s *State) MountGivesWay(m *mounts.Mount, path string) bool {
	return m.Path == path && !s.MountUsed(m) && !s.HoldsIssuers(m) && s.guardMount(m.UUID) == nil
}

// ConfigMount changes the settings of a mount. Result: nil.
type ConfigMount struct {
	UUID   string `codec:"u"`
	Grace  int64  `codec:"g"`           // grace period for deleted keys; see mounts.Mount.Grace
	Upsert *bool  `codec:"s,omitempty"` // nil leaves mounts.Mount.Upsert unchanged
	stored.Basis
}

func (c *ConfigMount) Apply(tx *txn) error {
	old := tx.next.mounts.Live(c.UUID)
	if old == nil {
		return stateerr.ErrMountMissing
	}
	if err := stored.CheckBasis(c.Basis, old); err != nil {
		return err
	}
	m := *old
	m.Grace = c.Grace
	stored.SetIfPresent(&m.Upsert, c.Upsert)
	tx.mounts.Put(&m)
	return nil
}

func (c *ConfigMount) MinLevel() uint64 {
	return max(stored.LevelIf(c.Sum != nil, feature.MountBasis), stored.LevelIf(c.Upsert != nil, feature.VaultTransit))
}

func (c *ConfigMount) Downgrade(uint64) Command { d := *c; d.Basis = stored.Basis{}; return &d }

// PutMount enables a mount, or replaces the settings of one. Its Basis is the mount with that UUID. Result: nil.
type PutMount struct {
	Mount  mounts.Mount `codec:"m"`
	Enable bool         `codec:"e,omitempty"` // the mount is new, or built in and unused
	stored.Basis
}

func (c *PutMount) Validate() error {
	if m := &c.Mount; m.UUID == "" || strings.Contains(m.UUID, "/") || !strings.HasSuffix(m.Path, "/") || m.Deleted != 0 || len(c.Sum) == 0 {
		return stateerr.Corruptf("invalid mount")
	}
	return c.Basis.Validate()
}

func (c *PutMount) MinLevel() uint64 {
	return stored.LevelIf(c.Mount.IsExternal(), feature.ExternalAuth)
}

// Downgrade changes nothing, so an external method is refused until every member knows it.
func (c *PutMount) Downgrade(uint64) Command { return c }

func (c *PutMount) Apply(tx *txn) error {
	m, old := c.Mount, tx.next.mounts.Find(c.Mount.UUID)
	switch err := stored.CheckBasis(c.Basis, old); {
	case err != nil:
		return err
	case old == nil && tx.next.mounts.InTheWay(m.Path, "") != nil, old != nil && c.Enable && tx.next.MountUsed(old):
		return stateerr.ErrStale
	case old == nil && tx.next.mounts.Full():
		return stateerr.ErrTooManyMounts
	}
	if c.Enable {
		m.Enabled = tx.Time
	}
	tx.mounts.Put(&m)
	return nil
}

// MoveMount gives a mount another path, or undeletes it with the keys that were deleted with it. An
// unused built-in mount at that path gives way. Rate limits move along, and an auth method's tokens
// are revoked, as in Vault. Its Basis is the mount. Result: nil.
type MoveMount struct {
	UUID  string        `codec:"u"`
	To    string        `codec:"t"`
	ID    string        `codec:"i"`           // the new mounts.Mount.MoveID
	Fresh *mounts.Mount `codec:"n,omitempty"` // the empty mount that is left at IssuerMount
	stored.Basis
}

func (c *MoveMount) Apply(tx *txn) error {
	old, err := mountToChange(tx, c.UUID, c.Basis)
	if err != nil {
		return err
	}
	before := tx.commit()
	switch there := before.Mounts().InTheWay(c.To, c.UUID); {
	case there == nil && old.Deleted != 0 && tx.next.mounts.Full():
		return stateerr.ErrTooManyMounts
	case there != nil && !before.MountGivesWay(there, c.To):
		return stateerr.ErrStale
	case there != nil:
		deleteMount(tx, there, 0)
	}
	m := *old
	m.Path, m.Deleted, m.MovedFrom, m.MoveID, m.Enabled = c.To, 0, old.Path, c.ID, tx.Time
	if old.Deleted == 0 {
		tx.auth.RevokeLogins(old)
	}
	tx.mounts.Put(&m)
	tx.auth.MoveQuotas(before.Mounts())
	for _, k := range before.KeysOf(m.UUID) {
		if old.Deleted != 0 && k.Deleted == old.Deleted {
			tx.keys.SetDeletion(k, 0, 0)
		}
	}
	if c.Fresh != nil {
		tx.mounts.Put(c.Fresh)
	}
	return nil
}

// DeleteMount frees a mount's path. Its keys are deleted and are destroyed after Grace, or at once if
// that is 0, even if the mount was deleted before. An auth method's roles, secret IDs and tokens
// are removed. Its Basis is the mount. Result: nil.
type DeleteMount struct {
	UUID  string `codec:"u"`
	Grace int64  `codec:"g,omitempty"` // in nanoseconds
	// IfUnprotected makes the command stale if the mount ProtectsKeys, because Grace is too short for those.
	IfUnprotected bool          `codec:"p,omitempty"`
	Fresh         *mounts.Mount `codec:"n,omitempty"` // the empty mount that is left at IssuerMount
	stored.Basis
}

func (c *DeleteMount) Apply(tx *txn) error {
	m, err := mountToChange(tx, c.UUID, c.Basis)
	if err != nil {
		return err
	}
	if c.IfUnprotected && tx.next.ProtectsKeys(m) {
		return stateerr.ErrStale
	}
	deleteMount(tx, m, c.Grace)
	if c.Fresh != nil {
		tx.mounts.Put(c.Fresh)
	}
	return nil
}

// mountToChange returns a mount that may be moved or deleted.
func mountToChange(tx *txn, uuid string, b stored.Basis) (*mounts.Mount, error) {
	m := tx.next.mounts.Find(uuid)
	switch err := stored.CheckBasis(b, m); {
	case err != nil:
		return nil, err
	case m == nil || m.Type == mounts.TokenMount:
		return nil, stateerr.ErrMountMissing
	case tx.next.HoldsIssuers(m):
		return nil, stateerr.ErrStale
	}
	return m, nil
}

func deleteMount(tx *txn, old *mounts.Mount, grace int64) {
	s, m := tx.commit(), *old
	keys := s.KeysOf(m.UUID)
	if m.Deleted == 0 {
		m.Deleted = tx.Time
		for _, k := range keys {
			m.Deleted = max(m.Deleted, k.Deleted+1) // so that an undelete can tell the keys that were deleted before
		}
		tx.auth.RevokeLogins(old)
	}
	tx.mounts.Put(&m)
	tx.keys.DropWrappingKey(m.UUID)
	for _, k := range keys {
		if grace == 0 {
			tx.issuers.DestroyKey(k)
		} else if k.Deleted == 0 {
			tx.keys.SetDeletion(k, m.Deleted, tx.Time+grace)
		}
	}
	tx.approvals.DropOrphans()
	for _, name := range s.AppRoleNames(&m) {
		tx.auth.RemoveRole(m.RoleName(name))
	}
	tx.auth.RemoveExternal(&m)
}

// MountBasis returns the value of Numbered.Mount for a request that resolved m: the record's hash,
// followed by its UUID.
func MountBasis(m *mounts.Mount) []byte { return append(stored.BasedOn(m).Sum, m.UUID...) }

// checkMount returns ErrStale if a command's mount was moved, disabled or tuned after the request resolved it.
// Policy allowed a path and the command names a UUID, so after a move it would act where its caller has no right.
func (tx *txn) checkMount(n *Numbered) error {
	if len(n.Mount) == 0 {
		return nil
	}
	sum, uuid := n.Mount[:sha256.Size], n.Mount[sha256.Size:]
	return stored.CheckBasis(stored.Basis{Sum: sum}, tx.next.mounts.Find(string(uuid)))
}
