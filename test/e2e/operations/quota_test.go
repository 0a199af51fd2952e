//go:build slow

package operations_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Parameters of the request floods in these tests. flooder is the source address. A flood lasts at
// least floodTime and sends at least floodRequests requests.
const (
	flooder          = "127.0.0.2"
	floodTime        = 3 * time.Second
	floodRequests    = 3000
	floodConnections = 24
	floodRate        = 100
)

// connectFrom opens a connection from another loopback address.
func connectFrom(source, address string) (net.Conn, error) {
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}, Timeout: 30 * time.Second}
	return d.Dial("tcp", address)
}

// pacedSigner signs through the SDK at most 50 times a second, with a timeout and no retries.
type pacedSigner struct {
	signed  atomic.Int64
	failure atomic.Pointer[error]
	stopped atomic.Bool
	wg      sync.WaitGroup
}

func startPacedSigner(t *testing.T, n *apitest.Node) *pacedSigner {
	t.Helper()
	c, err := client.New(client.Config{
		Addresses: []string{n.URL()}, Token: client.StaticToken(wire.SecretOf(n.Root())), Retry: client.Retry{Attempts: 1}, Timeout: 15 * time.Second,
	})
	apitest.NoError(t, err)
	t.Cleanup(c.Close)
	s := &pacedSigner{}
	s.wg.Go(func() {
		for !s.stopped.Load() {
			if _, err := c.Transit("").Sign(context.Background(), "web", wire.SignRequest{Input: wire.BytesOf([]byte("hi"))}); err != nil {
				s.failure.Store(&err)
				return
			}
			s.signed.Add(1)
			time.Sleep(20 * time.Millisecond)
		}
	})
	return s
}

// stop stops the signer and checks that it signed at least once and never failed.
func (s *pacedSigner) stop(t *testing.T) {
	t.Helper()
	s.stopped.Store(true)
	s.wg.Wait()
	if err := s.failure.Load(); err != nil {
		t.Errorf("after %d signatures the signer got %v", s.signed.Load(), *err)
	}
	if s.signed.Load() == 0 {
		t.Error("the signer did not get through")
	}
}

// invalidRequests returns invalid, unauthenticated raw requests. The last one sends only the start of its
// declared body.
func invalidRequests() []string {
	return []string{
		requestHead("POST", "/v1/transit/sign/web", "sgt.nonsense", 16) + `{"input":"aGk="}`,
		requestHead("POST", "/v1/transit/sign/web", "sgt."+strings.Repeat("A", 43), 16) + `{"input":"aGk="}`,
		requestHead("GET", "/v1/transit/keys/web", "", 0),
		requestHead("GET", "/v1/no/such/path", "", 0),
		requestHead("GET", "/v1/transit/../sys/seal", "", 0),
		requestHead("PATCH", "/v1/transit/keys/web", "", 0),
		requestHead("POST", "/v1/transit/sign/web", "", 1) + "{",
		requestHead("POST", "/v1/transit/sign/web", "sgt.nonsense", fixture.Mebibyte) + strings.Repeat("x", 4096),
	}
}

// floodResponses counts the responses to a flood.
type floodResponses struct {
	mu           sync.Mutex
	byStatus     map[int]int
	noRetryAfter int // number of 429 responses whose Retry-After is missing or below one second
}

func (a *floodResponses) add(resp *http.Response) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byStatus == nil {
		a.byStatus = map[int]int{}
	}
	a.byStatus[resp.StatusCode]++
	if after, err := strconv.Atoi(resp.Header.Get("Retry-After")); resp.StatusCode == 429 && (err != nil || after < 1) {
		a.noRetryAfter++
	}
}

func (a *floodResponses) total() (n int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, k := range a.byStatus {
		n += k
	}
	return n
}

