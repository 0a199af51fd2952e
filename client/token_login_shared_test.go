package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// slowLogins is a token source whose logins take a second, and then fail with err if it is set.
type slowLogins struct {
	*loginSource
	count atomic.Int32
}

func newSlowLogins(err error) *slowLogins {
	s := &slowLogins{}
	s.loginSource = newLoginSource(func(ctx context.Context) (*wire.Auth, error) {
		s.count.Add(1)
		if ended := sleep(ctx, time.Second); ended != nil {
			return nil, ended
		}
		if err != nil {
			return nil, err
		}
		return &wire.Auth{ClientToken: wire.SecretOf("a"), LeaseDuration: 90}, nil
	})
	return s
}

// ask starts a caller, and returns once that caller is logging in or waiting.
func (s *slowLogins) ask(ctx context.Context) <-chan error {
	result := make(chan error, 1)
	go func() {
		_, err := s.token(ctx)
		result <- err
	}()
	synctest.Wait()
	return result
}

func (s *slowLogins) wantCount(t *testing.T, want int32) {
	t.Helper()
	if got := s.count.Load(); got != want {
		t.Errorf("got %d logins, want %d", got, want)
	}
}

func wantResults(t *testing.T, want error, results ...<-chan error) {
	t.Helper()
	for _, result := range results {
		if err := <-result; !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestWaitingCallersShareAFailedLogin(t *testing.T) {
	t.Parallel()
	// A timeout counts as the login's own failure while its caller is still waiting.
	for _, failure := range []error{ErrPermissionDenied, context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			s := newSlowLogins(failure)

			wantResults(t, failure, s.ask(t.Context()), s.ask(t.Context()), s.ask(t.Context()))
			s.wantCount(t, 1)

			wantResults(t, failure, s.ask(t.Context()))
			s.wantCount(t, 2)
		})
	}
}

func TestWaitingCallersReplaceAnAbandonedLogin(t *testing.T) {
	t.Parallel()
	for _, reason := range []error{context.Canceled, context.DeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			s := newSlowLogins(nil)
			ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			defer cancel()

			first := s.ask(ctx)
			second := s.ask(t.Context())
			third := s.ask(t.Context())
			if errors.Is(reason, context.Canceled) {
				cancel()
			}

			wantResults(t, reason, first)
			wantResults(t, nil, second, third)
			s.wantCount(t, 2)
		})
	}
}

// A call stops before its deadline if the next retry wouldn't fit. Another caller may have time for that retry.
func TestLoginWithoutTimeForARetryIsNotShared(t *testing.T) {
	t.Parallel()
	unavailable := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, `{"errors":["no leader"],"code":"no_leader"}`, http.StatusServiceUnavailable)
	}))
	defer unavailable.Close()

	for attempts, wantShared := range map[int]bool{1: true, 2: false} {
		retry := Retry{Attempts: attempts, MinWait: 10 * time.Hour, MaxWait: 10 * time.Hour}
		c, err := New(Config{Addresses: []string{unavailable.URL}, Retry: retry})
		if err != nil {
			t.Fatal(err)
		}
		source := newLoginSource(func(ctx context.Context) (*wire.Auth, error) {
			return c.AppRole().Login(ctx, "role", wire.SecretOf("secret"))
		})

		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		var attempt loginAttempt
		_, err = source.login(ctx, &attempt)
		cancel()

		if !errors.Is(err, ErrUnavailable) {
			t.Fatalf("the login returned %v, want ErrUnavailable", err)
		}
		if shared := attempt.err != nil; shared != wantShared {
			t.Errorf("with %d attempts, shared is %v, want %v", attempts, shared, wantShared)
		}
	}
}

func TestContextEndsTheWaitForALogin(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newSlowLogins(nil)
		ctx, cancel := context.WithCancel(t.Context())

		first := s.ask(t.Context())
		second := s.ask(ctx)
		cancel()

		wantResults(t, context.Canceled, second)
		wantResults(t, nil, first)
		s.wantCount(t, 1)
	})
}
