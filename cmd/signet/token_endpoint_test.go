//go:build linux || darwin

package main

import (
	"context"
	"errors"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// A real daemon accepts each call of a client.TokenEndpoint. The CLI makes only one of them.
func TestTokenEndpointOfADaemon(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "starts a daemon")
	address, stop, err := startDaemon(t.TempDir(), "--dev", "--dev-root-token", "root", "--listen", "127.0.0.1:0")
	t.Cleanup(stop)
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(nil, err)
	c, err := client.New(client.Config{Addresses: []string{address}, Token: client.StaticToken(wire.SecretOf("root"))})
	must(nil, err)
	const redirect = "https://web.example/cb"
	ctx, j := context.Background(), c.JWT()
	must(j.WriteIssuer(ctx, "acme", wire.IssuerRequest{Issuer: wire.StringOf("https://acme.example")}))
	must(j.WriteProfile(ctx, "acme", "access", wire.Profile{Audience: []string{"api://orders"}, Scopes: []string{"read", "openid", "email"}}))
	must(nil, c.Sys().WritePolicy(ctx, "sign", `path "jwt/sign/acme/access" { capabilities = ["update"] }`))
	must(nil, c.Application().Write(ctx, "web", wire.ApplicationRequest{Policies: wire.StringList{"sign"}}))
	must(nil, c.AppRole().WriteRole(ctx, "web", wire.AppRoleRequest{Application: wire.StringOf("web")}))
	made, err := c.AppRole().CreateSecretID(ctx, "web", wire.SecretIDRequest{})
	must(nil, err)
	must(j.WriteClient(ctx, "acme", "web", wire.OAuthClient{
		GrantTypes: []string{wire.GrantAuthorizationCode, wire.GrantRefreshToken, wire.GrantClientCredentials},
		Profiles:   []string{"access"}, RedirectURIs: []string{redirect},
	}))
	web := j.TokenEndpoint("acme", "web", made.SecretID)

	verifier, challenge := client.NewPKCE()
	login, err := j.Grant(ctx, "acme", "access", wire.ConsentRequest{ClientID: "web", Subject: "user:1", Scope: "read", RedirectURI: redirect, CodeChallenge: challenge})
	must(nil, err)
	first, err := web.ExchangeCode(ctx, login.Code, redirect, verifier)
	must(nil, err)
	second, err := web.Refresh(ctx, first.RefreshToken, client.TokenOptions{})
	must(nil, err)
	if again, err := web.Refresh(ctx, first.RefreshToken, client.TokenOptions{}); err != nil || again.RefreshToken.Reveal() != second.RefreshToken.Reveal() {
		t.Errorf("a repeated refresh did not get the same successor: %v", err)
	}
	must(nil, web.Revoke(ctx, second.RefreshToken))
	must(nil, web.Revoke(ctx, second.RefreshToken))
	var refused *client.Error
	if _, err := web.Refresh(ctx, second.RefreshToken, client.TokenOptions{}); !errors.As(err, &refused) || refused.Code != wire.InvalidGrant {
		t.Errorf("refresh after a revocation: %v", err)
	}

	opts := client.TokenOptions{Scope: "read", Resource: "api://orders"}
	own, err := web.ClientCredentials(ctx, opts)
	must(nil, err)
	if got, err := j.Introspect(ctx, "acme", own.AccessToken); err != nil || got.Subject != "web" || got.Scope != "read" {
		t.Errorf("the client's own token: %+v, %v", got, err)
	}
	_, err = j.TokenEndpoint("acme", "web", wire.SecretOf("wrong")).ClientCredentials(ctx, opts)
	if !errors.As(err, &refused) || refused.Code != wire.InvalidCredentials || refused.OAuthError != "invalid_client" {
		t.Errorf("wrong secret: %v", err)
	}

	t.Run("OpenID Connect with bound tokens", func(t *testing.T) { boundOpenIDLogin(t, c) })
}

func boundOpenIDLogin(t *testing.T, c *client.Client) {
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	const redirect = "https://page.example/cb"
	ctx, j := context.Background(), c.JWT()
	must(nil, c.Application().Write(ctx, "page", wire.ApplicationRequest{}))
	must(j.WriteClient(ctx, "acme", "page", wire.OAuthClient{
		GrantTypes: []string{wire.GrantAuthorizationCode, wire.GrantRefreshToken}, Profiles: []string{"access"}, RedirectURIs: []string{redirect},
		AuthMethod: wire.AuthNone, DPoPBound: wire.BoolOf(true),
	}))
	key, err := dpop.GenerateProver()
	must(nil, err)
	keyless := j.TokenEndpoint("acme", "page", client.Secret{})
	page := keyless.WithDPoP(key, "https://acme.example")

	verifier, challenge := client.NewPKCE()
	login, err := j.Grant(ctx, "acme", "access", wire.ConsentRequest{
		ClientID: "page", Subject: "user:2", Scope: "openid email", Claims: []byte(`{"email":"a@example.com","sid":"phone"}`),
		RedirectURI: redirect, CodeChallenge: challenge, Nonce: "n", DPoPJKT: key.Thumbprint(),
	})
	must(nil, err)
	var refused *client.Error
	if _, err := keyless.ExchangeCode(ctx, login.Code, redirect, verifier); !errors.As(err, &refused) || refused.Code != wire.InvalidDPoPProof {
		t.Errorf("the code without its key: %v", err)
	}
	first, err := page.ExchangeCode(ctx, login.Code, redirect, verifier)
	must(nil, err)
	next, err := page.Refresh(ctx, first.RefreshToken, client.TokenOptions{})
	if err != nil || next.TokenType != wire.TokenTypeDPoP || first.IDToken.IsZero() || next.IDToken.IsZero() {
		t.Fatalf("refresh: %+v, %v", next, err)
	}
	if user, err := page.UserInfo(ctx, next.AccessToken); err != nil || user.Subject != "user:2" || string(user.Claims) != `{"sub":"user:2","email":"a@example.com"}` {
		t.Errorf("UserInfo: %s, %v", user.Claims, err)
	}
	if _, err := keyless.UserInfo(ctx, next.AccessToken); !errors.Is(err, client.ErrInvalidToken) {
		t.Errorf("UserInfo without the key: %v", err)
	}
	narrow, err := page.Refresh(ctx, next.RefreshToken, client.TokenOptions{Scope: "email"})
	must(nil, err)
	if _, err := page.UserInfo(ctx, narrow.AccessToken); !errors.Is(err, client.ErrPermissionDenied) {
		t.Errorf("UserInfo without the scope: %v", err)
	}

	if grants, err := j.Grants(ctx, "acme", "user:2"); err != nil || grants[0].Logins[0].Family != login.Family || grants[0].Logins[0].SID != "phone" {
		t.Errorf("the logins: %+v, %v", grants, err)
	}
	if _, err := j.EndLogin(ctx, "acme", "user:2", ""); err == nil {
		t.Error("an empty family was sent")
	}
	if out, err := j.EndSession(ctx, "acme", "user:2", "phone"); err != nil || out.Expired {
		t.Errorf("end the session: %+v, %v", out, err)
	}
	if out, err := j.EndLogin(ctx, "acme", "user:2", login.Family); err != nil || !out.Expired {
		t.Errorf("end the login again: %+v, %v", out, err)
	}
	if _, err := page.UserInfo(ctx, next.AccessToken); !errors.Is(err, client.ErrInvalidToken) {
		t.Errorf("UserInfo after the end: %v", err)
	}
}