// flood sends invalid requests over many connections and returns the elapsed time. It runs for at
// least floodTime and sends at least floodRequests requests.
func flood(t *testing.T, n *apitest.Node, got *floodResponses) time.Duration {
	t.Helper()
	address, requests, began := n.Address(), invalidRequests(), time.Now()
	var wg sync.WaitGroup
	for line := range floodConnections {
		wg.Go(func() {
			var conn net.Conn
			var in *bufio.Reader
			defer func() {
				if conn != nil {
					_ = conn.Close()
				}
			}()
			for i := line; time.Since(began) < floodTime || got.total() < floodRequests; i++ {
				if time.Since(began) > 2*time.Minute {
					t.Error("the flood does not come to its end")
					return
				}
				if !apitest.Long() && got.total() >= floodRequests {
					time.Sleep(20 * time.Millisecond) // slow down; the flood still runs at about ten times floodRate
				}
				if conn == nil {
					var err error
					if conn, err = connectFrom(flooder, address); err != nil {
						conn = nil
						continue // the node may refuse a connection during the flood, so try again
					}
					_ = conn.SetDeadline(time.Now().Add(time.Minute))
					in = bufio.NewReader(conn)
				}
				_, err := io.WriteString(conn, requests[i%len(requests)])
				var resp *http.Response
				if err == nil {
					if resp, err = http.ReadResponse(in, nil); err == nil {
						_, err = io.Copy(io.Discard, resp.Body)
						got.add(resp)
					}
				}
				if err != nil || resp.Close {
					_ = conn.Close()
					conn = nil
				}
			}
		})
	}
	wg.Wait()
	return time.Since(began)
}

// Unauthenticated clients flood a node while a client at another address signs. Every signature
// succeeds, and audit log growth and memory stay bounded. With a rate limit, all excess requests
// get 429.
func TestAFloodFromOneAddress(t *testing.T) {
	t.Parallel()
	for name, limited := range map[string]bool{"without a rate limit": false, "with a rate limit": true} {
		t.Run(name, func(t *testing.T) {
			n := fixture.NodeWithKeys(t)
			if limited {
				apitest.WantStatus(t, n.Post("sys/quotas/rate-limit/strangers", n.Root(), object{"rate": floodRate}), 204)
			}
			s := startPacedSigner(t, n)
			var got floodResponses
			took := flood(t, n, &got)
			s.stop(t)
			others := int64(got.total() - got.byStatus[429])
			if limited {
				// The rate limiter's token bucket admits an initial burst, and then floodRate
				// requests per second.
				if most := int64(floodRate * (took.Seconds() + 2)); others > most {
					t.Errorf("%d requests of the flood came through in %s, want at most %d: %v", others, took, most, got.byStatus)
				}
				if got.noRetryAfter > 0 {
					t.Errorf("%d refusals do not say when to come again", got.noRetryAfter)
				}
			} else if got.byStatus[429] > 0 || got.byStatus[403] == 0 {
				t.Errorf("without a rate limit: %v", got.byStatus)
			}
			for status := range got.byStatus {
				if status >= 500 {
					t.Errorf("status %d to the flood: %v", status, got.byStatus)
				}
			}
			checkFloodAudit(t, n, int64(got.total()))
			if os.Getenv("SIGNET_TEST_RACE") != "1" {
				if peak := peakMemory(t, n); peak > 256 {
					t.Errorf("the node took %d MiB in a flood", peak)
				}
			}
			apitest.WantStatus(t, n.Get("sys/health", ""), 200)
			if limited {
				apitest.WantStatus(t, n.Do("DELETE", "sys/quotas/rate-limit/strangers", n.Root(), nil), 204)
			}
			t.Logf("%d requests in %s: %v, %d signatures", got.total(), took.Round(time.Millisecond), got.byStatus, s.signed.Load())
			n.CheckAll(t)
		})
	}
}

// checkFloodAudit waits until every flood request has its own audit record or is counted in a
// summary record. It then checks the number and size of those records. One source address may cause
// an initial burst of ten records. After that, each second may add ten records and one summary.
func checkFloodAudit(t *testing.T, n *apitest.Node, sent int64) {
	t.Helper()
	var single, summaries, counted int64
	var first, last time.Time
	poll.Eventually(t, "everything is recorded or counted", func() bool {
		single, summaries, counted = 0, 0, 0
		first = time.Time{}
		for _, r := range fixture.Records(t, n, func(audit.Parsed) bool { return true }) {
			switch {
			case r.Operation == "audit/refused":
				summaries++
				counted += r.Count
			case r.Remote == flooder:
				single++
			default:
				continue
			}
			if first.IsZero() {
				first = r.Time
			}
			last = r.Time
		}
		return single+counted >= sent
	})
	seconds := int64(last.Sub(first).Seconds()) + 2
	if single > 10+10*seconds || summaries > 1+seconds {
		t.Errorf("%d requests left %d records and %d counts in %d s", sent, single, summaries, seconds)
	}
	if single+counted > sent {
		t.Errorf("%d records and a count of %d for %d requests", single, counted, sent)
	}
	content, err := os.ReadFile(n.AuditLog())
	apitest.NoError(t, err)
	const longest = 1 << 10 // maximum size in bytes of an audit record from this flood
	size := 0
	for line := range strings.Lines(string(content)) {
		if strings.Contains(line, `"remote":"`+flooder+`"`) || strings.Contains(line, `"operation":"audit/refused"`) {
			size += len(line)
		}
	}
	if most := longest * int(11+11*seconds); size > most {
		t.Errorf("%d requests left %d bytes in %d s, want at most %d", sent, size, seconds, most)
	}
}

