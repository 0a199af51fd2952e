package merkle

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"
)

// ErrTiles means that tiles are absent, too short, or do not lead to the tree head that was given.
var ErrTiles = errors.New("the hash tiles are missing or do not match the checkpoint")

// Store is the directory of one tree. A tile's file has the name of the full tile and grows until it
// is full. What lies in it beyond a checkpoint means nothing, and is overwritten. Since a hash has
// one place, a Store is safe for concurrent use.
type Store struct {
	Root *os.Root // the audit directory
	Dir  string   // the tree's directory in Root

	// Access sets the mode and group of a new file or directory. A Store without it can only be read.
	Access func(*os.File) error
}

// Exists reports whether the tree's directory is there.
func (s Store) Exists() bool {
	info, err := s.Root.Stat(s.Dir)
	return err == nil && info.IsDir()
}

// open does not wait for the writer of a named pipe.
func (s Store) open(name string, flags int) (*os.File, error) {
	return s.Root.OpenFile(path.Join(s.Dir, name), flags|syscall.O_NONBLOCK, 0o600)
}

// read returns at most limit bytes of a file.
func (s Store) read(name string, limit int) ([]byte, error) {
	f, err := s.open(name, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.NewSectionReader(f, 0, int64(limit)))
}

func tileName(t tlog.Tile) string {
	t.W = tileWidth
	return torchwood.TilePath(t)
}

// readTile returns as much of a tile as there is.
func (s Store) readTile(t tlog.Tile) ([]byte, error) {
	data, err := s.read(tileName(t), tileWidth*tlog.HashSize)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return data, err
}

// Tile returns the first t.W hashes of a tile, unauthenticated. Errors: ErrTiles, file system errors.
func (s Store) Tile(t tlog.Tile) ([]byte, error) {
	if t.W == 0 {
		return nil, nil
	}
	data, err := s.readTile(t)
	if err != nil {
		return nil, err
	}
	if len(data) < t.W*tlog.HashSize {
		return nil, fmt.Errorf("%w: %s", ErrTiles, torchwood.TilePath(t))
	}
	return data[:t.W*tlog.HashSize], nil
}

// edge loads the right edge of the first size leaves, unauthenticated.
func (s Store) edge(size int64) (*Edge, error) {
	e := &Edge{size: size}
	for _, t := range partialTiles(size) {
		data, err := s.Tile(t)
		if err != nil {
			return nil, err
		}
		e.tiles = append(e.tiles, data)
	}
	return e, nil
}

// Edge loads the right edge of a trusted tree. Errors: ErrTiles, file system errors.
func (s Store) Edge(tree tlog.Tree) (*Edge, error) {
	e, err := s.edge(tree.N)
	if err == nil && tree.N > 0 && e.Tree() != tree {
		return nil, ErrTiles
	}
	return e, err
}

// ProveRecord returns the inclusion proof of a leaf in a trusted tree, and the leaf's hash. Errors:
// ErrTiles, file system errors.
func (s Store) ProveRecord(tree tlog.Tree, index int64) (tlog.RecordProof, tlog.Hash, error) {
	proof, err := tlog.ProveRecord(tree.N, index, hashReader(s.Tile))
	if err != nil {
		return nil, tlog.Hash{}, err
	}
	leaf, err := hashReader(s.Tile).ReadHashes([]int64{tlog.StoredHashIndex(0, index)})
	if err != nil {
		return nil, tlog.Hash{}, err
	}
	if tlog.CheckRecord(proof, tree.N, tree.Hash, index, leaf[0]) != nil {
		return nil, tlog.Hash{}, ErrTiles
	}
	return proof, leaf[0], nil
}

// ProveTree returns the consistency proof from the first size leaves of a trusted tree, and their
// root. The proof from the empty tree is empty. Errors: ErrTiles, file system errors.
func (s Store) ProveTree(tree tlog.Tree, size int64) (tlog.TreeProof, tlog.Hash, error) {
	root, err := tlog.TreeHash(size, hashReader(s.Tile))
	if err != nil || size == 0 {
		return nil, root, err
	}
	proof, err := tlog.ProveTree(tree.N, size, hashReader(s.Tile))
	if err == nil && tlog.CheckTree(proof, tree.N, tree.Hash, size, root) != nil {
		return nil, tlog.Hash{}, ErrTiles
	}
	return proof, root, err
}

