package merkle

import "golang.org/x/mod/sumdb/tlog"

// InTree reports whether all hashes of a tile are in a tree of the given size.
func InTree(t tlog.Tile, size int64) bool {
	if t.H != tileHeight || t.L < 0 || t.L > 63/tileHeight || t.N < 0 || t.W < 1 || t.W > tileWidth {
		return false
	}
	hashes := size >> (tileHeight * t.L)
	return t.N < hashes/tileWidth || t.N == hashes/tileWidth && int64(t.W) <= hashes%tileWidth
}

// ProvenTile returns a tile that is InTree, authenticated against a trusted tree: a full tile by its
// hash in the tile above it, and the right edge by the root. Errors: ErrTiles, file system errors.
func (s Store) ProvenTile(tree tlog.Tree, t tlog.Tile) ([]byte, error) {
	if t.N == tree.N>>(tileHeight*(t.L+1)) {
		edge, err := s.Edge(tree)
		if err != nil {
			return nil, err
		}
		return edge.tiles[t.L][:t.W*tlog.HashSize], nil
	}
	full, err := s.Tile(tlog.Tile{H: tileHeight, L: t.L, N: t.N, W: tileWidth})
	if err != nil {
		return nil, err
	}
	above, err := s.ProvenTile(tree, tlog.Tile{H: tileHeight, L: t.L + 1, N: t.N / tileWidth, W: int(t.N%tileWidth) + 1})
	if err != nil {
		return nil, err
	}
	if subtreeHash(full) != tlog.Hash(above[len(above)-tlog.HashSize:]) {
		return nil, ErrTiles
	}
	return full[:t.W*tlog.HashSize], nil
}
