package cli

import (
	"context"

	"github.com/signet-kms/signet/client"
)

// HoldToken makes a client from [Env.NewClient] send token until [Env.ReleaseToken]. A command that renews its token
// needs this, because the client's token source would try to log in again instead.
func (c *Env) HoldToken(cl *client.Client, token client.Secret) { c.logins.held.Store(cl, token) }

// ReleaseToken undoes [Env.HoldToken].
func (c *Env) ReleaseToken(cl *client.Client) { c.logins.held.Delete(cl) }

type ignoreHoldKey struct{}

// SourceToken returns the token that cl would send if none were held. That may cause a login.
func SourceToken(ctx context.Context, cl *client.Client) (client.Secret, error) {
	return cl.CurrentToken(context.WithValue(ctx, ignoreHoldKey{}, true))
}

// LoggedInItself reports whether the command got its token by logging in, so that later commands won't have the token.
func (c *Env) LoggedInItself() bool { return c.logins.made.Load() }

// newHoldingClient returns a client that prefers a held token to that of its source. logins may be nil.
func newHoldingClient(cfg client.Config, logins *ownLogins) (cl *client.Client, err error) {
	if source := cfg.Token; source != nil && logins != nil {
		cfg.Token = func(ctx context.Context) (client.Secret, error) {
			held, _ := logins.held.Load(cl)
			if token, ok := held.(client.Secret); ok && ctx.Value(ignoreHoldKey{}) == nil {
				return token, nil
			}
			return source(ctx)
		}
	}

	cl, err = client.New(cfg)
	return cl, err
}
