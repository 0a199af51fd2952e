package seal

import (
	"fmt"
	"strings"

	"github.com/signet-kms/signet/seal/barrier"
	"github.com/signet-kms/signet/seal/shamir"
)

// Params configures Create.
type Params struct {
	ClusterID string // unique, random cluster ID: up to 128 letters, digits, dots, hyphens or underscores
	Shares    int    // number of shares, 1 to 255
	Threshold int    // shares needed to unseal: 2 to Shares, or 1 if there is only one share
	Now       int64  // current time in Unix nanoseconds
}

// CheckShares checks that n shares with threshold k are valid. Errors wrap ErrParams.
func CheckShares(n, k int) error {
	if err := shamir.Check(n, k); err != nil {
		return reworded{fmt.Errorf("%w: %w", ErrParams, err), strings.TrimPrefix(err.Error(), "shamir: ")}
	}
	return nil
}

// Create generates a new cluster's root key and barrier key store. It returns the seal record, the
// unseal shares and the unsealed keys. As a self-test, it obtains those keys by unsealing the
// record with the shares. The caller must hand out each share once, and wipe the shares and the
// keys.
// Errors: ErrParams, ErrReadBack.
func Create(p Params) (*Record, []Share, *Opened, error) { return createGeneration(p, firstGeneration) }

func createGeneration(p Params, generation uint32) (*Record, []Share, *Opened, error) {
	if err := shamir.Check(p.Shares, p.Threshold); err != nil {
		return nil, nil, nil, fmt.Errorf("%w: %w", ErrParams, err)
	}
	if !validClusterID(p.ClusterID) {
		return nil, nil, nil, fmt.Errorf("%w: a cluster ID must be 1 to %d letters, digits, dots, hyphens, or underscores", ErrParams, maxClusterID)
	}
	ts, err := barrier.NewKeyStore(p.Now)
	if err != nil {
		return nil, nil, nil, err
	}
	defer ts.Wipe()
	r, shares, err := buildRecord(p, generation, ts)
	if err != nil {
		return nil, nil, nil, err
	}
	opened, err := readBack(r, shares, ts)
	if err != nil {
		for _, s := range shares {
			s.Wipe()
		}
		return nil, nil, nil, fmt.Errorf("%w (%w)", ErrReadBack, err)
	}
	return r, shares, opened, nil
}

func buildRecord(p Params, generation uint32, ts *barrier.KeyStore) (*Record, []Share, error) {
	secret, values, err := shamir.Split(p.Shares, p.Threshold)
	if err != nil {
		return nil, nil, err
	}
	defer clear(secret)
	r := &Record{
		Format: recordFormat, Type: TypeShamir, ClusterID: p.ClusterID, Generation: generation,
		Shares: p.Shares, Threshold: p.Threshold, Created: p.Now,
	}
	shares := make([]Share, 0, len(values))
	for i, v := range values {
		shares = append(shares, makeShare(r.ClusterID, r.Generation, i+1, v))
		r.Commitments = append(r.Commitments, commitment(r.ClusterID, r.Generation, i+1, v))
		clear(v)
	}
	root, err := rootKey(secret, r.ClusterID)
	if err != nil {
		return nil, nil, err
	}
	defer clear(root)
	binding, err := r.binding()
	if err != nil {
		return nil, nil, err
	}
	if r.Wrapped, err = ts.Wrap(root, binding); err != nil {
		return nil, nil, err
	}
	return r, shares, nil
}

// readBack tests that the record and shares still work after serialization. It verifies every share
// in hex and base64. It then unseals twice: with the first r.Threshold shares, and with the last
// r.Threshold shares. Both attempts must yield the active key of the given key store.
func readBack(r *Record, shares []Share, ts *barrier.KeyStore) (*Opened, error) {
	stored, err := r.Marshal()
	if err != nil {
		return nil, err
	}
	read, err := ParseRecord(stored)
	if err != nil {
		return nil, err
	}
	made, err := barrier.New(r.ClusterID, ts)
	if err != nil {
		return nil, err
	}
	defer made.Wipe()
	mac, err := r.MAC(made)
	if err != nil {
		return nil, err
	}
	for _, s := range shares {
		for _, text := range []string{s.Hex(), s.Base64()} {
			info, err := read.Check(text)
			if err != nil {
				return nil, err
			}
			if info.Index != s.Index() {
				return nil, fmt.Errorf("new share %d was decoded as share %d", s.Index(), info.Index)
			}
		}
	}
	var last *Opened
	for _, some := range [][]Share{shares[:r.Threshold], shares[len(shares)-r.Threshold:]} {
		last.Wipe()
		if last, err = unsealWith(read, some); err != nil {
			return nil, err
		}
		if err := read.VerifyMAC(last.Barrier(), mac); err != nil {
			last.Wipe()
			return nil, err
		}
	}
	return last, nil
}

func unsealWith(r *Record, shares []Share) (*Opened, error) {
	u := NewUnsealing(r)
	defer u.Reset()
	for _, s := range shares {
		_, opened, err := u.Submit(s.Hex())
		if err != nil || opened != nil {
			return opened, err
		}
	}
	return nil, fmt.Errorf("%d shares do not reach the threshold", len(shares))
}
