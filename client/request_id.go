package client

import (
	"context"

	"github.com/go-json-experiment/json"
)

type requestIDKey struct{}

// OnRequestID returns a context whose successful calls pass their request ID to report before they return. The ID
// finds the call's audit record, as in "signet audit search --request-id ID". Calls that shared a batch request have
// the same ID. A failed call has its ID in [Error.RequestID] instead.
//
// report runs on the goroutine of the call. It isn't called for a login that the client makes by itself.
func OnRequestID(ctx context.Context, report func(id string)) context.Context {
	return context.WithValue(ctx, requestIDKey{}, report)
}

// withoutRequestID undoes [OnRequestID].
func withoutRequestID(ctx context.Context) context.Context {
	if ctx.Value(requestIDKey{}) == nil {
		return ctx
	}
	return context.WithValue(ctx, requestIDKey{}, nil)
}

// reportRequestID passes the ID of a successful response to the function of [OnRequestID], if there is one.
func reportRequestID(ctx context.Context, got *response) {
	report, _ := ctx.Value(requestIDKey{}).(func(string))
	if report == nil {
		return
	}

	id := got.requestID
	if id == "" {
		var body struct {
			RequestID string `json:"request_id"`
		}
		_ = json.Unmarshal(got.body, &body) // an older server's response may have no ID at all
		id = body.RequestID
	}

	if id != "" {
		report(oneLine(id))
	}
}