// Connections that trickle data do not block other clients.
func TestAFloodOfSlowConnections(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	address := n.Address()
	quit := make(chan struct{})
	var wg sync.WaitGroup
	var open atomic.Int64
	dribble := func(begin string) {
		conn, err := connectFrom(flooder, address)
		if err != nil {
			return // the node may refuse a connection during the flood
		}
		defer conn.Close()
		open.Add(1)
		_, err = io.WriteString(conn, begin)
		for err == nil {
			select {
			case <-quit:
				return
			case <-time.After(100 * time.Millisecond):
				_ = conn.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)) // the server may have stopped reading
				_, err = io.WriteString(conn, "x")
			}
		}
	}
	begun := []string{
		"GET /v1/transit/keys/web HTTP/1.1\r\nHost: a\r\nX-Slow: ",                      // unfinished headers
		requestHead("PUT", "/v1/sys/verify-share", "", fixture.Mebibyte),                // unfinished body
		requestHead("POST", "/v1/transit/sign/web", "sgt.nonsense", 8<<10),              // unfinished body with an invalid token
		requestHead("POST", "/v1/transit/sign/web", n.Root(), 1<<20) + `{"input":"aGk=`, // unfinished body with a valid token
		// Requests whose responses are never read.
		strings.Repeat(requestHead("GET", "/v1/sys/seal-status", "", 0), 2000),
	}
	for i := range 200 {
		wg.Go(func() { dribble(begun[i%len(begun)]) })
	}
	poll.Eventually(t, "many slow connections are open", func() bool { return open.Load() >= 50 })
	s := startPacedSigner(t, n)
	poll.Eventually(t, "100 signatures beside slow connections", func() bool { return s.signed.Load() >= 100 || s.failure.Load() != nil })
	// An operator can configure a rate limit while the slow connections are open.
	apitest.WantStatus(t, n.Post("sys/quotas/rate-limit/strangers", n.Root(), object{"rate": floodRate}), 204)
	before := s.signed.Load()
	poll.Eventually(t, "50 signatures more", func() bool { return s.signed.Load() >= before+50 || s.failure.Load() != nil })
	s.stop(t)
	close(quit)
	wg.Wait()
	if os.Getenv("SIGNET_TEST_RACE") != "1" {
		if peak := peakMemory(t, n); peak > 256 {
			t.Errorf("the node took %d MiB for slow connections", peak)
		}
	}
	apitest.WantStatus(t, n.Do("DELETE", "sys/quotas/rate-limit/strangers", n.Root(), nil), 204)
}

