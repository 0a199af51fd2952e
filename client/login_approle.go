package client

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/signet-kms/signet/client/wire"
)

// appRoleSource logs in with the IDs that are in two files. It reads them for every call, so that an operator who
// replaces a secret ID learns that the new one works before destroying the old one.
type appRoleSource struct {
	settings LoginSettings

	mu     sync.Mutex                   // held while latest is replaced
	latest atomic.Pointer[appRoleLogin] // nil until the files have been read
	warned atomic.Bool                  // whether the program knows that the files have become unusable
}

// appRoleLogin is a pair of IDs, and the source of their tokens.
type appRoleLogin struct {
	ids   appRoleIDs
	token TokenSource
}

// token is the [TokenSource]. A file may be missing or empty while it is being replaced, so the previous IDs remain
// in use until both files can be read again.
func (s *appRoleSource) token(ctx context.Context) (Secret, error) {
	login, readErr := s.current()
	if login == nil {
		return Secret{}, readErr
	}
	if readErr == nil {
		s.warned.Store(false)
		return login.token(ctx)
	}

	if c := callerOf(ctx); c != nil && s.warned.CompareAndSwap(false, true) {
		c.warnAll([]string{"still using the previous role ID and secret ID: " + readErr.Error()})
	}

	token, err := login.token(ctx)
	if err != nil {
		return Secret{}, fmt.Errorf("%w; logging in with the previous role ID and secret ID also failed: %w",
			readErr, err)
	}
	return token, nil
}

// current returns the login for the IDs that are in the files now. With an error, it returns the previous login, or
// nil if there is none.
func (s *appRoleSource) current() (*appRoleLogin, error) {
	if login := s.latest.Load(); login != nil {
		changed, err := s.changedIDs(login)
		if changed == nil {
			return login, err
		}
	}

	// Read again under the lock. Otherwise, a slow caller could put older IDs back, and cause further logins.
	s.mu.Lock()
	defer s.mu.Unlock()

	login := s.latest.Load()
	ids, err := s.changedIDs(login)
	if ids == nil {
		return login, err
	}

	source := newLoginSource(asCaller(func(ctx context.Context, c *Client) (*wire.Auth, error) {
		return c.loginWithIDs(ctx, s.settings.Mount, *ids)
	}))
	login = &appRoleLogin{ids: *ids, token: source.token}
	s.latest.Store(login)
	return login, nil
}

// changedIDs returns the IDs in the files, or nil if they are still those of login, which may be nil.
func (s *appRoleSource) changedIDs(login *appRoleLogin) (*appRoleIDs, error) {
	if login != nil && login.ids.fromPipe {
		return nil, nil
	}

	ids, err := s.settings.readAppRoleIDs()
	if err != nil {
		return nil, err
	}
	if login != nil && ids.equal(login.ids) {
		return nil, nil
	}
	return &ids, nil
}

func (c *Client) loginWithIDs(ctx context.Context, mount string, ids appRoleIDs) (*wire.Auth, error) {
	return c.AppRoleAt(cmp.Or(mount, "approle")).Login(ctx, ids.role.Reveal(), ids.secret)
}
