package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/daemon"
)

// Covers the whole retry policy. In each case the server always gives the same response. want.times
// is the number of requests it receives (at most 4), and want.unknown is whether the error matches
// ErrOutcomeUnknown.
func TestRetryPolicy(t *testing.T) {
	t.Parallel()
	type want struct {
		times   int
		unknown bool
	}
	cases := []struct {
		name        string
		step        http.HandlerFunc
		read, write want
		is          error
	}{
		{"sealed", refuse(503, wire.Sealed), want{1, false}, want{1, false}, ErrSealed},
		{"no leader", refuse(503, wire.NoLeader), want{4, false}, want{4, false}, ErrUnavailable},
		{"no lease", refuse(503, wire.NoLease), want{4, false}, want{4, false}, ErrUnavailable},
		{"audit unavailable", refuse(503, wire.AuditUnavailable), want{4, false}, want{4, false}, ErrUnavailable},
		{"overloaded", refuse(503, wire.Overloaded), want{4, false}, want{4, false}, ErrUnavailable},
		{"rate limited", refuse(429, wire.RateLimited), want{4, false}, want{4, false}, ErrRateLimited},
		{"not initialized", refuse(503, wire.NotInitialized), want{1, false}, want{1, false}, ErrNotInitialized},
		{"a proxy's 503", reply(503, "<h1>down</h1>"), want{4, false}, want{4, true}, ErrUnavailable},
		{"a proxy's 502", reply(502, ""), want{4, false}, want{4, true}, ErrUnavailable},
		{"a proxy's 504", reply(504, ""), want{4, false}, want{4, true}, ErrUnavailable},
		{"a proxy's 429", reply(429, ""), want{4, false}, want{4, false}, ErrRateLimited},
		{"internal", refuse(500, wire.Internal), want{1, false}, want{1, true}, nil},
		{"a bare 500", reply(500, "oops"), want{1, false}, want{1, true}, ErrBadAnswer},
		{"outcome unknown", refuse(409, wire.OutcomeUnknown), want{1, false}, want{4, true}, nil},
		{"wrong request", refuse(400, wire.BadRequest), want{1, false}, want{1, false}, ErrInvalidRequest},
		{"denied", refuse(403, wire.PermissionDenied), want{1, false}, want{1, false}, ErrPermissionDenied},
		{"missing", refuse(404, wire.NotFound), want{1, false}, want{1, false}, ErrNotFound},
		{"an unheard-of code", refuse(503, "from_the_future"), want{1, false}, want{1, true}, ErrUnavailable},
		{"broken connection", hangUp, want{4, false}, want{4, true}, ErrUnavailable},
		{"broken answer", cutOff, want{4, false}, want{4, true}, ErrUnavailable},
		{"redirect", reply(307, "", "Location", "/v1/elsewhere"), want{1, false}, want{1, true}, ErrBadAnswer},
	}
	for _, c := range cases {
		for _, kind := range []struct {
			name string
			do   func(*Client) error
			want want
		}{{"read", doRead, c.read}, {"write", doWrite, c.write}} {
			t.Run(c.name+"/"+kind.name, func(t *testing.T) {
				s := serve(t, c.step)
				client, waits := connect(t, Config{}, s)
				err := kind.do(client)
				if n := len(s.requests()); n != kind.want.times {
					t.Errorf("%d requests, want %d", n, kind.want.times)
				}
				if err == nil || (c.is != nil && !errors.Is(err, c.is)) {
					t.Errorf("got %v, want one that is %v", err, c.is)
				}
				if errors.Is(err, ErrOutcomeUnknown) != kind.want.unknown {
					t.Errorf("outcome unknown is %v: %v", !kind.want.unknown, err)
				}
				if len(*waits) != kind.want.times-1 {
					t.Errorf("waits %v", *waits)
				}
			})
		}
	}
}

func TestRetryUntilSuccess(t *testing.T) {
	t.Parallel()
	s := serve(t, refuse(503, wire.NoLeader), refuse(503, wire.AuditUnavailable), data(`{"name":"web","keys":{}}`))
	c, waits := connect(t, Config{}, s)
	if err := doWrite(c); err != nil {
		t.Fatal(err)
	}
	if len(s.requests()) != 3 || len(*waits) != 2 {
		t.Errorf("requests %v, waits %v", s.requests(), *waits)
	}
}

// A dial times out when a host is gone, or when DNS doesn't respond. Its error matches context.DeadlineExceeded,
// although the caller's context hasn't ended.
func TestDialTimeoutFailsOver(t *testing.T) {
	t.Parallel()
	for name, call := range map[string]func(*Client) error{"read": doRead, "write": doWrite} {
		t.Run(name, func(t *testing.T) {
			success := data(`{"signature":"vault:v1:AA==","name":"web","latest_version":2}`)
			dials := 0
			firstDialTimesOut := func(next http.RoundTripper) http.RoundTripper {
				return transportFunc(func(r *http.Request) (*http.Response, error) {
					dials++
					if dials > 1 {
						return next.RoundTrip(r)
					}

					expired := net.Dialer{Deadline: time.Unix(1, 0)}
					_, err := expired.Dial("tcp", r.URL.Host)
					return nil, err
				})
			}
			client, _ := connect(t, Config{WrapTransport: firstDialTimesOut}, serve(t, success), serve(t, success))

			if err := call(client); err != nil {
				t.Fatalf("the call didn't fail over: %v", err)
			}
			if dials != 2 {
				t.Errorf("%d attempts, want 2", dials)
			}
		})
	}
}

