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
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/backup"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/tombstone"
)

// scheduleRetry is how soon a backup that failed is tried again at the latest.
const scheduleRetry = time.Minute

// scheduled is what the schedule did so far, for metrics.
type scheduled struct {
	good, failed atomic.Uint64
	at, size     atomic.Int64 // of the last good one; unix seconds, bytes
	tooLong      atomic.Bool  // that one goes into an empty directory alone
}

// RunSchedule writes a backup whenever one is due while this node leads. Who takes
// the lead goes by the files in its own directory, so a change of leadership may
// make one more.
func (s *Service) RunSchedule(ctx context.Context) {
	plan := s.cfg.Snapshots
	if plan.Every == 0 {
		return
	}
	last := newestBackup(plan.Dir)
	for ctx.Err() == nil {
		clock.Sleep(ctx, min(500*time.Millisecond, plan.Every/4))
		if !s.proposer.Leading() || time.Since(last) < plan.Every {
			continue
		}
		last = time.Now()
		name, size, err := s.scheduledBackup()
		switch {
		case errors.Is(err, errNothingNew): // it is as good as one of now
			s.scheduled.at.Store(last.Unix())
			s.log.Debug("nothing changed since the last scheduled snapshot", "file", name)
		case err == nil:
			s.scheduled.good.Add(1)
			s.scheduled.at.Store(last.Unix())
			s.scheduled.size.Store(size)
			s.log.Info("a scheduled snapshot is on disk", "file", name, "bytes", size)
		case ctx.Err() == nil && !errors.Is(err, errs.Sealed):
			s.scheduled.failed.Add(1)
			s.log.Error("a scheduled snapshot failed, and will be tried again", "error", err)
			last = last.Add(-max(0, plan.Every-scheduleRetry))
		}
	}
}

// scheduledBackup writes one backup and the tombstones of the same moment beside it,
// reads them back, and only then lets the oldest go.
func (s *Service) scheduledBackup() (name string, size int64, err error) {
	dir := s.cfg.Snapshots.Dir
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", 0, err
	}
	removePartial(dir)
	b, err := s.newBackup()
	if err != nil {
		return "", 0, err
	}
	name = b.Name()
	warning := b.Warning()
	s.scheduled.tooLong.Store(warning != "")
	path, t := filepath.Join(dir, name), b.tombstones()
	if there(path, readBack) && there(filepath.Join(dir, t.Name()), readTombstonesBack) {
		return name, 0, errNothingNew // the name has the index: it is of the same state
	}
	record := &audit.Record{
		Type: audit.TypeNode, Operation: "node/snapshot", Outcome: audit.OutcomeOK, Fields: map[string]string{"index": fmt.Sprint(b.meta.Index)},
	}
	if err := s.audit.Append(record); err != nil {
		return "", 0, translate.Error(err)
	}
	if size, err = writeWhole(path, b.write, readBack); err != nil {
		return "", 0, err
	}
	// What a restore of any backup must not bring back: the newest such file is the
	// best for every one of them.
	if _, err := writeWhole(filepath.Join(dir, t.Name()), t.write, readTombstonesBack); err != nil {
		return "", 0, err
	}
	if warning != "" {
		s.log.Warn("a scheduled snapshot cannot be restored into the running cluster", "file", name, "reason", warning)
	}
	return name, size, s.retain(dir, name, b.meta.ClusterID)
}

// errNothingNew says that the last backup is of the state of now.
var errNothingNew = errors.New("there is a backup of this state")

// there says whether a file is there and can be read whole.
func there(path string, read func(io.Reader) error) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // read only
	return read(f) == nil
}

const partialSuffix = ".partial"

// writeWhole makes a file of mode 0600 that appears when it is on disk and was read
// back whole. What a killed process leaves has another name, as has what another node
// writes that shares the directory.
func writeWhole(path string, write func(io.Writer) error, read func(io.Reader) error) (size int64, err error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+partialSuffix) // 0600
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			_ = f.Close() // it may be closed; it goes in any case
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
		return 0, fmt.Errorf("what was written does not read: %w", err)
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
	what := tombstone.NewSet()
	if _, err := backup.ReadTombstones(r, what.Add); err != nil {
		return err
	}
	return what.Done()
}

