package stored

import (
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Once identifies a request that has an idempotency key. If several commands carry the same Once,
// as they do after a retry, only the first takes effect.
type Once struct {
	Caller  string `codec:"c"` // the accessor of the caller's token
	Key     []byte `codec:"k"` // 32-byte hash of the caller's idempotency key
	Request []byte `codec:"r"` // 32-byte hash of the request
}

// OnceRecord stores the result of an idempotent request, to answer its retries.
type OnceRecord struct {
	Once     Once   `codec:"o"`
	Time     int64  `codec:"t"`           // when the command was applied, in Unix nanoseconds of the replicated clock
	Key      *Key   `codec:"k,omitempty"` // the key that the command changed, as the command left it
	Token    []byte `codec:"h,omitempty"` // if the command renewed a token, that token's hash
	Accessor string `codec:"a,omitempty"` // accessor of the token or secret ID that the command created
}

// Result returns the original command's result: a *Key, a *Token looked up in tokens, or nil. It
// returns ErrTokenMissing if the renewed token no longer exists.
func (r *OnceRecord) Result(tokens interface{ Token(hash []byte) *Token }) (any, error) {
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
