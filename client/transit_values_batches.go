package client

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/signet-kms/signet/client/wire"
)

const (
	// valuesPerBatch is below wire.MaxBatch, because a server processes a batch on one core, and a full batch of RSA
	// decryptions can take longer than an attempt may.
	valuesPerBatch = 250
	// bytesPerBatch stays below 1 MiB, from which a server queues requests, and which is nginx's default limit.
	bytesPerBatch     = 512 << 10
	concurrentBatches = 4

	maxRequestBytes = 32 << 20
	itemOverhead    = 128 // more than the names and punctuation of a request with one item
)

// A valuesJob describes the work of one call such as [Transit.EncryptAll].
type valuesJob struct {
	count      int
	keyVersion int // 0 for the current version

	value       func(i int) Value
	encodedSize func(dataBytes int) int
	item        func(data string) valueItem
	output      func(valueResult) (text string, valid bool)
}

// A valuesBatch is one request of a job, for the values from start up to but excluding end.
type valuesBatch struct {
	start, end int
	bytes      int

	got *response
	err error
}

// nextBatch returns the largest batch that begins at start and is within the limits. It has at least one value.
func (j valuesJob) nextBatch(start int) valuesBatch {
	b := valuesBatch{start: start, end: start}
	for b.end < min(j.count, start+valuesPerBatch) {
		v := j.value(b.end)
		size := itemOverhead + j.encodedSize(len(v.Data)) +
			base64.StdEncoding.EncodedLen(len(v.Context)) + base64.StdEncoding.EncodedLen(len(v.AssociatedData))
		if b.end > start && b.bytes+size > bytesPerBatch {
			break
		}

		b.bytes += size
		b.end++
	}
	return b
}

// valuesRun is a job in progress. Only the caller's goroutine uses outputs and failed.
type valuesRun struct {
	valuesJob
	client *Client
	call   call // without a body

	outputs []string
	failed  map[int]wire.ItemError // index of a value → why it failed
}

// processAll runs a job, and returns either all of its outputs or an error.
func (t Transit) processAll(ctx context.Context, operation, key string, job valuesJob) ([]string, error) {
	path, err := t.path(operation, key)
	if err != nil {
		return nil, err
	}
	if ctx.Value(wrapKey{}) != nil {
		return nil, errors.New("the values weren't sent, because they may need several requests, " +
			"and Wrap can wrap only one; use a method such as DecryptBatch")
	}

	run := &valuesRun{
		valuesJob: job,
		client:    t.c,
		call:      call{method: http.MethodPost, path: path, accept: isBatch, lengthy: true},
		outputs:   make([]string, job.count),
		failed:    map[int]wire.ItemError{},
	}
	if err := run.sendAll(ctx); err != nil {
		return nil, err
	}
	if len(run.failed) > 0 {
		return nil, &ValuesError{Path: path, Total: job.count, Failed: run.failed}
	}
	return run.outputs, nil
}

// sendAll stops at the first request that fails as a whole. No request is still running when it returns.
func (r *valuesRun) sendAll(ctx context.Context) error {
	sendCtx, cancel := context.WithCancel(withoutRequestID(ctx)) // collect reports the IDs, on the caller's goroutine
	finished := make(chan valuesBatch)
	running := 0
	defer func() {
		cancel()
		for range running {
			<-finished
		}
	}()

	for next := 0; next < r.count || running > 0; {
		for next < r.count && running < concurrentBatches {
			b := r.nextBatch(next)
			next = b.end
			running++
			go func() {
				b.got, b.err = r.send(sendCtx, b)
				finished <- b
			}()
		}

		b := <-finished
		running--
		if err := r.collect(ctx, b); err != nil {
			return fmt.Errorf("the batch of indexes %d to %d: %w", b.start, b.end-1, err)
		}
	}
	return nil
}

var errValueTooLarge = errors.New("the value is too large for one request; encrypt large data with client/stream")

func (r *valuesRun) send(ctx context.Context, b valuesBatch) (*response, error) {
	if b.bytes > maxRequestBytes {
		return nil, errValueTooLarge
	}

	items := make([]valueItem, b.end-b.start)
	for i := range items {
		v := r.value(b.start + i)
		items[i] = r.item(v.Data)
		items[i].Context = []byte(v.Context)
		items[i].AssociatedData = []byte(v.AssociatedData)
	}

	cl := r.call
	cl.body = struct {
		KeyVersion int         `json:"key_version,omitzero"`
		BatchInput []valueItem `json:"batch_input"`
	}{r.keyVersion, items}
	got, err := r.client.exchange(ctx, cl)

	rejection, rejected := errors.AsType[*Error](err)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, whyEnded(ctx) // err may be that of an earlier attempt
	case !rejected || rejection.Path != cl.path:
		return got, err
	case rejection.Status == http.StatusRequestEntityTooLarge && len(items) == 1:
		return nil, errValueTooLarge
	case rejection.Code == "":
		rejection.Errors = nil // they quote a body that isn't Signet's error, so it may contain plaintexts
	}
	return nil, err
}

// collect records the output or the failure of each value in a batch. An error means that the whole batch failed.
func (r *valuesRun) collect(ctx context.Context, b valuesBatch) error {
	if errors.Is(b.err, errValueTooLarge) {
		r.failed[b.start] = wire.ItemError{Error: b.err.Error(), Code: wire.BodyTooLarge}
		return nil
	}
	if b.err != nil {
		return b.err
	}

	var env wire.Envelope[wire.BatchData[valueResult]]
	if err := r.call.decode(b.got, &env); err != nil {
		return err
	}
	reportRequestID(ctx, b.got)
	r.client.warnAll(env.Warnings, env.WarningSubcodes...)

	results := env.Data.BatchResults
	if len(results) != b.end-b.start {
		return r.call.badResponse(fmt.Sprintf("%d results for %d values", len(results), b.end-b.start))
	}
	hasFailed := func(result valueResult) bool { return result.ItemError != wire.ItemError{} }
	if b.got.status >= http.StatusBadRequest && !slices.ContainsFunc(results, hasFailed) {
		return r.call.badResponse(fmt.Sprintf("status %d without a failed value", b.got.status))
	}

	ignoredContext := ignoredWarning(env.Warnings, fieldContext)
	ignoredData := ignoredWarning(env.Warnings, fieldAssociatedData)
	for offset, result := range results {
		i := b.start + offset
		output, valid := r.output(result)

		switch {
		case hasFailed(result):
			r.failed[i] = result.ItemError
		case ignoredContext != "" && r.value(i).Context != "":
			r.failed[i] = wire.ItemError{Error: ignoredContext, Code: wire.BadRequest}
		case ignoredData != "" && r.value(i).AssociatedData != "":
			r.failed[i] = wire.ItemError{Error: ignoredData, Code: wire.BadRequest}
		case !valid:
			return r.call.badResponse(fmt.Sprintf("no valid result for value %d", i))
		default:
			r.outputs[i] = output
		}
	}
	return nil
}
