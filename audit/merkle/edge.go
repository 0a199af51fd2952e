package merkle

import (
	"slices"
	"strconv"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"
)

const (
	tileHeight = torchwood.TileHeight
	tileWidth  = torchwood.TileWidth
)

// Placeholder returns the leaf that stands for a record that was lost before it was hashed. No
// record has these bytes, since a record begins with a brace.
func Placeholder(seq uint64) []byte { return strconv.AppendUint([]byte("missing "), seq, 10) }

// Edge is the right edge of a tree: the partial tile of each level. It suffices to compute the root
// and to add leaves. The zero value is the empty tree.
type Edge struct {
	size  int64
	tiles [][]byte // level → hashes of its partial tile
}

// Size returns the number of leaves.
func (e *Edge) Size() int64 { return e.size }

// Add appends a leaf. It passes each tile that this completes to full, which may be nil and must not
// retain the data. After an error of full, e is unusable.
func (e *Edge) Add(h tlog.Hash, full func(tlog.Tile, []byte) error) error {
	e.size++
	for level := 0; ; level++ {
		if level == len(e.tiles) {
			e.tiles = append(e.tiles, nil)
		}
		data := append(e.tiles[level], h[:]...)
		if e.tiles[level] = data; len(data) < tileWidth*tlog.HashSize {
			return nil
		}
		if full != nil {
			if err := full(tlog.Tile{H: tileHeight, L: level, N: e.size>>(tileHeight*(level+1)) - 1, W: tileWidth}, data); err != nil {
				return err
			}
		}
		h, e.tiles[level] = subtreeHash(data), data[:0]
	}
}

// subtreeHash returns the root over a power of two of hashes.
func subtreeHash(data []byte) tlog.Hash {
	if len(data) == tlog.HashSize {
		return tlog.Hash(data)
	}
	return tlog.NodeHash(subtreeHash(data[:len(data)/2]), subtreeHash(data[len(data)/2:]))
}

// Tree returns the tree head.
func (e *Edge) Tree() tlog.Tree {
	// This cannot fail: the hashes that make up a root are all in the partial tiles.
	root, _ := tlog.TreeHash(e.size, hashReader(func(t tlog.Tile) ([]byte, error) { return e.tiles[t.L], nil }))
	return tlog.Tree{N: e.size, Hash: root}
}

func (e *Edge) clone() *Edge {
	c := &Edge{size: e.size}
	for _, data := range e.tiles {
		c.tiles = append(c.tiles, slices.Clone(data))
	}
	return c
}

// partialTiles returns the partial tile of each level of a tree. Some may have width 0.
func partialTiles(size int64) (tiles []tlog.Tile) {
	for level := 0; size > 0; level, size = level+1, size>>tileHeight {
		tiles = append(tiles, tlog.Tile{H: tileHeight, L: level, N: size >> tileHeight, W: int(size % tileWidth)})
	}
	return tiles
}

// hashReader reads hashes from tiles, without authenticating them.
type hashReader func(tlog.Tile) ([]byte, error)

func (read hashReader) ReadHashes(indexes []int64) ([]tlog.Hash, error) {
	hashes := make([]tlog.Hash, len(indexes))
	for i, index := range indexes {
		t := tlog.TileForIndex(tileHeight, index)
		data, err := read(t)
		if err == nil {
			hashes[i], err = tlog.HashFromTile(t, data, index)
		}
		if err != nil {
			return nil, err
		}
	}
	return hashes, nil
}
