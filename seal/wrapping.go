package seal

import (
	"context"
	"fmt"
	"strings"
)

const (
	maxWrappings = 3
	maxBlob      = 16 << 10 // maximum size of Wrapping.Blob in bytes
	maxName      = 128
	maxType      = 32
)

// Wrapping is the root key encrypted by a wrapping provider, for auto-unseal. It need not be kept
// secret, because it is useless without access to the provider.
type Wrapping struct {
	Type    string `json:"type"`              // provider type: "transit" or "exec"
	Name    string `json:"name"`              // name of the Wrapper that encrypted the root key
	Version uint32 `json:"version,omitempty"` // provider's key version, informational; 0 if unknown
	Bound   bool   `json:"bound,omitempty"`   // true if the cluster ID and generation were used as associated data
	Blob    []byte `json:"blob"`              // encrypted root key in the provider's format; 1 byte to 16 KiB
}

// Wrapper is a wrapping provider, which encrypts the root key with a transit engine or a command.
// The implementations are in seal/wrap. They must be safe for concurrent use and honor ctx.
//
// The secret argument is an opaque 64-character string. It must not be retained or appear in
// errors.
//
// The binding argument is public and identifies the cluster and generation. It is sent as
// associated data where that is supported, so that the external KMS itself rejects another
// cluster's wrapping.
type Wrapper interface {
	// Type is "transit" or "exec".
	Type() string
	// Name distinguishes wrappers of the same type.
	Name() string
	// Wrap encrypts secret. It sets Version, Bound and Blob in the result.
	Wrap(ctx context.Context, secret, binding []byte) (Wrapping, error)
	// Unwrap decrypts w and returns the secret, which the caller wipes after use.
	Unwrap(ctx context.Context, w Wrapping, binding []byte) ([]byte, error)
}

// CheckName returns ErrParams unless s is a valid wrapper name: 1 to 128 letters, digits, dots,
// hyphens, underscores and slashes.
func CheckName(s string) error {
	if s == "" || len(s) > maxName || !plain(s, "._-/") {
		return fmt.Errorf("%w: the name of a seal must be 1 to %d letters, digits, dots, hyphens, underscores, and slashes", ErrParams, maxName)
	}
	return nil
}

// plain reports whether s contains only ASCII letters, digits and the given extra characters.
func plain(s, also string) bool {
	return !strings.ContainsFunc(s, func(c rune) bool {
		return (c < 'a' || c > 'z') && (c < 'A' || c > 'Z') && (c < '0' || c > '9') && !strings.ContainsRune(also, c)
	})
}

// AutoUnseal reports whether the record supports auto-unseal.
func (r *Record) AutoUnseal() bool { return r != nil && len(r.Wrappings) > 0 }

// WrappedBy returns the wrapping created by w, if there is one.
func (r *Record) WrappedBy(w Wrapper) (Wrapping, bool) {
	if r != nil {
		for _, have := range r.Wrappings {
			if have.Type == w.Type() && have.Name == w.Name() {
				return have, true
			}
		}
	}
	return Wrapping{}, false
}

// validateWrappings validates r.Wrappings, and checks that r.Format and r.Type are consistent with
// the wrappings and revision.
func (r *Record) validateWrappings() error {
	bad := func(format string, args ...any) error {
		return fmt.Errorf("%w: %s", ErrRecord, fmt.Sprintf(format, args...))
	}
	wantType := TypeShamir
	if len(r.Wrappings) > 0 {
		wantType = r.Wrappings[0].Type
	}
	switch {
	case r.Format != r.oldestFormat():
		return bad("format %d does not match its fields", r.Format)
	case r.Type != wantType:
		return bad("its seal type is not %q", TypeShamir)
	case r.Wrappings != nil && len(r.Wrappings) == 0, len(r.Wrappings) > maxWrappings:
		return bad("it has %d wrapped root keys, but at most %d are allowed", len(r.Wrappings), maxWrappings)
	}
	for i, w := range r.Wrappings {
		switch {
		case w.Type == "" || w.Type == TypeShamir || len(w.Type) > maxType || strings.ToLower(w.Type) != w.Type || !plain(w.Type, "-"):
			return bad("wrapped root key %d has an invalid seal type", i+1)
		case CheckName(w.Name) != nil:
			return bad("wrapped root key %d has an invalid seal name", i+1)
		case len(w.Blob) == 0 || len(w.Blob) > maxBlob:
			return bad("wrapped root key %d has %d bytes, expected 1 to %d", i+1, len(w.Blob), maxBlob)
		}
		for _, o := range r.Wrappings[:i] {
			if o.Type == w.Type && o.Name == w.Name {
				return bad("it has two wrapped root keys for the %s seal %s", w.Type, w.Name)
			}
		}
	}
	return nil
}
