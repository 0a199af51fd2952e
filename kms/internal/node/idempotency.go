package node

import (
	"crypto/sha256"
	"fmt"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
)

// maxIdempotencyKey is how long a caller's idempotency key may be, in bytes.
const maxIdempotencyKey = 255

// Idempotent asks that the call's write takes effect once, however often it is
// sent: the same key, caller and request give the same result again, for a day
// and the caller's last 10,000. What a write refuses is not remembered, so it may
// be sent again under the same key. key is 1 to 255 printable ASCII characters;
// request is all that makes the request what it is. It has no effect on verbs
// that change nothing.
//
// The write then also returns errs.IdempotencyMismatch, when the key came with
// another request before, and errs.IdempotencySpent, when the first one made a
// token. Error here: errs.BadRequest.
func (c *Call) Idempotent(key string, request ...[]byte) error {
	if len(key) == 0 || len(key) > maxIdempotencyKey {
		return errs.Errorf(errs.BadRequest, "an idempotency key has 1 to %d characters", maxIdempotencyKey)
	}
	for i := range len(key) {
		if key[i] < ' ' || key[i] > '~' {
			return errs.Errorf(errs.BadRequest, "an idempotency key holds printable ASCII characters alone")
		}
	}
	asked := sha256.New()
	for _, part := range request {
		fmt.Fprintf(asked, "%d:", len(part)) // so that no two splits read the same
		asked.Write(part)
	}
	hashed := sha256.Sum256([]byte("signet idempotency key v1\x00" + key))
	c.Once = &state.Once{Caller: c.Caller.Accessor, Key: hashed[:], Request: asked.Sum(nil)}
	return nil
}

// Repeated finds what the call's request did when it was sent before. The state
// machine decides again, should two be under way at once. Errors:
// errs.IdempotencyMismatch, errs.IdempotencySpent.
func (c *Call) Repeated(a *gate.Admission) (result any, again bool, err error) {
	first := c.EarlierResult()
	if first == nil {
		return nil, false, nil
	}
	a.Note("idempotent", "repeated")
	if err = first.Repeats(c.Once.Request); err == nil {
		result, err = first.Result(c.View.State)
	}
	c.Replayed = err == nil
	return result, true, translate.Error(translate.Repeated(err))
}

// EarlierResult is what was done under the call's idempotency key before, or nil.
func (c *Call) EarlierResult() *state.OnceRecord {
	if c.Once == nil {
		return nil
	}
	return c.View.Once(c.Once.Caller, c.Once.Key)
}
