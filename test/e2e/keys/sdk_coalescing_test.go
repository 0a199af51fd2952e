//go:build slow

package keys_test

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"reflect"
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
)

// batchProxy stands between an SDK client and a node. It makes the client coalesce, by holding
// requests, and counts those that it passes on.
type batchProxy struct {
	t      *testing.T
	client *client.Client

	hold    atomic.Bool // whether arriving requests are held until their caller leaves
	vouch   atomic.Bool // whether refusals allow coalescing too, so that a later round can still form a batch
	held    chan struct{}
	batches atomic.Int64
}

func newBatchProxy(t *testing.T, n *apitest.Node, token string) *batchProxy {
	t.Helper()
	target, err := url.Parse(n.URL())
	apitest.NoError(t, err)
	p, node := &batchProxy{t: t, held: make(chan struct{})}, httputil.NewSingleHostReverseProxy(target)
	transport := n.Transport()
	node.Transport = transport
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if p.hold.Load() {
			p.held <- struct{}{}
			<-r.Context().Done()
			return
		}
		if bytes.Contains(body, []byte(`"batch_input"`)) {
			p.batches.Add(1)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		if p.vouch.Load() {
			w.Header().Set(wire.HeaderCoalesce, wire.CoalesceAllowed)
		}
		node.ServeHTTP(w, r)
	}))
	p.client, err = client.New(client.Config{Addresses: []string{server.URL}, Token: client.StaticToken(wire.SecretOf(token)), Timeout: 5 * time.Minute})
	apitest.NoError(t, err)
	t.Cleanup(func() { p.client.Close(); server.Close(); transport.CloseIdleConnections() })
	return p
}

// together makes the calls 0 to 7 concurrently, behind four calls that never reach the node. A stalled
// machine may still send each by itself, so it repeats them until some have shared a batch. It returns
// the errors of the last round. The node must have allowed coalescing in an earlier response.
func (p *batchProxy) together(call func(ctx context.Context, i int) error) (errs [8]error) {
	p.t.Helper()
	ctx, cancel := context.WithCancel(p.t.Context())
	var blockers sync.WaitGroup
	defer blockers.Wait()
	defer cancel()
	p.hold.Store(true)
	for range 4 {
		blockers.Go(func() { _ = call(ctx, 0) })
		<-p.held
	}
	p.hold.Store(false)
	for before, round := p.batches.Load(), 0; p.batches.Load() == before; round++ {
		if round == 50 {
			p.t.Fatal("no calls shared a batch")
		}
		var calls sync.WaitGroup
		for i := range errs {
			calls.Go(func() { errs[i] = call(p.t.Context(), i) })
		}
		calls.Wait()
	}
	return errs
}

// wantSameRefusal checks that got differs from alone only in its request ID, and returns that.
func wantSameRefusal(t *testing.T, got, alone error) string {
	t.Helper()
	var a, b *client.Error
	if !errors.As(got, &a) || !errors.As(alone, &b) {
		t.Fatalf("got %v, and alone %v", got, alone)
	}
	same := *a
	if same.RequestID = b.RequestID; !reflect.DeepEqual(&same, b) {
		t.Errorf("got %v, and alone %v", got, alone)
	}
	return a.RequestID
}

// signAndVerify returns a call that signs its own message and verifies the signature.
func signAndVerify(signers ...*client.Signer) func(context.Context, int) error {
	return func(ctx context.Context, i int) error {
		s, digest := signers[i%len(signers)], sha256.Sum256([]byte{byte(i)})
		signature, err := s.SignContext(ctx, digest[:], crypto.Hash(0))
		if err != nil {
			return err
		}
		switch public := s.Public().(type) {
		case *ecdsa.PublicKey:
			if ecdsa.VerifyASN1(public, digest[:], signature) {
				return nil
			}
		case ed25519.PublicKey:
			if ed25519.Verify(public, digest[:], signature) {
				return nil
			}
		}
		return fmt.Errorf("the signature of call %d does not verify", i)
	}
}

func (p *batchProxy) signer(key string, opts client.SignerOptions) *client.Signer {
	p.t.Helper()
	s, err := p.client.Transit("").Signer(p.t.Context(), key, opts)
	apitest.NoError(p.t, err)
	return s
}

func TestCoalescedCallsOnARealNode(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	jti := coalescedCallsGetTheirOwnOutcomes(t, n)
	if ids, _ := fixture.SearchedIDs(t, client.AuditFilter{JTI: jti}, n); len(ids) == 0 {
		t.Errorf("a search does not find the token %s of a batch", jti)
	}

	// The contexts of a derived key share a batch.
	n.Must("transit/keys/derived", object{"type": "ed25519", "derived": true})
	p := newBatchProxy(t, n, n.Root())
	derived := signAndVerify(p.signer("derived", client.SignerOptions{Context: "a"}), p.signer("derived", client.SignerOptions{Context: "b"}))
	apitest.NoError(t, derived(t.Context(), 0))
	errs := p.together(derived)
	apitest.NoError(t, errs[:]...)

	// After a revocation, every call is refused in a request of its own.
	n.Policy("signer", `path "transit/*" { capabilities = ["read", "update"] }`)
	token := n.NewToken("signer")
	p = newBatchProxy(t, n, token)
	sign := signAndVerify(p.signer("p256", client.SignerOptions{}))
	apitest.NoError(t, sign(t.Context(), 0))
	n.Must("auth/token/revoke", object{"token": token})
	p.vouch.Store(true)
	errs, ids := p.together(sign), map[string]bool{}
	alone := sign(t.Context(), 0)
	for _, err := range errs {
		ids[wantSameRefusal(t, err, alone)] = true
	}
	if !errors.Is(alone, client.ErrInvalidToken) || len(ids) != len(errs) {
		t.Errorf("%v, in %d requests", alone, len(ids))
	}

	everyCallIsCounted(t, n)
}

