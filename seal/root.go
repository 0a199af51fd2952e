package seal

import (
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"

	"github.com/signet-kms/signet/seal/barrier"
	"github.com/signet-kms/signet/seal/shamir"
)

const (
	infoRoot = "signet root v1"
	rootSize = 32 // length of the root key in bytes
)

// rootKey derives the root key from the secret that the unseal shares reconstruct. It uses
// HKDF-SHA256 (RFC 5869), salted with the cluster ID, and rejects a short or all-zero secret. The
// caller must wipe the result.
func rootKey(secret []byte, clusterID string) ([]byte, error) {
	if len(secret) != shamir.Size || [shamir.Size]byte(secret) == [shamir.Size]byte{} {
		return nil, shamir.ErrZero
	}
	return hkdf.Key(sha256.New, secret, []byte(clusterID), infoRoot, rootSize)
}

// open unseals r with the given shares, keyed by share index. The caller has verified each share
// and collected enough of them, so a failure means that the record is damaged (ErrRecordDamaged).
func (r *Record) open(values map[int]*shareBytes) (*Opened, error) {
	indexes := make([]int, 0, len(values))
	scalars := make([][]byte, 0, len(values))
	for index, raw := range values {
		indexes = append(indexes, index)
		scalars = append(scalars, raw[offValue:offSum])
	}
	secret, err := shamir.Recover(r.Threshold, indexes, scalars)
	if err != nil {
		return nil, damaged(err)
	}
	defer clear(secret)
	root, err := rootKey(secret, r.ClusterID)
	if err != nil {
		return nil, damaged(err)
	}
	out, err := openRecord(r, root)
	if err != nil {
		clear(root)
	}
	return out, err
}

// unwrap decrypts the key store with the root key. The caller must wipe the result. The error is
// barrier.ErrWiped if root is empty, and ErrRecordDamaged for any other failure.
func (r *Record) unwrap(root []byte) (*barrier.KeyStore, error) {
	if len(root) == 0 {
		return nil, barrier.ErrWiped
	}
	binding, err := r.binding()
	if err != nil {
		return nil, damaged(err)
	}
	ts, err := barrier.UnwrapKeyStore(root, binding, r.Wrapped)
	if err != nil {
		return nil, damaged(err)
	}
	return ts, nil
}

func damaged(err error) error { return fmt.Errorf("%w (%w)", ErrRecordDamaged, err) }
