package seal

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/seal/barrier"
)

// Wrap encrypts the root key with each wrapper and checks that each result decrypts correctly. It
// holds no lock while calling the wrappers. It returns ErrWrapping, barrier.ErrWiped or a wrapper's
// error.
func (o *Opened) Wrap(ctx context.Context, wrappers []Wrapper) ([]Wrapping, error) {
	s := o.opened()
	s.mu.Lock()
	if s.root == nil {
		s.mu.Unlock()
		return nil, barrier.ErrWiped
	}
	secret, binding := s.record.wrappable(s.root), s.record.wrapBinding()
	s.mu.Unlock()
	defer clear(secret)
	var out []Wrapping
	for _, w := range wrappers {
		wrapping, err := wrapOne(ctx, w, secret, binding)
		if err != nil {
			return nil, err
		}
		out = append(out, wrapping)
	}
	return out, nil
}

func wrapOne(ctx context.Context, w Wrapper, secret, binding []byte) (Wrapping, error) {
	given := bytes.Clone(secret) // the wrapper may modify its argument
	defer clear(given)
	out, err := w.Wrap(ctx, given, binding)
	if err != nil {
		return Wrapping{}, err
	}
	out.Type, out.Name = w.Type(), w.Name()
	if len(out.Blob) == 0 || len(out.Blob) > maxBlob {
		return Wrapping{}, fmt.Errorf("%w: the %s seal %s returned %d bytes, expected 1 to %d", ErrWrapping, out.Type, out.Name, len(out.Blob), maxBlob)
	}
	if inClear(out.Blob, secret) {
		return Wrapping{}, fmt.Errorf("%w: the %s seal %s returned the root key in plaintext instead of encrypting it", ErrWrapping, out.Type, out.Name)
	}
	back, err := w.Unwrap(ctx, out, binding)
	if err != nil {
		return Wrapping{}, fmt.Errorf("%w: the %s seal %s cannot unwrap its own output: %w", ErrWrapping, out.Type, out.Name, err)
	}
	defer clear(back)
	if !bytes.Equal(bytes.TrimSpace(back), secret) {
		return Wrapping{}, fmt.Errorf("%w: the %s seal %s unwrapped a different value than it wrapped", ErrWrapping, out.Type, out.Name)
	}
	return out, nil
}

// inClear reports whether a wrapper's output contains the root key, either raw or in base64. This
// catches a wrap command that does not encrypt. The secret argument is the base64 form.
func inClear(blob, secret []byte) bool {
	raw := make([]byte, base64.StdEncoding.DecodedLen(len(secret)))
	defer clear(raw)
	n, err := base64.StdEncoding.Decode(raw, secret)
	return err != nil || bytes.Contains(blob, secret) || bytes.Contains(blob, raw[offValue:min(n, offSum)])
}

// FirstSeal enables auto-unseal at initialization. It adds the wrappings to a copy of the record
// made by Create. The caller stores the returned copy instead of the original. The shares are
// unchanged.
// Errors: ErrReadBack, ErrRecord, barrier.ErrWiped.
func (o *Opened) FirstSeal(wrappings []Wrapping) (*Record, error) {
	s := o.opened()
	s.mu.Lock()
	defer s.mu.Unlock()
	next, err := s.withWrappings(wrappings, 0)
	if err == nil {
		s.record = next.clone()
	}
	return next, err
}

// NextSeal prepares a seal migration. It returns the next revision of the current record with the
// given wrappings, after checking that the new record opens. The migration takes effect only when
// that record is passed to AdoptSeal.
//
// An empty list disables auto-unseal. Shares and key versions are unchanged.
// Errors: ErrReadBack, ErrRecord, barrier.ErrWiped.
func (o *Opened) NextSeal(wrappings []Wrapping) (*Record, error) {
	s := o.opened()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.root == nil {
		return nil, barrier.ErrWiped
	}
	return s.withWrappings(wrappings, s.record.Revision+1)
}

// withWrappings returns a copy of the record with the given wrappings and revision. The caller must
// hold mu.
func (s *opened) withWrappings(wrappings []Wrapping, revision uint64) (*Record, error) {
	if s.root == nil {
		return nil, barrier.ErrWiped
	}
	ts, err := s.record.unwrap(s.root)
	if err != nil {
		return nil, err
	}
	defer ts.Wipe()
	next := s.record.clone()
	next.Type, next.Revision, next.Wrappings = TypeShamir, revision, nil
	if len(wrappings) > 0 {
		next.Wrappings, next.Type = slices.Clone(wrappings), wrappings[0].Type
	}
	return next.withKeyStore(ts, s.root)
}

// withKeyStore returns a copy of r that holds ts, encrypted under root. It checks that the copy
// opens again. Errors: ErrReadBack, ErrRecord.
func (r *Record) withKeyStore(ts *barrier.KeyStore, root []byte) (*Record, error) {
	next := r.clone()
	next.Format = next.oldestFormat()
	binding, err := next.binding()
	if err != nil {
		return nil, err
	}
	if next.Wrapped, err = ts.Wrap(root, binding); err != nil {
		return nil, err
	}
	stored, err := next.Marshal()
	if err != nil {
		return nil, err
	}
	read, err := ParseRecord(stored)
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", ErrReadBack, err)
	}
	back, err := read.unwrap(root)
	if err != nil {
		return nil, fmt.Errorf("%w (%w)", ErrReadBack, err)
	}
	defer back.Wipe()
	if err := back.Same(ts); err != nil {
		return nil, fmt.Errorf("%w (%w)", ErrReadBack, err)
	}
	return read, nil
}

// AdoptSeal completes a seal migration by switching to a record that NextSeal returned. The new
// record must have the next revision number and unchanged shares and key versions. On error,
// nothing changes.
// Errors: ErrNotSuccessor, ErrRecordDamaged, barrier.ErrWiped.
func (o *Opened) AdoptSeal(r *Record) error {
	s := o.opened()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.root == nil {
		return barrier.ErrWiped
	}
	if err := r.SameShares(s.record); err != nil {
		return err
	}
	if r.Revision != s.record.Revision+1 {
		return fmt.Errorf("%w: its revision is %d, expected %d", ErrNotSuccessor, r.Revision, s.record.Revision+1)
	}
	have, err := s.record.unwrap(s.root)
	if err != nil {
		return err
	}
	defer have.Wipe()
	next, err := r.unwrap(s.root)
	if err != nil {
		return err
	}
	defer next.Wipe()
	if err := next.Same(have); err != nil {
		return fmt.Errorf("%w: %w", ErrNotSuccessor, err)
	}
	s.record = r.clone()
	return nil
}
