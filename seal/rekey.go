package seal

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/signet-kms/signet/seal/barrier"
)

// Rekey is the part of a seal record that describes the most recent rekey.
type Rekey struct {
	After      uint64 `json:"after"`       // log index of the last entry under the previous shares
	KeyVersion uint64 `json:"key_version"` // first barrier key version that the previous shares do not open
	// Former holds the root keys of all earlier generations, oldest first, encrypted under
	// KeyVersion. With them, the new shares unseal a node whose data predates the rekey.
	Former []byte `json:"former"`
}

func (k *Rekey) equal(o *Rekey) bool {
	if k == nil || o == nil {
		return k == o
	}
	return k.After == o.After && k.KeyVersion == o.KeyVersion && bytes.Equal(k.Former, o.Former)
}

// Retired reports whether sealed, the output of Barrier.Seal, is encrypted under a key that the
// shares from before r's rekey open. r may be nil.
func (r *Record) Retired(sealed []byte) bool {
	if r == nil || r.Rekey == nil {
		return false
	}
	version, ok := barrier.KeyVersionOf(sealed)
	return ok && version < r.Rekey.KeyVersion
}

// NextRoot prepares a rekey. It returns the record of the next generation, with the draft's shares
// and wrappings, and one more barrier key version. Nothing changes until that record is passed to
// AdvanceTo. after is the log index of the current state, and now is in Unix nanoseconds.
// Errors: ErrNotSuccessor, ErrReadBack, barrier.ErrWiped.
func (o *Opened) NextRoot(d *Draft, after uint64, now int64) (*Record, error) {
	next, root := d.contents()
	defer clear(root)
	s := o.opened()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.root == nil || root == nil {
		return nil, barrier.ErrWiped
	}
	if err := next.follows(s.record); err != nil {
		return nil, err
	}
	ts, err := s.record.unwrap(s.root)
	if err != nil {
		return nil, err
	}
	defer ts.Wipe()
	if err := ts.AddVersion(now); err != nil {
		return nil, err
	}
	former, err := s.sealRoots(ts, next.Generation)
	if err != nil {
		return nil, err
	}
	next.Revision, next.Created = s.record.Revision, now
	next.Rekey = &Rekey{After: after, KeyVersion: ts.Active(), Former: former}
	return next.withKeyStore(ts, root)
}

// follows checks that r is of the generation that comes after prev.
func (r *Record) follows(prev *Record) error {
	return firstDifference([]field{{"cluster ID", r.ClusterID == prev.ClusterID}, {"generation", r.Generation == prev.Generation+1}})
}

// CheckRekey checks, without any key, that r can be the result of a rekey of prev.
// Error: ErrNotSuccessor.
func (r *Record) CheckRekey(prev *Record) error {
	if r.Rekey == nil || prev == nil {
		return fmt.Errorf("%w: it has no rekey information", ErrNotSuccessor)
	}
	return r.follows(prev)
}

func formerName(generation uint32) barrier.Name {
	return barrier.Name{Kind: "former root keys", Version: uint64(generation)}
}

// sealRoots returns Rekey.Former for the given generation, whose key store is ts. The caller holds
// mu.
func (s *opened) sealRoots(ts *barrier.KeyStore, generation uint32) ([]byte, error) {
	roots, err := s.allRoots()
	if err != nil {
		return nil, err
	}
	defer clear(roots)
	bar, err := barrier.New(s.record.ClusterID, ts)
	if err != nil {
		return nil, err
	}
	defer bar.Wipe()
	return bar.Seal(formerName(generation), roots)
}

// allRoots returns the root keys of all generations so far, concatenated, oldest first. The caller
// holds mu and wipes the result.
func (s *opened) allRoots() ([]byte, error) {
	var former []byte
	if k := s.record.Rekey; k != nil {
		var err error
		if former, err = s.bar.Open(formerName(s.record.Generation), k.Former); err != nil {
			return nil, damaged(err)
		}
		defer clear(former)
	}
	if len(former) != int(s.record.Generation-1)*rootSize {
		return nil, damaged(errors.New("former root keys are missing"))
	}
	return slices.Concat(former, s.root), nil
}

// futureRoot is the root key of a generation that is not in effect yet.
type futureRoot struct {
	generation uint32
	key        []byte
}

// maxExpected is the number of drafts that a node remembers. There are several only if rekeys fail
// or compete.
const maxExpected = 16

// Expect remembers the draft's root key in memory, so that AdvanceTo can follow the rekey.
// Error: barrier.ErrWiped.
func (o *Opened) Expect(d *Draft) error {
	record, root := d.contents()
	s := o.opened()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.root == nil || root == nil {
		clear(root)
		return barrier.ErrWiped
	}
	if len(s.future) >= maxExpected {
		clear(s.future[0].key)
		s.future = s.future[1:]
	}
	s.future = append(s.future, futureRoot{record.Generation, root})
	return nil
}

// rootOf returns the root key that opens r, which is the current key or an expected one. The caller
// holds mu and must not keep the result. Errors: ErrRootUnknown, ErrNotSuccessor, ErrRecord,
// barrier.ErrWiped.
func (s *opened) rootOf(r *Record) ([]byte, error) {
	if s.root == nil {
		return nil, barrier.ErrWiped
	}
	err := r.SameShares(s.record)
	if err == nil {
		return s.root, nil
	}
	if errors.Is(err, ErrRecord) || r.ClusterID != s.record.ClusterID || r.Rekey == nil && s.record.Rekey == nil {
		return nil, err // no rekey explains the difference
	}
	for _, f := range s.future {
		if f.generation != r.Generation || f.generation <= s.record.Generation {
			continue
		}
		if ts, err := r.unwrap(f.key); err == nil {
			ts.Wipe()
			return f.key, nil
		}
	}
	return nil, ErrRootUnknown
}

// setRoot makes r the current record and root the current root key. The caller holds mu.
func (s *opened) setRoot(r *Record, root []byte) {
	old := s.root
	s.record, s.root = r.clone(), bytes.Clone(root)
	clear(old)
	s.forgetFuture(r.Generation)
}

// forgetFuture wipes the expected root keys up to the given generation. The caller holds mu.
func (s *opened) forgetFuture(generation uint32) {
	s.future = slices.DeleteFunc(s.future, func(f futureRoot) bool {
		if f.generation <= generation {
			clear(f.key)
		}
		return f.generation <= generation
	})
}

// StartAt prepares o to replay the log from a point at which base was the seal record. If base is
// of an earlier generation, o goes back to that generation and expects the later root keys.
//
// StartAt may replace the Barrier, so call it before o is shared. Errors are those of AdvanceTo.
func (o *Opened) StartAt(base *Record) error {
	s := o.opened()
	if s.root == nil || base == nil || base.Generation >= s.record.Generation {
		return o.AdvanceTo(base)
	}
	roots, err := s.allRoots()
	if err != nil {
		return err
	}
	defer clear(roots)
	keys := slices.Collect(slices.Chunk(roots, rootSize))
	earlier, err := openRecord(base, keys[base.Generation-1])
	if err != nil {
		return err
	}
	for i, key := range keys {
		s.future = append(s.future, futureRoot{uint32(i + 1), bytes.Clone(key)})
	}
	s.bar.Wipe()
	s.bar = earlier.Barrier()
	s.setRoot(base, keys[base.Generation-1])
	return nil
}
