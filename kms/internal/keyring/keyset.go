package keyring

import (
	"bytes"
	"crypto/subtle"
	"errors"
	"fmt"
	"strconv"

	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/keyset"
	tinkpb "github.com/tink-crypto/tink-go/v2/proto/tink_go_proto"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/seal/barrier"
)

// sealKeyset encrypts the keyset h for storage in key version v, and checks that the result
// decrypts correctly. It returns only the barrier's ciphertext, without Tink's unauthenticated
// metadata. On failure it returns ErrDamaged or a barrier error.
func sealKeyset(b *barrier.Barrier, v *keystate.KeyVersion, h *keyset.Handle) ([]byte, error) {
	a, w := newVersionAEAD(b, v), &keysetIO{}
	if err := h.WriteWithAssociatedData(w, a, a.label); err != nil {
		return nil, a.explain()
	}
	return w.sealed, nil
}

// openKeyset decrypts a key version's keyset. It returns the main key and an extra key used for
// HMACs. Keys of type hmac and keys from older releases have no extra key, so that result is nil.
// The caller must validate both keys. Errors: ErrDamaged or a barrier error.
func openKeyset(b *barrier.Barrier, v *keystate.KeyVersion) (main, side key.Key, err error) {
	a := newVersionAEAD(b, v)
	defer a.wipe()
	h, err := keyset.ReadWithAssociatedData(&keysetIO{sealed: v.Sealed}, a, a.label)
	if err != nil {
		return nil, nil, a.explain()
	}
	if h.Len() > 2 {
		return nil, nil, ErrDamaged
	}
	for i := range h.Len() {
		e, err := h.Entry(i)
		switch {
		case err != nil || e.KeyStatus() != keyset.Enabled:
			return nil, nil, ErrDamaged
		case e.IsPrimary():
			main = e.Key()
		default:
			side = e.Key()
		}
	}
	if main == nil {
		return nil, nil, ErrDamaged
	}
	return main, side, nil
}

// versionAEAD adapts the barrier to tink.AEAD, so that Tink can seal and open the keyset of one key
// version.
type versionAEAD struct {
	redact.Secret
	b      *barrier.Barrier
	name   barrier.Name
	label  []byte  // text form of the name field; Tink must pass it as associated data
	err    error   // most recent barrier error, saved because Tink keeps only the message
	opened *[]byte // plaintext keyset returned to Tink
}

func newVersionAEAD(b *barrier.Barrier, v *keystate.KeyVersion) *versionAEAD {
	const kind = "key-version"
	id := v.ID()
	label := make([]byte, 0, len(kind)+1+len(id)+1+10) // the version number has at most 10 digits
	label = append(append(append(append(label, kind...), ' '), id...), ' ')
	return &versionAEAD{
		b:     b,
		name:  barrier.Name{Kind: kind, Name: id, Version: uint64(v.Number)},
		label: strconv.AppendUint(label, uint64(v.Number), 10),
	}
}

// Encrypt seals a serialized keyset and checks that the result decrypts. It also wipes plaintext,
// which is safe because Tink does not read that buffer again.
func (a *versionAEAD) Encrypt(plaintext, associatedData []byte) ([]byte, error) {
	defer clear(plaintext)
	if !bytes.Equal(associatedData, a.label) {
		return nil, ErrDamaged
	}
	sealed, err := a.b.Seal(a.name, plaintext)
	if err == nil {
		err = a.opensTo(sealed, plaintext)
	}
	if a.err = err; err != nil {
		return nil, err
	}
	return sealed, nil
}

// opensTo checks that a sealed keyset decrypts to the expected plaintext. It returns the barrier's
// error if decryption fails, and ErrDamaged if the result differs.
func (a *versionAEAD) opensTo(sealed, plaintext []byte) error {
	opened, err := a.b.Open(a.name, sealed)
	defer clear(opened)
	if err == nil && subtle.ConstantTimeCompare(opened, plaintext) != 1 {
		err = ErrDamaged
	}
	return err
}

// Decrypt decrypts a serialized keyset. Call wipe afterwards.
func (a *versionAEAD) Decrypt(ciphertext, associatedData []byte) ([]byte, error) {
	if !bytes.Equal(associatedData, a.label) {
		return nil, ErrDamaged
	}
	opened, err := a.b.Open(a.name, ciphertext)
	a.err, a.opened = err, &opened
	return opened, err
}

// wipe overwrites the plaintext keyset that Decrypt returned. Tink has its own copy of the keys.
func (a *versionAEAD) wipe() {
	if a.opened != nil {
		clear(*a.opened)
	}
}

// explain returns the cause of a Tink failure. Tink's own error is discarded because it may quote
// its input.
func (a *versionAEAD) explain() error {
	switch {
	case a.err == nil: // the barrier reported no error, so it was Tink that rejected the plaintext
		return ErrDamaged
	case errors.Is(a.err, barrier.ErrOpen), errors.Is(a.err, barrier.ErrFormat):
		return fmt.Errorf("%w: %w", ErrDamaged, a.err)
	}
	return a.err
}

// errClear is returned by any attempt to read or write a plaintext keyset.
var errClear = errors.New("plaintext keysets cannot be read or written")

// keysetIO is an in-memory keyset.Reader and keyset.Writer for sealed keysets.
type keysetIO struct{ sealed []byte }

// ReadEncrypted gives Tink the sealed bytes.
func (w *keysetIO) ReadEncrypted() (*tinkpb.EncryptedKeyset, error) {
	return &tinkpb.EncryptedKeyset{EncryptedKeyset: w.sealed}, nil
}

// WriteEncrypted takes the sealed bytes from Tink.
func (w *keysetIO) WriteEncrypted(k *tinkpb.EncryptedKeyset) error {
	w.sealed = k.GetEncryptedKeyset()
	return nil
}

// Read always fails.
func (*keysetIO) Read() (*tinkpb.Keyset, error) { return nil, errClear }

// Write always fails.
func (*keysetIO) Write(*tinkpb.Keyset) error { return errClear }
