package shamir

import (
	"errors"
	"fmt"

	"github.com/cloudflare/circl/group"
	"github.com/cloudflare/circl/secretsharing"
)

const (
	// Size is the length in bytes of a secret or a share's value. Both are Ristretto255 scalars,
	// little endian and below the group order (RFC 9496, section 4.4).
	Size = 32
	// MaxShares is the maximum number of shares and the highest index. Indexes start at 1.
	MaxShares = 255
)

var (
	// ErrParams means that the number of shares or the threshold is invalid. It is returned with
	// the reason appended.
	ErrParams = errors.New("shamir: invalid number of shares or threshold")
	// ErrTooFew means that Recover got fewer values than the threshold, or different numbers of
	// values and indexes.
	ErrTooFew = errors.New("shamir: fewer shares than the threshold")
	// ErrIndex means that an index is outside 1 to 255.
	ErrIndex = errors.New("shamir: share index is not within 1 to 255")
	// ErrRepeated means that an index appears twice.
	ErrRepeated = errors.New("shamir: the same share was submitted twice")
	// ErrValue means that a value is not a canonical 32-byte scalar.
	ErrValue = errors.New("shamir: share value is not a canonical 32-byte scalar")
	// ErrZero means that the recovered secret is zero, which Split never generates.
	ErrZero = errors.New("shamir: the shares are invalid, because they combine to an empty secret")
)

// Check validates the number of shares n and the threshold k: 1 ≤ k ≤ n ≤ 255. It rejects a
// threshold of 1 with several shares, because every holder would have the whole secret. Errors wrap
// ErrParams.
func Check(n, k int) error {
	switch {
	case n < 1 || n > MaxShares:
		return fmt.Errorf("%w: %d shares, choose 1 to %d", ErrParams, n, MaxShares)
	case k < 1:
		return fmt.Errorf("%w: threshold %d, choose at least 1", ErrParams, k)
	case k > n:
		return fmt.Errorf("%w: threshold %d is above the number of shares %d", ErrParams, k, n)
	case k == 1 && n > 1:
		return fmt.Errorf("%w: threshold 1 with %d shares lets every holder unseal alone, choose at least 2", ErrParams, n)
	}
	return nil
}

// Split generates a random non-zero secret and n values, any k of which recover it. values[i] has
// index i+1. The caller must wipe the secret and the values. Errors wrap ErrParams.
func Split(n, k int) (secret []byte, values [][]byte, err error) {
	if err := Check(n, k); err != nil {
		return nil, nil, err
	}
	// The two library calls below get nil as their random source, because Ristretto255 ignores that
	// argument and uses crypto/rand. TestSplitIsFresh would catch a predictable source.
	s := group.Ristretto255.RandomNonZeroScalar(nil)
	defer s.SetUint64(0)
	if secret, err = s.MarshalBinary(); err != nil {
		return nil, nil, err
	}
	// The library takes the polynomial's degree, which is the threshold minus 1.
	for _, share := range secretsharing.New(nil, uint(k-1), s).Share(uint(n)) {
		v, err := share.Value.MarshalBinary()
		if err != nil {
			return nil, nil, err
		}
		share.Value.SetUint64(0)
		values = append(values, v)
	}
	return secret, values, nil
}

// Recover reconstructs the secret from at least k values and their indexes, given as parallel
// slices in any order. It validates all values and uses the first k.
// Errors: ErrParams, ErrTooFew, ErrIndex, ErrRepeated, ErrValue, ErrZero.
func Recover(k int, indexes []int, values [][]byte) ([]byte, error) {
	if k < 1 || k > MaxShares {
		return nil, fmt.Errorf("%w: threshold %d", ErrParams, k)
	}
	if len(values) < k || len(indexes) != len(values) {
		return nil, ErrTooFew
	}
	var seen [MaxShares + 1]bool
	shares := make([]secretsharing.Share, 0, len(values))
	defer func() {
		for _, s := range shares {
			s.Value.SetUint64(0)
		}
	}()
	for i, index := range indexes {
		if index < 1 || index > MaxShares {
			return nil, ErrIndex
		}
		if seen[index] { // a duplicate index would make package secretsharing panic
			return nil, ErrRepeated
		}
		seen[index] = true
		v := group.Ristretto255.NewScalar()
		if err := v.UnmarshalBinary(values[i]); err != nil {
			return nil, ErrValue
		}
		id := group.Ristretto255.NewScalar().SetUint64(uint64(index))
		shares = append(shares, secretsharing.Share{ID: id, Value: v})
	}
	s, err := secretsharing.Recover(uint(k-1), shares)
	if err != nil {
		return nil, fmt.Errorf("shamir: %w", err)
	}
	defer s.SetUint64(0)
	if s.IsZero() {
		return nil, ErrZero
	}
	return s.MarshalBinary()
}
