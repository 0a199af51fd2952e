package state

import (
	"bytes"
	"crypto/sha256"

	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// basisLevel is the feature level that introduced Basis.
const basisLevel uint64 = 2

// Basis is a hash of the record that a request read before building its command. It provides
// optimistic concurrency control: if the record changes before the command is applied, the command
// is refused with ErrStale and the request must be evaluated again.
//
// The zero value skips the check. Below feature level 2, no command carries a Basis.
type Basis struct {
	Sum []byte `codec:"f,omitempty"` // SHA-256 of the encoded record; a missing record is hashed as empty input
}

// BasedOn returns the Basis for a record. Pass nil for a record that does not exist.
func BasedOn[T any](record *T) Basis {
	var encoded []byte
	if record != nil {
		encoded, _ = msgpack.Encode(record) // cannot fail: every stored record has been encoded before
	}
	sum := sha256.Sum256(encoded)
	return Basis{sum[:]}
}

// checkBasis returns ErrStale if b is set and does not match the current record.
func checkBasis[T any](b Basis, record *T) error {
	if b.Sum == nil || bytes.Equal(b.Sum, BasedOn(record).Sum) {
		return nil
	}
	return stateerr.ErrStale
}

func (b Basis) validate() error {
	if len(b.Sum) != 0 && len(b.Sum) != sha256.Size {
		return stateerr.Corruptf("basis hash has %d bytes, want 32", len(b.Sum))
	}
	return nil
}

func (b Basis) minLevel() uint64 {
	if b.Sum == nil {
		return 0
	}
	return basisLevel
}

// mountBasisLevel is the first feature level at which a command's Basis can refer to a mount.
const mountBasisLevel uint64 = 3

// MountCheckLevel is the feature level that introduced Numbered.Mount.
const MountCheckLevel uint64 = 7

// MountBasis returns the value of Numbered.Mount for a request that resolved m: the record's hash,
// followed by its UUID.
func MountBasis(m *stored.Mount) []byte { return append(BasedOn(m).Sum, m.UUID...) }

// checkMount returns ErrStale if a command's mount was moved, disabled or tuned after the request resolved it.
// Policy allowed a path and the command names a UUID, so after a move it would act where its caller has no right.
func (tx *txn) checkMount(n *Numbered) error {
	if len(n.Mount) == 0 {
		return nil
	}
	sum, uuid := n.Mount[:sha256.Size], n.Mount[sha256.Size:]
	return checkBasis(Basis{sum}, tx.mounts.Read().Find(string(uuid)))
}
