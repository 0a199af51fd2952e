package client

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/url"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// both is a response that Sign and RotateKey each accept.
var both = data(`{"name":"web","keys":{},"signature":"vault:v1:AA==","key_version":1}`)

// clock is a manually advanced clock.
type clock struct{ t time.Time }

func (c *clock) pass(d time.Duration) { c.t = c.t.Add(d) }

// connectAt is like connect, but gives the client a manual clock. Each backoff advances that clock.
func connectAt(t *testing.T, cfg Config, servers ...*server) (*Client, *clock, *[]time.Duration) {
	t.Helper()
	c, waits := connect(t, cfg, servers...)
	now := &clock{time.Unix(1_700_000_000, 0)}
	c.nodes.now = func() time.Time { return now.t }
	sleep := c.sleep
	c.sleep = func(ctx context.Context, d time.Duration) error { now.pass(d); return sleep(ctx, d) }
	return c, now, waits
}

func counts(servers ...*server) (out []int) {
	for _, s := range servers {
		out = append(out, len(s.requests()))
	}
	return out
}

// A node's response decides whether the call fails over, and whether the next call avoids that
// node.
func TestFailoverByResponse(t *testing.T) {
	t.Parallel()
	type row struct {
		name         string
		step         http.HandlerFunc
		read, write  bool // whether a read and a write fail over to the second node
		aside        bool // whether the next call skips the first node
		writeUnknown bool // whether a write that does not fail over reports an unknown outcome
	}
	for _, c := range []row{
		{"sealed", refuse(503, wire.Sealed), true, true, true, false},
		{"not initialized", refuse(503, wire.NotInitialized), true, true, true, false},
		{"no lease", refuse(503, wire.NoLease, "Retry-After", "1"), true, true, true, false},
		{"no leader", refuse(503, wire.NoLeader), true, true, true, false},
		{"audit unavailable", refuse(503, wire.AuditUnavailable), true, true, true, false},
		{"storage full", refuse(503, wire.StorageFull), true, true, false, false},
		{"device unavailable", refuse(503, wire.DeviceUnavailable), true, true, false, false},
		{"overloaded", refuse(503, wire.Overloaded), true, true, false, false},
		{"rate limited", refuse(429, wire.RateLimited, "Retry-After", "60"), true, true, false, false},
		{"outcome unknown", refuse(409, wire.OutcomeUnknown), false, true, false, false},
		{"broken connection", hangUp, true, true, true, false},
		{"broken answer", cutOff, true, true, true, false},
		{"a proxy's 502", reply(502, ""), true, true, true, false},
		{"internal", refuse(500, wire.Internal), false, false, false, true},
		{"wrong request", refuse(400, wire.BadRequest), false, false, false, false},
		{"denied", refuse(403, wire.PermissionDenied), false, false, false, false},
		{"missing", refuse(404, wire.NotFound), false, false, false, false},
		{"spent", refuse(409, wire.IdempotencySpent), false, false, false, false},
		{"redirect", reply(307, "", "Location", "/"), false, false, false, true},
	} {
		for kind, do := range map[string]func(*Client) error{"read": doRead, "write": doWrite} {
			t.Run(c.name+"/"+kind, func(t *testing.T) {
				first, second := serve(t, c.step), serve(t, both)
				client, _, waits := connectAt(t, Config{}, first, second)
				err := do(client)
				goes := c.read
				if kind == "write" {
					goes = c.write
				}
				if (err == nil) != goes || len(second.requests()) != map[bool]int{true: 1}[goes] {
					t.Errorf("want failover %v: %v, requests %v", goes, err, counts(first, second))
				}
				if kind == "write" && errors.Is(err, ErrOutcomeUnknown) != c.writeUnknown {
					t.Errorf("got %v", err)
				}
				if slices.ContainsFunc(*waits, func(d time.Duration) bool { return d > 0 }) {
					t.Errorf("waited %v before the second node", *waits)
				}
				before := len(first.requests())
				_ = do(client)
				if again := len(first.requests()) > before; again == (c.aside && goes) {
					t.Errorf("the next call began at the first node: %v", again)
				}
			})
		}
	}
}

