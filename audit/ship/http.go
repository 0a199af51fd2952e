package ship

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"time"
)

const (
	maxResponse = 2 << 20
	// minSlowBytes limits how far timeouts and 429s shrink a request, since they have other causes too.
	minSlowBytes = 4 << 10
)

// httpAPI is the protocol of a kind that posts its batches.
type httpAPI struct {
	name        string // of the receiver, for errors; "" if it may be anything
	path        string // for a url that has none
	contentType string
	scheme      string // the authentication scheme of a token
	otherLogin  string // ends the advice for a token that is refused

	// post sends one batch. With an error it returns how many leading events were accepted.
	post func(*httpTransport, context.Context, []event) (int, error)
}

func (a httpAPI) transport(w *worker) transport {
	return &httpTransport{Sink: w.Sink, api: a, now: w.shipper.o.Audit.Now, recordSkip: w.recordRejected, maxBytes: maxBatchBytes}
}

// checkURL is the advice for a url that leads to something else.
func (a httpAPI) checkURL() string {
	if a.name == "" {
		return "check the url and its path"
	}
	return fmt.Sprintf("check the url: use the host and port of %s, with either no path or the full path %s", a.name, a.path)
}

// httpTransport posts batches, one at a time.
type httpTransport struct {
	Sink
	api        httpAPI
	now        func() time.Time
	recordSkip func(event) error // records that an event was replaced

	client    *http.Client
	maxBytes  int  // size of the records in one request; lowered by a 413, a 429 or a timeout
	throttled bool // the last response was a 429 with Retry-After
	hasIndex  bool // for Elastic: the bulk API has stored a record

	suspect uint64  // seq of the last record that was rejected on its own
	strikes int     // how often it was
	skipped []event // those that may point to a fault of the setup, without their bodies
}

// send posts the events. It halves a request that is rejected for its content, so that all records
// before the offending one are delivered. DESIGN.md explains what it does about a 429.
func (t *httpTransport) send(ctx context.Context, events []event) (done int, _ error) {
	limit := len(events)
	if events[0].seq == t.suspect {
		limit = 1 // some receivers store the rest of a rejected request, on every retry
	}
	tooMuch := 0 // size of the request that has just got a 429
	for done < len(events) {
		batch, size := t.fit(events[done:min(len(events), done+limit)])
		accepted, err := t.api.post(t, ctx, batch)
		if err == nil {
			t.forgetSkipped(batch)
			done, limit, t.throttled = done+len(batch), min(2*limit, len(events)), false
			t.maxBytes = min(t.maxBytes+t.maxBytes/16+1, maxBatchBytes) // the receiver's limit may have been raised
			if tooMuch > 0 {
				t.maxBytes, limit, tooMuch = max(tooMuch/2, minSlowBytes), len(events), 0
			}
			continue
		}
		t.forgetSkipped(batch[:accepted])
		done += accepted
		refusal, ok := errors.AsType[*httpError](err)
		busy := ok && refusal.status == http.StatusTooManyRequests && len(batch) > 1
		switch {
		case timedOut(err) && size > minSlowBytes:
			t.maxBytes = size / 2 // or a slow receiver would never finish a batch of a backlog
			return done, err
		case busy && refusal.retryAfter == 0:
			tooMuch, limit = size, 1 // if one record passes now, the limit is on size
		case busy:
			if t.throttled { // waiting as told has not helped
				t.maxBytes = size / 2
			}
			t.throttled = true
			return done, err
		case !ok || !refusal.aboutContent():
			return done, err
		case len(batch) == 1 || refusal.item:
			if err := t.replace(ctx, events[done], refusal); err != nil {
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

// postLines sends events as newline-delimited JSON.
func (t *httpTransport) postLines(ctx context.Context, events []event) (int, error) {
	r, err := t.post(ctx, appendLines(nil, events))
	if err == nil && r.isWebPage() {
		err = t.foreignAnswer(r, "")
	}
	return 0, err
}

// post sends body to the sink's url.
func (t *httpTransport) post(ctx context.Context, body []byte) (response, error) {
	return t.request(ctx, http.MethodPost, t.Target, t.api.contentType, body)
}

// request returns an *httpError for a status other than 2xx, along with the response.
func (t *httpTransport) request(ctx context.Context, method, target, contentType string, body []byte) (r response, err error) {
	if err := t.connect(); err != nil {
		return r, err
	}
	req, err := http.NewRequestWithContext(ctx, method, target, bytes.NewReader(body))
	if err != nil {
		return r, errors.New("the url is invalid")
	}
	req.Header.Set("Content-Type", contentType)
	req.Header.Set("User-Agent", "signet")
	req.Header["Idempotency-Key"] = nil // not sent; lets net/http retry on a connection that the receiver closed while idle
	if t.Tenant != "" {
		req.Header.Set("X-Scope-OrgID", t.Tenant)
	}
	if err := t.authorize(req, t.api.scheme); err != nil {
		return r, err
	}
	resp, err := t.client.Do(req)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err // some receivers take a secret in the path or query
	}
	if err != nil {
		if quotesResponse.MatchString(err.Error()) {
			err = errNotHTTP
		}
		return r, err
	}
	defer resp.Body.Close()
	r = response{status: resp.StatusCode, header: resp.Header, quote: func(text string) string { return quoteWithout(text, t.secretsOf(req)) }}
	r.body, err = io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if r.status/100 != 2 {
		err = t.refusal(r)
	}
	return r, err
}

// quotesResponse matches the errors in which net/http quotes a response, which may echo the request.
var quotesResponse = regexp.MustCompile(`malformed (HTTP|MIME)|Location header`)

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
