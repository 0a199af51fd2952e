package logfile

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
)

// sumSize is the length in bytes of a checksum, a truncated SHA-256. Checksums detect corruption
// only. Detecting tampering is up to the code that proposes the entries.
const sumSize = 16

// Summary describes the entries in a log file.
type Summary struct {
	RunStart uint64 // index from which the entries are contiguous up to Last; 0 if the log is empty
	Last     uint64 // last index; 0 if the log is empty
	lastTerm uint64
	entries  int64
	bytes    int64 // total size of the entries' data
}

// BytesAfter estimates the total size of the log entries after index. It assumes that all entries
// have the same size.
func (s Summary) BytesAfter(index uint64) int64 {
	if s.Last <= index {
		return 0
	}
	return int64(float64(s.bytes) * min(1, float64(s.Last-index)/float64(s.entries)))
}

// CorruptError describes damage found by Check.
type CorruptError struct{ Err error }

// Error implements error.
func (e *CorruptError) Error() string { return e.Err.Error() }

// Check verifies the structure and all checksums of the file at path, as it is on disk. It returns
// a *CorruptError for a damaged file, or the error from opening it.
func Check(path string) (summary Summary, err error) {
	f, err := os.Open(path)
	if err != nil {
		return summary, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return summary, err
	}
	reloadFromDisk(f)
	var r recordCheck
	if err := checkBolt(f, info.Size(), r.record); err != nil {
		return summary, &CorruptError{err}
	}
	return r.Summary, nil
}

// recordCheck verifies records, which it must receive in key order.
type recordCheck struct {
	Summary
	handle codec.MsgpackHandle // reused for all records, because it caches type information
}

// record verifies one record and adds it to the summary.
func (s *recordCheck) record(bucket string, key, value []byte) error {
	if bucket == bucketConf {
		_, err := VerifyValue(key, value)
		return err
	}
	if len(key) != 8 {
		return errors.New("a log entry has a damaged index")
	}
	index := binary.BigEndian.Uint64(key)
	var l raft.Log
	decoder := codec.NewDecoderBytes(value, &s.handle)
	if err := decoder.Decode(&l); err != nil || decoder.NumBytesRead() != len(value) {
		return fmt.Errorf("log entry %d can't be decoded", index)
	}
	if err := VerifyEntry(index, &l); err != nil {
		return err
	}
	if l.Term < s.lastTerm {
		return fmt.Errorf("entry %d has a lower term than the previous entry", index)
	}
	if s.Last == 0 || index != s.Last+1 {
		s.RunStart = index
	}
	s.Last, s.lastTerm = index, l.Term
	s.entries, s.bytes = s.entries+1, s.bytes+int64(len(l.Data))
	return nil
}

// CheckContinues returns an error if entries are missing after a snapshot that ends at index. Gaps
// up to index are allowed, because installing a leader's snapshot leaves a gap.
func (s *Summary) CheckContinues(index uint64) error {
	if s.Last > index && s.RunStart > index+1 {
		return fmt.Errorf("entries %d to %d are missing", index+1, s.RunStart-1)
	}
	return nil
}

// EntrySum returns a checksum over the fields of l that affect raft's behavior. The checksum is
// stored in l.Extensions, which raft reserves for middleware.
func EntrySum(l *raft.Log) []byte {
	h := sha256.New()
	var head [17]byte
	binary.BigEndian.PutUint64(head[:], l.Index)
	binary.BigEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	h.Write(head[:])
	h.Write(l.Data)
	return h.Sum(nil)[:sumSize]
}

// VerifyEntry checks an entry that was read at index, and strips its checksum.
func VerifyEntry(index uint64, l *raft.Log) error {
	if l.Index != index || string(l.Extensions) != string(EntrySum(l)) {
		return fmt.Errorf("entry %d has the wrong checksum", index)
	}
	l.Extensions = nil
	return nil
}

func valueSum(key, value []byte) []byte {
	h := sha256.New()
	h.Write(binary.BigEndian.AppendUint64(nil, uint64(len(key))))
	h.Write(key)
	h.Write(value)
	return h.Sum(nil)[:sumSize]
}

// WithSum returns a new slice that holds value and then a checksum of key and value. Values in
// raft's stable store have this form.
func WithSum(key, value []byte) []byte {
	return append(append([]byte(nil), value...), valueSum(key, value)...)
}

// VerifyValue checks the output of WithSum and returns the original value.
func VerifyValue(key, summed []byte) ([]byte, error) {
	n := len(summed) - sumSize
	if n < 0 || string(summed[n:]) != string(valueSum(key, summed[:n])) {
		return nil, fmt.Errorf("value %q has the wrong checksum", key)
	}
	return summed[:n:n], nil
}
