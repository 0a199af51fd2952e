package apitest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
)

// errDown is returned by Send while the node is stopped.
var errDown = errors.New("the node is not running")

// Reply is a complete HTTP response.
type Reply struct {
	Status int
	Header http.Header
	Body   []byte
}

// httpClient sends a test's requests to one node, across its restarts.
type httpClient struct {
	t       testing.TB
	http    *http.Client
	baseURL func() string                      // returns the node's URL, or "" while the node is stopped
	observe func(method, path string, r Reply) // callback that receives every response
}

// Send sends one request and reads the response. The path is relative to /v1/ unless it starts with
// a slash. A string, []byte or io.Reader body is sent as is; any other non-nil body is encoded as
// JSON. Headers are given as name, value pairs.
//
// Send remembers the response. CheckAll later looks for the matching audit record, and checks that
// no token or secret ID from the response has leaked.
func (c *httpClient) Send(method, path, token string, body any, headers ...string) (Reply, error) {
	return c.SendContext(context.Background(), method, path, token, body, headers...)
}

// SendContext is like Send with a context.
func (c *httpClient) SendContext(ctx context.Context, method, path, token string, body any, headers ...string) (Reply, error) {
	base := c.baseURL()
	if base == "" {
		return Reply{}, errDown
	}
	if !strings.HasPrefix(path, "/") {
		path = "/v1/" + path
	}
	u, err := url.Parse(base)
	if err != nil {
		return Reply{}, err
	}
	u.Opaque = path // Opaque keeps net/http from cleaning or escaping the path
	content, err := encode(body)
	if err != nil {
		return Reply{}, err
	}
	req, err := http.NewRequestWithContext(ctx, method, base, content)
	if err != nil {
		return Reply{}, err
	}
	req.URL = u
	if token != "" {
		req.Header.Set("X-Vault-Token", token)
	}
	for i := 0; i+1 < len(headers); i += 2 {
		if strings.EqualFold(headers[i], "Host") {
			req.Host = headers[i+1]
			continue
		}
		req.Header.Add(headers[i], headers[i+1])
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return Reply{}, err
	}
	defer func() { _ = resp.Body.Close() }()
	all, err := io.ReadAll(resp.Body)
	if err != nil {
		return Reply{}, err
	}
	r := Reply{Status: resp.StatusCode, Header: resp.Header, Body: all}
	c.observe(method, path, r)
	return r, nil
}

func encode(body any) (io.Reader, error) {
	switch v := body.(type) {
	case nil:
		return nil, nil
	case string:
		return strings.NewReader(v), nil
	case []byte:
		return bytes.NewReader(v), nil
	case io.Reader:
		return v, nil
	}
	raw, err := json.Marshal(body)
	return bytes.NewReader(raw), err
}

// Do is like Send, but fails the test if there is no response. Call it only from the test's
// goroutine.
func (c *httpClient) Do(method, path, token string, body any, headers ...string) Reply {
	c.t.Helper()
	r, err := c.Send(method, path, token, body, headers...)
	if err != nil {
		c.t.Fatalf("%s %s: %v", method, path, err)
	}
	return r
}

// Get sends a GET request.
func (c *httpClient) Get(path, token string) Reply {
	c.t.Helper()
	return c.Do(http.MethodGet, path, token, nil)
}

// Post sends a POST request.
func (c *httpClient) Post(path, token string, body any) Reply {
	c.t.Helper()
	return c.Do(http.MethodPost, path, token, body)
}

// DoRetrying is like Do, but retries on the error codes no_lease and no_leader for up to [poll.Timeout], as
// real clients do. A busy machine can cause either error. Retrying is safe, because the request had
// no effect.
func (c *httpClient) DoRetrying(method, path, token string, body any, headers ...string) Reply {
	c.t.Helper()
	for deadline := time.Now().Add(poll.Timeout); ; time.Sleep(50 * time.Millisecond) {
		r := c.Do(method, path, token, body, headers...)
		if r.Status != http.StatusServiceUnavailable || r.Code() != "no_lease" && r.Code() != "no_leader" || time.Now().After(deadline) {
			return r
		}
	}
}

// CloseIdle closes the connections that the harness keeps open.
func (c *httpClient) CloseIdle() { c.http.CloseIdleConnections() }

// String returns the status and body, for failure messages.
func (r Reply) String() string {
	const most = 2000
	text := string(r.Body)
	if len(text) > most {
		text = text[:most] + "…"
	}
	return fmt.Sprintf("status %d: %s", r.Status, text)
}

// At returns the JSON value at a path of field names, such as At("data", "valid"), or nil if there
// is none. Numbers are json.Number.
func (r Reply) At(names ...string) any { return valueAt(r.decode(), names...) }

// decode returns the body's JSON value, or nil if the body is not JSON.
func (r Reply) decode() any {
	dec := json.NewDecoder(bytes.NewReader(r.Body))
	dec.UseNumber()
	var v any
	if dec.Decode(&v) != nil {
		return nil
	}
	return v
}

func valueAt(v any, names ...string) any {
	for _, name := range names {
		object, ok := v.(map[string]any)
		if !ok {
			return nil
		}
		v = object[name]
	}
	return v
}

// Text is like At for a string. It returns "" for any other type.
func (r Reply) Text(names ...string) string {
	s, _ := r.At(names...).(string)
	return s
}

// Code returns the error code.
func (r Reply) Code() string { return r.Text("code") }

// Errors returns the error messages, joined on one line.
func (r Reply) Errors() string {
	list, _ := r.At("errors").([]any)
	var texts []string
	for _, e := range list {
		texts = append(texts, fmt.Sprint(e))
	}
	return strings.Join(texts, "; ")
}

// RequestID returns the request ID, which also appears in the audit record.
func (r Reply) RequestID() string { return r.Text("request_id") }
