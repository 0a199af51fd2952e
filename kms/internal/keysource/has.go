package keysource

import (
	"bytes"
	"context"
	"fmt"
	"slices"
)

// Has reports whether the source has a public key that [Source.Signer] returned. It waits for a fetch only
// if it lacks that key. Error: [ErrUnavailable].
func (s *Source) Has(ctx context.Context, signer []byte) (bool, error) {
	has := func() bool {
		return slices.ContainsFunc(slices.Concat(s.pasted, s.keysOf(s.snapshot())), func(k key) bool { return bytes.Equal(k.spki, signer) })
	}
	if len(signer) == 0 || has() {
		return len(signer) != 0, nil
	}
	if err := s.Check(ctx); err != nil && !has() {
		return false, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return has(), nil
}
