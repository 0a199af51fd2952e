package verify

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"sync"
	"time"

	"github.com/go-json-experiment/json"
)

// maxBody is the largest response that is read: maxKeys keys of ML-DSA-87.
const maxBody = 4 << 20

var errClosed = errors.New("the Verifier is closed")

// remote makes a Verifier's requests. They run in goroutines of their own and under its context, not a
// caller's: many callers may wait for one, and none can make it fail by leaving.
type remote struct {
	client http.Client
	own    bool // the client's connections are ours to close
	log    *slog.Logger
	ctx    context.Context
	cancel context.CancelFunc

	mu      sync.Mutex // orders spawn and close
	running sync.WaitGroup
}

func newRemote(client *http.Client, log *slog.Logger) *remote {
	r := &remote{own: client == nil, log: log}
	if r.own {
		r.client.Transport = &http.Transport{
			Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, MaxIdleConnsPerHost: 16,
			IdleConnTimeout: time.Minute, TLSHandshakeTimeout: fetchTimeout,
			// Without pings, requests would go on timing out on a dead connection.
			HTTP2: &http.HTTP2Config{SendPingTimeout: 3 * fetchTimeout, PingTimeout: fetchTimeout},
		}
	} else {
		r.client = *client
	}
	r.client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// spawn runs f in a goroutine that close waits for. It returns a channel that is closed after f, or at once if
// the remote is closed.
func (r *remote) spawn(f func()) <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		return r.ctx.Done()
	}
	done := make(chan struct{})
	r.running.Go(func() {
		defer close(done)
		f()
	})
	return done
}

// wait waits for a channel of spawn. Error: ErrUnavailable, if ctx ends or the remote is closed.
func (r *remote) wait(ctx context.Context, done <-chan struct{}) error {
	select {
	case <-ctx.Done():
		return unavailable(ctx.Err())
	case <-done:
	}
	if r.ctx.Err() != nil {
		return unavailable(errClosed)
	}
	return nil
}

func (r *remote) close() {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.running.Wait()
	if r.own {
		r.client.CloseIdleConnections()
	}
}

// report logs when one kind of request begins to fail, and when it works again.
func (r *remote) report(what string, before, now error) {
	switch {
	case r.ctx.Err() != nil:
	case before == nil && now != nil:
		r.log.Warn("verify: cannot "+what, "error", now)
	case before != nil && now == nil:
		r.log.Info("verify: can " + what + " again")
	}
}

// statusError is a response other than 200 and 304.
type statusError struct {
	url    string
	status int
	code   string // Signet's code; empty in the response of a proxy
}

func (e *statusError) Error() string {
	if e.code == "" {
		return fmt.Sprintf("%s responded with status %d", e.url, e.status)
	}
	return fmt.Sprintf("%s responded with status %d %s", e.url, e.status, e.code)
}

var codeForm = regexp.MustCompile(`^[a-z_]{1,40}$`)

// send returns a response with the status 200 or 304, and its body. For any other, the error is a *statusError.
func (r *remote) send(req *http.Request) (*http.Response, []byte, error) {
	req.Header.Set("Accept", "application/json")
	resp, err := r.client.Do(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxBody+1))
	switch {
	case resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNotModified:
		var answer struct {
			Code string `json:"code"`
		}
		if json.Unmarshal(body, &answer) != nil || !codeForm.MatchString(answer.Code) {
			answer.Code = ""
		}
		return nil, nil, &statusError{req.URL.String(), resp.StatusCode, answer.Code}
	case err != nil:
		return nil, nil, fmt.Errorf("%s: %w", req.URL, err)
	case len(body) > maxBody:
		return nil, nil, fmt.Errorf("the response of %s is longer than %d MiB", req.URL, maxBody>>20)
	}
	return resp, body, nil
}
