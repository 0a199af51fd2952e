package client

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func TestBatchCarriesEveryFieldOfItsCalls(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		g.occupy(g.signer())
		g.start(t.Context(), g.signer(func(s *Signer) { s.context = "x" }), "a")
		g.start(t.Context(), g.signer(func(s *Signer) { s.context = "y" }), "")
		time.Sleep(maxQueueWait)
		h := g.want("a ")[0]
		if want := `{"batch_input":[{"input":"YQ==","context":"eA=="},{"input":"","context":"eQ=="}],"key_version":1}`; h.body != want || h.Header.Get(wire.HeaderToken) != canary {
			t.Errorf("sent %s, want %s with the token", h.body, want)
		}
		_, h = g.batch(t.Context(), g.issuer("acme", "access", map[string]string{"ip": "1", "agent": "2", "user": "3"}))
		if want := `{"batch_input":[{"sub":"a"},{"sub":"b"},{"sub":"c"},{"sub":"d"}],"context":{"agent":"2","ip":"1","user":"3"}}`; h.body != want {
			t.Errorf("sent %s, want %s", h.body, want)
		}
	})
}

// Calls share a batch only under one token, and only if nothing but their items differs.
func TestCallsThatDifferAreNotMerged(t *testing.T) {
	t.Parallel()
	type tokenKey struct{}
	source := func(ctx context.Context) (Secret, error) {
		return wire.SecretOf(fmt.Sprint("t", ctx.Value(tokenKey{}))), nil
	}
	gated(t, Config{Token: source}, func(t *testing.T, g *gate) {
		sign, issue := g.signer(), g.issuer("acme", "access", map[string]string{"ip": "1"})
		for _, f := range []signFunc{sign, issue} {
			g.occupy(f)
			g.start(t.Context(), f, "queued")
		}
		input := strings.Repeat("x", 64)
		for name, other := range map[string]signFunc{
			"key":           g.signer(func(s *Signer) { s.key = "other" }),
			"mount":         g.signer(func(s *Signer) { s.transit = g.c.Transit("other") }),
			"version":       g.signer(func(s *Signer) { s.version = 2 }),
			"issuer":        g.issuer("other", "access", map[string]string{"ip": "1"}),
			"profile":       g.issuer("acme", "other", map[string]string{"ip": "1"}),
			"audit context": g.issuer("acme", "access", map[string]string{"ip": "2"}),
			"no context":    g.issuer("acme", "access", nil),
			"options": func(ctx context.Context, in string) (string, error) {
				s := &Signer{transit: g.c.Transit(""), key: "web", version: 1, public: ed25519.PublicKey{}}
				_, err := s.SignContext(ctx, []byte(in), crypto.SHA512)
				return "", err
			},
			"token": func(ctx context.Context, in string) (string, error) {
				return sign(context.WithValue(ctx, tokenKey{}, "other"), in)
			},
			"trace": func(ctx context.Context, in string) (string, error) {
				return sign(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{}), in)
			},
			"wrapping": func(ctx context.Context, in string) (string, error) {
				_, err := Wrap(ctx, time.Minute, func(ctx context.Context) error { _, err := issue(ctx, in); return err })
				return "", err
			},
			"own batch": func(ctx context.Context, in string) (string, error) {
				_, err := g.c.JWT().Sign(ctx, "acme", "access", wire.JWTSignRequest{
					Context: map[string]string{"ip": "1"}, BatchInput: wire.Batch[wire.JWTSignItem]{{JWTSignInput: wire.JWTSignInput{Subject: &in}}},
				})
				return "", err
			},
		} {
			g.start(t.Context(), other, input)
			if sent := g.sent(); len(sent) != 1 || !slices.Equal(sent[0].inputs, []string{input}) {
				t.Errorf("%s: sent requests of the sizes %s", name, sizes(sent))
			}
		}
		// A read sends no idempotency key, so one in the context makes no difference.
		g.start(WithIdempotencyKey(t.Context(), "k"), sign, "b", "c", "d")
		if h := g.want("queued b c d")[0]; h.Header.Get(wire.HeaderIdempotencyKey) != "" {
			t.Error("the batch has an idempotency key")
		}
	})
}

