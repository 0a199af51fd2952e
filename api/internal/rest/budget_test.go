package rest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
)

func TestAWrappedErrorKeepsStatusAndCode(t *testing.T) {
	t.Parallel()
	status, code, texts := DescribeError(fmt.Errorf("%w: in this case", errs.IndexUnknown))
	if status != 412 || code != wire.IndexUnknown || len(texts) != 1 {
		t.Errorf("%d %s %q", status, code, texts)
	}
}

func TestUnknownErrorsLeakNoDetail(t *testing.T) {
	t.Parallel()
	status, code, texts := DescribeError(errors.New("open /var/lib/signet/secret: hunter2"))
	if status != 500 || code != wire.Internal || fmt.Sprint(texts) != "[internal error]" {
		t.Fatal(status, code, texts)
	}
}

func TestBodyLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct {
		name, path, token string
		length            int64
		body              io.Reader
		want              int
	}{
		{"declared length, unauthenticated", "/v1/sys/unseal", "", ControlBody + 1, http.NoBody, 413},
		{"unknown length, unauthenticated", "/v1/sys/unseal", "", -1, io.LimitReader(zeros{}, ControlBody+1), 413},
		{"declared length, authenticated", "/v1/transit/sign/web", rootToken, DataBody + 1, http.NoBody, 413},
		{"an unauthenticated body is not read", "/v1/transit/sign/web", "", -1, failing{t}, 403},
		{"broken", "/v1/sys/unseal", "", 10, io.LimitReader(zeros{}, 5), 400},
	} {
		r := httptest.NewRequest("PUT", c.path, c.body)
		r.ContentLength = c.length
		r.Header.Set(wire.HeaderToken, c.token)
		if c.body == http.NoBody {
			r.Body = io.NopCloser(zeros{})
		}
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s: %d %s, want %d", c.name, w.Code, w.Body, c.want)
		}
	}
	if a, b := s.bodies.used(), s.publicBodies.used(); a != 0 || b != 0 {
		t.Errorf("%d and %d bytes of the budgets were not released", a, b)
	}
	if !s.publicBodies.fill() {
		t.Fatal("cannot fill the public budget")
	}
	if w := do(s, "PUT", "/v1/sys/unseal", "", `{"key":"00"}`); w.Code != 503 {
		t.Errorf("with the public budget exhausted: %d %s", w.Code, w.Body)
	}
	if w := do(s, "POST", "/v1/transit/sign/web", rootToken, `{"input":"AAAA"}`); w.Code != 400 {
		t.Errorf("the public budget affected an authenticated request: %d %s", w.Code, w.Body)
	}
	if !s.bodies.fill() {
		t.Fatal("cannot fill the authenticated budget")
	}
	if w := do(s, "POST", "/v1/transit/sign/web", rootToken, `{"input":"AAAA"}`); w.Code != 503 || w.Header().Get("Retry-After") == "" {
		t.Errorf("with the budget exhausted: %d %s", w.Code, w.Body)
	}
}

type failing struct{ t *testing.T }

func (f failing) Read([]byte) (int, error) {
	f.t.Error("an unauthenticated body was read")
	return 0, io.EOF
}

// Memory for a request body is reserved as its bytes arrive, not when Content-Length declares them.
func TestBodyMemoryIsReservedIncrementally(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	reader, writer := io.Pipe()
	r := httptest.NewRequest("PUT", "/v1/sys/unseal", reader)
	r.ContentLength = ControlBody
	done := make(chan int, 1)
	go func() {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		done <- w.Code
	}()
	if _, err := writer.Write([]byte(`{"key":`)); err != nil {
		t.Fatal(err)
	}
	if used := s.publicBodies.used(); used > block {
		t.Errorf("%d bytes reserved after receiving 7", used)
	}
	writer.CloseWithError(io.ErrUnexpectedEOF)
	if code := <-done; code != 400 {
		t.Errorf("truncated body: %d", code)
	}
}

func TestLoopbackHosts(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]bool{
		"127.0.0.1": true, "127.0.0.1:8200": true, "localhost:8200": true, "LOCALHOST": true, "[::1]:8200": true, "127.9.9.9": true,
		"evil.example": false, "evil.example:8200": false, "127.0.0.1.evil.example": false, "localhost.evil.example": false, "10.0.0.1": false, "": false,
	} {
		if loopbackHost(host) != want {
			t.Errorf("%q: %v", host, !want)
		}
	}
}

func (b *budget) used() int64 { return b.small.used.Load() + b.large.used.Load() }

// fill reserves the entire budget without charging it to any address or token.
func (b *budget) fill() bool {
	return b.small.acquire(b.small.capacity, holders{}) && b.large.acquire(b.large.capacity, holders{})
}

// One client cannot reserve the whole memory pool. A token's limit applies across source addresses.
func TestOneClientCannotExhaustMemoryPool(t *testing.T) {
	t.Parallel()
	p := &pool{capacity: 1000}
	greedy := func(by holders) (n int) {
		for p.acquire(1, by) {
			n++
		}
		return n
	}
	for i, want := range []int{500, 250, 125, 62} {
		if got := greedy(holders{source: uint16(i + 1)}); got != want {
			t.Errorf("holder %d got %d, want %d", i+1, got, want)
		}
	}
	for i := range 4 {
		p.release(int64([]int{500, 250, 125, 62}[i]), holders{source: uint16(i + 1)})
	}
	first := greedy(holders{source: 1, token: 9})
	if second := greedy(holders{source: 2, token: 9}); first != 500 || second != 0 {
		t.Errorf("one token got %d from one address and %d from another", first, second)
	}
	if got := greedy(holders{source: 3, token: 8}); got == 0 {
		t.Error("nothing is left for another token")
	}
	for i := range p.held {
		if p.held[i].Load() < 0 {
			t.Errorf("entry %d has %d", i, p.held[i].Load())
		}
	}
}

