package stored

import (
	"encoding/binary"

	"github.com/signet-kms/signet/kms/state/btree"
)

// TimePath returns a key for a time-ordered index: the timestamp in 8 big-endian bytes, followed by
// key.
func TimePath(at int64, key []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(key)), uint64(at)), key...)
}

// PathTime returns the time in a key made by TimePath.
func PathTime(indexKey []byte) int64 { return int64(binary.BigEndian.Uint64(indexKey)) }

// maxSeconds caps each duration in a schedule at 34 years, so that sums cannot overflow.
const maxSeconds = 1 << 30

// Nanos sums durations given in seconds, each clamped to [0, maxSeconds], and returns nanoseconds.
func Nanos(seconds ...int64) (sum int64) {
	for _, s := range seconds {
		sum += max(0, min(s, maxSeconds)) * 1e9
	}
	return sum
}

// FirstTime returns the earliest time in an index of TimePath keys. ok is false if it is empty.
func FirstTime(index *btree.Tree[struct{}]) (at int64, ok bool) {
	first, _, ok := btree.Minimum(index.Root())
	if !ok {
		return 0, false
	}
	return PathTime(first), true
}