func TestFailedItemIsSentAlone(t *testing.T) {
	t.Parallel()
	gated(t, Config{Retry: Retry{Attempts: 1}}, func(t *testing.T, g *gate) {
		calls, h := g.batch(t.Context(), g.issuer("acme", "access", nil))
		results := h.results("a.b.c")
		results[1] = `{"error":"no","code":"claim_not_allowed","reference":""}`
		h.answer <- data(batchOf(results...))
		wantOwnResults(calls[0], calls[2], calls[3])
		g.want("b")[0].answer <- refuse(http.StatusBadRequest, wire.ClaimNotAllowed)
		var refused *Error
		if err := calls[1].outcome(); !errors.As(err, &refused) || refused.Status != http.StatusBadRequest || refused.RequestID != "req-1" {
			t.Errorf("the failed item: %v", err)
		}
	})
}

// These failures may be the fault of one item or of the batch's size, so they must not use up an attempt.
func TestCallsOfAFailedBatchAreSentAlone(t *testing.T) {
	t.Parallel()
	const result = `{"signature":"vault:v1:eA=="}`
	for name, failure := range map[string]http.HandlerFunc{
		"invalid":       refuse(http.StatusBadRequest, wire.InvalidJSON),
		"denied":        refuse(http.StatusForbidden, wire.PermissionDenied),
		"overloaded":    refuse(http.StatusServiceUnavailable, wire.Overloaded),
		"proxy's limit": reply(http.StatusRequestEntityTooLarge, "too large"),
		"redirect":      reply(http.StatusFound, ""),
		"not JSON":      reply(http.StatusOK, "{"),
		"no batch":      data(result),
		"too few":       data(batchOf(result, result, result)),
		"too many":      data(batchOf(result, result, result, result, result)),
		"no objects":    data(batchOf("null", "1", "[]", `""`)),
	} {
		t.Run(name, func(t *testing.T) {
			gated(t, Config{Retry: Retry{Attempts: 1}}, func(t *testing.T, g *gate) {
				calls, h := g.batch(t.Context(), g.signer())
				h.answer <- failure
				sent := g.sent()
				if sizes(sent) != "[1 1 1 1]" {
					t.Fatalf("sizes %s", sizes(sent))
				}
				for _, h := range sent {
					h.succeed()
				}
				wantOwnResults(calls...)
			})
		})
	}
}

func TestNodeFailureIsEachCallsOwnAttempt(t *testing.T) {
	t.Parallel()
	for name, failure := range map[string]http.HandlerFunc{
		"sealed":       refuse(http.StatusServiceUnavailable, wire.Sealed),
		"rate limit":   refuse(http.StatusTooManyRequests, wire.RateLimited, wire.HeaderRetryAfter, "3"),
		"gateway":      reply(http.StatusBadGateway, "down"),
		"disconnected": nil,
	} {
		gated(t, Config{Retry: Retry{Attempts: 1}}, func(t *testing.T, g *gate) {
			lone := g.start(t.Context(), g.signer(), "a")[0]
			g.want("a")[0].answer <- failure
			want := fmt.Sprintf("%#v", lone.outcome())
			calls, h := g.batch(t.Context(), g.signer())
			h.answer <- failure
			g.want()
			for _, p := range calls {
				if got := fmt.Sprintf("%#v", p.outcome()); got != want {
					t.Errorf("%s: %s, and alone %s", name, got, want)
				}
			}
			if calls[0].err == calls[1].err {
				t.Errorf("%s: two calls share an error value", name)
			}
		})
	}
}

func TestRateLimitedBatchWaitsAndHoldsNoOtherCall(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		first := g.occupy(g.signer())
		g.start(t.Context(), g.signer(), "a", "b", "c", "d")
		g.want("a b c d")[0].answer <- refuse(http.StatusTooManyRequests, wire.RateLimited, wire.HeaderRetryAfter, "3")
		first[0].succeed()
		time.Sleep(3*time.Second - 1)
		g.start(t.Context(), g.signer(), "new")
		g.want("new")
		time.Sleep(time.Second)
		var retried []string
		for _, h := range g.sent() {
			retried = append(retried, h.inputs...)
		}
		if slices.Sort(retried); fmt.Sprint(retried) != "[a b c d]" {
			t.Errorf("retried %v", retried)
		}
	})
}