// A write carries the same idempotency key to every node. If no node can confirm the outcome, the
// error reports it as unknown.
func TestFailoverKeepsIdempotencyKey(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	var keys []string
	keep := func(step http.HandlerFunc) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			keys = append(keys, r.Header.Get(wire.HeaderIdempotencyKey))
			mu.Unlock()
			step(w, r)
		}
	}
	a, b, d := serve(t, keep(hangUp)), serve(t, keep(refuse(409, wire.OutcomeUnknown))), serve(t, keep(both))
	c, _, _ := connectAt(t, Config{}, a, b, d)
	if err := doWrite(c); err != nil {
		t.Fatal(err)
	}
	if len(keys) < 3 || keys[0] == "" || len(slices.Compact(slices.Clone(keys))) != 1 {
		t.Errorf("keys %q", keys)
	}
	for name, last := range map[string]http.HandlerFunc{"no leader": refuse(503, wire.NoLeader), "sealed": refuse(503, wire.Sealed), "denied": refuse(403, wire.PermissionDenied)} {
		c, _, _ := connectAt(t, Config{Retry: Retry{Attempts: 2}}, serve(t, hangUp), serve(t, last))
		if err := doWrite(c); !errors.Is(err, ErrOutcomeUnknown) {
			t.Errorf("broken connection, then %s: %v", name, err)
		}
	}
	// StepDown has no idempotency key, so after a broken connection it must not be retried on
	// another node.
	broken, other := serve(t, hangUp), serve(t, reply(204, ""))
	c, _, _ = connectAt(t, Config{}, broken, other)
	if err := c.Raft().StepDown(context.Background(), ""); !errors.Is(err, ErrOutcomeUnknown) || len(other.requests()) != 0 {
		t.Errorf("a call without a key: %v, requests %v", err, counts(broken, other))
	}
}

// A call tries every node without waiting, then backs off, and repeats this until its deadline.
func TestFailoverRetriesUntilNodeServes(t *testing.T) {
	t.Parallel()
	no := refuse(503, wire.NoLeader, "Retry-After", "1")
	sealed, electing := serve(t, refuse(503, wire.Sealed)), serve(t, no, no, no, no, no, no, both)
	c, _, waits := connectAt(t, Config{}, sealed, electing)
	if err := doWrite(c); err != nil {
		t.Fatal(err)
	}
	if got := counts(sealed, electing); got[1] != 7 || got[0] > 7 {
		t.Errorf("requests %v", got)
	}
	rounds := 0
	for _, w := range *waits {
		switch {
		case w >= time.Second:
			rounds++
		case w > 0:
			t.Errorf("waited %v, less than Retry-After", w)
		}
	}
	if rounds != 6 {
		t.Errorf("waits %v", *waits)
	}
}

// A Retry-After header applies only to the node that sent it, so the client may try another node at
// once. If every node is rate-limited, the client must wait.
func TestRetryAfterIsPerNode(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		a, b        http.HandlerFunc
		least, most time.Duration
	}{
		"the shorter one":     {refuse(503, wire.Overloaded, "Retry-After", "4"), refuse(503, wire.Overloaded, "Retry-After", "2"), 2 * time.Second, 2 * time.Second},
		"every rate limit":    {refuse(429, wire.RateLimited, "Retry-After", "2"), refuse(429, wire.RateLimited, "Retry-After", "3"), 3 * time.Second, 3100 * time.Millisecond},
		"one only is limited": {refuse(429, wire.RateLimited, "Retry-After", "60"), refuse(503, wire.Overloaded, "Retry-After", "1"), time.Second, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := serve(t, c.a, both), serve(t, c.b, both)
			client, _, waits := connectAt(t, Config{}, a, b)
			if err := doRead(client); err != nil {
				t.Fatal(err)
			}
			longest := slices.Max(*waits)
			if longest < c.least || longest > c.most {
				t.Errorf("waits %v", *waits)
			}
			if name == "one only is limited" && len(a.requests()) != 1 {
				t.Errorf("the limited node was asked %d times", len(a.requests()))
			}
		})
	}
}

// Calls go back to the preferred node when it recovers. The client probes that node with one read
// at a time, never with a write, and waits longer after each failed probe.
func TestFailbackToPreferredNode(t *testing.T) {
	t.Parallel()
	steps := make([]http.HandlerFunc, 0, 8)
	for range 7 {
		steps = append(steps, refuse(503, wire.Sealed))
	}
	preferred, other := serve(t, append(steps, both)...), serve(t, both)
	c, now, _ := connectAt(t, Config{}, preferred, other)
	if err := doRead(c); err != nil {
		t.Fatal(err)
	}
	probed := []time.Duration{}
	step := 100 * time.Millisecond
	if testtier.Quick() {
		step = time.Second
	}
	for at := time.Duration(0); at < 3*time.Minute; at += step {
		now.pass(step)
		before := len(preferred.requests())
		if err := doWrite(c); err != nil || len(preferred.requests()) != before && len(preferred.requests()) < 8 {
			t.Fatalf("a write was used as a probe: %v", err)
		}
		if err := doRead(c); err != nil {
			t.Fatal(err)
		}
		if len(preferred.requests()) == before+1 && before < 8 {
			probed = append(probed, at)
		}
	}
	if len(probed) != 7 || probed[6]-probed[5] < 10*time.Second {
		t.Fatalf("probed at %v", probed)
	}
	before := len(preferred.requests())
	if err := doWrite(c); err != nil || len(preferred.requests()) != before+1 {
		t.Errorf("the preferred node serves and does not get the calls: %v", err)
	}
}