// backupName is what Backup.Name gives: time, then index, so that names sort as the
// states do.
var backupName = regexp.MustCompile(`^signet-(\d{8}T\d{6}Z)-(\d+)\.snapshot$`)

// backupsIn lists the backups in a directory, the oldest first.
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

// newestBackup is when the newest backup in a directory was written; zero for none.
func newestBackup(dir string) time.Time {
	var newest time.Time
	for _, name := range backupsIn(dir) {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && info.ModTime().After(newest) && info.ModTime().Before(time.Now()) {
			newest = info.ModTime()
		}
	}
	return newest
}

// retain removes the oldest backups of this cluster, but never written, the last one. What
// it cannot read, or is of another cluster, is not its to remove.
func (s *Service) retain(dir, written, clusterID string) error {
	type file struct {
		name string
		meta *backup.Meta
	}
	var others []file
	for _, name := range backupsIn(dir) {
		if m := metaOf(filepath.Join(dir, name)); name != written && m != nil && m.ClusterID == clusterID {
			others = append(others, file{name, m})
		}
	}
	// Not by their names: a clock that was ahead gave times that are yet to come.
	slices.SortStableFunc(others, func(a, b file) int { return comparePlaces(a.meta, b.meta) })
	for ; len(others) > max(0, s.cfg.Snapshots.Keep-1); others = others[1:] {
		// The tombstones first: those beside no backup would stay for ever.
		oldest := filepath.Join(dir, others[0].name)
		beside := strings.TrimSuffix(oldest, backupSuffix) + tombstonesSuffix
		if err := os.Remove(beside); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		if err := os.Remove(oldest); err != nil {
			return err
		}
	}
	return nil
}

// comparePlaces orders backups of one cluster as its histories follow each other: each
// recovery and each restore into an empty directory begins an epoch, and within one the
// index rises.
func comparePlaces(a, b *backup.Meta) int {
	return cmp.Or(cmp.Compare(a.ClusterEpoch, b.ClusterEpoch), cmp.Compare(a.Generation, b.Generation), cmp.Compare(a.Index, b.Index))
}

// metaOf is what a backup says of itself; nil if it cannot be read.
func metaOf(path string) *backup.Meta {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close() // read only
	b, err := backup.NewReader(f)
	if err != nil {
		return nil
	}
	return b.Meta
}

// stalePartial is for how long nobody writes to a file before it is one that a killed
// process left.
const stalePartial = 10 * time.Minute

// removePartial removes what a killed process left. What another node writes now stays.
func removePartial(dir string) {
	for _, kind := range []string{backupSuffix, tombstonesSuffix} {
		left, _ := filepath.Glob(filepath.Join(dir, "signet-*"+kind+"*"+partialSuffix)) // the pattern is good
		for _, path := range left {
			if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > stalePartial {
				_ = os.Remove(path) // it is in nobody's way
			}
		}
	}
}

func (s *scheduled) collectors() []prometheus.Collector {
	return []prometheus.Collector{
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "signet_snapshots_total", Help: "Scheduled snapshots that this node has written."}, func() float64 { return float64(s.good.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "signet_snapshot_failures_total", Help: "Scheduled snapshots that failed on this node."}, func() float64 { return float64(s.failed.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "signet_snapshot_last_success_timestamp_seconds", Help: "When this node last wrote a scheduled snapshot; 0 not since it started."}, func() float64 { return float64(s.at.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "signet_snapshot_last_size_bytes", Help: "How long that snapshot is."}, func() float64 { return float64(s.size.Load()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "signet_snapshot_too_long", Help: "1 if the state is too long to be restored into the running cluster; an empty data directory takes it."}, func() float64 {
			if s.tooLong.Load() {
				return 1
			}
			return 0
		}),
	}
}

// Collectors returns the metrics of scheduled snapshots.
func (s *Service) Collectors() []prometheus.Collector { return s.scheduled.collectors() }
