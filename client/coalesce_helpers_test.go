package client

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

// gate is a transport that holds every request until the test answers it. It is used inside a
// synctest bubble, where time passes only when the test sleeps.
type gate struct {
	t *testing.T
	c *Client

	forbids bool // responses do not allow coalescing

	mu      sync.Mutex
	arrived []*heldRequest
}

// heldRequest is a request for signatures or tokens that waits in a gate.
type heldRequest struct {
	*http.Request
	body   string
	batch  bool
	inputs []string // each item's message or subject
	answer chan http.HandlerFunc
}

// gated runs test with a client whose requests end in a gate. synctest fails the test if a goroutine
// is left afterwards, and gated if a lane is.
func gated(t *testing.T, cfg Config, test func(t *testing.T, g *gate)) {
	synctest.Test(t, func(t *testing.T) {
		if cfg.Token == nil {
			cfg.Token = StaticToken(wire.SecretOf(canary))
		}
		c, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}
		g := &gate{t: t, c: c}
		c.http.Transport, c.pools = g, nil
		if c.coalescer != nil {
			c.coalescer.permits.assumed = true
		}
		test(t, g)
		time.Sleep(time.Hour) // unanswered calls time out
		synctest.Wait()
		if c.coalescer != nil && len(c.coalescer.lanes) != 0 {
			t.Errorf("%d lanes are left", len(c.coalescer.lanes))
		}
	})
}

func (g *gate) RoundTrip(r *http.Request) (*http.Response, error) {
	type item struct {
		Input   []byte `json:"input"`
		Subject string `json:"sub"`
	}
	var in struct {
		One   item   `json:",embed"`
		Batch []item `json:"batch_input"`
	}
	body, _ := io.ReadAll(cmp.Or[io.Reader](r.Body, http.NoBody))
	if err := json.Unmarshal(body, &in); err != nil && r.Method != http.MethodGet {
		g.t.Errorf("%s: %v", body, err)
	}
	h := &heldRequest{Request: r, body: string(body), batch: in.Batch != nil, answer: make(chan http.HandlerFunc, 1)}
	if !h.batch {
		in.Batch = []item{in.One}
	}
	for _, it := range in.Batch {
		h.inputs = append(h.inputs, string(it.Input)+it.Subject)
	}
	g.mu.Lock()
	g.arrived = append(g.arrived, h)
	g.mu.Unlock()
	select {
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	case handler := <-h.answer:
		if handler == nil {
			return nil, io.ErrUnexpectedEOF
		}
		w := httptest.NewRecorder()
		if !g.forbids && r.Header.Get(wire.HeaderCoalesce) != "" {
			w.Header().Set(wire.HeaderCoalesce, wire.CoalesceAllowed)
		}
		handler(w, r)
		return w.Result(), nil
	}
}

// sent returns the requests that have arrived since the last call.
func (g *gate) sent() []*heldRequest {
	synctest.Wait()
	g.mu.Lock()
	defer g.mu.Unlock()
	out := g.arrived
	g.arrived = nil
	return out
}

// want is like sent, but fails unless the requests have these inputs, separated by spaces.
func (g *gate) want(requests ...string) []*heldRequest {
	g.t.Helper()
	sent := g.sent()
	var got []string
	for _, h := range sent {
		got = append(got, strings.Join(h.inputs, " "))
		if h.batch != (len(h.inputs) > 1) {
			g.t.Errorf("a batch of one: %s", h.body)
		}
	}
	if strings.Join(got, "|") != strings.Join(requests, "|") {
		g.t.Fatalf("sent %.200q, want %.200q", got, requests)
	}
	return sent
}

// results returns a result for each input. The signature is the message, and the jti the subject.
func (h *heldRequest) results(token string) (out []string) {
	for _, in := range h.inputs {
		out = append(out, fmt.Sprintf(`{"signature":"vault:v1:%s","token":%q,"jti":%q}`, base64.StdEncoding.EncodeToString([]byte(in)), token, in))
	}
	return out
}

func batchOf(results ...string) string {
	return `{"batch_results":[` + strings.Join(results, ",") + `]}`
}

func (h *heldRequest) succeed() { h.succeedWith("a.b.c") }

func (h *heldRequest) succeedWith(token string) {
	if results := h.results(token); h.batch {
		h.answer <- data(batchOf(results...))
	} else {
		h.answer <- data(results[0])
	}
}

// signFunc signs a message or issues a token for a subject, and returns what the result is for.
type signFunc func(ctx context.Context, input string) (string, error)

// signer signs with an Ed25519 key, after the given changes to the Signer.
func (g *gate) signer(changes ...func(*Signer)) signFunc {
	s := &Signer{transit: g.c.Transit(""), key: "web", version: 1, public: ed25519.PublicKey{}}
	for _, change := range changes {
		change(s)
	}
	return func(ctx context.Context, input string) (string, error) {
		signature, err := s.SignContext(ctx, []byte(input), nil)
		return string(signature), err
	}
}

func (g *gate) issuer(issuer, profile string, auditContext map[string]string) signFunc {
	return func(ctx context.Context, input string) (string, error) {
		out, err := g.c.JWT().Sign(ctx, issuer, profile, wire.JWTSignRequest{JWTSignInput: wire.JWTSignInput{Subject: &input}, Context: auditContext})
		return out.JTI, err
	}
}

// pending is a call on a goroutine of its own.
type pending struct {
	t             *testing.T
	input, result string
	err           error
	done          bool
}

// start begins a call for each input, in order, and returns when all are blocked or done.
func (g *gate) start(ctx context.Context, sign signFunc, inputs ...string) (calls []*pending) {
	for _, input := range inputs {
		p := &pending{t: g.t, input: input}
		go func() {
			p.result, p.err = sign(ctx, input)
			p.done = true
		}()
		synctest.Wait()
		calls = append(calls, p)
	}
	return calls
}

// occupy sends as many calls as are sent at once, so that the next one waits.
func (g *gate) occupy(sign signFunc) []*heldRequest {
	g.t.Helper()
	g.start(context.Background(), sign, "1", "2", "3", "4")
	return g.want("1", "2", "3", "4")
}

// batch returns four calls and the request that they share.
func (g *gate) batch(ctx context.Context, sign signFunc) ([]*pending, *heldRequest) {
	g.t.Helper()
	g.occupy(sign)
	calls := g.start(ctx, sign, "a", "b", "c", "d")
	return calls, g.want("a b c d")[0]
}

// outcome returns the error of a call, which must have returned.
func (p *pending) outcome() error {
	p.t.Helper()
	if synctest.Wait(); !p.done {
		p.t.Fatalf("call %.20s has not returned", p.input)
	}
	return p.err
}

func wantOwnResults(calls ...*pending) {
	for _, p := range calls {
		p.t.Helper()
		if err := p.outcome(); err != nil || p.result != p.input {
			p.t.Errorf("call %.20s got the result of %.20q, %v", p.input, p.result, err)
		}
	}
}

func numbered(n int) (out []string) {
	for i := range n {
		out = append(out, fmt.Sprint("n", i))
	}
	return out
}

func sizes(requests []*heldRequest) string {
	var out []int
	for _, h := range requests {
		out = append(out, len(h.inputs))
	}
	return fmt.Sprint(out)
}
