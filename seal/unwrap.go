package seal

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
)

// wrappedVersion is the first byte of the encoded root key that is passed to a Wrapper. The layout
// mirrors a share's, but the version byte and checksum domain differ, so the two cannot be
// confused. The encoding holds the root key rather than the Shamir secret that the key is derived
// from. An unsealed node already has the root key, so it can migrate its seal without asking for
// shares.
//
//	byte  0       version: 0x81
//	bytes 1..6    cluster tag
//	bytes 7..10   generation, big endian
//	byte  11      zero
//	bytes 12..43  root key
//	bytes 44..47  checksum of bytes 0..43
const wrappedVersion = 0x81

const (
	domainWrapped = "signet wrapped root key v1\x00"
	domainBinding = "signet wrapped root key of "
)

// wrappable encodes the root key for a wrapper, as 64 base64 characters.
func (r *Record) wrappable(root []byte) []byte {
	raw := new(shareBytes)
	defer clear(raw[:])
	raw[0] = wrappedVersion
	copy(raw[offTag:], clusterTag(r.ClusterID))
	binary.BigEndian.PutUint32(raw[offGeneration:], r.Generation)
	copy(raw[offValue:offSum], root)
	copy(raw[offSum:], wrappedSum(raw))
	return base64.StdEncoding.AppendEncode(make([]byte, 0, base64Length), raw[:])
}

// wrapBinding returns the associated data with which a Wrapper encrypts the root key. It contains
// only the cluster ID and generation, so it stays the same until a rekey.
func (r *Record) wrapBinding() []byte {
	return fmt.Appendf(nil, "%s%s generation %d", domainBinding, r.ClusterID, r.Generation)
}

// wrappedSum returns the checksum of an encoded root key. It detects accidental damage, but does
// not prove that the key is the right one.
func wrappedSum(raw *shareBytes) []byte {
	h := sha256.New()
	h.Write([]byte(domainWrapped))
	h.Write(raw[:offSum])
	return h.Sum(nil)[:shareSize-offSum]
}

// root decodes the output of Wrapper.Unwrap into the root key, which the caller must wipe. The
// checks are ordered to return the most specific error.
// Errors: ErrUnwrapDamaged, ErrUnwrapForeign, ErrUnwrapGeneration.
func (r *Record) root(unwrapped []byte) ([]byte, error) {
	raw := new(shareBytes)
	defer clear(raw[:])
	text := bytes.TrimSpace(unwrapped)
	if len(text) != base64Length {
		return nil, ErrUnwrapDamaged
	}
	if n, err := base64.StdEncoding.Strict().Decode(raw[:], text); err != nil || n != shareSize {
		return nil, ErrUnwrapDamaged // do not wrap err, so that nothing about the key material is reported
	}
	if raw[0] != wrappedVersion || raw[offIndex] != 0 || subtle.ConstantTimeCompare(wrappedSum(raw), raw[offSum:]) != 1 {
		return nil, ErrUnwrapDamaged
	}
	if want := clusterTag(r.ClusterID); !bytes.Equal(raw[offTag:offGeneration], want) {
		return nil, fmt.Errorf("%w (its cluster tag is %x, this cluster's is %x)", ErrUnwrapForeign, raw[offTag:offGeneration], want)
	}
	if g := binary.BigEndian.Uint32(raw[offGeneration:]); g != r.Generation {
		return nil, fmt.Errorf("%w (it is from generation %d, expected %d)", ErrUnwrapGeneration, g, r.Generation)
	}
	return bytes.Clone(raw[offValue:offSum]), nil
}

// Unwrap performs an auto-unseal. It asks w to decrypt the root key, and trusts that key only if it
// opens the seal record r.
//
// The newest argument is the record that supplies the encrypted root key. Usually that is r itself.
// It may also be a later record that the node has received but cannot apply while sealed. Both
// records must belong to the same set of shares.
//
// Errors: ErrNoWrapping, ErrUnwrap*, ErrNotSuccessor, barrier.ErrWiped, or an error from w.
func (r *Record) Unwrap(ctx context.Context, w Wrapper, newest *Record) (*Opened, error) {
	if err := newest.SameShares(r); err != nil {
		return nil, err
	}
	wrapping, ok := newest.WrappedBy(w)
	if !ok {
		return nil, ErrNoWrapping
	}
	unwrapped, err := w.Unwrap(ctx, wrapping, r.wrapBinding())
	if err != nil {
		return nil, err
	}
	defer clear(unwrapped)
	root, err := r.root(unwrapped)
	if err != nil {
		return nil, err
	}
	opened, err := openRecord(r, root)
	if err != nil {
		clear(root)
		if errors.Is(err, ErrRecordDamaged) {
			return nil, ErrUnwrapWrong // replace err, whose message mentions unseal shares and would mislead under auto-unseal
		}
		return nil, err
	}
	return opened, nil
}