// The last release cannot tell the SDK whether a batch would change a count.
func TestCoalescedCallsOnTheLastRelease(t *testing.T) {
	t.Parallel()
	everyCallIsCounted(t, apitest.New(t, apitest.Durability("os"), apitest.Runs(fixture.ReleasedAtLevel1.Path(t))))
}

// everyCallIsCounted makes 100 concurrent calls where a token's uses, or a new rate limit, allow 10.
func everyCallIsCounted(t *testing.T, n *apitest.Node) {
	n.Must("transit/keys/counted", object{"type": "ed25519"})
	n.Policy("signer", `path "transit/*" { capabilities = ["read", "update"] }`)
	for _, per := range []string{"", "token", "source"} {
		uses, want := 0, wire.RateLimited
		if per == "" {
			uses, want = 12, wire.InvalidToken // one for the public key, and one for the first call
		}
		p := newBatchProxy(t, n, n.Must("auth/token/create", object{"policies": []string{"signer"}, "num_uses": uses}).Text("auth", "client_token"))
		sign := signAndVerify(p.signer("counted", client.SignerOptions{}))
		apitest.NoError(t, sign(t.Context(), 0))
		if per != "" {
			n.Must("sys/quotas/rate-limit/daily", object{"rate": 10, "interval": "24h", "per": per, "path": "transit/sign/counted"})
		}
		var calls sync.WaitGroup
		var signed atomic.Int32
		for i := range 100 {
			calls.Go(func() {
				if err, refused := sign(t.Context(), i), (*client.Error)(nil); err == nil {
					signed.Add(1)
				} else if !errors.As(err, &refused) || refused.Code != want {
					t.Errorf("per %q: %v", per, err)
				}
			})
		}
		if calls.Wait(); signed.Load() != 10 {
			t.Errorf("per %q: %d signatures", per, signed.Load())
		}
		if per != "" {
			apitest.WantStatus(t, n.Do("DELETE", "sys/quotas/rate-limit/daily", n.Root(), nil), 204)
		}
	}
}

// coalescedCallsGetTheirOwnOutcomes signs and issues tokens in batches. It returns the jti of a token
// that was issued in one.
func coalescedCallsGetTheirOwnOutcomes(t *testing.T, n *apitest.Node) (jti string) {
	p := newBatchProxy(t, n, n.Root())
	for key, keyType := range map[string]string{"p256": "ecdsa-p256", "ed": "ed25519"} {
		n.Must("transit/keys/"+key, object{"type": keyType})
		sign := signAndVerify(p.signer(key, client.SignerOptions{}))
		n.Must("transit/keys/"+key+"/rotate", nil) // the signer stays on version 1
		apitest.NoError(t, sign(t.Context(), 0))
		errs := p.together(sign)
		apitest.NoError(t, errs[:]...)

		n.Must("transit/keys/"+key+"/config", object{"min_encryption_version": 2})
		for _, err := range p.together(sign) {
			wantSameRefusal(t, err, sign(t.Context(), 0))
		}
	}

	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{"audience": []string{"api://orders"}, "scopes": []string{"read"}})
	var issued sync.Map
	for _, spoil := range []func(*wire.JWTSignInput){
		func(in *wire.JWTSignInput) { in.Scope = "forbidden" },               // fails its item
		func(in *wire.JWTSignInput) { in.TTL = wire.DurationOf(-time.Hour) }, // fails the whole batch
	} {
		issue := func(ctx context.Context, i int) error {
			in := wire.JWTSignInput{Subject: new(fmt.Sprint("user:", i)), Scope: "read"}
			if i == 3 {
				spoil(&in)
			}
			out, err := p.client.JWT().Sign(ctx, "acme", "access", wire.JWTSignRequest{JWTSignInput: in, Context: map[string]string{"job": "nightly"}})
			if err != nil {
				return err
			}
			issued.Store(out.JTI, true)
			var claims struct {
				Sub, JTI string
				Exp      int64
			}
			err = json.Unmarshal(fixture.TokenPart(t, out.Token.Reveal(), 1), &claims)
			if claims.Sub != *in.Subject || claims.JTI != out.JTI || claims.Exp != out.ExpiresAt.Unix() || !strings.Contains(string(fixture.TokenPart(t, out.Token.Reveal(), 0)), `"`+out.KID+`"`) {
				return fmt.Errorf("call %d got %+v with %+v", i, out, claims)
			}
			return err
		}
		apitest.NoError(t, issue(t.Context(), 0))
		errs := p.together(issue)
		wantSameRefusal(t, errs[3], issue(t.Context(), 3))
		errs[3] = nil
		apitest.NoError(t, errs[:]...)
	}

	// The audit log has exactly the tokens that were returned.
	for _, r := range fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "jwt/sign" }) {
		if r.Items > 0 && r.Fields["context.job"] != "nightly" {
			t.Errorf("a batch's record has the fields %v", r.Fields)
		}
		for _, item := range append(r.Hashes, audit.ItemHash{JTI: r.JTI}) {
			if _, returned := issued.LoadAndDelete(item.JTI); returned && r.Type == audit.TypeChunk {
				jti = item.JTI
			} else if !returned && item.JTI != "" {
				t.Errorf("the token %s was issued but not returned", item.JTI)
			}
		}
	}
	for missing := range issued.Range {
		t.Errorf("the token %s has no record", missing)
	}
	if jti == "" {
		t.Error("no token was issued in a batch")
	}
	return jti
}
