package logfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

// The layout of a version 2 bbolt file, as written by bbolt 1.5: two meta pages, then the pages of
// a B+ tree. Each page has a header, an element table, and the keys and values that the elements
// point to. Numbers are in native byte order.
const (
	boltMagic      = 0xED0CDAED
	boltVersion    = 2
	boltNoFreelist = ^uint64(0) // page id that means "no free list is stored"

	boltHeaderSize  = 16 // page header, in bytes: id 8, kind 2, count 2, overflow 4
	boltElementSize = 16 // leaf element, in bytes: flags 4, position 4, key size 4, value size 4; branch: position 4, key size 4, page 8
	boltMetaSize    = 64 // meta fields, in bytes: magic 4, version 4, page size 4, flags 4, root 8, sequence 8, free list 8, pages 8, transaction 8, FNV-64a checksum 8
	boltBucketSize  = 16 // bucket header, in bytes: root page 8, sequence 8; if the root page is 0, an inline page follows

	boltBranch = 1
	boltLeaf   = 2

	boltBucketFlag = 1 // set on an element whose value is a bucket
)

// boltCheck validates a bbolt file without using bbolt or mmap. It compares every byte on the path
// to a record with the exact layout that bbolt writes.
//
// bbolt itself checks only its two meta pages, and silently falls back to the previous transaction
// if the newer one is damaged. Damage to other pages makes bbolt panic, fault or lose records.
type boltCheck struct {
	file     io.ReaderAt
	pageSize int64
	pages    uint64              // number of pages, used or free; every page id must be lower
	seen     map[uint64]struct{} // pages already visited
	visit    func(bucket string, key, value []byte) error

	bucket string // bucket being walked
	last   []byte // most recently visited key in that bucket
}

// checkBolt walks all buckets of a bolt file and calls visit for every record, in key order. The
// slices passed to visit are valid only during that call.
func checkBolt(file io.ReaderAt, size int64, visit func(bucket string, key, value []byte) error) error {
	c := &boltCheck{file: file, seen: map[uint64]struct{}{}, visit: visit}
	root, err := c.metas(size)
	if err != nil {
		return err
	}
	top := map[string][]byte{} // name → bucket value
	c.visit = func(_ string, name, value []byte) error {
		top[string(name)] = bytes.Clone(value)
		return nil
	}
	if err := c.page(root, nil, boltBucketFlag); err != nil {
		return err
	}
	c.visit = visit
	for _, name := range []string{"conf", "logs"} {
		value, ok := top[name]
		if !ok || len(top) != 2 {
			return fmt.Errorf("the database doesn't have the expected buckets, conf and logs")
		}
		c.bucket, c.last = name, nil
		if err := c.bucketRoot(value); err != nil {
			return fmt.Errorf("bucket %s: %w", name, err)
		}
	}
	return nil
}

// boltMeta is a decoded meta page.
type boltMeta struct {
	pageSize, root, pages, tx uint64
}

// metas reads both meta pages and returns the root page of the newer one. Both must be intact,
// because a damaged page may have held the latest transaction. A crash cannot cause such damage:
// the meta data fits in one disk sector, so its write is never torn.
func (c *boltCheck) metas(size int64) (root uint64, err error) {
	first, err := c.meta(0)
	if err != nil {
		return 0, fmt.Errorf("meta page 0: %w", err)
	}
	if p := first.pageSize; p < 1024 || p > 1<<16 || p&(p-1) != 0 {
		return 0, fmt.Errorf("meta page 0: invalid page size %d", p)
	}
	c.pageSize = int64(first.pageSize)
	second, err := c.meta(c.pageSize)
	if err != nil {
		return 0, fmt.Errorf("meta page 1: %w", err)
	}
	if first.pageSize != second.pageSize {
		return 0, errors.New("the meta pages disagree on the page size")
	}
	newer := first
	if second.tx > first.tx {
		newer = second
	}
	if newer.pages > uint64(size/c.pageSize) {
		return 0, fmt.Errorf("file is truncated: %d bytes are too few for its %d pages", size, newer.pages)
	}
	c.pages = newer.pages
	return newer.root, nil
}

func (c *boltCheck) meta(offset int64) (m boltMeta, err error) {
	buf := make([]byte, boltHeaderSize+boltMetaSize)
	if _, err := c.file.ReadAt(buf, offset); err != nil {
		return m, err
	}
	b, ne := buf[boltHeaderSize:], binary.NativeEndian
	sum := fnv.New64a()
	sum.Write(b[:boltMetaSize-8])
	switch {
	case ne.Uint32(b) != boltMagic || ne.Uint32(b[4:]) != boltVersion:
		return m, errors.New("not a bolt file of version 2")
	case ne.Uint64(b[56:]) != sum.Sum64():
		return m, errors.New("wrong checksum")
	}
	m = boltMeta{pageSize: uint64(ne.Uint32(b[8:])), root: ne.Uint64(b[16:]), pages: ne.Uint64(b[40:]), tx: ne.Uint64(b[48:])}
	return m, nil
}

// bucketRoot walks one bucket. The value argument is that bucket's header, as stored in the root
// bucket.
func (c *boltCheck) bucketRoot(value []byte) error {
	if len(value) < boltBucketSize {
		return errors.New("truncated header")
	}
	if root := binary.NativeEndian.Uint64(value); root != 0 {
		return c.page(root, nil, 0)
	}
	inline := value[boltBucketSize:]
	if len(inline) < boltHeaderSize {
		return errors.New("truncated inline page")
	}
	elements, end, err := parseElements(inline)
	if err != nil {
		return err
	}
	if end != len(inline) || elements.kind != boltLeaf {
		return errors.New("damaged inline page")
	}
	return c.leaf(elements, 0)
}

