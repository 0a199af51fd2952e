package node

import (
	"crypto/sha256"
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/feature"
)

// maxIdempotencyKey is the maximum length of an idempotency key, in bytes.
const maxIdempotencyKey = 255

// Idempotent makes the call's write take effect at most once. If the same caller repeats the
// request with the same key, it gets the original result. Results are kept for a day, up to 10,000
// per token, including those of its console sessions. Rejected writes are not kept, and may be retried
// with the same key. Reads are unaffected.
//
// key must be 1 to 255 printable ASCII characters, or the error is errs.BadRequest. The remaining
// arguments are the parts that identify the request, such as its path and body.
//
// Node.Write later returns errs.IdempotencyMismatch if the key was used for a different request,
// and errs.IdempotencySpent if the original request created a token.
func (c *Call) Idempotent(key string, request ...[]byte) error {
	if len(key) == 0 || len(key) > maxIdempotencyKey {
		return errs.Errorf(errs.BadRequest, "an idempotency key must have 1 to %d characters", maxIdempotencyKey)
	}
	for i := range len(key) {
		if key[i] < ' ' || key[i] > '~' {
			return errs.Errorf(errs.BadRequest, "an idempotency key must contain only printable ASCII characters")
		}
	}

	digest := sha256.New()
	for _, part := range request {
		fmt.Fprintf(digest, "%d:", len(part)) // the length prefix keeps part boundaries unambiguous
		digest.Write(part)
	}
	hashed := sha256.Sum256([]byte("signet idempotency key v1\x00" + key))
	c.Once = &dedup.Once{Caller: c.Caller.Accessor, Key: hashed[:], Request: digest.Sum(nil)}

	// A record outlives its console session, so it counts against the session's token. Otherwise, each new session
	// would add room for more. A record from before feature.SessionIdempotency is still under the session's own accessor.
	isSession := c.Token != nil && c.Token.IsSession()
	if isSession && c.View.Membership.Level >= feature.SessionIdempotency && c.EarlierResult() == nil {
		own := sha256.Sum256(append(hashed[:], c.Token.Accessor...)) // the keys of two sessions must not collide
		c.Once.Caller = c.Token.Meta[authstate.SessionParent]
		c.Once.Key = own[:]
	}
	return nil
}

// Repeated reports whether a request with the same idempotency key was already executed and, if so,
// returns that request's result. Repeated cannot see an earlier request that is still in flight. In
// that case the state machine detects the duplicate.
//
// Errors: errs.IdempotencyMismatch, errs.IdempotencySpent.
func (c *Call) Repeated(a *gate.Admission) (result any, again bool, err error) {
	first := c.EarlierResult()
	if first == nil {
		return nil, false, nil
	}
	a.Note("idempotent", "repeated")
	err = first.Repeats(c.Once.Request)
	if err == nil {
		result, err = first.Result(c.View.State)
	}
	c.Replayed = err == nil
	return result, true, translate.Error(translate.Repeated(err))
}

// EarlierResult returns the record stored under the call's idempotency key, or nil.
func (c *Call) EarlierResult() *dedup.OnceRecord {
	if c.Once == nil {
		return nil
	}
	return c.View.Once(c.Once.Caller, c.Once.Key)
}
