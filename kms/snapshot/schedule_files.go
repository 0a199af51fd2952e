package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/backup"
	"github.com/signet-kms/signet/kms/state/tombstone"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/detach"
)

// sameIn returns the name of an intact backup in dir, with intact tombstones, from which b differs at
// most by checkpoints of the audit logs, or "". Writing a backup leads to a checkpoint, so that cannot
// be a reason for the next.
func (b *Backup) sameIn(dir string) string {
	for _, name := range slices.Backward(backupsIn(dir)) {
		index, _ := strconv.ParseUint(backupName.FindStringSubmatch(name)[2], 10, 64) // too large is not in the range
		if index < b.snap.State.LastChange() || index > b.meta.Index {
			continue
		}
		path := filepath.Join(dir, name)
		m, _ := readHead(path)
		if m != nil && m.ClusterID == b.meta.ClusterID && m.ClusterEpoch == b.meta.ClusterEpoch && m.CommandEpoch == b.meta.CommandEpoch && m.Index == index &&
			isIntact(path, readBack) && isIntact(tombstonesBeside(path), readTombstonesBack) {
			return name
		}
	}
	return ""
}

func tombstonesBeside(backup string) string {
	return strings.TrimSuffix(backup, backupSuffix) + tombstonesSuffix
}

// isIntact reports whether the file exists and the callback reads it without error.
func isIntact(path string, read func(io.Reader) error) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }()
	return read(f) == nil
}

const partialSuffix = ".partial"

// writeVerified atomically creates a file with mode 0600. The file gets its final name only after
// it has been synced and read back. The temporary name is unique, so it cannot collide with a crash
// leftover or with another node that shares the directory.
func writeVerified(path string, write func(io.Writer) error, read func(io.Reader) error) (size int64, err error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+partialSuffix) // CreateTemp uses mode 0600
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			_ = f.Close() // f may already be closed, so ignore the error
			_ = os.Remove(f.Name())
		}
	}()
	if err := write(f); err != nil {
		return 0, err
	}
	if err := f.Sync(); err != nil {
		return 0, err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return 0, err
	}
	if err := read(f); err != nil {
		return 0, fmt.Errorf("can't verify the backup file after writing it: %w", err)
	}
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return 0, err
	}
	if err := f.Close(); err != nil {
		return 0, err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return 0, err
	}
	d, err := os.Open(filepath.Dir(path))
	if err != nil {
		return 0, err
	}
	return size, errors.Join(d.Sync(), d.Close())
}

func readBack(r io.Reader) error {
	b, err := backup.NewReader(r)
	if err != nil {
		return err
	}
	_, err = b.Close()
	return err
}

func readTombstonesBack(r io.Reader) error {
	set := tombstone.NewSet()
	if _, err := backup.ReadTombstones(r, set.Add); err != nil {
		return err
	}
	return set.Done()
}

// backupName matches the names that Backup.Name returns, and captures the time and the index.
var backupName = regexp.MustCompile(`^signet-(\d{8}T\d{6}Z)-(\d+)\.snapshot$`)

// backupsIn lists the backups in a directory, sorted by the time and index in their names.
func backupsIn(dir string) []string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range entries {
		if e.Type().IsRegular() && backupName.MatchString(e.Name()) {
			names = append(names, e.Name())
		}
	}
	slices.SortFunc(names, func(a, b string) int {
		x, y := backupName.FindStringSubmatch(a), backupName.FindStringSubmatch(b)
		if x[1] != y[1] {
			return strings.Compare(x[1], y[1])
		}
		if len(x[2]) != len(y[2]) {
			return len(x[2]) - len(y[2])
		}
		return strings.Compare(x[2], y[2])
	})
	return names
}

// newestBackup returns when the newest backup in dir was written, or zero if there is none.
func newestBackup(dir string) time.Time {
	var newest time.Time
	for _, name := range backupsIn(dir) {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.ModTime().After(newest) && info.ModTime().Before(time.Now()) {
			newest = info.ModTime()
		}
	}
	return newest
}

// prune removes this cluster's oldest backups until Snapshots.Keep remain. It never removes the
// file just written, unreadable files or backups of other clusters.
func (s *Service) prune(dir, written, clusterID string) error {
	type file struct {
		name string
		meta *backup.Meta
	}
	var others []file
	for _, name := range backupsIn(dir) {
		if m, _ := readHead(filepath.Join(dir, name)); name != written && m != nil && m.ClusterID == clusterID {
			others = append(others, file{name, m})
		}
	}
	// Sort by position in the raft log. The times in the file names are unreliable, because the
	// clock may have been wrong.
	slices.SortStableFunc(others, func(a, b file) int { return comparePositions(a.meta, b.meta) })
	for ; len(others) > max(0, s.cfg.Snapshots.Keep-1); others = others[1:] {
		// Remove the tombstones file before its backup. Pruning only lists backups, so a tombstones
		// file left on its own would never be removed.
		oldest := filepath.Join(dir, others[0].name)
		if err := os.Remove(tombstonesBeside(oldest)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := os.Remove(oldest); err != nil {
			return err
		}
	}
	return nil
}

// comparePositions orders the backups of one cluster from oldest to newest. Raft indexes are
// comparable only within a cluster epoch. Each quorum recovery or disaster-recovery restore starts
// a new epoch.
func comparePositions(a, b *backup.Meta) int {
	return cmp.Or(cmp.Compare(a.ClusterEpoch, b.ClusterEpoch), cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.Index, b.Index))
}

// readHead returns a backup's metadata and seal record, or nil if they cannot be read.
func readHead(path string) (*backup.Meta, []byte) {
	f, err := os.Open(path)
	if err != nil {
		return nil, nil
	}
	defer f.Close()
	b, err := backup.NewReader(f)
	if err != nil {
		return nil, nil
	}
	return b.Meta, b.Seal
}

// BackupsBefore returns the paths of this node's scheduled backups that were written before the
// given generation of shares, oldest first. It fails after two seconds if the directory is on a hung
// volume, because the response that delivers a rekey's new shares waits for it.
func (s *Service) BackupsBefore(clusterID string, generation uint32) ([]string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), reportTimeout)
	defer cancel()
	return detach.Call(ctx, s.listing, func() ([]string, error) {
		return backupsBefore(s.cfg.Snapshots.Dir, clusterID, generation), nil
	})
}

func backupsBefore(dir, clusterID string, generation uint32) (paths []string) {
	for _, name := range backupsIn(dir) {
		path := filepath.Join(dir, name)
		_, encoded := readHead(path)
		if r, err := seal.ParseRecord(encoded); err == nil && r.ClusterID == clusterID && r.Generation < generation {
			paths = append(paths, path)
		}
	}
	return paths
}

// stalePartial is how long a temporary file must be unmodified to count as a crash leftover.
const stalePartial = 10 * time.Minute

// removePartial removes temporary files left by a crash. It spares recent ones, which another node
// may still be writing.
func removePartial(dir string) {
	for _, kind := range []string{backupSuffix, tombstonesSuffix} {
		left, _ := filepath.Glob(filepath.Join(dir, "signet-*"+kind+"*"+partialSuffix)) // cannot fail: the pattern is valid
		for _, path := range left {
			if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > stalePartial {
				_ = os.Remove(path) // a failure only leaves a harmless file behind
			}
		}
	}
}
