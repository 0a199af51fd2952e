package logfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"time"

	metrics "github.com/hashicorp/go-metrics/compat"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// DB stores raft's log and stable values in a bolt file. It uses the same buckets, keys and
// encoding as hashicorp/raft-boltdb, so each can open the other's files. It is faster because that
// library repeats its reflection work for every entry, which costs more than the rest of a write.
type DB struct {
	db     *bbolt.DB
	handle codec.MsgpackHandle // for decoding; caches type information
	buf    []byte              // encoding buffer, reused by StoreLogs
}

var (
	logsBucket = []byte("logs")
	confBucket = []byte("conf")
)

// ErrKeyNotFound is returned for a key that is not in the stable store. Raft compares the text.
var ErrKeyNotFound = errors.New("not found")

// maxKeptBuffer is the size in bytes of the largest encoding buffer that is reused.
const maxKeptBuffer = 1 << 20

// logFill is the fill factor of log pages. Bolt's default of 0.5 leaves space for inserts, which an
// append-only log never needs, and would double the file size.
const logFill = 0.9

// open opens a bolt file, creating it and its buckets if necessary.
func open(path string, o *bbolt.Options) (*DB, error) {
	db, err := bbolt.Open(path, 0o600, o)
	if err != nil {
		return nil, err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(logsBucket)
		if err == nil {
			_, err = tx.CreateBucketIfNotExists(confBucket)
		}
		return err
	})
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return &DB{db: db}, nil
}

// Close closes the file.
func (b *DB) Close() error { return b.db.Close() }

// Sync syncs the file. Writes do not need it: every transaction syncs.
func (b *DB) Sync() error { return b.db.Sync() }

// FirstIndex implements raft.LogStore.
func (b *DB) FirstIndex() (i uint64, err error) {
	return b.index(func(c *bbolt.Cursor) []byte { key, _ := c.First(); return key })
}

// LastIndex implements raft.LogStore.
func (b *DB) LastIndex() (i uint64, err error) {
	return b.index(func(c *bbolt.Cursor) []byte { key, _ := c.Last(); return key })
}

// index returns the index of the entry that the function selects, or 0 if the log is empty.
func (b *DB) index(of func(*bbolt.Cursor) []byte) (i uint64, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		if key := of(tx.Bucket(logsBucket).Cursor()); key != nil {
			i = binary.BigEndian.Uint64(key)
		}
		return nil
	})
	return i, err
}

// GetLog implements raft.LogStore.
func (b *DB) GetLog(index uint64, l *raft.Log) error {
	defer metrics.MeasureSince([]string{"raft", "boltdb", "getLog"}, time.Now())
	return b.db.View(func(tx *bbolt.Tx) error {
		value := tx.Bucket(logsBucket).Get(logKey(index))
		if value == nil {
			return raft.ErrLogNotFound
		}
		// Copy the value: it points into the mmap and is only valid during the transaction.
		return codec.NewDecoderBytes(bytes.Clone(value), &b.handle).Decode(l)
	})
}

