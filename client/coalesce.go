package client

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// maxSharedBody is the size in bytes of the largest request that is coalesced. It keeps a batch far
// below the 1 MiB from which a server queues requests, and a large message from delaying small ones.
const maxSharedBody = 8 << 10

// revocationStall is the longest that a server holds up a batch of tokens because one item's subject was
// just revoked.
const revocationStall = 2 * time.Second

// batchable describes a call as an item of a batch. Only calls that change nothing may have one.
type batchable struct {
	common any // the fields beside batch_input; calls share a batch only if these are equal
	item   any // the call's element of batch_input
	limit  int // maximum number of items in the batch

	stall time.Duration // how long another item may delay the batch; a call with less time goes alone
}

// share is one call's part of the answer to a batch. The zero value tells the call to send its own
// request.
type share struct {
	result, warnings jsontext.Value // the call's element of batch_results, and the batch's warnings
	requestID        string         // the ID of the batch request

	// A failure that the call would have met alone too. All calls of the batch read these values.
	refusal *response
	err     error
}

// attemptCoalesced is like attempt, but may share a batch request with concurrent calls. It replaces
// the first attempt only, so each call keeps its own token, deadline, retries and failover.
func (c *Client) attemptCoalesced(ctx context.Context, cl call, base *url.URL, token Secret, idemKey string, body []byte) (*response, bool, error) {
	common, item, ok := c.splitForBatch(ctx, cl, body)
	if !ok {
		return c.attempt(ctx, cl, base, token, idemKey, body)
	}
	to := destination{node: base, path: cl.path, token: sha256.Sum256([]byte(token.Reveal()))}
	if c.coalescer.permits.has(to) {
		// The batch may outlive this call, so it must not refer to cl.body.
		m := c.coalescer.join(ctx, laneKey{to, string(common)}, item, cl.batchable.limit, func(ctx context.Context, items [][]byte) []share {
			return c.sendBatch(ctx, to, token, batchBody(common, items), len(items))
		})
		defer c.coalescer.leave(m)
		select {
		case <-ctx.Done():
			return nil, true, whyEnded(ctx)
		case s := <-m.answer:
			if got := s.response(); got != nil || s.err != nil {
				return got, true, s.err
			}
		}
	}
	cl.coalesce = wire.CoalesceAsk
	got, reached, err := c.attempt(ctx, cl, base, token, idemKey, body)
	c.coalescer.permits.learn(to, got)
	return got, reached, err
}

// whyEnded returns an error that matches both the error of ctx and its cause. net/http reports
// the former over HTTP/2, and the latter over HTTP/1.1.
func whyEnded(ctx context.Context) error {
	cause := context.Cause(ctx)
	if errors.Is(cause, ctx.Err()) {
		return cause
	}
	return fmt.Errorf("%w: %w", ctx.Err(), cause)
}

// splitForBatch encodes the two parts of cl.batchable. It returns false if the call needs a request of
// its own.
func (c *Client) splitForBatch(ctx context.Context, cl call, body []byte) (common, item []byte, ok bool) {
	if c.coalescer == nil || cl.batchable == nil || cl.batchable.limit < 2 || len(body) > maxSharedBody ||
		cl.wrapTTL > 0 || httptrace.ContextClientTrace(ctx) != nil {
		return nil, nil, false
	}
	if deadline, _ := ctx.Deadline(); time.Until(deadline) < cl.batchable.stall { // every attempt has a deadline
		return nil, nil, false
	}
	common, err := json.Marshal(cl.batchable.common, json.Deterministic(true))
	if err == nil {
		item, err = json.Marshal(cl.batchable.item)
	}
	return common, item, err == nil
}

// batchBody adds items as batch_input to the JSON object common.
func batchBody(common []byte, items [][]byte) []byte {
	fields := common[1:]
	if len(fields) > 1 {
		fields = slices.Concat([]byte(","), fields)
	}
	return slices.Concat([]byte(`{"batch_input":[`), bytes.Join(items, []byte(",")), []byte("]"), fields)
}

// sendBatch sends a batch of n items once, and returns a share for each.
//
// Only a failure of the node or a rate limit is passed on. Any other may be the fault of one item, or
// the node's refusal to count the calls as one. The calls then send their own requests, which gives each
// its own error and audit record.
func (c *Client) sendBatch(ctx context.Context, to destination, token Secret, body []byte, n int) []share {
	cl := call{method: http.MethodPost, path: to.path, coalesce: wire.CoalesceBatch}
	got, _, err := c.attempt(ctx, cl, to.node, token, "", body)
	c.coalescer.permits.learn(to, got)
	shares := make([]share, n)
	var refused *Error
	switch {
	case errors.Is(err, ErrBadAnswer):
	case err != nil:
		return slices.Repeat([]share{{err: err}}, n)
	case errors.As(cl.responseError(got), &refused):
		if refused.Status == http.StatusTooManyRequests || doesNotServe(refused) {
			return slices.Repeat([]share{{refusal: got}}, n)
		}
	default:
		var env struct {
			Data      wire.BatchData[jsontext.Value] `json:"data"`
			Warnings  jsontext.Value                 `json:"warnings"`
			RequestID string                         `json:"request_id"`
		}
		if json.Unmarshal(got.body, &env) == nil && len(env.Data.BatchResults) == n {
			for i, result := range env.Data.BatchResults {
				shares[i] = share{result: result, warnings: env.Warnings, requestID: env.RequestID}
			}
		}
	}
	return shares
}

// response returns the response that the call would have got alone, or nil. It returns nil for a
// failed item too, because an item's error has no status and no audit record of its own.
func (s share) response() *response {
	var failure wire.ItemError
	if s.result.Kind() != '{' || json.Unmarshal(s.result, &failure) != nil || failure != (wire.ItemError{}) {
		return s.refusal
	}
	if s.warnings == nil {
		s.warnings = jsontext.Value("null")
	}
	return &response{
		status:    http.StatusOK,
		requestID: s.requestID,
		body:      slices.Concat([]byte(`{"data":`), s.result, []byte(`,"warnings":`), s.warnings, []byte("}")),
	}
}
