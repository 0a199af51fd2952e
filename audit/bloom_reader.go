package audit

import (
	"io"
	"slices"
)

const (
	bucketsPerCall = 64      // reading this many more buckets costs about as much as another system call
	maxWholeFilter = 1 << 14 // in buckets; bounds the memory of a filterReader to 1 MiB
)

// filterReader looks up terms in the Bloom filters of index files. The zero value is ready to use.
type filterReader struct {
	buffer []byte
}

// rulesOut reports whether an intact part of the index shows that no record of m has the terms. It returns an error if
// the index is damaged.
func (f *filterReader) rulesOut(index io.ReaderAt, m *member, terms needles) (bool, error) {
	for _, list := range terms {
		if m.facets&list.facets != list.facets {
			continue // the release that wrote the index didn't know some of these terms
		}

		found, err := f.hasAny(index, m, list.hashes)
		if err != nil {
			return false, err
		}
		if !found {
			return true, nil
		}
	}
	return false, nil
}

// hasAny reads one bucket for each hash, or the whole filter if that is cheaper.
func (f *filterReader) hasAny(index io.ReaderAt, m *member, hashes []uint64) (bool, error) {
	whole := m.buckets <= min(int64(len(hashes)-1)*bucketsPerCall, maxWholeFilter)
	if whole {
		if err := f.read(index, m.filter, m.buckets); err != nil {
			return false, err
		}
	}

	for _, hash := range hashes {
		n := int64(hash % uint64(m.buckets))
		at := n * bucketSize
		if !whole {
			if err := f.read(index, m.filter+at, 1); err != nil {
				return false, err
			}
			at = 0
		}

		b := (*bucket)(f.buffer[at:])
		if !b.valid(m, n) {
			return false, errIndex
		}
		if b.has(hash) {
			return true, nil
		}
	}
	return false, nil
}

func (f *filterReader) read(index io.ReaderAt, offset, buckets int64) error {
	size := int(buckets * bucketSize)
	f.buffer = slices.Grow(f.buffer[:0], size)[:size]
	_, err := index.ReadAt(f.buffer, offset)
	return err
}
