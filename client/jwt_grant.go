package client

import (
	"context"
	"errors"

	"github.com/signet-kms/signet/client/wire"
)

// Grant records that a user has logged in and allowed a client a scope. With req.RedirectURI, it
// returns an authorization code, and otherwise the tokens themselves. They are
// shown only once: after [ErrOutcomeUnknown] or the code [wire.IdempotencySpent], call Grant again.
func (j JWT) Grant(ctx context.Context, issuer, profile string, req wire.ConsentRequest) (wire.ConsentData, error) {
	cl, err := j.token(req, "grant", issuer, profile)
	if err != nil {
		return wire.ConsentData{}, err
	}
	cl.mutates = true
	out, err := fetch[wire.ConsentData](ctx, j.c, cl)
	if err == nil && out.Code.IsZero() && out.Token.IsZero() {
		err = cl.badResponse("missing code or token")
	}
	return out, err
}

// ReplaceGrant sets the scope and the rights of a user's grant, for every later refresh. If there is
// no such grant, the error matches [ErrNotFound].
func (j JWT) ReplaceGrant(ctx context.Context, issuer string, req wire.GrantRequest) (wire.Grant, error) {
	cl, err := j.token(req, "grant", issuer)
	if err != nil {
		return wire.Grant{}, err
	}
	cl.mutates = true
	return fetch[wire.Grant](ctx, j.c, cl)
}

// RevokeGrant withdraws a user's consent to a client. When it returns, no node accepts the grant's
// refresh or access tokens. It refuses an empty subject or client, with which [JWT.Revoke] would log
// out all users of the client, or leave the consent.
func (j JWT) RevokeGrant(ctx context.Context, issuer, subject, clientID string) (wire.JWTRevokeData, error) {
	if subject == "" || clientID == "" {
		return wire.JWTRevokeData{}, errors.New("can't revoke the grant: both a subject and a client ID are required")
	}
	return j.Revoke(ctx, issuer, wire.JWTRevokeRequest{JWTRevocation: wire.JWTRevocation{Subject: subject, ClientID: clientID}})
}

// EndLogin ends one login of a user, named by the Family of [wire.GrantLogin] or [wire.ConsentData]. It also
// revokes the user's access tokens at that client; the other logins refresh. Expired in the result means that
// there was no such login. It refuses empty arguments, with which [JWT.Revoke] would end all logins.
func (j JWT) EndLogin(ctx context.Context, issuer, subject, family string) (wire.JWTRevokeData, error) {
	return j.endLogins(ctx, issuer, wire.JWTRevocation{Subject: subject, Family: family})
}

// EndSession is like [JWT.EndLogin], for the user's logins at all clients that were given this claim sid.
func (j JWT) EndSession(ctx context.Context, issuer, subject, sid string) (wire.JWTRevokeData, error) {
	return j.endLogins(ctx, issuer, wire.JWTRevocation{Subject: subject, SID: sid})
}

func (j JWT) endLogins(ctx context.Context, issuer string, which wire.JWTRevocation) (wire.JWTRevokeData, error) {
	if which.Subject == "" || which.SID+which.Family == "" {
		return wire.JWTRevokeData{}, errors.New("can't revoke the login: a subject and either a family or a " +
			"sid are required")
	}
	return j.Revoke(ctx, issuer, wire.JWTRevokeRequest{JWTRevocation: which})
}

// Grants returns a user's grants at an issuer, sorted by client, each with its logins.
func (j JWT) Grants(ctx context.Context, issuer, subject string) ([]wire.Grant, error) {
	cl, err := j.token(wire.GrantsRequest{Subject: subject}, "grants", issuer)
	if err != nil {
		return nil, err
	}
	out, err := fetch[wire.Grants](ctx, j.c, cl)
	return out.Grants, err
}
