package keysource

import (
	"context"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/client/jose"
)

// SignerOf returns the thumbprint (RFC 7638) of the key that signed t, or "" if the source doesn't have
// that key. It fetches nothing.
func (s *Source) SignerOf(t *jose.Token) string {
	for _, k := range s.all() {
		if k.public != nil && k.public.Verifies(t) {
			return k.thumbprint()
		}
	}
	return ""
}

// Has reports whether the source has the key with the given thumbprint. It waits for a fetch only if it
// lacks that key. Error: [ErrUnavailable].
func (s *Source) Has(ctx context.Context, thumbprint string) (bool, error) {
	has := func() bool {
		return slices.ContainsFunc(s.all(), func(k key) bool { return k.public != nil && k.thumbprint() == thumbprint })
	}
	if thumbprint == "" || has() {
		return thumbprint != "", nil
	}
	if err := s.Check(ctx); err != nil && !has() {
		return false, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return has(), nil
}

// all returns the pasted keys and the fetched keys that may still be used.
func (s *Source) all() []key { return slices.Concat(s.pasted, s.keysOf(s.snapshot())) }

func (k key) thumbprint() string {
	text, _ := k.public.Thumbprint() // on an error it is "", which Has never finds
	return text
}