// Concurrent failures on a node count as one, and only one call at a time probes the failed node.
func TestConcurrentFailuresCountAndProbeOnce(t *testing.T) {
	t.Parallel()
	ns := newNodes(mustAddresses(t, "http://127.0.0.1:1", "http://127.0.0.1:2"), false)
	now := &clock{time.Unix(1_700_000_000, 0)}
	ns.now = func() time.Time { return now.t }
	for range 100 {
		ns.markFailed(0, false)
	}
	if n := ns.all[0]; n.failures != 1 || n.until.Sub(now.t) > cooldownQuick.MinWait {
		t.Errorf("after 100 failures at once: %+v", n)
	}
	ns.markHealthy(1)
	now.pass(cooldownQuick.MinWait)
	looks := 0
	for range 100 {
		if ns.pick([]bool{false, false}, false, true) == 0 {
			looks++
		}
	}
	if looks != 1 {
		t.Errorf("%d calls probed the node", looks)
	}
	ns.markFailed(0, false) // the probe failed
	if n := ns.all[0]; n.failures != 2 {
		t.Errorf("after a failed probe: %+v", n)
	}
	// A probe is a call that tries a failed node again. One whose result is never recorded must not
	// block later probes.
	now.pass(time.Minute)
	if ns.pick([]bool{false, false}, false, true) != 0 {
		t.Error("probing stopped")
	}
	now.pass(time.Minute)
	if ns.pick([]bool{false, false}, false, true) != 0 {
		t.Error("probing stopped after a lost probe")
	}
}

func mustAddresses(t *testing.T, texts ...string) []*url.URL {
	t.Helper()
	out, err := parseAddresses(texts)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// A node whose connections time out costs one timeout in total, across all calls.
func TestADeadNodeCostsOneTimeout(t *testing.T) {
	t.Parallel()
	alive := serve(t, append(slices.Repeat([]http.HandlerFunc{refuse(503, wire.NoLeader)}, 4), both)...)
	c, now, _ := connectAt(t, Config{Addresses: []string{"https://dead.example"}}, alive)
	dials, down := 0, false
	transport := c.http.Transport.(*http.Transport)
	plain := transport.DialContext
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if strings.HasPrefix(address, "dead.") {
			dials++
			return nil, &net.OpError{Op: "dial", Err: timedOut{}}
		}
		if down {
			return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
		}
		return plain(ctx, network, address)
	}
	transport.Proxy = nil
	c.pools[c.nodes.all[0].base].http.Transport = transport
	for range 20 {
		now.pass(time.Second)
		if err := doWrite(c); err != nil {
			t.Fatal(err)
		}
		if err := doRead(c); err != nil {
			t.Fatal(err)
		}
	}
	if dials != 1 {
		t.Errorf("dialed the dead node %d times", dials)
	}
	// The dead node is tried again when no other is left.
	now.pass(time.Hour)
	c.nodes.markFailed(1, false)
	c.retry.Attempts = 4
	down = true
	alive.CloseClientConnections()
	if err := doRead(c); err == nil || dials < 2 {
		t.Errorf("the last node was not asked: %v, %d dials", err, dials)
	}
}

type timedOut struct{}

func (timedOut) Error() string   { return "i/o timeout" }
func (timedOut) Timeout() bool   { return true }
func (timedOut) Temporary() bool { return true }

// A node that accepts a request and hangs does not use up the call's deadline.
func TestFailoverFromHungNode(t *testing.T) {
	t.Parallel()
	for name, do := range map[string]func(*Client) error{"read": doRead, "write": doWrite} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			hanging, healthy := serve(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }), serve(t, both)
			// The healthy node gets over three seconds, which is enough on a busy machine.
			c, _, _ := connectAt(t, Config{Timeout: 15 * time.Second}, hanging, healthy)
			for range 3 {
				if err := do(c); err != nil {
					t.Errorf("%s: %v", name, err)
				}
			}
			if got := counts(hanging, healthy); got[0] != 1 || got[1] != 3 {
				t.Errorf("%s: requests %v", name, got)
			}
		})
	}
}

