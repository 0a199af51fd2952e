package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms"
)

func (b *budget) used() int64 { return b.small.used.Load() + b.large.used.Load() }

// fill takes all there is, for nobody.
func (b *budget) fill() bool {
	return b.small.take(b.small.most, holders{}) && b.large.take(b.large.most, holders{})
}

// However many take all that they get, there is some left for the next, and a token is
// held to its part whatever address it comes from.
func TestNobodyTakesAllOfAPool(t *testing.T) {
	p := &pool{most: 1000}
	greedy := func(by holders) (n int) {
		for p.take(1, by) {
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
		p.give(int64([]int{500, 250, 125, 62}[i]), holders{source: uint16(i + 1)})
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

// All clients behind a proxy are one address. Forty of them may send 5 MiB each at once.
func TestAProxyHasRoomForLargeBodies(t *testing.T) {
	b := newBudget(callersBudget, callersSmall)
	for i := range 40 {
		if !b.large.take(5<<20, holders{source: 1, token: uint16(i + 2)}) {
			t.Fatalf("there is room for %d", i)
		}
	}
}

// A request that is a little over a small one does not wait for large ones, which may be at
// work for long.
func TestALongTurnKeepsNobodyWaiting(t *testing.T) {
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ed25519"}`)
	units, err := s.turns.take(t.Context(), callersBody)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	w := do(s, "POST", "/v1/transit/sign/web", rootToken, `{"input":"`+strings.Repeat("QUFB", smallBody/5)+`"}`)
	if took := time.Since(began); w.Code != http.StatusOK || took > 5*time.Second {
		t.Errorf("%d after %v: %s", w.Code, took, w.Body)
	}
	s.turns.give(units)
	if n := s.beside.used.Load(); n != 0 || len(s.turns.units) != 0 || s.bodies.used() != 0 {
		t.Errorf("%d bytes beside the turns, %d units and %d bytes of bodies are not given back", n, len(s.turns.units), s.bodies.used())
	}
}

// Large requests leave the room beside the turns to others.
func TestALargeRequestTakesATurn(t *testing.T) {
	s := newServer(t)
	for size, turn := range map[int]int{smallBody: 0, smallBody + 1: 5} {
		rq := &request{s: s, r: httptest.NewRequest("POST", "/", nil), route: &route{timeout: quick}, call: new(kms.Call)}
		if err := rq.keep(&body{buf: make([]byte, size), booked: 1, from: &s.bodies.large}); err != nil || rq.turn != turn {
			t.Errorf("a body of %d bytes takes %d units of the turns, want %d; %v", size, rq.turn, turn, err)
		}
		rq.doneWorking()
	}
}

// Revocations and shares are read even when large bodies hold all of their memory.
func TestSmallBodiesHaveTheirOwnRoom(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, b := range []*budget{s.bodies, s.strangers} {
		if !b.large.take(b.large.most, holders{}) {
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
