package dedup

import (
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Retention limits for idempotency records.
const (
	onceKept = 24 * 60 * 60 * 1e9 // a record is kept for 24 hours, in nanoseconds of the state machine's clock
	MaxOnce  = 10_000             // maximum number of records per caller; the oldest is evicted first
)

// AddOnce stores an idempotency record. Each caller has at most MaxOnce records, so adding one may
// evict that caller's oldest.
func (tx *Txn) AddOnce(r *OnceRecord) {
	caller := []byte(r.Once.Caller)
	if count, _ := tx.OnceCount.Get(caller); count >= MaxOnce {
		tx.removeOldestOnce(caller)
	}
	tx.Once.Insert(r.path(), r)
	tx.indexOnce(r)
}

func (r *OnceRecord) path() []byte { return OncePath(r.Once.Caller, r.Once.Key) }

func (tx *Txn) indexOnce(r *OnceRecord) {
	caller := []byte(r.Once.Caller)
	count, _ := tx.OnceCount.Get(caller)
	tx.OnceTimes.Insert(stored.TimePath(r.Time, r.path()), struct{}{})
	tx.OnceOrder.Insert(onceOrderPath(caller, r.Time, r.Once.Key), struct{}{})
	tx.OnceCount.Insert(caller, count+1)
}

func (tx *Txn) removeOldestOnce(caller []byte) {
	prefix := append(append([]byte(nil), caller...), 0)
	var oldest []byte
	btree.WalkPrefix(tx.OnceOrder.Root(), prefix, func(k []byte, _ struct{}) bool {
		oldest = k[len(prefix)+8:]
		return true
	})
	if oldest != nil {
		tx.removeOnce(OncePath(string(caller), oldest))
	}
}

func (tx *Txn) removeOnce(path []byte) {
	r, ok := tx.Once.Delete(path)
	if !ok {
		return
	}
	caller := []byte(r.Once.Caller)
	tx.OnceTimes.Delete(stored.TimePath(r.Time, path))
	tx.OnceOrder.Delete(onceOrderPath(caller, r.Time, r.Once.Key))
	if count, _ := tx.OnceCount.Get(caller); count > 1 {
		tx.OnceCount.Insert(caller, count-1)
	} else {
		tx.OnceCount.Delete(caller)
	}
}

func onceOrderPath(caller []byte, at int64, key []byte) []byte {
	return append(append(append([]byte(nil), caller...), 0), stored.TimePath(at, key)...)
}

// Once identifies a request that has an idempotency key. If several commands carry the same Once,
// as they do after a retry, only the first takes effect.
type Once struct {
	Caller  string `codec:"c"` // the accessor of the caller's token
	Key     []byte `codec:"k"` // 32-byte hash of the caller's idempotency key
	Request []byte `codec:"r"` // 32-byte hash of the request
}

// OnceRecord stores the result of an idempotent request, to answer its retries.
type OnceRecord struct {
	Once     Once          `codec:"o"`
	Time     int64         `codec:"t"`           // when the command was applied, in Unix nanoseconds of the replicated clock
	Key      *keystate.Key `codec:"k,omitempty"` // the key that the command changed, as the command left it
	Token    []byte        `codec:"h,omitempty"` // if the command renewed a token, that token's hash
	Accessor string        `codec:"a,omitempty"` // accessor of the token or secret ID that the command created
}

// Result returns the original command's result: a *Key, a *Token looked up in tokens, or nil. It
// returns ErrTokenMissing if the renewed token no longer exists.
func (r *OnceRecord) Result(tokens interface {
	Token(hash []byte) *authstate.Token
}) (any, error) {
	switch {
	case r.Key != nil:
		return r.Key, nil
	case len(r.Token) != 0:
		if t := tokens.Token(r.Token); t != nil {
			return t, nil
		}
		return nil, stateerr.ErrTokenMissing
	}
	return nil, nil
}

// Validate rejects a malformed Once; nil is valid. Validate runs before a command is proposed,
// because a malformed Once in the raft log would stop every node.
func (o *Once) Validate() error {
	if o != nil && (len(o.Key) != 32 || len(o.Request) != 32 || o.Caller == "") {
		return stateerr.Corruptf("idempotent command lacks a caller or hashes")
	}
	return nil
}

// Repeats checks whether a retried request, given by its hash, can receive the original result. It
// returns ErrOnceMismatch if the request differs from the original, and a *stateerr.Spent if the
// original created a credential.
func (r *OnceRecord) Repeats(request []byte) error {
	switch {
	case string(r.Once.Request) != string(request):
		return stateerr.ErrOnceMismatch
	case r.Accessor != "":
		return &stateerr.Spent{Accessor: r.Accessor}
	}
	return nil
}

// OncePath returns the path under which the state stores a OnceRecord.
func OncePath(caller string, key []byte) []byte {
	return append(append([]byte(caller), 0), key...)
}
