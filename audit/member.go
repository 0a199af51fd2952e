package audit

import (
	"bytes"
	"hash/crc32"
	"time"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// A member ends after memberLines lines or memberBytes bytes, but not inside a batch. maxMember is
// above the size of any batch, and only bounds memory for files that the log did not write.
const (
	memberLines = 1000
	memberBytes = 1 << 20
	maxMember   = 48 << 20
)

// member is a run of consecutive records that is read as a whole. In a segment that the archiver
// compressed, it is one gzip member (RFC 1952, section 2.2).
type member struct {
	First, Last    uint64
	Oldest, Newest time.Time // of any record, not necessarily the first and the last
	Start, Size    int64     // position in the uncompressed segment
	Sum            uint32    // CRC-32 of the lines

	// These are set only in an index.
	Offset  int64 // position in the compressed file
	filter  int64 // position of the Bloom filter in the index file
	buckets int64 // length of the Bloom filter
	facets  facet // those that the Bloom filter contains
}

// endsBefore reports whether line must begin a new member.
func (m *member) endsBefore(line []byte) bool {
	return (m.Last-m.First+1 >= memberLines || m.Size >= memberBytes) && (!isChunk(line) || m.Size+int64(len(line)) > maxMember)
}

func (m *member) add(line []byte, seq uint64, at time.Time) {
	if m.Size == 0 {
		m.First, m.Oldest, m.Newest = seq, at, at
	} else if at.After(m.Newest) {
		m.Newest = at
	} else if at.Before(m.Oldest) {
		m.Oldest = at
	}
	m.Last, m.Size, m.Sum = seq, m.Size+int64(len(line)), crc32.Update(m.Sum, crc32.IEEETable, line)
}

// isChunk reports whether text begins with a record of TypeChunk.
func isChunk(text []byte) bool {
	at := bytes.IndexByte(text, ',') + len(`,"time":""`) + len(jsonl.TimeLayout)
	return at < len(text) && bytes.HasPrefix(text[at:], []byte(`,"type":"chunk"`))
}

// stampReader reads the seq and the time of lines, in a small fraction of the time of parse.
type stampReader struct {
	text   string // the last time read, down to the second
	second int64
}

func (r *stampReader) read(line []byte) (seq uint64, at time.Time, ok bool) {
	rest, ok := bytes.CutPrefix(line, []byte(`{"seq":`))
	seq, n := leadingNumber(rest)
	rest, timed := bytes.CutPrefix(rest[n:], []byte(`,"time":"`))
	if !ok || !timed || len(rest) < len(jsonl.TimeLayout) || !bytes.HasSuffix(rest, []byte("}\n")) {
		return 0, at, false
	}
	if text := rest[:len(jsonl.StampSeconds)]; string(text) != r.text {
		t, err := time.Parse(jsonl.StampSeconds, string(text))
		if err != nil {
			return 0, at, false
		}
		r.text, r.second = string(text), t.Unix()
	}
	nanos, n := leadingNumber(rest[len(jsonl.StampSeconds)+1:])
	return seq, time.Unix(r.second, int64(nanos)).UTC(), n == 9
}

func leadingNumber(b []byte) (v uint64, digits int) {
	for ; digits < min(len(b), 19) && b[digits]-'0' <= 9; digits++ {
		v = 10*v + uint64(b[digits]-'0')
	}
	return v, digits
}
