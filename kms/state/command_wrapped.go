package state

import (
	"errors"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// PutWrapped stores a wrapped response. Result: the []*wrapped.Entry that were dropped to make room, or
// nil.
type PutWrapped struct {
	Entry    wrapped.Entry `codec:"e"`
	Replaces []byte        `codec:"r,omitempty"` // for a rewrap, the hash of the token that this uses up
}

func (c *PutWrapped) Apply(tx *txn) error {
	var ended wrapped.Ended
	if tx.AtLevel(feature.WrappedShares) {
		ended = tx.next.callerEnded
	}
	dropped, err := tx.wrapped.Put(new(c.Entry), c.Replaces, tx.Time, ended)
	if len(dropped) != 0 {
		tx.Result = dropped
	}
	return err
}

func (s *State) callerEnded(caller []byte) bool {
	return errors.Is(s.CheckCaller(caller, 0), stateerr.ErrCallerGone)
}

// CheckWrappedRoom returns the refusal that PutWrapped would get for a new entry of this owner and maker:
// stateerr.ErrWrappedByCaller or stateerr.ErrWrappedFull.
func (s *State) CheckWrappedRoom(owner string, maker []byte) error {
	var ended wrapped.Ended
	if s.Membership.Level >= feature.WrappedShares {
		ended = s.callerEnded
	}
	return s.Wrapped.CheckRoom(owner, maker, ended)
}

func (c *PutWrapped) MinLevel() uint64 {
	return stored.LevelIf(len(c.Entry.Maker) != 0, feature.WrappedShares)
}

func (c *PutWrapped) Downgrade(uint64) Command {
	older := *c
	older.Entry.Maker = nil
	return &older
}

func (c *PutWrapped) OnceResult() (accessor string, token []byte) { return c.Entry.Accessor(), nil }

func (c *PutWrapped) Validate() error {
	if err := c.Entry.Validate(); err != nil || len(c.Replaces) == 0 {
		return err
	}
	return wrapped.ValidateHash(c.Replaces)
}

// TakeWrapped uses up a wrapping token. Only the request whose command succeeds may send the
// response, which it has decrypted beforehand. Result: nil.
type TakeWrapped struct {
	Hash []byte `codec:"h"`
}

func (c *TakeWrapped) Apply(tx *txn) error { return tx.wrapped.Take(c.Hash, tx.Time) }

func (c *TakeWrapped) Validate() error { return wrapped.ValidateHash(c.Hash) }

// RevokeWrapped is TakeWrapped with the revocation barrier. Result: nil.
type RevokeWrapped struct{ TakeWrapped }

// RevokeWrappedOwner removes all wrapped responses of an owner. Result: nil.
type RevokeWrappedOwner struct {
	Owner string `codec:"o"`
}

func (c *RevokeWrappedOwner) Apply(tx *txn) error {
	tx.wrapped.RemoveOwner(c.Owner)
	return nil
}
