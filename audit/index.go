package audit

import (
	"encoding/json"
	"errors"
	"io/fs"
	"time"
)

// indexFormat is the index format version. An index with another version is rebuilt.
const indexFormat = 1

// index describes the gzip members of a compressed segment. It holds no audit data of its own, and
// can be rebuilt from the segment if it is lost.
type index struct {
	Format  int      `json:"format"`
	Size    int64    `json:"size"` // compressed size in bytes
	Last    uint64   `json:"last_seq"`
	Members []member `json:"members"`
}

// member is one gzip member (RFC 1952, section 2.2), which can be read by itself.
type member struct {
	Offset int64     `json:"offset"` // byte offset in the compressed file
	First  uint64    `json:"first_seq"`
	Oldest time.Time `json:"oldest"` // earliest time of any record, not necessarily the first record's
	Newest time.Time `json:"newest"`
}

// add updates the index for a record that was written to the last gzip member.
func (x *index) add(rec *Parsed) {
	m := &x.Members[len(x.Members)-1]
	if m.First == rec.Seq || rec.Time.Before(m.Oldest) {
		m.Oldest = rec.Time
	}
	if rec.Time.After(m.Newest) {
		m.Newest = rec.Time
	}
	x.Last = rec.Seq
}

// newest returns the latest time of any record.
func (x *index) newest() (t time.Time) {
	for _, m := range x.Members {
		if m.Newest.After(t) {
			t = m.Newest
		}
	}
	return t
}

// readIndex reads a segment's index and checks that it matches the compressed file.
func readIndex(dir fs.FS, first uint64) (*index, error) {
	text, err := fs.ReadFile(dir, segmentName(first, indexSuffix))
	if err != nil {
		return nil, err
	}
	info, err := fs.Stat(dir, segmentName(first, gzipSuffix))
	if err != nil {
		return nil, err
	}
	x := new(index)
	if json.Unmarshal(text, x) != nil || x.Format != indexFormat || x.Size != info.Size() || len(x.Members) == 0 || x.Members[0].First != first {
		return nil, errors.New("the index does not match the segment")
	}
	return x, nil
}
