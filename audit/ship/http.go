package ship

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

const (
	maxResponse = 2 << 20
	// rejections is how often a record must be rejected on its own before it may be skipped.
	rejections = 3
	// minSlowBytes limits how far timeouts shrink a request, since an unreachable receiver causes them too.
	minSlowBytes = 4 << 10
)

// httpTransport posts batches, one at a time.
type httpTransport struct {
	Sink
	post    postFunc
	now     func() time.Time
	skipped func(event) error // records that an event was replaced

	client   *http.Client
	maxBytes int    // size of the records in one request; lowered by a 413 or a timeout
	suspect  uint64 // seq of the last record that was rejected on its own
	strikes  int    // how often it was
}

// postFunc sends one batch. With an error it returns how many leading events were accepted.
type postFunc func(*httpTransport, context.Context, []event) (int, error)

// posting returns the transport of a kind that sends its batches with post.
func posting(post postFunc) func(*worker) transport {
	return func(w *worker) transport {
		return &httpTransport{Sink: w.Sink, post: post, now: w.shipper.o.Audit.Now, skipped: w.recordRejected, maxBytes: maxBatchBytes}
	}
}

// send posts the events. It halves a request that is rejected for its content, so that all records
// before the offending one are delivered.
func (t *httpTransport) send(ctx context.Context, events []event) (done int, _ error) {
	limit := len(events)
	if events[0].seq == t.suspect {
		limit = 1 // some receivers store the rest of a rejected request, on every retry
	}
	for done < len(events) {
		batch, size := t.fit(events[done:min(len(events), done+limit)])
		accepted, err := t.post(t, ctx, batch)
		if err == nil {
			done, limit = done+len(batch), min(2*limit, len(events))
			t.maxBytes = min(t.maxBytes+t.maxBytes/64+1, maxBatchBytes) // the receiver's limit may have been raised
			continue
		}
		done += accepted
		refusal, ok := errors.AsType[*httpError](err)
		switch {
		case timedOut(err) && size > minSlowBytes:
			t.maxBytes = size / 2 // or a slow receiver would never finish a batch of a backlog
			return done, err
		case !ok || !refusal.aboutContent():
			return done, err
		case len(batch) == 1 || refusal.item:
			if err := t.replace(ctx, events[done], err); err != nil {
				return done, err
			}
			done, limit = done+1, 1
		case refusal.status == http.StatusRequestEntityTooLarge:
			t.maxBytes = size / 2
		default:
			limit = len(batch) / 2
		}
	}
	return done, nil
}

// fit returns the events that fit into one request, at least one, and their size.
func (t *httpTransport) fit(events []event) (_ []event, size int) {
	for i, e := range events {
		if i > 0 && size+len(e.body) > t.maxBytes && t.maxBytes < maxBatchBytes {
			return events[:i], size
		}
		size += len(e.body)
	}
	return events, size
}

// replace sends a placeholder for a rejected record, if the sink allows that. A receiver that
// rejects the placeholder too is misconfigured, and nothing is skipped.
func (t *httpTransport) replace(ctx context.Context, e event, cause error) error {
	if t.suspect != e.seq {
		t.suspect, t.strikes = e.seq, 0
	}
	if !t.SkipRejected {
		return fmt.Errorf(`record %d is rejected: %w; correct the receiver, or set on_reject = "skip"`, e.seq, cause)
	}
	if t.strikes++; t.strikes < rejections {
		return fmt.Errorf("record %d is rejected: %w", e.seq, cause)
	}
	placeholder := e
	placeholder.sum += "-rejected" // leaves the id free for the real record
	placeholder.body = fmt.Appendf(nil, `{"seq":%d,"time":%q,"type":"node","node":%s,"operation":%q}`, e.seq, e.time.Format(time.RFC3339Nano), quote(e.node), opRejected)
	if t.ECS {
		placeholder.body = toECS(placeholder.body, placeholder)
	}
	if _, err := t.post(t, ctx, []event{placeholder}); err != nil {
		return fmt.Errorf("record %d and its placeholder are rejected: %w", e.seq, err)
	}
	return t.skipped(e)
}

// postLines sends events as newline-delimited JSON.
func (t *httpTransport) postLines(ctx context.Context, events []event) (int, error) {
	_, _, err := t.request(ctx, "application/x-ndjson", "Bearer", appendLines(nil, events))
	return 0, err
}

// request posts body. scheme is the authentication scheme of a token. A status other than 2xx gives
// an *httpError, along with the response.
func (t *httpTransport) request(ctx context.Context, contentType, scheme string, body []byte) (status int, reply []byte, err error) {
	if err := t.connect(); err != nil {
		return 0, nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, t.Target, bytes.NewReader(body))
	if err != nil {
		return 0, nil, errors.New("the url is invalid")
	}
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("User-Agent", "signet")
	req.Header["Idempotency-Key"] = nil // not sent; lets net/http retry on a connection that the receiver closed while idle
	if t.Tenant != "" {
		req.Header.Set("X-Scope-OrgID", t.Tenant)
	}
	if err := t.authorize(req, scheme); err != nil {
		return 0, nil, err
	}
	resp, err := t.client.Do(req)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // some receivers take a secret in the path or query
	}
	if err != nil {
		return 0, nil, err
	}
	defer resp.Body.Close()
	reply, err = io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if resp.StatusCode/100 != 2 {
		err = &httpError{status: resp.StatusCode, retryAfter: parseRetryAfter(resp.Header.Get("Retry-After"), time.Now())}
	}
	return resp.StatusCode, reply, err
}

func (t *httpTransport) authorize(req *http.Request, scheme string) error {
	if t.Secret == nil {
		return nil
	}
	switch secret, err := t.Secret(); {
	case err != nil:
		return err
	case t.Username != "":
		req.SetBasicAuth(t.Username, secret)
	case t.TokenHeader != "":
		req.Header.Set(t.TokenHeader, secret)
	default:
		req.Header.Set("Authorization", scheme+" "+secret)
	}
	return nil
}

func (t *httpTransport) connect() (err error) {
	if t.client != nil {
		return nil
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute, TLSHandshakeTimeout: t.Timeout, MaxResponseHeaderBytes: 64 << 10}
	if t.TLS != nil {
		if transport.TLSClientConfig, err = t.TLS(); err != nil {
			return err
		}
	}
	t.client = &http.Client{
		Transport: transport, Timeout: t.Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return nil
}

func (t *httpTransport) confirm(_ context.Context, sent mark, _ bool) (mark, error) { return sent, nil }

func (t *httpTransport) reset() {
	if t.client != nil {
		t.client.CloseIdleConnections()
		t.client = nil
	}
}