// When every node has timed out, they take turns. A node that stalled once must not lose its turn
// to one that hangs, whichever cooldown ends first.
func TestNodesThatTimedOutTakeTurns(t *testing.T) {
	t.Parallel()
	ns := newNodes(mustAddresses(t, "https://a.example", "https://b.example", "https://c.example"), false)
	now := time.Unix(1_700_000_000, 0)
	ns.now = func() time.Time { return now }
	var order []int
	for range 9 {
		at := ns.pick(make([]bool, 3), true, true)
		order = append(order, at)
		ns.markFailed(at, true)
	}
	if want := []int{0, 1, 2, 0, 1, 2, 0, 1, 2}; !slices.Equal(order, want) {
		t.Errorf("tried the nodes in the order %v, want %v", order, want)
	}
}

// Node-specific calls go only to the first address, even after other calls have failed over.
func TestNodeSpecificCallsDoNotFailOver(t *testing.T) {
	t.Parallel()
	ctx := context.Background()
	first, second := serve(t, refuse(503, wire.Sealed)), serve(t, both)
	c, _, _ := connectAt(t, Config{AnyOrder: true, Retry: Retry{Attempts: 2}}, first, second)
	_ = doRead(c)
	a, b := len(first.requests()), len(second.requests())
	sys := c.Sys()
	for i, do := range []func() error{
		func() error { _, err := sys.Unseal(ctx, wire.SecretOf("share")); return err },
		func() error { _, err := sys.ResetUnseal(ctx); return err },
		func() error { _, err := sys.SealStatus(ctx); return err },
		func() error { _, err := sys.Health(ctx); return err },
		func() error { _, err := sys.InitStatus(ctx); return err },
		func() error { _, err := sys.Init(ctx, 1, 1); return err },
		func() error { _, err := sys.InitRecovery(ctx, 1, 1); return err },
		func() error { _, err := sys.MigrateSeal(ctx, ""); return err },
		func() error { _, err := sys.VerifyShare(ctx, wire.SecretOf("share")); return err },
		func() error { _, err := sys.Metrics(ctx); return err },
		func() error { _, err := sys.Leader(ctx); return err },
		func() error { return sys.Seal(ctx) },
		func() error { return c.Raft().Join(ctx, wire.JoinRequest{}) },
	} {
		if err := do(); err == nil {
			t.Errorf("call %d was answered by another node", i)
		}
		a++
	}
	if got := counts(first, second); got[0] != a || got[1] != b {
		t.Errorf("requests %v, want %d and %d", got, a, b)
	}
}

// A successful node-specific call does not end the node's cooldown.
func TestNodeSpecificCallKeepsCooldown(t *testing.T) {
	t.Parallel()
	first, second := serve(t, refuse(503, wire.Sealed), reply(200, "# metrics")), serve(t, both)
	c, _, _ := connectAt(t, Config{}, first, second)
	_ = doRead(c)
	if _, err := c.Sys().Metrics(context.Background()); err != nil {
		t.Fatal(err)
	}
	_ = doRead(c)
	if got := counts(first, second); got[0] != 2 || got[1] != 2 {
		t.Errorf("requests %v", got)
	}
}

func TestAnyOrderSpreadsLoad(t *testing.T) {
	t.Parallel()
	used := map[int]bool{}
	for range 200 {
		ns := newNodes(mustAddresses(t, "https://a", "https://b", "https://c"), true)
		used[ns.pick(make([]bool, 3), true, true)] = true
	}
	if len(used) != 3 {
		t.Errorf("used %v", used)
	}
}

// No goroutine leaks when concurrent calls go to nodes that keep failing and recovering.
func TestFailoverLeaksNoGoroutines(t *testing.T) {
	flaky := func(step http.HandlerFunc) []http.HandlerFunc {
		return append(slices.Repeat([]http.HandlerFunc{both, both, step, step}, 100), both)
	}
	a, b, d := serve(t, flaky(hangUp)...), serve(t, flaky(refuse(503, wire.NoLease))...), serve(t, flaky(refuse(503, wire.Sealed))...)
	before := runtime.NumGoroutine()
	var all sync.WaitGroup
	c, err := New(Config{Addresses: []string{a.URL, b.URL, d.URL}, Token: StaticToken(wire.SecretOf(canary)), Retry: Retry{MinWait: time.Millisecond, MaxWait: time.Millisecond}})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 16 {
		all.Go(func() {
			for range 20 {
				if err := []func(*Client) error{doRead, doWrite}[i%2](c); err != nil && !errors.Is(err, ErrUnavailable) {
					t.Error(err)
				}
			}
		})
	}
	all.Wait()
	c.Close()
	for _, s := range []*server{a, b, d} {
		s.CloseClientConnections()
	}
	for end := time.Now().Add(30 * time.Second); runtime.NumGoroutine() > before+3; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			stacks := make([]byte, 1<<16)
			t.Fatalf("%d goroutines, %d before:\n%s", runtime.NumGoroutine(), before, stacks[:runtime.Stack(stacks, true)])
		}
	}
}