func TestConnectionRefusedIsRetriedWithKnownOutcome(t *testing.T) {
	t.Parallel()
	address := "http://" + daemon.AddressForTest(t)
	for _, do := range []func(*Client) error{doRead, doWrite} {
		c, waits := connect(t, Config{Addresses: []string{address}})
		err := do(c)
		if !errors.Is(err, ErrUnavailable) || errors.Is(err, ErrOutcomeUnknown) || len(*waits) != 3 {
			t.Errorf("got %v after waits %v", err, *waits)
		}
	}
}

func TestWriteTimeoutIsUnknownAndNotRetried(t *testing.T) {
	t.Parallel()
	release := make(chan struct{})
	s := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
		case <-release:
		}
	})
	defer close(release)
	c, _ := connect(t, Config{Timeout: time.Second}, s) // the timeout is long enough to connect on a busy machine
	err := doWrite(c)
	if !errors.Is(err, ErrOutcomeUnknown) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
	err = doRead(c)
	if errors.Is(err, ErrOutcomeUnknown) || !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v", err)
	}
	if n := len(s.requests()); n != 2 {
		t.Errorf("%d requests, want 2", n)
	}
}

func TestCancelledContextIsNotRetried(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(context.Background())
	s := serve(t, func(http.ResponseWriter, *http.Request) { cancel() }, hangUp)
	c, waits := connect(t, Config{}, s)
	_, err := c.Sys().SealStatus(ctx)
	if !errors.Is(err, ErrUnavailable) || len(*waits) != 0 || len(s.requests()) != 1 {
		t.Errorf("got %v, waits %v", err, *waits)
	}
}

func TestRetryAfterIsHonouredAndBounded(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]time.Duration{"3": 3 * time.Second, "86400": 5 * time.Second} {
		s := serve(t, refuse(503, wire.NoLeader, "Retry-After", header), data(`{"signature":"vault:v1:AA==","key_version":1}`))
		c, waits := connect(t, Config{}, s)
		if err := doRead(c); err != nil {
			t.Fatal(err)
		}
		if len(*waits) != 1 || (*waits)[0] != want {
			t.Errorf("Retry-After %s: waits %v, want %v", header, *waits, want)
		}
	}
}

// A rate-limited call is never retried before Retry-After, even if MaxWait is shorter.
func TestRateLimitedCallWaitsForRetryAfter(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]struct {
		least, most time.Duration
		requests    int
	}{
		"3":     {3 * time.Second, 3*time.Second + 100*time.Millisecond, 2},
		"5":     {5 * time.Second, 5 * time.Second, 2},
		"6":     {requests: 1},
		"86400": {requests: 1},
		"":      {0, 100 * time.Millisecond, 2},
	} {
		for _, do := range []func(*Client) error{doRead, doWrite} {
			s := serve(t, refuse(429, wire.RateLimited, "Retry-After", header), data(`{"name":"web","keys":{},"signature":"vault:v1:AA=="}`))
			c, waits := connect(t, Config{}, s)
			err := do(c)
			if n := len(s.requests()); n != want.requests {
				t.Errorf("Retry-After %q: %d requests, want %d (%v)", header, n, want.requests, err)
			}
			refused := (*Error)(nil)
			if want.requests == 1 && (!errors.As(err, &refused) || !errors.Is(err, ErrRateLimited) || refused.RetryAfter < 6*time.Second) {
				t.Errorf("Retry-After %q: %v lacks the retry delay", header, err)
			}
			for _, w := range *waits {
				if w < want.least || w > want.most {
					t.Errorf("Retry-After %q: waited %v", header, w)
				}
			}
		}
	}
	// If another node is configured, the client tries it without waiting for Retry-After.
	busy, free := serve(t, refuse(429, wire.RateLimited, "Retry-After", "60")), serve(t, data(`{"signature":"vault:v1:AA==","key_version":1}`))
	c, _ := connect(t, Config{}, busy, free)
	if err := doRead(c); err != nil {
		t.Error(err)
	}
}

// If the wait before a retry would pass the deadline, the call returns the server's error
// immediately.
func TestNoWaitBeyondTheDeadline(t *testing.T) {
	t.Parallel()
	s := serve(t, refuse(503, wire.NoLeader, "Retry-After", "40"))
	c, waits := connect(t, Config{Timeout: 30 * time.Second, Retry: Retry{MaxWait: time.Minute}}, s)
	if err := doRead(c); !errors.Is(err, ErrUnavailable) || errors.Is(err, context.DeadlineExceeded) || len(*waits) != 0 {
		t.Errorf("got %v, waits %v", err, *waits)
	}
}

