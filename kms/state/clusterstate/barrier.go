package clusterstate

import (
	"time"

	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Rotation configures automatic rotation of the barrier key.
type Rotation struct {
	Disabled bool   `codec:"d,omitempty"`
	Interval int64  `codec:"i,omitempty"` // maximum key age in nanoseconds; 0 means no limit
	Commands uint64 `codec:"c,omitempty"` // maximum number of commands that one key version encrypts; 0 means no limit
}

// Default limits for automatic rotation of the barrier key. With 192-bit nonces the key has no
// usage limit, so rotation serves only to bound how much data a leaked key exposes.
const (
	DefaultRotationInterval = 90 * 24 * time.Hour
	DefaultRotationCommands = 1 << 32
)

// RotationNow returns the configured barrier rotation settings, or the defaults.
func (s *Table) RotationNow() Rotation {
	if s.Rotation == (Rotation{}) {
		return Rotation{Interval: int64(DefaultRotationInterval), Commands: DefaultRotationCommands}
	}
	return s.Rotation
}

// MigrateSeal changes which wrapping providers, if any, protect the root key. It activates the seal record in the same log
// entry. So that only one of two racing changes succeeds, the Revision field must be the current revision plus one, and the
// Term field must be the current barrier key version. Result: nil.
type MigrateSeal struct {
	Revision uint64 `codec:"r"`
	Term     uint64 `codec:"t"`
}

func (c *MigrateSeal) Apply(tx *Txn) error {
	if c.Revision != tx.SealRevision+1 || c.Term != tx.Term {
		return stateerr.ErrBadSeal
	}
	tx.SealRevision = c.Revision
	return nil
}

// RotateTerm activates the encryption barrier's next key version. The Term field must be the current key version plus one.
// The key itself is in the seal record of the same log entry. Result: nil.
type RotateTerm struct {
	Term uint64 `codec:"t"`
	Seal uint64 `codec:"s,omitempty"` // State.SealRevision at the time the new seal record was built
}

func (c *RotateTerm) Apply(tx *Txn) error {
	if c.Term != tx.Term+1 {
		return stateerr.ErrBadTerm
	}
	if c.Seal != tx.SealRevision {
		return stateerr.ErrBadSeal
	}
	tx.Term, tx.TermSince, tx.TermUses = c.Term, tx.Time, 0
	return nil
}

// ConfigRotation configures automatic rotation of the barrier key. Its Basis is a hash of the
// settings being replaced. Result: nil.
type ConfigRotation struct {
	Rotation Rotation `codec:"r"`
	stored.Basis
}

func (c *ConfigRotation) Apply(tx *Txn) error {
	if err := stored.CheckBasis(c.Basis, &tx.Rotation); err != nil {
		return err
	}
	tx.Rotation = c.Rotation
	return nil
}

func (c *ConfigRotation) Downgrade(uint64) stored.Command {
	d := *c
	d.Basis = stored.Basis{}
	return &d
}
