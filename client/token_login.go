package client

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// TokenSource returns a source that logs in on first use, and again when two thirds of the token's
// lifetime have passed. It never renews, so it suits batch tokens. Pass the zero Secret if the role
// does not require a secret ID. The client of a needs no token; give the source to another client.
//
// While a new login fails, the source returns the old token until it expires. If the server rejects
// a token early, as after a revocation, the client logs in and sends the call once more; see [Config.Token].
// Calls that need a token at the same time share one login, and its error.
func (a AppRole) TokenSource(roleID string, secretID Secret) TokenSource {
	return newLoginSource(func(ctx context.Context) (*wire.Auth, error) { return a.Login(ctx, roleID, secretID) }).token
}

func newLoginSource(issue func(context.Context) (*wire.Auth, error)) *loginSource {
	return &loginSource{issue: issue, now: time.Now}
}

type loginSource struct {
	issue func(context.Context) (*wire.Auth, error) // makes one login
	now   func() time.Time

	current atomic.Pointer[loginToken]

	mu      sync.Mutex    // never held during a login
	running *loginAttempt // nil unless a caller is logging in
}

// loginAttempt is one caller's login, for which other callers may wait. They read its result after done is closed. It
// has neither a token nor an error if that caller gave up, because that says nothing about another caller's login.
type loginAttempt struct {
	done  chan struct{}
	token *loginToken
	err   error
}

// outOfTimeKey is the context key of a login's *atomic.Bool, which noteOutOfTime sets.
type outOfTimeKey struct{}

// noteOutOfTime tells a login that its call would have been retried if its caller had more time.
func noteOutOfTime(ctx context.Context) {
	if outOfTime, ok := ctx.Value(outOfTimeKey{}).(*atomic.Bool); ok {
		outOfTime.Store(true)
	}
}

// loginToken is the immutable result of a login.
type loginToken struct {
	token            Secret
	refresh, expires time.Time // wall-clock times, since the monotonic clock stops while the host is suspended
}

func (s *loginSource) token(ctx context.Context) (Secret, error) {
	t, err := s.usable(ctx)
	if err != nil {
		return Secret{}, err
	}
	if w, ok := ctx.Value(tokenWatchKey{}).(*tokenWatch); ok {
		w.refused = func() {
			if now := s.current.Load(); now != nil && now.token.Reveal() == t.token.Reveal() {
				s.current.CompareAndSwap(now, nil)
			}
		}
	}
	return t.token, nil
}

// usable returns a token that has not expired. Only one caller logs in at a time. The others wait for it only if there
// is no such token, and then share its result. If each repeated a failed login in turn, calls would pile up during an
// outage.
func (s *loginSource) usable(ctx context.Context) (*loginToken, error) {
	for {
		old := s.current.Load()
		if old != nil && s.now().Before(old.refresh) {
			return old, nil
		}

		attempt, started := s.startOrJoin()
		if started {
			defer s.finish(attempt)
			return s.login(ctx, attempt)
		}
		if old != nil && s.now().Before(old.expires) {
			return old, nil
		}

		select {
		case <-attempt.done:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		if attempt.token != nil || attempt.err != nil {
			return attempt.token, attempt.err
		}
	}
}

// startOrJoin returns the running attempt. If started is true, the caller must make the attempt and finish it.
func (s *loginSource) startOrJoin() (attempt *loginAttempt, started bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.running != nil {
		return s.running, false
	}
	s.running = &loginAttempt{done: make(chan struct{})}
	return s.running, true
}

func (s *loginSource) finish(attempt *loginAttempt) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.running = nil
	close(attempt.done)
}

// login replaces the current token, unless another caller just did. It stores the result for waiters in attempt.
func (s *loginSource) login(ctx context.Context, attempt *loginAttempt) (*loginToken, error) {
	old, began := s.current.Load(), s.now().Round(0)
	if old != nil && began.Before(old.refresh) {
		return old, nil
	}
	if deadline, ok := ctx.Deadline(); ok && old != nil && began.Before(old.expires) {
		// Leave the call time to go on with the old token.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	var outOfTime atomic.Bool
	auth, err := s.issue(context.WithValue(ctx, outOfTimeKey{}, &outOfTime))
	if err != nil {
		callerGaveUp := outOfTime.Load() || !fitsDeadline(ctx, 0)
		if !callerGaveUp {
			attempt.err = err
		}

		now := s.now().Round(0)
		if old == nil || !now.Before(old.expires) {
			return nil, err
		}
		s.current.CompareAndSwap(old, &loginToken{old.token, now.Add(old.expires.Sub(now) / 4), old.expires})
		return old, nil
	}
	ttl := time.Duration(auth.LeaseDuration) * time.Second
	t := &loginToken{auth.ClientToken, began.Add(ttl / 3 * 2), began.Add(ttl)}
	s.current.Store(t)
	attempt.token = t
	if c := callerOf(ctx); c != nil && c.onLogin != nil {
		c.onLogin(auth)
	}
	return t, nil
}

// tokenWatch lets a token source learn that the server refused the token of one call.
type tokenWatch struct{ refused func() }

type tokenWatchKey struct{}

// withToken calls send with the call's token. If the server rejects a token that came from a login, withToken logs in
// again and repeats send once, provided that this is safe.
func (c *Client) withToken(ctx context.Context, cl call, send func(token Secret) error) error {
	var rejected *Error
	for {
		watch := &tokenWatch{}
		token, err := c.tokenFor(context.WithValue(ctx, tokenWatchKey{}, watch), cl)
		if err != nil && rejected != nil {
			rejected.Errors = append(rejected.Errors,
				"the token is no longer valid, and logging in again failed: "+err.Error())
			return rejected
		}
		if err != nil {
			return err
		}

		err = send(token)
		fromLogin := watch.refused != nil
		if !fromLogin || !errors.Is(err, ErrInvalidToken) {
			return err
		}
		watch.refused()

		alreadyRepeated := rejected != nil
		if alreadyRepeated || !c.mayRepeatWithNewToken(ctx, cl, err) || !errors.As(err, &rejected) {
			return err
		}
	}
}

// mayRepeatWithNewToken reports whether a call that failed with err can be sent again under another token.
func (c *Client) mayRepeatWithNewToken(ctx context.Context, cl call, err error) bool {
	// An idempotency key belongs to one token, so the server wouldn't recognize a write that it has already applied.
	// If the program chose the key, it may have sent the write in an earlier call.
	_, programChoseKey := ctx.Value(contextKey{}).(string)
	mayBeApplied := errors.Is(err, ErrOutcomeUnknown) || (cl.keyed() && programChoseKey)

	aboutOldToken := cl.path == "auth/token/renew-self" || cl.path == "auth/token/revoke-self"
	retriesOff := c.retry.Attempts == 1

	return !mayBeApplied && !aboutOldToken && !retriesOff && !cl.bodyReadOnce
}
