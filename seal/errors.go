package seal

import (
	"errors"
	"fmt"
)

// Errors for a rejected share. They are returned with details such as the actual and expected
// values, but never with secret parts of the share. A rejected share does not affect unseal
// progress.
var (
	// ErrShareEncoding means that a character is neither hex nor base64.
	ErrShareEncoding = errors.New("seal: the share is neither hex nor base64: look for a stray or mistyped character")
	// ErrShareLength means that the share is too short or too long.
	ErrShareLength = errors.New("seal: the share has the wrong length: it is incomplete, or was pasted with other text")
	// ErrShareDamaged means that the checksum inside the share does not match.
	ErrShareDamaged = errors.New("seal: the share is damaged: a character is mistyped or two are swapped, compare it with the original")
	// ErrShareVersion means that the checksum is valid but the layout is unknown.
	ErrShareVersion = errors.New("seal: the share was made by a newer release: upgrade this node")
	// ErrShareForeign means that the share belongs to another cluster.
	ErrShareForeign = errors.New("seal: the share belongs to another cluster")
	// ErrShareGeneration means that the share belongs to this cluster, but to an older or newer set
	// of shares. Each rekey creates a new set.
	ErrShareGeneration = errors.New("seal: the share is from a different generation (each rekey creates a new one)")
	// ErrShareNewer is the ErrShareGeneration of a share that is newer than the seal record.
	ErrShareNewer = fmt.Errorf("%w", ErrShareGeneration)
	// ErrShareIndex means that the share's index is out of range.
	ErrShareIndex = errors.New("seal: this cluster never issued a share with this number")
	// ErrShareWrong means that the share has the right format, cluster and generation but the wrong
	// value.
	ErrShareWrong = errors.New("seal: the share is not valid: it was altered, or is left over from a canceled or unfinished rekey or init; use a current share")
	// ErrShareRepeated means that the share was already submitted.
	ErrShareRepeated = errors.New("seal: this share was submitted already: another holder's share is needed")
)

var (
	// ErrParams means that the seal parameters are invalid. It is returned with the reason
	// appended.
	ErrParams = errors.New("seal: invalid seal parameters")
	// ErrReadBack means that a newly created record failed its self-test: it could not be parsed
	// and opened again.
	ErrReadBack = errors.New("seal: the new shares failed a self-test, so nothing was stored; check this machine for faulty memory, and try again")
	// ErrRecord means that a seal record is invalid or not canonical. It is returned with the
	// reason appended.
	ErrRecord = errors.New("seal: invalid seal record")
	// ErrNotSuccessor means that a seal record is not a valid update of the current one. The
	// message says how they differ.
	ErrNotSuccessor = errors.New("seal: the new seal record isn't a valid update of the current one")
	// ErrRootUnknown means that a rekey separates a seal record from the current one, and that this
	// node was not given the record's root key.
	ErrRootUnknown = fmt.Errorf("%w: it needs the shares of another rekey", ErrNotSuccessor)
	// ErrRecordDamaged means that the record did not open although enough valid shares were
	// submitted. Unseal progress is reset.
	ErrRecordDamaged = errors.New("seal: the shares are correct, but the stored seal record was altered or damaged; replace this node, or restore from a backup")
)

// Auto-unseal errors. Unsealing with shares still works after any of them.
var (
	// ErrNoWrapping means that the record holds no copy of the root key encrypted by this Wrapper.
	ErrNoWrapping = errors.New("seal: the root key hasn't been migrated to this seal: unseal with shares, then run 'signet operator migrate-seal'")
	// ErrWrapping means that a Wrapper's output was unusable, for example because it did not
	// decrypt back to the root key. The message names the Wrapper and the reason.
	ErrWrapping = errors.New("seal: the root key could not be wrapped, and nothing was changed")
	// ErrUnwrapDamaged means that the unwrapped data is not an encoded root key.
	ErrUnwrapDamaged = errors.New("seal: the unwrapped data is not a Signet root key: the wrapping provider returned different or modified data")
	// ErrUnwrapForeign means that the root key belongs to another cluster.
	ErrUnwrapForeign = errors.New("seal: the unwrapped root key belongs to another cluster")
	// ErrUnwrapGeneration means that the root key belongs to this cluster, but to an older or newer
	// generation than the seal record. Each rekey starts a new generation.
	ErrUnwrapGeneration = errors.New("seal: the unwrapped root key is from a different generation: it was wrapped before or after a rekey")
	// ErrUnwrapWrong means that the root key is labeled as this cluster's, but does not decrypt the
	// seal record's key store.
	ErrUnwrapWrong = errors.New("seal: the unwrapped root key can't decrypt this cluster's seal record; unseal with shares")
)
