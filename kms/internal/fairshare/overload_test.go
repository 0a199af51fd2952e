package fairshare

import (
	"errors"
	"slices"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

// The simulated node has one slot.
const (
	operationTime = 25 * time.Millisecond
	capacity      = int(time.Second / operationTime) // operations per second
	usualMaxWait  = 10 * time.Second
	patient       = time.Minute // a client timeout that never expires
)

// clients simulates callers, and counts what happens to their requests.
type clients struct {
	limiter  *Limiter
	caller   func(request int) Caller
	timeout  time.Duration
	items    int  // operations in each request
	mustWait bool // the requests have had an effect
	unseen   bool // a proxy hides that a client has left

	requests sync.WaitGroup

	mu         sync.Mutex
	sent       int
	inTime     int
	rejections []time.Duration // how long each one took
}

func oneToken(group string) func(int) Caller {
	return func(int) Caller { return Caller{Group: group} }
}

func manyTokens(n int) func(int) Caller {
	return func(i int) Caller { return Caller{Member: strconv.Itoa(i % n)} }
}

func manyGroups(n int) func(int) Caller {
	return func(i int) Caller { return Caller{Group: strconv.Itoa(i % n)} }
}

func newClients(l *Limiter, caller func(int) Caller, timeout time.Duration) *clients {
	return &clients{limiter: l, caller: caller, timeout: timeout, items: 1}
}

// request makes one request, and returns when the node is done with it.
func (c *clients) request() {
	c.mu.Lock()
	j := &Job{Limiter: c.limiter, Caller: c.caller(c.sent), MaxWait: usualMaxWait}
	c.sent++
	c.mu.Unlock()

	if c.mustWait {
		j.MaxWait = 0
	}
	if !c.unseen {
		canceled := make(chan struct{})
		defer time.AfterFunc(c.timeout, func() { close(canceled) }).Stop()
		j.Canceled = canceled
	}

	began := time.Now()
	var err error
	for i := 0; i < c.items && err == nil; i++ {
		if !c.unseen && time.Since(began) >= c.timeout {
			err = errs.ClientLeft
		} else if err = j.Continue(); err == nil {
			time.Sleep(operationTime)
		}
	}
	j.Release()
	took := time.Since(began)

	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case took >= c.timeout:
	case err == nil:
		c.inTime++
	case errors.Is(err, errs.Busy):
		c.rejections = append(c.rejections, took)
	}
}

// arrive starts requests at a multiple of the node's capacity, without waiting for their results.
func (c *clients) arrive(load float64, d time.Duration) {
	interval := time.Duration(float64(operationTime) * float64(c.items) / load)
	for range d / interval {
		c.requests.Go(c.request)
		time.Sleep(interval)
	}
}

// burst starts n requests at the same moment.
func (c *clients) burst(n int) {
	for range n {
		c.requests.Go(c.request)
	}
	synctest.Wait()
}

func (c *clients) wantAllServed(t *testing.T) {
	t.Helper()
	c.requests.Wait()
	if c.inTime != c.sent {
		t.Errorf("%d of %d requests were served, and %d were rejected", c.inTime, c.sent, len(c.rejections))
	}
}

// shareOfCapacity returns how much of the node's time during d went to requests that finished in time.
func (c *clients) shareOfCapacity(d time.Duration) float64 {
	c.requests.Wait()
	return float64(c.inTime*c.items) / (d.Seconds() * float64(capacity))
}

func TestOverloadKeepsUsefulWork(t *testing.T) {
	t.Parallel()
	const length = 45 * time.Second // the limiter forgets its losses in between
	for _, tc := range []struct {
		name    string
		caller  func(int) Caller
		load    float64
		timeout time.Duration
		items   int
	}{
		{"slight overload", oneToken("a"), 1.1, 2 * time.Second, 1},
		{"1.5 times the capacity", oneToken("a"), 1.5, 2 * time.Second, 1},
		{"3 times the capacity", oneToken("a"), 3, 2 * time.Second, 1},
		{"a short timeout", oneToken("a"), 3, time.Second, 1},
		{"a long timeout", oneToken("a"), 3, 5 * time.Second, 1},
		{"several tokens", manyTokens(20), 3, 2 * time.Second, 1},
		{"a token for each request", manyTokens(1 << 30), 3, 2 * time.Second, 1},
		{"several groups", manyGroups(20), 3, 2 * time.Second, 1},
		{"a group for each request", manyGroups(1 << 30), 3, 2 * time.Second, 1},
		{"batches", oneToken("a"), 3, 2 * time.Second, 4},
		{"batches with a token each", manyTokens(1 << 30), 3, 2 * time.Second, 4},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newClients(New(1), tc.caller, tc.timeout)
				c.items = tc.items
				c.arrive(tc.load, length)

				if share := c.shareOfCapacity(length); share < 0.85 {
					t.Errorf("%.2f of the capacity was useful, want at least 0.85", share)
				}

				early := min(tc.timeout, 2*time.Second) * 6 / 10
				warned := len(slices.DeleteFunc(c.rejections, func(took time.Duration) bool { return took > early }))
				if excess := c.sent - c.inTime; warned <= excess/2 {
					t.Errorf("%d of the %d excess requests were rejected within %v, want most", warned, excess, early)
				}
				wantIdle(t, c.limiter, 1)
			})
		})
	}
}

