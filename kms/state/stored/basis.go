package stored

import (
	"bytes"
	"crypto/sha256"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Basis is a hash of the record that a request read before building its command. It provides
// optimistic concurrency control: if the record changes before the command is applied, the command
// is refused with ErrStale and the request must be evaluated again.
//
// The zero value skips the check. Below feature level 2, no command carries a Basis.
type Basis struct {
	Sum []byte `codec:"f,omitempty"` // SHA-256 of the encoded record; a missing record is hashed as empty input
}

// Validate rejects a hash of the wrong size.
func (b Basis) Validate() error {
	if len(b.Sum) != 0 && len(b.Sum) != sha256.Size {
		return stateerr.Corruptf("basis hash has %d bytes, want 32", len(b.Sum))
	}
	return nil
}

// MinLevel returns feature.Basis if b is set, and 0 otherwise.
func (b Basis) MinLevel() uint64 {
	if b.Sum == nil {
		return 0
	}
	return feature.Basis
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

// CheckBasis returns ErrStale if b is set and does not match the current record.
func CheckBasis[T any](b Basis, record *T) error {
	if b.Sum == nil || bytes.Equal(b.Sum, BasedOn(record).Sum) {
		return nil
	}
	return stateerr.ErrStale
}