func TestOtherAddressesAreAskedBeforeWaiting(t *testing.T) {
	t.Parallel()
	good := data(`{"signature":"vault:v1:AA==","key_version":1}`)
	sealed, electing, serving := serve(t, refuse(503, wire.Sealed)), serve(t, refuse(503, wire.NoLeader)), serve(t, good)
	c, waits := connect(t, Config{Retry: Retry{Attempts: 2}}, sealed, electing, serving)
	for range 2 {
		if err := doRead(c); err != nil {
			t.Fatal(err)
		}
	}
	for _, w := range *waits {
		if w != 0 {
			t.Errorf("waited %v although another address was not asked yet", w)
		}
	}
	// The second call goes straight to the node that served the first.
	if a, b, d := len(sealed.requests()), len(electing.requests()), len(serving.requests()); a != 1 || b != 1 || d != 2 {
		t.Errorf("requests %d, %d, %d", a, b, d)
	}
}

func TestAllAddressesSealed(t *testing.T) {
	t.Parallel()
	one, two := serve(t, refuse(503, wire.Sealed)), serve(t, refuse(503, wire.Sealed))
	c, _ := connect(t, Config{}, one, two)
	if err := doRead(c); !errors.Is(err, ErrSealed) || len(one.requests()) != 1 || len(two.requests()) != 1 {
		t.Errorf("got %v", err)
	}
}

// The call reports a live node's error rather than a connection failure on another node.
func TestServerErrorOutranksConnectionError(t *testing.T) {
	t.Parallel()
	for _, first := range []bool{true, false} {
		alive, dead := serve(t, refuse(503, wire.NoLeader)), &server{Server: &httptest.Server{URL: "http://" + daemon.AddressForTest(t)}}
		servers := []*server{alive, dead}
		if !first {
			servers = []*server{dead, alive}
		}
		for attempts := 2; attempts <= 5; attempts++ {
			c, _ := connect(t, Config{Retry: Retry{Attempts: attempts}}, servers...)
			for name, call := range map[string]func(*Client) error{"a read call": doRead, "a lasting one": doWrite} {
				said := (*Error)(nil)
				if err := call(c); !errors.As(err, &said) || said.Code != wire.NoLeader || errors.Is(err, ErrOutcomeUnknown) {
					t.Errorf("%s in %d attempts: %v", name, attempts, err)
				}
			}
		}
	}
	// One node refuses a write, and the other drops the connection after receiving it. The write
	// may have taken effect, so the error must report an unknown outcome.
	alive, breaks := serve(t, refuse(503, wire.NoLeader)), serve(t, hangUp)
	c, _ := connect(t, Config{Retry: Retry{Attempts: 2}}, alive, breaks)
	if err := doWrite(c); !errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("got %v", err)
	}
}

func TestSingleAttemptDisablesRetries(t *testing.T) {
	t.Parallel()
	one, two := serve(t, refuse(503, wire.NoLeader)), serve(t, refuse(503, wire.NoLeader))
	c, _ := connect(t, Config{Retry: Retry{Attempts: 1}}, one, two)
	if err := doRead(c); err == nil || len(one.requests()) != 1 || len(two.requests()) != 0 {
		t.Errorf("got %v", err)
	}
}

func TestBackOffGrowsWithinItsBounds(t *testing.T) {
	t.Parallel()
	r := Retry{MinWait: 100 * time.Millisecond, MaxWait: time.Second}
	for n, full := range []time.Duration{100, 200, 400, 800, 1000, 1000} {
		full *= time.Millisecond
		for range 200 {
			if d := backOff(r, n); d < full/2 || d > full {
				t.Fatalf("attempt %d: %v is outside of %v to %v", n, d, full/2, full)
			}
		}
	}
	if d := backOff(r, 1000); d > time.Second {
		t.Errorf("got %v", d)
	}
}

func FuzzRetryAfter(f *testing.F) {
	for _, s := range []string{"1", "-1", "99999999999999999999", "Wed, 21 Oct 2065 07:28:00 GMT", ""} {
		f.Add(s)
	}
	now := time.Unix(1_700_000_000, 0)
	f.Fuzz(func(t *testing.T, text string) {
		if d := retryAfter(http.Header{"Retry-After": {text}}, now); d < 0 {
			t.Fatalf("%q gave %v", text, d)
		}
	})
}

// A retry could consume another use of a token whose uses are limited.
func TestSignIsNotRetriedAfterAnUnknownOutcome(t *testing.T) {
	t.Parallel()
	s := serve(t, refuse(409, wire.OutcomeUnknown))
	c, _ := connect(t, Config{}, s)
	if _, err := c.Transit("transit").Sign(t.Context(), "k", wire.SignRequest{}); err == nil || len(s.requests()) != 1 {
		t.Errorf("got %v after %d requests", err, len(s.requests()))
	}
}
