package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// logStore is raft's log store and stable store. It adds checksums to the log file, and stops the node through the fail
// callback when the file cannot be read or written. After a failed write it never writes again. Left to itself, raft would
// panic on a failed read or a failed write of its term, and carry on after a failed write of an entry.
type logStore struct {
	file    sync.RWMutex // read-locked to use db, and locked to replace it
	db      storage
	path    string
	fail    func(error)
	broken  atomic.Bool  // true once a write has failed
	latency writeLatency // tracks how long StoreLogs calls take

	progress writeProgress
	opened   os.FileInfo // identity of the file that db has open; guarded like db
	detached atomic.Bool // true while path doesn't lead to that file

	runStart atomic.Uint64 // index from which the log has no gaps; see cachedLog.GetLog
	last     uint64        // last index stored; used only by StoreLogs

	applied  func() uint64     // returns the last index passed to the state machine
	appended func(bytes int64) // optional callback for the size of each stored batch; set before raft starts
}

// storage is the part of logfile.DB that logStore uses. Tests wrap it to inject disk faults.
type storage interface {
	raft.LogStore
	raft.StableStore
	Close() error
}

// openLogStore verifies and opens the log file, creating it if necessary. Errors: a *Corruption of
// kind ErrCorruptStore, file system errors.
func openLogStore(d *dataDir, fail func(error)) (*logStore, logfile.Summary, error) {
	path := d.file(logFile)
	exists, err := d.exists(logFile)
	if err != nil {
		return nil, logfile.Summary{}, err
	}
	if !exists {
		// Create the file under a temporary name, because bbolt neither creates it atomically nor
		// syncs the directory.
		bolt, err := openBolt(path + tempSuffix)
		if err != nil {
			return nil, logfile.Summary{}, err
		}
		if err := errors.Join(bolt.Sync(), bolt.Close()); err != nil {
			return nil, logfile.Summary{}, err
		}
		if err := d.publish(logFile); err != nil {
			return nil, logfile.Summary{}, err
		}
	}
	summary, err := logfile.Check(path)
	if damage := (*logfile.CorruptError)(nil); errors.As(err, &damage) {
		err = &Corruption{File: path, Kind: ErrCorruptStore, Err: damage.Err}
	}
	if err != nil {
		return nil, logfile.Summary{}, err
	}
	opened, err := os.Stat(path)
	if err != nil {
		return nil, logfile.Summary{}, err
	}
	bolt, err := openBolt(path)
	var p *panicError
	switch {
	case errors.As(err, &p):
		return nil, logfile.Summary{}, &Corruption{File: path, Kind: ErrCorruptStore, Err: err}
	case err != nil: // the file just passed its check, so the disk is full or failing
		return nil, logfile.Summary{}, fmt.Errorf("%w: %s: %w", ErrStorageFailed, path, err)
	}
	r := &logStore{db: bolt, path: path, opened: opened, fail: fail, last: summary.Last, applied: func() uint64 { return 0 }}
	r.runStart.Store(summary.RunStart)
	return r, summary, nil
}

// openBolt calls logfile.Open and converts a panic to an error.
func openBolt(path string) (store *logfile.DB, err error) {
	err = catchPanic(func() (err error) {
		store, err = logfile.Open(path)
		return err
	})
	return store, err
}

// panicError is a recovered panic.
type panicError struct{ value any }

func (p *panicError) Error() string { return fmt.Sprintf("panic: %v", p.value) }

// catchPanic runs f and returns a panic as an error. That includes the memory fault raised when a
// page of bbolt's mmap cannot be read from disk.
func catchPanic(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = &panicError{p}
		}
	}()
	return f()
}

// write runs one write transaction, unless an earlier one failed. A failed transaction may or may
// not be in the file. Continuing would be unsafe, because a later sync may report success for pages
// that the kernel has dropped.
func (r *logStore) write(f func() error) error {
	r.progress.begin()
	defer r.progress.end()
	return r.read(func() error { return r.writeLocked(f) })
}

// read runs f, which may use r.db.
func (r *logStore) read(f func() error) error {
	r.file.RLock()
	defer r.file.RUnlock()
	return catchPanic(f)
}

func (r *logStore) writeLocked(f func() error) error {
	if r.broken.Load() {
		return ErrStorageFailed
	}
	err := catchPanic(f)
	if err != nil {
		r.broken.Store(true)
		err = fmt.Errorf("%w: %s: %w", ErrStorageFailed, r.path, err)
		r.fail(err)
	}
	return err
}

// halt ends the calling goroutine. It is used instead of returning an error on which raft would
// panic. Deferred calls still run, so pending proposals fail with lost leadership. Callers outside
// raft's goroutines must use runIsolated.
func (r *logStore) halt() { runtime.Goexit() }

