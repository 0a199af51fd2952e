package client

import (
	"context"
	"errors"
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
func (a AppRole) TokenSource(roleID string, secretID Secret) TokenSource {
	return newLoginSource(func(ctx context.Context) (*wire.Auth, error) { return a.Login(ctx, roleID, secretID) }).token
}

func newLoginSource(issue func(context.Context) (*wire.Auth, error)) *loginSource {
	return &loginSource{issue: issue, now: time.Now, turn: make(chan struct{}, 1)}
}

type loginSource struct {
	issue func(context.Context) (*wire.Auth, error) // makes one login
	now   func() time.Time

	turn    chan struct{} // holds a value during a login; unlike a mutex, it can be awaited with a context
	current atomic.Pointer[loginToken]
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

// usable returns a token that has not expired. Only one caller logs in at a time, and the others
// wait for it only if there is no such token.
func (s *loginSource) usable(ctx context.Context) (*loginToken, error) {
	old := s.current.Load()
	if old != nil && s.now().Before(old.refresh) {
		return old, nil
	}
	select {
	case s.turn <- struct{}{}:
	default:
		if old != nil && s.now().Before(old.expires) {
			return old, nil
		}
		select {
		case s.turn <- struct{}{}:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	defer func() { <-s.turn }()
	return s.login(ctx)
}

// login replaces the current token, unless another caller just did.
func (s *loginSource) login(ctx context.Context) (*loginToken, error) {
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
	auth, err := s.issue(ctx)
	if err != nil {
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