// Clients behind a proxy share one address. Forty of them can each send 5 MiB at once.
func TestLargeBodiesFromOneProxyFitBudget(t *testing.T) {
	t.Parallel()
	b := newBudget(bodyBudget, smallBodyBudget)
	for i := range 40 {
		if !b.large.acquire(5<<20, holders{source: 1, token: uint16(i + 2)}) {
			t.Fatalf("there is room for %d", i)
		}
	}
}

// A medium-sized request must not wait behind slow, large ones.
func TestMediumRequestDoesNotQueueBehindLargeOnes(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ed25519"}`)
	units, err := s.work.acquire(t.Context(), DataBody)
	if err != nil {
		t.Fatal(err)
	}
	w := do(s, "POST", "/v1/transit/sign/web", rootToken, `{"input":"`+strings.Repeat("QUFB", smallBody/5)+`"}`)
	if w.Code != http.StatusOK { // s.work is still full, so this request would have failed with 503 if it had needed a slot there
		t.Errorf("status %d: %s", w.Code, w.Body)
	}
	s.work.release(units)
	if n := s.bypass.used.Load(); n != 0 || len(s.work.units) != 0 || s.bodies.used() != 0 {
		t.Errorf("leaked %d bypass bytes, %d work units and %d body bytes", n, len(s.work.units), s.bodies.used())
	}
}

// Bodies over 1 MiB go through the workLimiter and do not use the bypass pool.
func TestLargeRequestUsesWorkLimiter(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for size, units := range map[int]int{smallBody: 0, smallBody + 1: 5} {
		rq := &Request{Server: s, HTTP: httptest.NewRequest("POST", "/", nil), Route: &Route{Auth: ByToken, Timeout: QuickTimeout}, Call: new(kms.Call)}
		if err := rq.retainMemory(&body{buf: make([]byte, size), reserved: 1, from: &s.bodies.large}); err != nil || rq.units != units {
			t.Errorf("a body of %d bytes takes %d work units, want %d; %v", size, rq.units, units, err)
		}
		rq.doneWorking()
	}
}

// Token revocations and unseal requests are accepted even when the memory pool for large bodies is
// exhausted.
func TestSmallBodiesHaveSeparatePool(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, b := range []*budget{s.bodies, s.publicBodies} {
		if !b.large.acquire(b.large.capacity, holders{}) {
			t.Fatal("the pool is in use")
		}
	}
	for path, body := range map[string]string{"/v1/auth/token/revoke": `{"token":"none"}`, "/v1/sys/unseal": `{"reset":true}`} {
		if w := do(s, "POST", path, rootToken, body); w.Code/100 != 2 {
			t.Errorf("a small body to %s: %d %s", path, w.Code, w.Body)
		}
		if w := do(s, "POST", path, rootToken, body+strings.Repeat(" ", block)); w.Code != http.StatusServiceUnavailable {
			t.Errorf("a large body to %s: %d %s", path, w.Code, w.Body)
		}
	}
}

func TestCeremoniesObeyBudgetsAndRateLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	if !s.publicBodies.fill() {
		t.Fatal("cannot fill the public budget")
	}
	wantReply(t, do(s, "PUT", rootAttempt, "", "{}"), 503, "overloaded")
	wantReply(t, do(s, "PUT", rootAttempt, rootToken, "{}"), 200, "")

	wantReply(t, do(s, "PUT", "/v1/sys/quotas/rate-limit/q", rootToken, `{"rate":1,"interval":"1h"}`), 204, "")
	wantReply(t, do(s, "GET", rootAttempt, "", ""), 200, "")
	wantReply(t, do(s, "GET", rootAttempt, "", ""), 429, "rate_limited")
}

// A form is read before its sender is known, so its memory is charged to the address alone.
func TestUnauthenticatedFormsShareNoLimit(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	reader, writer := io.Pipe()
	r := httptest.NewRequest("POST", "/issuers/acme/token", reader)
	r.RemoteAddr = elsewhere
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.ServeHTTP(httptest.NewRecorder(), r)
	}()
	if _, err := writer.Write([]byte("client_id=")); err != nil {
		t.Fatal(err)
	}
	var charged int64
	for i := range holderEntries {
		charged += s.publicBodies.small.held[i].Load() + s.publicBodies.large.held[i].Load()
	}
	if used := s.publicBodies.used(); used == 0 || charged != used || s.bodies.used() != 0 {
		t.Errorf("%d bytes are reserved, %d charged to holders, and %d taken from authenticated callers", used, charged, s.bodies.used())
	}
	writer.CloseWithError(io.ErrUnexpectedEOF)
	<-done
	r = httptest.NewRequest("POST", "/issuers/acme/token", strings.NewReader("client_id=unknown"))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	s.ServeHTTP(httptest.NewRecorder(), r)
	if used := s.publicBodies.used(); used != 0 {
		t.Errorf("%d bytes of the budget were not released", used)
	}
}