// page walks the subtree rooted at page id. It must begin with the key first, unless that is nil,
// and every leaf element must have the given flags.
func (c *boltCheck) page(id uint64, first []byte, flags uint32) error {
	buf, err := c.read(id)
	if err != nil {
		return err
	}
	elements, end, err := parseElements(buf)
	if err != nil {
		return fmt.Errorf("page %d: %w", id, err)
	}
	// bbolt never allocates more overflow pages than the content needs, so a whole unused page at
	// the end of buf indicates damage.
	if int64(end) <= int64(len(buf))-c.pageSize {
		return fmt.Errorf("page %d: the page is larger than its content requires", id)
	}
	// bbolt gives a parent the first key of each child. Another key means that a damaged id leads to a
	// free page, whose old records are otherwise in order.
	if first != nil && (len(elements.list) == 0 || !bytes.Equal(elements.list[0].key, first)) {
		return fmt.Errorf("page %d: its first key doesn't match its parent page", id)
	}
	if elements.kind == boltLeaf {
		return c.leaf(elements, flags)
	}
	for _, e := range elements.list {
		if c.last != nil && bytes.Compare(e.key, c.last) <= 0 {
			return fmt.Errorf("page %d: keys out of order", id)
		}
		if err := c.page(e.child, e.key, flags); err != nil {
			return err
		}
	}
	return nil
}

// leaf calls visit for each record of a leaf page.
func (c *boltCheck) leaf(elements boltElements, flags uint32) error {
	for _, e := range elements.list {
		switch {
		case e.flags != flags:
			return errors.New("unexpected element type")
		case c.last != nil && bytes.Compare(e.key, c.last) <= 0:
			return errors.New("keys out of order")
		}
		c.last = e.key
		if err := c.visit(c.bucket, e.key, e.value); err != nil {
			return err
		}
	}
	return nil
}

// read returns a page together with its overflow pages, and marks them as seen.
func (c *boltCheck) read(id uint64) ([]byte, error) {
	if id < 2 || id >= c.pages {
		return nil, fmt.Errorf("page %d: no such page", id)
	}
	header := make([]byte, boltHeaderSize)
	offset := int64(id) * c.pageSize
	if _, err := c.file.ReadAt(header, offset); err != nil {
		return nil, fmt.Errorf("page %d: %w", id, err)
	}
	if binary.NativeEndian.Uint64(header) != id {
		return nil, fmt.Errorf("page %d: its header has a different page ID", id)
	}
	more := uint64(binary.NativeEndian.Uint32(header[12:]))
	if more >= c.pages-id {
		return nil, fmt.Errorf("page %d: extends past the end of the file", id)
	}
	for p := id; p <= id+more; p++ {
		if _, twice := c.seen[p]; twice {
			return nil, fmt.Errorf("page %d: used twice", p)
		}
		c.seen[p] = struct{}{}
	}
	buf := make([]byte, int64(more+1)*c.pageSize)
	if _, err := c.file.ReadAt(buf, offset); err != nil {
		return nil, fmt.Errorf("page %d: %w", id, err)
	}
	return buf, nil
}

type boltElements struct {
	kind uint16 // boltBranch or boltLeaf
	list []boltElement
}

type boltElement struct {
	flags      uint32
	child      uint64 // id of the child page; set only for branch elements
	key, value []byte
}

// parseElements decodes a page's element table, and returns the offset at which the page's data
// ends. The buffer must hold at least a page header. Keys and values must follow the table in order
// and without gaps.
func parseElements(buf []byte) (p boltElements, end int, err error) {
	ne := binary.NativeEndian
	p.kind = ne.Uint16(buf[8:])
	count := int(ne.Uint16(buf[10:]))
	if p.kind != boltBranch && p.kind != boltLeaf {
		return p, 0, fmt.Errorf("unknown page type %d", p.kind)
	}
	end = boltHeaderSize + count*boltElementSize
	if end > len(buf) || p.kind == boltBranch && count == 0 {
		return p, 0, fmt.Errorf("the page is too small for its %d elements", count)
	}
	// If damage has zeroed the element count, the checks below would accept the page as empty.
	if count == 0 && len(bytes.TrimRight(buf[end:], "\x00")) > 0 {
		return p, 0, errors.New("element count is zero but the page is not empty")
	}
	p.list = make([]boltElement, count)
	for i := range p.list {
		at := boltHeaderSize + i*boltElementSize
		raw := buf[at : at+boltElementSize]
		e := &p.list[i]
		var position, keySize, valueSize uint32
		if p.kind == boltLeaf {
			e.flags, position, keySize, valueSize = ne.Uint32(raw), ne.Uint32(raw[4:]), ne.Uint32(raw[8:]), ne.Uint32(raw[12:])
		} else {
			position, keySize, e.child = ne.Uint32(raw), ne.Uint32(raw[4:]), ne.Uint64(raw[8:])
		}
		left := uint64(len(buf) - end)
		if at+int(position) != end || keySize == 0 || uint64(keySize)+uint64(valueSize) > left {
			return p, 0, fmt.Errorf("element %d has an invalid offset or size", i)
		}
		keyEnd := end + int(keySize)
		e.key, e.value = buf[end:keyEnd], buf[keyEnd:keyEnd+int(valueSize)]
		end = keyEnd + int(valueSize)
	}
	return p, end, nil
}