// Save writes a tile's hashes, and has the signature that Edge.Add wants. Full tiles of leaves are not
// synced, because they can be rebuilt for as long as they are needed.
func (s Store) Save(t tlog.Tile, data []byte) error {
	return s.write(tileName(t), data, t.L > 0 || t.W < tileWidth)
}

// SaveEdge writes the partial tiles of e.
func (s Store) SaveEdge(e *Edge) error {
	for _, t := range partialTiles(e.size) {
		if t.W == 0 {
			continue
		}
		if err := s.Save(t, e.tiles[t.L]); err != nil {
			return err
		}
	}
	return nil
}

// write overwrites the start of a file, which it creates if necessary.
func (s Store) write(name string, data []byte, sync bool) error {
	f, err := s.open(name, os.O_WRONLY|os.O_CREATE)
	if errors.Is(err, fs.ErrNotExist) {
		if err = s.mkdir(path.Dir(path.Join(s.Dir, name))); err == nil {
			f, err = s.open(name, os.O_WRONLY|os.O_CREATE)
		}
	}
	if err != nil {
		return err
	}
	if err = s.Access(f); err == nil {
		_, err = f.WriteAt(data, 0)
	}
	if err == nil && sync {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

func (s Store) mkdir(name string) error {
	if _, err := s.Root.Stat(name); !errors.Is(err, fs.ErrNotExist) || name == "." {
		return err
	}
	if err := s.mkdir(path.Dir(name)); err != nil {
		return err
	}
	if err := s.Root.Mkdir(name, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	d, err := s.Root.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(s.Access(d), d.Close())
}

// maxNote bounds a file that ReadNote returns, in bytes.
const maxNote = 1 << 20

// ReadNote returns a small file beside the tiles, such as the signed checkpoint.
func (s Store) ReadNote(name string) ([]byte, error) { return s.read(name, maxNote) }

// WriteNote replaces such a file in one step. Calls for one name must not overlap.
func (s Store) WriteNote(name string, text []byte) error {
	temporary := "." + name
	_ = s.Root.Remove(path.Join(s.Dir, temporary))
	if err := s.write(temporary, text, false); err != nil {
		return err
	}
	return s.Root.Rename(path.Join(s.Dir, temporary), path.Join(s.Dir, name))
}

// RenameNote gives such a file another name. It does nothing if there is no such file.
func (s Store) RenameNote(name, to string) error {
	if err := s.Root.Rename(path.Join(s.Dir, name), path.Join(s.Dir, to)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// reserveName is a file that only occupies space, enough for a statement with a few dozen findings.
const (
	reserveName = ".reserve"
	reserveSize = 32 << 10
)

// Reserve sets space aside for the next CommitNote, unless there is some already. It doesn't create the directory.
func (s Store) Reserve() error {
	info, err := s.Root.Lstat(path.Join(s.Dir, reserveName))
	reserved := err == nil && info.Size() >= reserveSize
	if reserved || !s.Exists() {
		return nil
	}
	return s.write(reserveName, make([]byte, reserveSize), false)
}

// CommitNote is like WriteNote, but survives a power failure. It uses up the space of Reserve, so it also works on a
// full disk.
func (s Store) CommitNote(name string, text []byte) error {
	if err := s.write(reserveName, text, false); err != nil {
		return err
	}

	f, err := s.open(reserveName, os.O_WRONLY)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Truncate(int64(len(text))), f.Sync(), f.Close()); err != nil {
		return err
	}

	if err := s.Root.Rename(path.Join(s.Dir, reserveName), path.Join(s.Dir, name)); err != nil {
		return err
	}
	return s.sync(".")
}

func (s Store) sync(name string) error {
	f, err := s.open(name, os.O_RDONLY)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