// StoreLog implements raft.LogStore.
func (b *DB) StoreLog(l *raft.Log) error { return b.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It is not safe for concurrent use; raft calls it from one
// goroutine.
func (b *DB) StoreLogs(logs []*raft.Log) error {
	begun, size := time.Now(), 0
	err := b.db.Update(func(tx *bbolt.Tx) error {
		bucket := tx.Bucket(logsBucket)
		bucket.FillPercent = logFill
		buf := b.buf[:0]
		for _, l := range logs {
			start := len(buf)
			buf = appendLog(buf, l)
			// Bolt keeps the key and value until the commit. If buf is reallocated, earlier values
			// stay intact in the old array.
			if err := bucket.Put(logKey(l.Index), buf[start:]); err != nil {
				return err
			}
			size += len(buf) - start
		}
		b.buf = nil
		if cap(buf) <= maxKeptBuffer {
			b.buf = buf
		}
		return nil
	})
	metrics.AddSample([]string{"raft", "boltdb", "logsPerBatch"}, float32(len(logs)))
	metrics.AddSample([]string{"raft", "boltdb", "logBatchSize"}, float32(size))
	metrics.AddSample([]string{"raft", "boltdb", "writeCapacity"}, float32(float64(len(logs))/time.Since(begun).Seconds()))
	metrics.MeasureSince([]string{"raft", "boltdb", "storeLogs"}, begun)
	return err
}

// DeleteRange implements raft.LogStore.
func (b *DB) DeleteRange(min, max uint64) error {
	return b.db.Update(func(tx *bbolt.Tx) error {
		c := tx.Bucket(logsBucket).Cursor()
		for key, _ := c.Seek(logKey(min)); key != nil && binary.BigEndian.Uint64(key) <= max; key, _ = c.Next() {
			if err := c.Delete(); err != nil {
				return err
			}
		}
		return nil
	})
}

// Set implements raft.StableStore.
func (b *DB) Set(key, value []byte) error {
	return b.db.Update(func(tx *bbolt.Tx) error { return tx.Bucket(confBucket).Put(key, value) })
}

// Get implements raft.StableStore. It returns ErrKeyNotFound for a missing key.
func (b *DB) Get(key []byte) (value []byte, err error) {
	err = b.db.View(func(tx *bbolt.Tx) error {
		held := tx.Bucket(confBucket).Get(key)
		if held == nil {
			return ErrKeyNotFound
		}
		value = bytes.Clone(held)
		return nil
	})
	return value, err
}

// SetUint64 implements raft.StableStore.
func (b *DB) SetUint64(key []byte, n uint64) error {
	return b.Set(key, binary.BigEndian.AppendUint64(nil, n))
}

// GetUint64 implements raft.StableStore.
func (b *DB) GetUint64(key []byte) (uint64, error) {
	value, err := b.Get(key)
	if err != nil {
		return 0, err
	}
	return binary.BigEndian.Uint64(value), nil
}

func logKey(index uint64) []byte { return binary.BigEndian.AppendUint64(nil, index) }

// appendLog appends the msgpack encoding of l exactly as raft-boltdb produces it: a map sorted by
// field name, with byte slices and the timestamp in the old raw format rather than bin.
func appendLog(b []byte, l *raft.Log) []byte {
	b = append(b, "\x86\xaaAppendedAt"...)
	b = appendLogTime(b, l.AppendedAt)
	b = append(b, "\xa4Data"...)
	b = appendLogBytes(b, l.Data)
	b = append(b, "\xaaExtensions"...)
	b = appendLogBytes(b, l.Extensions)
	b = append(b, "\xa5Index"...)
	b = appendLogNumber(b, l.Index)
	b = append(b, "\xa4Term"...)
	b = appendLogNumber(b, l.Term)
	b = append(b, "\xa4Type"...)
	return appendLogNumber(b, uint64(l.Type))
}

const msgpackNil = 0xc0

func appendLogBytes(b, p []byte) []byte {
	switch n := len(p); {
	case p == nil:
		return append(b, msgpackNil)
	case n < 32:
		b = append(b, 0xa0|byte(n))
	case n <= math.MaxUint16:
		b = binary.BigEndian.AppendUint16(append(b, 0xda), uint16(n))
	default:
		b = binary.BigEndian.AppendUint32(append(b, 0xdb), uint32(n))
	}
	return append(b, p...)
}

func appendLogNumber(b []byte, n uint64) []byte {
	switch {
	case n <= math.MaxInt8:
		return append(b, byte(n))
	case n <= math.MaxUint8:
		return append(b, 0xcc, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, 0xcd), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, 0xce), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, 0xcf), n)
}

// appendLogTime appends msgpack's timestamp of 4, 8 or 12 bytes.
func appendLogTime(b []byte, t time.Time) []byte {
	if t.IsZero() {
		return append(b, msgpackNil)
	}
	sec, nsec := t.Unix(), uint64(t.Nanosecond())
	switch {
	case sec < 0 || sec>>34 != 0:
		b = binary.BigEndian.AppendUint32(append(b, 0xa0|12), uint32(nsec))
		return binary.BigEndian.AppendUint64(b, uint64(sec))
	case nsec == 0 && sec <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, 0xa0|4), uint32(sec))
	}
	return binary.BigEndian.AppendUint64(append(b, 0xa0|8), nsec<<34|uint64(sec))
}
