package merkle

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"
)

const (
	// keepDir has an empty file for each tile of leaves that Prune must leave, named by its number.
	keepDir = "keep"

	// upperLag is the number of pruned leaves whose tiles of level 1 stay, for readers that are behind. Those take 128
	// MiB. Higher levels are never pruned, and take less than 1 MiB for a billion records.
	upperLag = 1 << 30

	tilesPerDirectory = 1000
)

// TileBytes returns about how much space the tiles of so many records take.
func TileBytes(records uint64) int64 {
	leaves := int64(min(records, 1<<48)) * tlog.HashSize // a forged file name can claim any number of records

	return leaves + leaves/tileWidth
}

func keepName(tile int64) string { return path.Join(keepDir, strconv.FormatInt(tile, 10)) }

// Keep makes Prune leave the tiles that a consistency proof from the given size needs.
func (s Store) Keep(size int64) error { return s.write(keepName(size/tileWidth), nil, false) }

// Prune removes the tiles that contain only leaves from index from up to, but not including, index to. It leaves those
// that Keep has named, and those of the sizes in keep.
func (s Store) Prune(from, to int64, keep []int64) error {
	// The records to rebuild this tile from are gone. It may not exist yet.
	_ = s.sync(tileName(tlog.Tile{H: tileHeight, N: to / tileWidth}))

	if err := s.pruneLevel(0, from, to, keep); err != nil {
		return err
	}
	return s.pruneLevel(1, max(0, from-upperLag), max(0, to-upperLag), keep)
}

func (s Store) pruneLevel(level int, from, to int64, keep []int64) error {
	leaves := int64(tileWidth) << (tileHeight * level) // below one tile

	for n := from / leaves; n < to/leaves; n++ {
		name := path.Join(s.Dir, tileName(tlog.Tile{H: tileHeight, L: level, N: n}))
		if n%tilesPerDirectory == 0 && !s.has(path.Dir(name)) {
			n += tilesPerDirectory - 1 // an earlier process has pruned the whole directory
			continue
		}

		if s.has(name) && !s.kept(n*leaves, (n+1)*leaves, keep) {
			if err := s.Root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		if n%tilesPerDirectory == tilesPerDirectory-1 {
			_ = s.Root.Remove(path.Dir(name)) // only if it is empty
		}
	}
	return nil
}

// kept reports whether Keep or keep names a size from from up to, but not including, to.
func (s Store) kept(from, to int64, keep []int64) bool {
	for tile := from / tileWidth; tile < to/tileWidth; tile++ {
		if s.has(path.Join(s.Dir, keepName(tile))) {
			return true
		}
	}
	return slices.ContainsFunc(keep, func(size int64) bool { return from <= size && size < to })
}

func (s Store) has(name string) bool {
	_, err := s.Root.Lstat(name)
	return !errors.Is(err, fs.ErrNotExist)
}