func TestCallsOfAHungBatchFailOverByTheirOwnDeadlines(t *testing.T) {
	t.Parallel()
	gated(t, Config{Addresses: []string{"https://one.example", "https://two.example"}}, func(t *testing.T, g *gate) {
		g.occupy(g.signer())
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		hurried := g.start(ctx, g.signer(), "a")
		patient := g.start(t.Context(), g.signer(), "b", "c", "d")
		hung := g.want("a b c d")[0]
		time.Sleep(time.Second)
		moved := g.want("a")[0] // at once, although the first node has seven calls in flight
		if hung.Host != "one.example" || moved.Host != "two.example" {
			t.Errorf("sent to %s, then to %s", hung.Host, moved.Host)
		}
		moved.succeed()
		wantOwnResults(hurried...)
		hung.succeed()
		wantOwnResults(patient...)
	})
}

// Config.Warn runs on each caller's goroutine, so its panic reaches that caller and no other.
func TestEachCallOfABatchGetsItsWarnings(t *testing.T) {
	t.Parallel()
	var warned atomic.Int32
	warn := func(warning string) {
		if warning == "mind" && warned.Add(1) == 1 {
			panic(warning)
		}
	}
	gated(t, Config{Warn: warn}, func(t *testing.T, g *gate) {
		calls, h := g.batch(t.Context(), func(ctx context.Context, in string) (out string, err error) {
			defer func() {
				if recover() != nil {
					out = "panic"
				}
			}()
			return g.signer()(ctx, in)
		})
		h.answer <- reply(http.StatusOK, `{"warnings":["mind"],"data":`+batchOf(h.results("")...)+`}`)
		calls = slices.DeleteFunc(calls, func(p *pending) bool { return p.outcome() == nil && p.result == "panic" })
		if wantOwnResults(calls...); len(calls) != 3 || warned.Load() != 4 {
			t.Errorf("%d calls did not panic, and %d were warned", len(calls), warned.Load())
		}
	})
}

func TestClientWithCallsInFlightPrintsNoToken(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		g.start(t.Context(), g.signer(), "a")
		defer g.want("a")[0].succeed()
		for _, verb := range []string{"%+v", "%#v", "%s"} {
			if strings.Contains(fmt.Sprintf(verb, g.c), canary) {
				t.Errorf("%s shows the token", verb)
			}
		}
	})
}

// An errgroup cancels its context with a cause, which is the error of another call.
func TestCallCanceledWithACauseIsCanceled(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		cause := errors.New("another call failed")
		ctx, cancel := context.WithCancelCause(t.Context())
		calls, _ := g.batch(ctx, g.signer())
		cancel(cause)
		for _, p := range calls {
			if err := p.outcome(); !errors.Is(err, context.Canceled) || !errors.Is(err, cause) {
				t.Errorf("call %s: %v", p.input, err)
			}
		}
		g.c.nodes.mu.Lock()
		defer g.c.nodes.mu.Unlock()
		if g.c.nodes.all[0].failures != 0 {
			t.Error("the node counts as failed")
		}
	})
}

// A mock or a proxy may drop the connection whenever it gets a batch.
func TestRetriesAreSentAlone(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		g.c.sleep = func(context.Context, time.Duration) error { return nil }
		calls, h := g.batch(t.Context(), g.signer())
		h.answer <- nil
		sent := g.sent()
		if sizes(sent) != "[1 1 1 1]" {
			t.Fatalf("sizes %s", sizes(sent))
		}
		for _, h := range sent {
			h.succeed()
		}
		wantOwnResults(calls...)
	})
}

func TestTokenWithAShortDeadlineGoesAlone(t *testing.T) {
	t.Parallel()
	gated(t, Config{}, func(t *testing.T, g *gate) {
		hurried, cancel := context.WithTimeout(t.Context(), revocationStall-1)
		defer cancel()
		patient, stop := context.WithTimeout(t.Context(), revocationStall)
		defer stop()
		issue := g.issuer("acme", "access", nil)
		g.batch(patient, issue)
		g.start(hurried, issue, "e", "f")
		g.want("e", "f")
		g.batch(hurried, g.signer()) // no signature waits for a revocation
	})
}
