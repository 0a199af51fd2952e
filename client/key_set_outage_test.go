package client

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// startEmpty returns a key set that started while Signet was sealed. Call it on a simulated clock.
func startEmpty(t *testing.T) *watchedKey {
	t.Helper()
	w := &watchedKey{t: t}
	w.response.Store(refuse(503, wire.Sealed))

	c, _ := connect(t, Config{Retry: Retry{Attempts: 1}})
	c.http.Transport = transportFunc(func(r *http.Request) (*http.Response, error) {
		return respondWith(w.response.Load().(http.HandlerFunc))(r)
	})

	options := KeySetOptions{StartDuringOutage: true, OnError: func(error) { w.failures.Add(1) }}
	var err error
	if w.KeySet, err = c.Transit("").KeySet(t.Context(), "web", "EdDSA", options); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	return w
}

func respondWith(handler http.HandlerFunc) transportFunc {
	return func(r *http.Request) (*http.Response, error) {
		recorder := httptest.NewRecorder()
		handler(recorder, r)
		return recorder.Result(), nil
	}
}

func failWith(err error) transportFunc {
	return func(*http.Request) (*http.Response, error) { return nil, err }
}

func neverRespond(r *http.Request) (*http.Response, error) {
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// wantEmpty checks that the key set offers no keys, and that its errors explain why.
func (w *watchedKey) wantEmpty(cause error) {
	w.t.Helper()
	if got := w.request("GET").Code; got != http.StatusServiceUnavailable {
		w.t.Errorf("got the status %d, want 503", got)
	}

	_, currentErr := w.Current(w.t.Context())
	_, keysErr := w.PublicKeys()
	for _, err := range []error{currentErr, keysErr} {
		if !errors.Is(err, ErrKeySetStale) {
			w.t.Fatalf("got %v, want ErrKeySetStale", err)
		}
		if !errors.Is(err, cause) {
			w.t.Errorf("got %v, want the cause %v", err, cause)
		}
		if !strings.Contains(err.Error(), "since it started") {
			w.t.Errorf("the error doesn't say that the key was never read: %v", err)
		}
	}
}

func TestEmptyKeySetRecoversAfterTheOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := startEmpty(t)
		if got := w.failures.Load(); got != 1 {
			t.Errorf("OnError was called %d times, want 1", got)
		}
		w.wantEmpty(ErrSealed)

		time.Sleep(time.Minute + time.Second)
		w.setVersions("active")
		time.Sleep(outageRetry)

		w.wantPublished("v1")
		w.wantSigning(1)
	})
}

func TestEmptyKeySetPublishesNothingForAWrongName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := startEmpty(t)

		w.response.Store(refuse(404, wire.KeyNotFound))
		time.Sleep(time.Minute)

		w.wantEmpty(ErrNotFound)
	})
}

func TestKeySetStartsOnlyAfterATemporaryError(t *testing.T) {
	t.Parallel()
	refused := failWith(&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED})
	alert := failWith(&net.OpError{Op: "remote error", Err: errors.New("tls: certificate required")})

	for name, test := range map[string]struct {
		transport     transportFunc
		alg           string
		withoutOption bool
		deadline      time.Duration
		canceled      bool
		wantErr       error
	}{
		"connection refused":   {transport: refused},
		"no DNS record":        {transport: failWith(&net.DNSError{IsNotFound: true})},
		"a proxy's 502":        {transport: respondWith(reply(502, "bad gateway"))},
		"a rate limit":         {transport: respondWith(refuse(429, wire.RateLimited))},
		"no response":          {transport: neverRespond},
		"the context expires":  {transport: neverRespond, deadline: time.Second},
		"a canceled context":   {transport: neverRespond, canceled: true, wantErr: context.Canceled},
		"an unknown algorithm": {transport: refused, alg: "RS265", wantErr: ErrSignerOptions},
		"an HMAC algorithm":    {transport: refused, alg: "HS256", wantErr: ErrSignerOptions},
		"a missing key":        {transport: respondWith(refuse(404, wire.KeyNotFound)), wantErr: ErrNotFound},
		"a denial":             {transport: respondWith(refuse(403, wire.InvalidToken)), wantErr: ErrInvalidToken},
		"a wrong key type":     {transport: respondWith(data(`{"name":"web"}`)), wantErr: ErrNotASigningKey},
		"another server":       {transport: respondWith(reply(200, "<html>")), wantErr: ErrBadAnswer},
		"an unknown CA":        {transport: failWith(x509.UnknownAuthorityError{}), wantErr: ErrUnavailable},
		"a TLS alert":          {transport: alert, wantErr: ErrUnavailable},
		"without the option":   {transport: refused, withoutOption: true, wantErr: ErrUnavailable},
		"the context expires without the option": {
			transport: neverRespond, withoutOption: true, deadline: time.Second, wantErr: context.DeadlineExceeded,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, _ := connect(t, Config{Retry: Retry{Attempts: 1}})
				c.http.Transport = test.transport
				ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(test.deadline, time.Hour))
				defer cancel()
				if test.canceled {
					cancel()
				}

				began := time.Now()
				options := KeySetOptions{StartDuringOutage: !test.withoutOption}
				keys, err := c.Transit("").KeySet(ctx, "web", cmp.Or(test.alg, "EdDSA"), options)
				if err == nil {
					defer keys.Close()
				}

				if !errors.Is(err, test.wantErr) {
					t.Errorf("got %v, want %v", err, test.wantErr)
				}
				if waited, limit := time.Since(began), cmp.Or(test.deadline, outageStartWait); waited > limit {
					t.Errorf("the start took %v, want at most %v", waited, limit)
				}
			})
		})
	}
}

func TestKeySetStartsIfTheLoginFindsNoServer(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("SIGNET_TOKEN", "")
	t.Setenv("SIGNET_ROLE", "web")
	t.Setenv("SIGNET_JWT", "eyJhIjoxfQ.e30.c2ln")
	down := serve(t, hangUp)
	t.Setenv("SIGNET_ADDR", down.URL)

	c, err := New(FromEnvironment())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	keys, err := c.Transit("").KeySet(t.Context(), "web", "EdDSA", KeySetOptions{StartDuringOutage: true})
	if err != nil {
		t.Fatal(err)
	}
	defer keys.Close()

	if _, err := keys.JWKS(); !errors.Is(err, ErrUnavailable) {
		t.Errorf("got %v, want ErrUnavailable", err)
	}
}
