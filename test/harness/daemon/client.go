package daemon

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

const maxResponse = 64 << 20 // maximum size of a response body, in bytes

// A Client sends JSON requests to one server. Unlike the SDK it never retries and makes no
// assumptions about the server's version. It is safe for concurrent use.
type Client struct {
	URL, Token string
	http       *http.Client
}

// NewClient returns a client with its own connection pool. token may be empty.
func NewClient(url, token string) *Client {
	return &Client{URL: url, Token: token, http: &http.Client{
		Timeout:   5 * time.Minute,
		Transport: &http.Transport{MaxConnsPerHost: 64, MaxIdleConnsPerHost: 64, DisableCompression: true, IdleConnTimeout: 30 * time.Second},
	}}
}

// UseTLS sets the roots and the client certificate. Call it before the first request.
func (c *Client) UseTLS(config *tls.Config) {
	c.http.Transport.(*http.Transport).TLSClientConfig = config
}

// CloseIdle closes idle connections. An open connection that never carried a request delays a
// server's shutdown by seconds.
func (c *Client) CloseIdle() { c.http.CloseIdleConnections() }

// A StatusError is a response with a status other than 2xx.
type StatusError struct {
	Status int
	Text   string // the server's error messages, on one line
}

// NewStatusError returns the error for a response with the given status and body.
func NewStatusError(status int, body []byte) *StatusError {
	var e struct {
		Errors []string `json:"errors"`
	}
	text := string(body[:min(len(body), 200)])
	if json.Unmarshal(body, &e) == nil && len(e.Errors) > 0 {
		text = strings.Join(e.Errors, "; ")
	}
	return &StatusError{status, strings.Join(strings.Fields(strings.ToValidUTF8(text, "?")), " ")}
}

func (e *StatusError) Error() string { return fmt.Sprintf("status %d: %s", e.Status, e.Text) }

// Do sends a request and returns the response, whatever its status. The path is relative to /v1/
// unless it starts with a slash. A non-nil input is sent as the JSON body.
func (c *Client) Do(ctx context.Context, method, path string, in any) (status int, body []byte, err error) {
	if in != nil {
		if body, err = json.Marshal(in); err != nil {
			return 0, nil, err
		}
	}
	if !strings.HasPrefix(path, "/") {
		path = "/v1/" + path
	}
	req, err := http.NewRequestWithContext(ctx, method, c.URL+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, err
	}
	if c.Token != "" {
		req.Header.Set("X-Vault-Token", c.Token)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err = io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	return resp.StatusCode, body, err
}

// Call is like Do, but returns a [StatusError] for a status other than 2xx. If out is not nil, a
// successful response is decoded into it.
func (c *Client) Call(ctx context.Context, method, path string, in, out any) error {
	status, body, err := c.Do(ctx, method, path, in)
	switch {
	case err != nil:
		return err
	case status/100 != 2:
		err = NewStatusError(status, body)
	case out != nil:
		err = json.Unmarshal(body, out)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", method, path, err)
	}
	return nil
}

// Init initializes a new cluster with n shares and the given unseal threshold.
func (c *Client) Init(ctx context.Context, n, threshold int) (shares []string, rootToken string, err error) {
	var out struct {
		Keys      []string `json:"keys"`
		RootToken string   `json:"root_token"`
	}
	err = c.Call(ctx, http.MethodPut, "sys/init", map[string]int{"secret_shares": n, "secret_threshold": threshold}, &out)
	if err == nil && (len(out.Keys) != n || out.RootToken == "") {
		err = fmt.Errorf("init did not return %d shares and a root token", n)
	}
	return out.Keys, out.RootToken, err
}

// Unseal submits shares in order. It returns an error if the node unseals before the last share, or
// is still sealed after it.
func (c *Client) Unseal(ctx context.Context, shares ...string) error {
	for i, share := range shares {
		var out struct {
			Sealed *bool `json:"sealed"`
		}
		if err := c.Call(ctx, http.MethodPut, "sys/unseal", map[string]string{"key": share}, &out); err != nil {
			return err
		}
		if out.Sealed == nil || *out.Sealed != (i < len(shares)-1) {
			return fmt.Errorf("unexpected seal status after share %d of %d", i+1, len(shares))
		}
	}
	return nil
}
