package client

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"net/url"

	"github.com/signet-kms/signet/client/wire"
)

// TokenEndpoint calls an issuer's token, revocation and UserInfo endpoints as one of its OAuth clients. The
// calls go to the configured addresses, with the usual failover. They neither need nor send the
// token of [Config.Token].
//
// A refusal is an [*Error] with a code such as [wire.InvalidGrant]. An unknown client, a wrong
// secret and a blocked application all have the code [wire.InvalidCredentials].
type TokenEndpoint struct {
	c                *Client
	issuer, clientID string
	secret           Secret
	binding          *binding // see WithDPoP
}

// TokenEndpoint returns the token endpoint of the named issuer. secret is a secret id of the
// client's role, or the zero Secret for a client without one.
func (j JWT) TokenEndpoint(issuer, clientID string, secret Secret) TokenEndpoint {
	return TokenEndpoint{c: j.c, issuer: issuer, clientID: clientID, secret: secret}
}

// TokenOptions selects the scope and the audience of an access token. Both are optional.
type TokenOptions struct {
	Scope    string // space-separated; in a refresh it narrows only this access token
	Resource string // the audience (RFC 8707)
}

// NewPKCE returns a random code verifier and its S256 challenge (RFC 7636). The challenge goes to the
// login page, and the verifier to [TokenEndpoint.ExchangeCode]. Each login needs a new pair.
func NewPKCE() (verifier Secret, challenge string) {
	text := rand.Text() + rand.Text() // the RFC asks for 43 characters, and each call gives 26
	sum := sha256.Sum256([]byte(text))
	return wire.SecretOf(text), base64.RawURLEncoding.EncodeToString(sum[:])
}

// ExchangeCode exchanges an authorization code for tokens (RFC 6749, section 4.1.3). With the scope
// openid they include an ID token, which the caller must check as OpenID Connect Core 1.0, section 3.1.3.7, says.
//
// A second use of a code counts as theft, and revokes the user's access tokens at this client. So
// the code is sent again only if it certainly was not used. After [ErrOutcomeUnknown], discard it
// and begin a new login.
func (e TokenEndpoint) ExchangeCode(ctx context.Context, code Secret, redirectURI string, verifier Secret) (wire.TokenResponse, error) {
	return e.token(ctx, call{mutates: true}, TokenOptions{}, url.Values{
		"grant_type": {wire.GrantAuthorizationCode}, "code": {code.Reveal()}, "redirect_uri": {redirectURI}, "code_verifier": {verifier.Reveal()},
	})
}

// Refresh exchanges a refresh token for an access token and the next refresh token (RFC 6749, section
// 6). Store the next one in place of the old. After the code [wire.InvalidGrant], the user has to log
// in again; after any other error, keep the old token.
//
// A refresh is retried after an unknown outcome, because the server returns the same successor until
// that is used. If the error matches [ErrOutcomeUnknown], call Refresh again soon: when the previous
// refresh was repeated too, a client with neither a secret nor bound tokens may repeat for only 10 seconds.
func (e TokenEndpoint) Refresh(ctx context.Context, refreshToken Secret, opts TokenOptions) (wire.TokenResponse, error) {
	return e.token(ctx, call{mutates: true, repeatable: true}, opts, url.Values{
		"grant_type": {wire.GrantRefreshToken}, "refresh_token": {refreshToken.Reveal()},
	})
}

// ClientCredentials returns an access token for the client itself (RFC 6749, section 4.4), without a
// refresh token. It is retried like [JWT.Sign].
func (e TokenEndpoint) ClientCredentials(ctx context.Context, opts TokenOptions) (wire.TokenResponse, error) {
	return e.token(ctx, call{}, opts, url.Values{"grant_type": {wire.GrantClientCredentials}})
}

// Revoke revokes one of the client's own tokens (RFC 7009). A refresh token ends its login, and
// revokes the user's access tokens at this client. An unknown or revoked token is not an error, so
// the call is retried after an unknown outcome.
func (e TokenEndpoint) Revoke(ctx context.Context, token Secret) error {
	cl, err := e.post(call{mutates: true, repeatable: true}, "revoke", url.Values{"token": {token.Reveal()}})
	if err != nil {
		return err
	}
	return e.c.run(ctx, cl)
}

func (e TokenEndpoint) token(ctx context.Context, cl call, opts TokenOptions, form url.Values) (wire.TokenResponse, error) {
	if opts.Scope != "" {
		form.Set("scope", opts.Scope)
	}
	if opts.Resource != "" {
		form.Set("resource", opts.Resource)
	}
	cl.holder = &holder{binding: e.binding, endpoint: "token"}
	cl, err := e.post(cl, "token", form)
	if err != nil {
		return wire.TokenResponse{}, err
	}
	var out wire.TokenResponse
	if err := e.c.do(ctx, cl, &out); err != nil {
		return wire.TokenResponse{}, err
	}
	// Without this check, a caller would overwrite its refresh token with an empty one.
	if out.AccessToken.Reveal() == "" || form.Has("refresh_token") && out.RefreshToken.Reveal() == "" {
		return wire.TokenResponse{}, cl.badResponse("missing token")
	}
	return out, nil
}

// post completes a call to one of the issuer's endpoints. The server takes the secret in the form
// from every client, whatever its token_endpoint_auth_method.
func (e TokenEndpoint) post(cl call, endpoint string, form url.Values) (_ call, err error) {
	form.Set("client_id", e.clientID)
	if secret := e.secret.Reveal(); secret != "" {
		form.Set("client_secret", secret)
	}
	cl.method, cl.body, cl.oauth, cl.noToken = http.MethodPost, form, true, true
	cl.path, err = join("issuers", e.issuer, endpoint)
	return cl, err
}
