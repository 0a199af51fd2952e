package api

import (
	"context"
	"net/http"
	"time"
)

// halfCloseWindow is how soon after its request a client closes its sending direction, if
// it does. It is shorter than the timeouts after which clients give up.
const halfCloseWindow = 250 * time.Millisecond

// ignoringHalfClose returns a context that ends when the client hangs up, unless that is
// within window. Over HTTP/1 a client such as nc -N, which closes its sending direction and
// waits for the answer, differs from one that has left only in doing so at once.
func ignoringHalfClose(r *http.Request, window time.Duration) (context.Context, context.CancelFunc) {
	if r.ProtoMajor != 1 {
		return context.WithCancel(r.Context())
	}
	began := time.Now()
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	if r.Context().Err() == nil {
		context.AfterFunc(r.Context(), func() { // at the latest when the handler returns
			if time.Since(began) >= window {
				cancel()
			}
		})
	}
	return ctx, cancel
}
