package seal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/seal/barrier"
	"github.com/signet-kms/signet/seal/shamir"
)

const (
	// TypeShamir is the Record.Type of a seal without auto-unseal, which opens only with shares.
	TypeShamir = "shamir"

	recordFormat    = 1
	recordFormat2   = 2 // format of a record that sets Revision or Wrappings
	recordFormat3   = 3 // format of a record that sets Rekey
	firstGeneration = 1
	maxClusterID    = 128
	maxRecord       = 5 << 20 // maximum record size in bytes; enough for 65,536 key versions
	purposeRecord   = "seal record"
	domainRecord    = "signet seal record v1\x00"
)

// Record holds the public data that a node needs to unseal: the share parameters, commitments for
// verifying shares, and the encrypted key store (Wrapped). The key store is encrypted with every
// other field as associated data, so an altered record does not open.
type Record struct {
	Format      int        `json:"format"`              // 3 after a rekey; before that, 2 if Revision or Wrappings is set, otherwise 1
	Type        string     `json:"type"`                // seal type: TypeShamir, or Wrappings[0].Type with auto-unseal
	ClusterID   string     `json:"cluster_id"`          // up to 128 letters, digits, dots, hyphens or underscores
	Generation  uint32     `json:"generation"`          // version of the set of shares: 1 at init, incremented by a rekey
	Revision    uint64     `json:"revision,omitempty"`  // number of changes to Wrappings since init
	Shares      int        `json:"shares"`              // number of shares issued
	Threshold   int        `json:"threshold"`           // number of shares needed to unseal
	Created     int64      `json:"created"`             // creation time in Unix nanoseconds
	Commitments [][]byte   `json:"commitments"`         // Commitments[i] is the SHA-256 commitment to share i+1
	Wrappings   []Wrapping `json:"wrappings,omitempty"` // the root key, encrypted by each auto-unseal provider
	Rekey       *Rekey     `json:"rekey,omitempty"`     // nil before the first rekey; immutable
	Wrapped     []byte     `json:"wrapped,omitempty"`   // key store, encrypted with the root key
}

// Marshal returns the canonical encoding, compact JSON in field order. Errors wrap ErrRecord.
func (r *Record) Marshal() ([]byte, error) {
	if err := r.validate(); err != nil {
		return nil, err
	}
	return json.Marshal(r)
}

// ParseRecord accepts only the canonical encoding. It rejects unknown, repeated or reordered
// fields, white space and trailing bytes. Errors wrap ErrRecord.
func ParseRecord(b []byte) (*Record, error) {
	if len(b) > maxRecord {
		return nil, fmt.Errorf("%w: it is too large (%d bytes)", ErrRecord, len(b))
	}
	r := new(Record)
	if err := json.Unmarshal(b, r); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRecord, err)
	}
	canonical, err := r.Marshal()
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(canonical, b) {
		return nil, fmt.Errorf("%w: it is not in canonical form", ErrRecord)
	}
	return r, nil
}

// MAC returns a MAC over the whole record. b must be the encryption barrier obtained by unsealing
// the record. Errors: ErrRecord, or an error from package barrier.
func (r *Record) MAC(b *barrier.Barrier) ([]byte, error) {
	msg, err := r.Marshal()
	if err != nil {
		return nil, err
	}
	return b.MAC(purposeRecord, msg)
}

// VerifyMAC checks a MAC that Record.MAC produced. It returns ErrRecord or an error from package
// barrier.
func (r *Record) VerifyMAC(b *barrier.Barrier, mac []byte) error {
	msg, err := r.Marshal()
	if err != nil {
		return err
	}
	return b.VerifyMAC(purposeRecord, msg, mac)
}

// binding returns the associated data for encrypting the key store. It encodes every field of r
// except Wrapped.
func (r *Record) binding() ([]byte, error) {
	head := *r
	head.Wrapped = nil
	b, err := json.Marshal(&head)
	if err != nil {
		return nil, err
	}
	return append([]byte(domainRecord), b...), nil
}

