package client

import (
	"context"
	"crypto/rand"
)

// contextKey is the context key under which the idempotency key is stored.
type contextKey struct{}

// WithIdempotencyKey returns a context that attaches key to a write. The write takes effect once,
// however often it is sent with the same token, key and request, whether by this process after a
// timeout or by its successor after a crash. A repeat returns the original result. If that result
// was a token, which is shown only once, the repeat returns an [*Error] with the code
// [wire.IdempotencySpent] and the token's accessor. The server remembers each caller's last 10,000
// keys for up to a day.
//
// By default each call gets a random key, which covers only that call's own retries.
//
// key must be 1 to 255 printable ASCII characters. Reusing it for a different request fails with
// [wire.IdempotencyMismatch].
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
	return rand.Text() // 128 bits
}
