package client

import (
	"context"
	"crypto/rand"
)

// contextKey is the context key under which the idempotency key is stored.
type contextKey struct{}

// WithIdempotencyKey returns a context that attaches an idempotency key to a write. The write takes
// effect once, however often it is sent with the same auth token, key and request. A program can
// therefore repeat it after a timeout, or even after a crash. The server remembers each caller's
// 10,000 most recent keys for up to a day.
//
// A repeated write returns the original result. The exception is a write that created a token,
// because a token is shown only once. Repeating such a write returns an [*Error] with the code
// [wire.IdempotencySpent] and the created token's accessor.
//
// Without WithIdempotencyKey, each call gets a random key, which covers only that call's own
// retries.
//
// The key must be 1 to 255 printable ASCII characters. Reusing it for a different request fails
// with [wire.IdempotencyMismatch].
func WithIdempotencyKey(ctx context.Context, key string) context.Context {
	return context.WithValue(ctx, contextKey{}, key)
}

// keyed reports whether the call carries an idempotency key, so that the server executes it only
// once. Unauthenticated endpoints and some others, such as seal, do not support these keys.
func (cl call) keyed() bool { return cl.mutates && !cl.noToken && !cl.unkeyed }

func (cl call) idempotencyKey(ctx context.Context) string {
	if !cl.keyed() {
		return ""
	}
	if key, ok := ctx.Value(contextKey{}).(string); ok {
		return key
	}
	return rand.Text() // the key has 128 random bits
}