// runIsolated runs f in its own goroutine and waits for it. If f calls logStore.halt, only that
// goroutine exits.
func runIsolated(f func() error) (err error) {
	done := make(chan struct{})
	err = ErrStorageFailed // returned if logStore.halt ends the goroutine before f returns
	go func() {
		defer close(done)
		defer func() {
			if p := recover(); p != nil {
				err = &panicError{p}
			}
		}()
		err = f()
	}()
	<-done
	return err
}

// FirstIndex implements raft.LogStore.
func (r *logStore) FirstIndex() (i uint64, err error) {
	err = r.read(func() error { i, err = r.db.FirstIndex(); return err })
	return i, err
}

// LastIndex implements raft.LogStore.
func (r *logStore) LastIndex() (i uint64, err error) {
	err = r.read(func() error { i, err = r.db.LastIndex(); return err })
	return i, err
}

// GetLog implements raft.LogStore. An entry that exists but cannot be read stops the node. If the
// error were returned, raft would either panic or wrongly conclude that a follower is behind.
func (r *logStore) GetLog(index uint64, l *raft.Log) error {
	err := r.read(func() error {
		if err := r.db.GetLog(index, l); err != nil {
			return err
		}
		return logfile.VerifyEntry(index, l)
	})
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		r.fail(&Corruption{File: r.path, Kind: ErrCorruptStore, Err: err})
		r.halt()
	}
	return err
}

// StoreLog implements raft.LogStore.
func (r *logStore) StoreLog(l *raft.Log) error { return r.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It copies the entries before adding checksums, because raft
// keeps using the originals.
func (r *logStore) StoreLogs(logs []*raft.Log) error {
	copies, summed := make([]raft.Log, len(logs)), make([]*raft.Log, len(logs))
	for i, l := range logs {
		copies[i] = *l
		copies[i].Extensions = logfile.EntrySum(l)
		summed[i] = &copies[i]
		if l.Index > r.last+1 || l.Index < r.runStart.Load() {
			r.runStart.Store(l.Index)
		}
		r.last = l.Index
	}
	r.latency.begin(time.Now())
	defer func() { r.latency.end(time.Now()) }()
	testhook.At(testhook.StoringEntries)
	err := r.write(func() error { return r.db.StoreLogs(summed) })
	if err == nil && r.appended != nil {
		var bytes int64
		for _, l := range logs {
			testhook.At(testhook.EntryStored, l.Data...)
			bytes += int64(len(l.Data))
		}
		r.appended(bytes)
	}
	return err
}

// DeleteRange implements raft.LogStore. Raft deletes either a prefix covered by a snapshot or a
// suffix that conflicts with the leader's log. If that suffix includes applied entries, a majority
// has lost committed data, so DeleteRange deletes nothing and stops the node.
func (r *logStore) DeleteRange(min, max uint64) error {
	if min <= r.applied() {
		if last, err := r.LastIndex(); err == nil && max >= last && last != 0 { // Purge can leave the log empty
			err = r.diverged(min)
			r.fail(err)
			return err
		}
	}
	return r.write(func() error { return r.db.DeleteRange(min, max) })
}

// Set implements raft.StableStore. If the write fails, Set stops the node and exits the calling
// goroutine instead of returning. Raft must not act on a term or vote that is not on disk, and it
// would panic if Set returned the error.
func (r *logStore) Set(key, value []byte) error {
	err := r.write(func() error { return r.db.Set(key, logfile.WithSum(key, value)) })
	if err != nil {
		r.halt()
	}
	return err
}

// Get implements raft.StableStore. It returns logfile.ErrKeyNotFound for a missing key.
func (r *logStore) Get(key []byte) (value []byte, err error) {
	err = r.read(func() error {
		summed, err := r.db.Get(key)
		if err != nil {
			return err
		}
		value, err = logfile.VerifyValue(key, summed)
		return err
	})
	if err != nil && !errors.Is(err, logfile.ErrKeyNotFound) {
		r.fail(&Corruption{File: r.path, Kind: ErrCorruptStore, Err: err})
		r.halt()
	}
	return value, err
}

// SetUint64 implements raft.StableStore.
func (r *logStore) SetUint64(key []byte, n uint64) error {
	return r.Set(key, binary.BigEndian.AppendUint64(nil, n))
}

// GetUint64 implements raft.StableStore.
func (r *logStore) GetUint64(key []byte) (uint64, error) {
	value, err := r.Get(key)
	if err != nil {
		return 0, err
	}
	if len(value) != 8 {
		return 0, fmt.Errorf("value %q is not a number", key)
	}
	return binary.BigEndian.Uint64(value), nil
}