func (r *Record) validate() error {
	bad := func(format string, args ...any) error {
		return fmt.Errorf("%w: %s", ErrRecord, fmt.Sprintf(format, args...))
	}
	switch {
	case r.Format < recordFormat || r.Format > recordFormat3:
		return bad("format %d is not supported; this release reads formats %d to %d", r.Format, recordFormat, recordFormat3)
	case !validClusterID(r.ClusterID):
		return bad("its cluster ID is not 1 to %d letters, digits, dots, hyphens, or underscores", maxClusterID)
	case r.Generation < firstGeneration:
		return bad("its generation is %d, but must be at least %d", r.Generation, firstGeneration)
	case len(r.Commitments) != r.Shares:
		return bad("it has %d commitments for %d shares, but needs one for each share", len(r.Commitments), r.Shares)
	case r.Rekey != nil && (r.Generation == firstGeneration || r.Rekey.After == 0 || r.Rekey.KeyVersion < 2 || len(r.Rekey.Former) == 0):
		return bad("its rekey is incomplete")
	case len(r.Wrapped) == 0:
		return bad("it has no wrapped key store")
	}
	if err := shamir.Check(r.Shares, r.Threshold); err != nil {
		return fmt.Errorf("%w: %w", ErrRecord, err)
	}
	for i, c := range r.Commitments {
		if len(c) != commitmentSize {
			return bad("commitment %d has %d bytes, not %d", i+1, len(c), commitmentSize)
		}
	}
	return r.validateWrappings()
}

// SameSeal checks that r and o are equal apart from their encrypted key stores, which cannot be
// compared without the root key.
// Errors: ErrNotSuccessor, ErrRecord.
func (r *Record) SameSeal(o *Record) error {
	if err := r.SameShares(o); err != nil {
		return err
	}
	same := func(a, b Wrapping) bool {
		return a.Type == b.Type && a.Name == b.Name && a.Version == b.Version && a.Bound == b.Bound && bytes.Equal(a.Blob, b.Blob)
	}
	return firstDifference([]field{
		{"format", r.Format == o.Format},
		{"seal type", r.Type == o.Type},
		{"revision", r.Revision == o.Revision},
		{"list of wrappings", slices.EqualFunc(r.Wrappings, o.Wrappings, same)},
	})
}

// SameShares checks that the same shares open r and o. Only the wrappings, revision and key store
// may differ.
// Errors: ErrNotSuccessor, ErrRecord.
func (r *Record) SameShares(o *Record) error {
	if r == nil || o == nil {
		return fmt.Errorf("%w: the record is missing", ErrRecord)
	}
	if err := r.validate(); err != nil {
		return err
	}
	return firstDifference([]field{
		{"cluster ID", r.ClusterID == o.ClusterID},
		{"generation", r.Generation == o.Generation},
		{"number of shares", r.Shares == o.Shares},
		{"threshold", r.Threshold == o.Threshold},
		{"time of creation", r.Created == o.Created},
		{"commitments", slices.EqualFunc(r.Commitments, o.Commitments, bytes.Equal)},
		{"rekey", r.Rekey.equal(o.Rekey)},
	})
}

// continues checks that r is the same revision as o, with the same wrappings, or a later revision.
// Both records must use the same shares.
// Errors: ErrNotSuccessor, ErrRecord.
func (r *Record) continues(o *Record) error {
	if err := r.SameShares(o); err != nil {
		return err
	}
	switch {
	case r.Revision < o.Revision:
		return fmt.Errorf("%w: its revision is %d, the current one is %d", ErrNotSuccessor, r.Revision, o.Revision)
	case r.Revision == o.Revision:
		return r.SameSeal(o)
	}
	return nil
}

// field is the result of comparing one field of two records.
type field struct {
	name string
	same bool
}

func firstDifference(fields []field) error {
	for _, f := range fields {
		if !f.same {
			return fmt.Errorf("%w: its %s differs", ErrNotSuccessor, f.name)
		}
	}
	return nil
}

func validClusterID(s string) bool {
	for i := range len(s) {
		c := s[i]
		if !('a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '.' || c == '-' || c == '_') {
			return false
		}
	}
	return s != "" && len(s) <= maxClusterID
}

// clone returns a deep copy of r.
func (r *Record) clone() *Record {
	out := *r
	out.Wrapped = bytes.Clone(r.Wrapped)
	out.Commitments = make([][]byte, len(r.Commitments))
	for i, c := range r.Commitments {
		out.Commitments[i] = bytes.Clone(c)
	}
	out.Wrappings = slices.Clone(r.Wrappings)
	for i, w := range out.Wrappings {
		out.Wrappings[i].Blob = bytes.Clone(w.Blob)
	}
	return &out
}

// oldestFormat returns the oldest format that has all the fields that r sets.
func (r *Record) oldestFormat() int {
	switch {
	case r.Rekey != nil:
		return recordFormat3
	case r.Revision > 0 || r.Wrappings != nil:
		return recordFormat2
	}
	return recordFormat
}
