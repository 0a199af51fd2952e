package resttest

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/client/wire"
)

// These are client addresses for [Client.From]. The default is LoopbackAddr.
const (
	LoopbackAddr = "127.0.0.1:1234"
	RemoteAddr   = "192.0.2.7:1234"
)

// FormContent is the media type of a form.
const FormContent = "application/x-www-form-urlencoded"

// Fields is a JSON object.
type Fields map[string]any

// With returns a copy of f with the given changes. A nil value removes a field.
func (f Fields) With(changes Fields) Fields {
	out := maps.Clone(f)
	maps.Copy(out, changes)
	maps.DeleteFunc(out, func(_ string, value any) bool { return value == nil })
	return out
}

// Client sends requests to one node. The methods that return a Client return a changed copy.
type Client struct {
	T        testing.TB
	Server   *api.Server
	AuditDir string

	token   string
	address string
	headers []string // alternating names and values
	check   func(*Response)
	audit   *auditRecorder // shared by all clients of the node
}

// As returns a client that sends the given token, or no token if it is empty.
func (c Client) As(token string) *Client {
	c.token = token
	return &c
}

// Anonymous returns a client that sends no token.
func (c Client) Anonymous() *Client { return c.As("") }

// From returns a client whose requests appear to come from the given host and port.
func (c Client) From(address string) *Client {
	c.address = address
	return &c
}

// WithHeaders returns a client that also sends these headers, which are alternating names and values.
// A later value replaces an earlier one.
func (c Client) WithHeaders(headers ...string) *Client {
	c.headers = slices.Concat(c.headers, headers)
	return &c
}

// WithWrapTTL returns a client that asks for wrapped responses.
func (c Client) WithWrapTTL(ttl string) *Client { return c.WithHeaders(wire.HeaderWrapTTL, ttl) }

// WithCheck returns a client that calls check on each response.
func (c Client) WithCheck(check func(*Response)) *Client {
	c.check = check
	return &c
}

// For returns a client that reports failures to a subtest.
func (c Client) For(t testing.TB) *Client {
	c.T = t
	return &c
}

// Get sends a GET request.
func (c Client) Get(path string) *Response { return c.Do(http.MethodGet, path, nil) }

// List sends a LIST request.
func (c Client) List(path string) *Response { return c.Do("LIST", path, nil) }

// Delete sends a DELETE request.
func (c Client) Delete(path string) *Response { return c.Do(http.MethodDelete, path, nil) }

// Post sends a POST request.
func (c Client) Post(path string, body any) *Response { return c.Do(http.MethodPost, path, body) }

// Put sends a PUT request.
func (c Client) Put(path string, body any) *Response { return c.Do(http.MethodPut, path, body) }

// Do sends a request. The path is relative to /v1/, unless it begins with a slash. A body that is a string or an
// io.Reader is sent as it is, nil means no body, and any other value is encoded as JSON.
func (c Client) Do(method, path string, body any) *Response {
	if !strings.HasPrefix(path, "/") {
		path = "/v1/" + path
	}

	request := httptest.NewRequest(method, path, c.bodyReader(body))
	request.Host = "127.0.0.1:8200"
	request.RemoteAddr = c.address
	if c.token != "" {
		request.Header.Set(wire.HeaderToken, c.token)
	}
	for header := range slices.Chunk(c.headers, 2) {
		request.Header.Set(header[0], header[1])
	}

	resp := c.Send(request)
	resp.requestBody = body
	return resp
}

// Send sends a request that the test has built itself. It doesn't add the client's token, address, or headers.
func (c Client) Send(request *http.Request) *Response {
	resp := &Response{ResponseRecorder: httptest.NewRecorder(), T: c.T, request: request}

	earlier := c.audit.count()
	c.Server.ServeHTTP(resp.ResponseRecorder, request)
	resp.Records = c.audit.since(earlier)

	resp.checkWrapping()
	if c.check != nil {
		c.check(resp)
	}
	return resp
}

func (c Client) bodyReader(body any) io.Reader {
	switch body := body.(type) {
	case nil:
		return strings.NewReader("")
	case string:
		return strings.NewReader(body)
	case io.Reader:
		return body
	default:
		return strings.NewReader(string(Marshal(c.T, body)))
	}
}

// Marshal encodes a value as JSON, with the keys of maps in order.
func Marshal(t testing.TB, value any) []byte {
	t.Helper()
	encoded, err := json.Marshal(value, json.Deterministic(true))
	if err != nil {
		t.Fatalf("encode %T: %v", value, err)
	}
	return encoded
}