// Two per-token rate limits, with a short and a long interval, both apply to one path. Other tokens
// are unaffected, and the SDK honours Retry-After.
func TestTwoRateLimitsOnOnePath(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	n.Must("sys/policies/acl/signer", object{"policy": `path "transit/sign/web" { capabilities = ["update"] }`})
	one, two := n.NewToken("signer"), n.NewToken("signer")
	apitest.NoError(t, n.Client(n.Root()).Sys().WriteQuota(t.Context(), "burst", client.Quota{Path: "transit/sign/*", PerToken: true, Rate: 5, Interval: time.Second}))
	apitest.NoError(t, n.Client(n.Root()).Sys().WriteQuota(t.Context(), "hourly", client.Quota{Path: "transit", PerToken: true, Rate: 12, Interval: time.Hour}))
	began, through := time.Now(), 0
	var last apitest.Reply
	for range 1000 {
		last = n.Post("transit/sign/web", one, object{"input": "aGk="})
		if last.Status == 200 {
			if through++; float64(through) > 5+5*time.Since(began).Seconds() {
				t.Fatalf("%d signatures in %s with 5 a second", through, time.Since(began))
			}
			continue
		}
		apitest.WantError(t, last, 429, "rate_limited")
		after, err := strconv.Atoi(last.Header.Get("Retry-After"))
		if err != nil || after < 1 {
			t.Fatalf("Retry-After %q", last.Header.Get("Retry-After"))
		}
		if strings.Contains(last.Errors(), "the rate limit hourly") {
			break
		}
		apitest.WantText(t, last, "with this token: the rate limit burst allows another request in 1 s")
		time.Sleep(100 * time.Millisecond)
	}
	// The hourly limit of 12 makes room for one more request every five minutes, so expect exactly
	// 12 unless the test took that long.
	if through != 12 && time.Since(began) < 5*time.Minute {
		t.Errorf("%d signatures came through two windows, want 12: %s", through, last)
	}
	apitest.WantStatus(t, n.Post("transit/sign/web", two, object{"input": "aGk="}), 200)
	apitest.WantStatus(t, n.Get("transit/keys/web", n.Root()), 200)
	apitest.WantText(t, apitest.WantError(t, n.Get("transit/keys/web", one), 429, "rate_limited"), "hourly") // 429 rather than 403, because rate limits are checked before policies
	apitest.NoError(t, n.Client(n.Root()).Sys().DeleteQuota(t.Context(), "hourly"))

	// The SDK retries after Retry-After until it succeeds.
	c, err := client.New(client.Config{Addresses: []string{n.URL()}, Token: client.StaticToken(wire.SecretOf(one)), Retry: client.Retry{Attempts: 10}})
	apitest.NoError(t, err)
	defer c.Close()
	for i := range 8 {
		if _, err := c.Transit("").Sign(t.Context(), "web", wire.SignRequest{Input: wire.BytesOf([]byte("hi"))}); err != nil {
			t.Fatalf("signature %d through the SDK: %v", i+1, err)
		}
	}
	metrics, err := n.Client(n.Root()).Sys().Metrics(t.Context())
	apitest.NoError(t, err)
	if !strings.Contains(string(metrics), `signet_rate_limited_total{quota="burst"} `) || strings.Contains(string(metrics), `quota="hourly"`) {
		t.Error("the metrics do not name the quotas that there are")
	}
	n.Restart()
	n.Unseal()
	if q, err := n.Client(n.Root()).Sys().ReadQuota(t.Context(), "burst"); err != nil || q.Rate != 5 || q.Per != wire.QuotaPerToken {
		t.Errorf("after a restart: %+v, %v", q, err)
	}
	if limited := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Code == "rate_limited" && r.Accessor != "" }); len(limited) == 0 {
		t.Error("no refusal of a token is in the audit log")
	}
}

// An operator can remove a quota that locks out their own address and token, and can seal and
// unseal in the meantime. Rate-limited requests are refused before the body is read.
func TestQuotaLockoutIsRecoverable(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t)
	for _, per := range []string{"source", "token"} {
		apitest.WantStatus(t, n.Post("sys/quotas/rate-limit/"+per, n.Root(), object{"rate": 1, "interval": "24h", "block_interval": "24h", "per": per}), 204)
	}
	_ = n.Get("transit/keys/web", n.Root()) // uses up the one request that each limit allows in 24 hours
	r := apitest.WantError(t, n.Get("transit/keys/web", n.Root()), 429, "rate_limited")
	if after, err := strconv.Atoi(r.Header.Get("Retry-After")); err != nil || after < 23*3600 || after > 24*3600 {
		t.Errorf("Retry-After %q", r.Header.Get("Retry-After"))
	}
	for _, length := range []int64{30 * fixture.Mebibyte, 1 << 40} {
		conn := dialRaw(t, n, requestHead("POST", "/v1/transit/sign/web", n.Root(), length))
		apitest.WantError(t, readReply(t, conn), 429, "rate_limited")
		if _, err := conn.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the node waits for a promised body of %d bytes: %v", length, err)
		}
	}
	for _, path := range []string{"sys/health", "sys/seal-status", "sys/leader", "sys/init"} {
		apitest.WantStatus(t, n.Get(path, ""), 200)
	}
	apitest.WantStatus(t, n.Do("PUT", "sys/verify-share", "", object{"key": n.Shares()[0]}), 200)
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	n.Unseal()
	_ = n.Get("transit/keys/web", n.Root())
	apitest.WantError(t, n.Get("transit/keys/web", n.Root()), 429, "rate_limited")
	for _, per := range []string{"source", "token"} {
		apitest.WantStatus(t, n.Get("sys/quotas/rate-limit/"+per, n.Root()), 200)
		apitest.WantStatus(t, n.Do("DELETE", "sys/quotas/rate-limit/"+per, n.Root(), nil), 204)
	}
	apitest.WantStatus(t, n.Do("LIST", "sys/quotas/rate-limit", n.Root(), nil), 404)
	apitest.WantStatus(t, n.Get("transit/keys/web", n.Root()), 200)
}