func TestTimeoutsRevealOverloadBehindAProxy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const length = 45 * time.Second
		c := newClients(New(1), oneToken("a"), 2*time.Second)
		c.unseen = true
		c.arrive(3, length)

		if share := c.shareOfCapacity(length); share < 0.5 {
			t.Errorf("%.2f of the capacity was useful, want at least 0.5", share)
		}
	})
}

func TestBurstIsServedInFull(t *testing.T) {
	// quit adds clients with the same token, which leave after the given time.
	quit := func(c *clients, n int, timeout time.Duration) {
		newClients(c.limiter, c.caller, timeout).burst(n)
	}

	for name, send := range map[string]func(c *clients){
		"all at once":       func(c *clients) { c.burst(9 * capacity) },
		"over four seconds": func(c *clients) { c.arrive(3, 4*time.Second) },
		"batches": func(c *clients) {
			c.items = capacity
			c.arrive(10, 3*time.Second)
		},
		"workers that keep the queue five seconds long": func(c *clients) {
			for range 5 * capacity {
				c.requests.Go(func() {
					for range 10 {
						c.request()
					}
				})
			}
		},
		"many clients leave together": func(c *clients) {
			c.burst(3 * capacity)
			quit(c, 50, time.Second)
			c.arrive(1, 5*time.Second)
		},
		"clients keep leaving sooner than the others": func(c *clients) {
			c.burst(5 * capacity)
			c.arrive(1, 2*time.Second)
			for range 10 {
				quit(c, 1, time.Second)
				c.arrive(1, 500*time.Millisecond)
			}
		},
		"clients keep leaving while the queue grows": func(c *clients) {
			for range 26 {
				quit(c, 1, time.Second)
				c.arrive(3, 150*time.Millisecond)
			}
		},
		"another token keeps leaving while many tokens wait": func(c *clients) {
			c.caller = manyTokens(1 << 30)
			for range 25 {
				c.requests.Go(func() {
					for range 10 {
						c.request()
					}
				})
			}

			sameCaller := func(int) Caller { return Caller{Member: "quitter"} }
			quitter := newClients(c.limiter, sameCaller, 575*time.Millisecond)
			for range 6 {
				quitter.request()
			}
		},
		"clients keep leaving immediately": func(c *clients) {
			c.burst(5 * capacity)
			for i := range 4 {
				quit(c, 1, time.Duration(1+i)*(lossInterval+time.Millisecond))
			}
			c.arrive(1, 2*time.Second)
		},
		"clients keep leaving, but nothing else arrives": func(c *clients) {
			c.burst(9 * capacity)
			for i := range 5 {
				quit(c, 1, time.Duration(1+i)*time.Second)
			}
		},
		"after an overload has ended": func(c *clients) {
			flood := newClients(c.limiter, c.caller, 2*time.Second)
			flood.arrive(3, 10*time.Second)
			flood.requests.Wait()
			c.arrive(3, 4*time.Second)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newClients(New(1), oneToken("a"), patient)
				send(c)
				c.wantAllServed(t)
			})
		})
	}
}

func TestOverloadSparesOtherRequests(t *testing.T) {
	for name, adjust := range map[string]func(c *clients){
		"another group": func(c *clients) { c.caller = oneToken("b") },
		"another token of the group": func(c *clients) {
			c.caller = func(int) Caller { return Caller{"a", "2"} }
		},
		"requests that have had an effect": func(c *clients) { c.mustWait = true },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				flood := newClients(New(1), oneToken("a"), 2*time.Second)
				flood.requests.Go(func() { flood.arrive(3, 20*time.Second) })
				time.Sleep(5 * time.Second)

				other := newClients(flood.limiter, flood.caller, patient)
				adjust(other)
				other.arrive(2, 2*time.Second)
				other.wantAllServed(t)

				flood.requests.Wait()
				if len(flood.rejections) == 0 {
					t.Error("the flood got no rejection")
				}
			})
		})
	}
}

func TestOverloadSparesABatchInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		batch := newClients(New(1), oneToken("a"), patient)
		batch.items = 10 * capacity
		batch.burst(1)

		flood := newClients(batch.limiter, batch.caller, 2*time.Second)
		flood.arrive(3, 20*time.Second)
		flood.requests.Wait()
		batch.wantAllServed(t)
	})
}

func TestOverloadedGroupsKeepEqualTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const length = 45 * time.Second
		singles := newClients(New(1), oneToken("a"), 2*time.Second)
		batches := newClients(singles.limiter, oneToken("b"), 2*time.Second)
		batches.items = 4

		batches.requests.Go(func() { batches.arrive(5, length) })
		singles.arrive(1, length)

		for name, c := range map[string]*clients{"single requests": singles, "batches": batches} {
			if share := c.shareOfCapacity(length); share < 0.4 {
				t.Errorf("%s got %.2f of the capacity, want about half", name, share)
			}
		}
	})
}

func TestLossesExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l losses
		for range lossesToShed {
			time.Sleep(lossInterval)
			l.add(2 * time.Second)
		}
		if !l.overloaded() {
			t.Fatal("repeated losses aren't an overload")
		}

		time.Sleep(lossMemory)
		if l.overloaded() {
			t.Error("old losses are still an overload")
		}
		l.add(2 * time.Second)
		if l.overloaded() {
			t.Error("one new loss is an overload")
		}
	})
}
