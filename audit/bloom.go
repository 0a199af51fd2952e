package audit

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
)

// A member's Bloom filter is a series of buckets, each with its own checksum. All bits of a value
// are in one bucket, so a look-up reads and verifies 64 bytes.
const (
	bucketSize   = 64
	bucketData   = bucketSize - crc32.Size
	bucketValues = 15 // 32 bits a value: about one false positive in 60,000
	bloomProbes  = 8
)

type bucket [bucketSize]byte

// hashValue is FNV-1a, mixed. It is part of the index format. A collision only costs time.
func hashValue(value string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(value) {
		h = (h ^ uint64(value[i])) * 1099511628211
	}
	return mix(h)
}

func mix(h uint64) uint64 {
	h = (h ^ h>>32) * 0x9e3779b97f4a7c15
	return h ^ h>>29
}

// probe returns the position of a value's i-th bit in its bucket.
func probe(hash uint64, i int) (at uint64, mask byte) {
	bit := mix(mix(hash+uint64(i))) % (8 * bucketData)
	return bit / 8, 1 << (bit % 8)
}

func (b *bucket) has(hash uint64) bool {
	for i := range bloomProbes {
		if at, mask := probe(hash, i); b[at]&mask == 0 {
			return false
		}
	}
	return true
}

// sum returns the checksum of b as the n-th bucket of m, so that a misplaced bucket fails too.
func (b *bucket) sum(m *member, n int64) uint32 {
	return crc32.Update(m.Sum+uint32(n), crc32.IEEETable, b[:bucketData]) | 1 // never 0, as in a zeroed page
}

func (b *bucket) valid(m *member, n int64) bool {
	return binary.LittleEndian.Uint32(b[bucketData:]) == b.sum(m, n)
}

// appendFilter appends the Bloom filter of a complete member, and sets m.buckets. It reorders hashes.
func appendFilter(out []byte, m *member, hashes []uint64) []byte {
	slices.Sort(hashes)
	hashes = slices.Compact(hashes)
	buckets := make([]bucket, len(hashes)/bucketValues+1)
	m.buckets = int64(len(buckets))
	for _, h := range hashes {
		b := &buckets[h%uint64(len(buckets))]
		for i := range bloomProbes {
			at, mask := probe(h, i)
			b[at] |= mask
		}
	}
	for n := range buckets {
		b := &buckets[n]
		out = binary.LittleEndian.AppendUint32(append(out, b[:bucketData]...), b.sum(m, int64(n)))
	}
	return out
}
