package audit

import (
	"bufio"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"time"
)

// An index file has a head, a table of members, the CRC-32 of both, and the members' Bloom filters.
// Numbers are little-endian, of 8 bytes. A member's facets are the upper half of the number with its checksum.
// Releases up to 0.8.0 write zero there and ignore it, so neither an upgrade nor a rollback rebuilds an index.
const (
	indexMagic = "signetx5" // an index of another format is rebuilt
	indexHead  = 4 * 8      // magic, fingerprint of the compressed file, number of members
	indexRow   = 9 * 8
	maxMembers = 1 << 18 // bounds the memory that a damaged head can ask for
)

var errIndex = errors.New("the index does not match the segment")

// index describes the gzip members of a compressed segment. It holds no audit data of its own, and
// can be rebuilt from the segment if it is lost.
type index struct {
	fingerprint
	Last    uint64
	Members []member
}

// fingerprint ties an index to a compressed file.
type fingerprint struct {
	Size    int64
	trailer uint64 // checksum and length of the last gzip member
}

func fingerprintOf(f fs.File) (fingerprint, error) {
	info, err := f.Stat()
	r, ok := f.(io.ReaderAt)
	if err != nil || !ok {
		return fingerprint{}, errors.Join(errIndex, err)
	}
	var b [8]byte
	_, err = r.ReadAt(b[:], info.Size()-8)
	return fingerprint{info.Size(), binary.LittleEndian.Uint64(b[:])}, err
}

// encode returns the index file up to its Bloom filters.
func (x *index) encode() []byte {
	b := []byte(indexMagic)
	put := func(numbers ...int64) {
		for _, n := range numbers {
			b = binary.LittleEndian.AppendUint64(b, uint64(n))
		}
	}
	put(x.Size, int64(x.trailer), int64(len(x.Members)))
	for _, m := range x.Members {
		put(int64(m.Last), m.Offset, m.Size, int64(m.facets)<<32|int64(m.Sum), m.buckets,
			m.Oldest.Unix(), int64(m.Oldest.Nanosecond()), m.Newest.Unix(), int64(m.Newest.Nanosecond()))
	}
	put(int64(crc32.Update(uint32(x.Members[0].First), crc32.IEEETable, b)))
	return b
}

// decodeIndex reads an index up to its Bloom filters, and checks that it belongs to zipped.
func decodeIndex(r io.Reader, zipped fs.File, first uint64) (*index, error) {
	b := make([]byte, indexHead)
	if _, err := io.ReadFull(r, b); err != nil || string(b[:len(indexMagic)]) != indexMagic {
		return nil, errIndex
	}
	at := len(indexMagic)
	next := func() int64 { at += 8; return int64(binary.LittleEndian.Uint64(b[at-8:])) }
	x := &index{fingerprint: fingerprint{next(), uint64(next())}, Last: first - 1}
	count := next()
	if actual, err := fingerprintOf(zipped); err != nil || actual != x.fingerprint || count < 1 || count > maxMembers {
		return nil, errIndex
	}
	b = append(b, make([]byte, count*indexRow+8)...)
	if _, err := io.ReadFull(r, b[indexHead:]); err != nil {
		return nil, errIndex
	}
	start, filter := int64(0), int64(len(b))
	for range count {
		m := member{First: x.Last + 1, Start: start, filter: filter}
		m.Last = uint64(next())
		m.Offset = next()
		m.Size = next()
		facetsAndSum := next()
		m.facets = facet(facetsAndSum >> 32)
		m.Sum = uint32(facetsAndSum)
		m.buckets = next()
		m.Oldest = time.Unix(next(), next()).UTC()
		m.Newest = time.Unix(next(), next()).UTC()

		if m.Last < m.First || m.Size < 1 || m.Size > maxMember || m.buckets < 1 {
			return nil, errIndex
		}
		x.Members, x.Last = append(x.Members, m), m.Last
		start, filter = start+m.Size, filter+m.buckets*bucketSize
	}
	if next() != int64(crc32.Update(uint32(first), crc32.IEEETable, b[:len(b)-8])) {
		return nil, errIndex
	}
	return x, nil
}

// readIndex reads a segment's index and checks that it matches the compressed file.
func readIndex(dir fs.FS, first uint64) (*index, error) {
	zipped, err := dir.Open(segmentName(first, gzipSuffix))
	if err != nil {
		return nil, err
	}
	defer zipped.Close()
	f, err := dir.Open(segmentName(first, indexSuffix))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return decodeIndex(f, zipped, first)
}

// indexIntact reports whether a segment's index and all its Bloom filters are valid.
func (d *directory) indexIntact(first uint64) bool {
	x, err := readIndex(d.FS(), first)
	if err != nil {
		return false
	}
	f, err := d.Open(segmentName(first, indexSuffix))
	if err != nil {
		return false
	}
	defer f.Close()
	r := bufio.NewReader(readerFrom(f, x.Members[0].filter))
	var b bucket
	for _, m := range x.Members {
		for n := range m.buckets {
			if _, err := io.ReadFull(r, b[:]); err != nil || !b.valid(&m, n) {
				return false
			}
		}
	}
	return true
}
