package logfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// The buckets of raft-boltdb.
const (
	bucketLogs = "logs"
	bucketConf = "conf"
)

// CopyWithout writes a synced copy of a closed log file. The copy has no free pages, and no entries
// up to the last obsolete one, whose index is returned. It is an error if that index is above
// covered, the index of the newest snapshot.
func CopyWithout(from, to string, covered uint64, obsolete func(data []byte) bool) (dropped uint64, err error) {
	src, err := bbolt.Open(from, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if err != nil {
		return 0, err
	}
	defer src.Close()
	in, err := src.Begin(false)
	if err != nil {
		return 0, err
	}
	defer in.Rollback()
	if dropped, err = lastObsolete(in, obsolete); err != nil {
		return 0, err
	}
	if dropped > covered {
		return 0, fmt.Errorf("can't remove Raft log entry %d yet because no snapshot includes it", dropped)
	}
	dst, err := bbolt.Open(to, 0o600, boltOptions())
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, dst.Close()) }()
	return dropped, dst.Update(func(out *bbolt.Tx) error {
		return errors.Join(copyBucket(in, out, bucketConf, nil), copyBucket(in, out, bucketLogs, binary.BigEndian.AppendUint64(nil, dropped+1)))
	})
}

// lastObsolete returns the index of the last obsolete entry, or 0 if there is none.
func lastObsolete(tx *bbolt.Tx, obsolete func([]byte) bool) (uint64, error) {
	var handle codec.MsgpackHandle
	c := tx.Bucket([]byte(bucketLogs)).Cursor()
	for key, value := c.Last(); key != nil; key, value = c.Prev() {
		var l raft.Log
		if err := codec.NewDecoderBytes(value, &handle).Decode(&l); err != nil {
			return 0, err
		}
		if l.Type == raft.LogCommand && obsolete(l.Data) {
			return binary.BigEndian.Uint64(key), nil
		}
	}
	return 0, nil
}

// copyBucket copies a bucket's records, starting at the key first.
func copyBucket(in, out *bbolt.Tx, name string, first []byte) error {
	to, err := out.CreateBucket([]byte(name))
	c := in.Bucket([]byte(name)).Cursor()
	for key, value := c.Seek(first); key != nil && err == nil; key, value = c.Next() {
		err = to.Put(key, value)
	}
	return err
}
