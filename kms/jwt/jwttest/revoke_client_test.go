package jwttest

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// revokedByClient revokes a token of the issuer acme through the RFC 7009 endpoint.
func revokedByClient(n *kmstest.Node, token string) error {
	return n.JWT.RevokeByClient(n.T.Context(), n.RootCall("jwt/revocation/acme"), "acme", jwt.Form{Token: token})
}

// A token revoked while its key is suspended stays revoked after the key is reactivated.
func TestAClientRevokesUnderASuspendedKey(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	kid := signerOf(n, "acme")
	set := func(s keystate.VersionState) {
		t.Helper()
		if _, err := n.JWT.SetIssuerState(t.Context(), n.RootCall("jwt/issuers/acme/state"), "acme", wire.VersionStateRequest{KID: wire.StringOf(kid), State: wire.StringOf(string(s))}); err != nil {
			t.Fatal(err)
		}
	}
	set(keystate.Suspended)
	if err := revokedByClient(n, token); err != nil {
		t.Fatal(err)
	}
	set(keystate.Active)
	if r := reason(n, "acme", token); r != "revoked" {
		t.Fatalf("a token that its client revoked under a suspended key is %q afterwards", r)
	}
}

// A token may be sent with a trailing newline, as read from a file.
func TestClientRevokeAcceptsTrailingNewline(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	if got := n.Introspect(n.RootCall("jwt/introspect/acme"), token+"\r\n", ""); got == `{"active":false}` {
		t.Error("a token with a trailing newline is inactive")
	}
	if err := revokedByClient(n, token+"\n"); err != nil {
		t.Fatal(err)
	}
	if r := reason(n, "acme", token); r != "revoked" {
		t.Errorf("a revoked token is %q", r)
	}
}

// Revocation accepts an encrypted token, because the client never sees the decrypted form.
func TestAClientRevokesAnEncryptedToken(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	nestedIssuer(n, "acme")
	for _, profile := range []string{"rsa", "aes"} {
		token, other := n.MustNest("acme", profile), n.MustNest("acme", profile)
		if err := revokedByClient(n, token); err != nil {
			t.Fatal(err)
		}
		if v := decrypted(n, "acme", token, jwt.VerifyOptions{}); v.Reason != "revoked" {
			t.Errorf("%s: an encrypted token that its client revoked: %+v", profile, v)
		}
		if v := decrypted(n, "acme", other, jwt.VerifyOptions{}); !v.Active {
			t.Errorf("%s: another one: %+v", profile, v)
		}
	}
	// Signet cannot decrypt a JWE for an external recipient. The token inside would stay active, so
	// the revocation must not report success.
	if err := revokedByClient(n, encrypted(n, "elsewhere", "JWT", "x", nil)); !errors.Is(err, errs.Unsupported) {
		t.Errorf("encrypted to a key that is not here: %v", err)
	}
	if err := revokedByClient(n, encrypted(n, n.Latest("rsa").KID, "JWT", "x", nil)); err != nil {
		t.Errorf("no token of the issuer inside: %v", err)
	}
}

// signedClaims signs any claims with the key of acme.
func signedClaims(n *kmstest.Node, claims map[string]any) string {
	n.T.Helper()
	payload, err := json.Marshal(claims)
	if err != nil {
		n.T.Fatal(err)
	}
	token, err := signPayload(n, payload)
	if err != nil {
		n.T.Fatal(err)
	}
	return token
}

// A revocation is stored even if the token has expired by this node's clock, since other nodes may
// still accept the token.
func TestClientRevokesLocallyExpiredToken(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	now := time.Now().Unix()
	token := signedClaims(n, map[string]any{"iss": "https://acme.example", "jti": "old", "iat": now - 100, "exp": now - 2 - jose.MaxLeeway})
	c := n.RootCall("jwt/revocation/acme")
	behind := *c.View.State // make the state's timestamp lag behind this node's clock
	behind.Time -= 10 * int64(time.Second)
	c.View = c.View.WithState(&behind)
	if err := n.JWT.RevokeByClient(t.Context(), c, "acme", jwt.Form{Token: token}); err != nil {
		t.Fatal(err)
	}
	if revoked, _ := n.Core.Replica.View().Issued(entryOfJTI(n, "old")); !revoked {
		t.Fatal("the revocation of a token that other nodes may accept succeeded but was not stored")
	}
}

func TestRevocationByAClient(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Issuer("other", "", `{}`)
	token, foreign := n.MustIssue("acme", "user:1"), n.MustIssue("other", "user:1")
	as := func(c *node.Call, token string) error {
		return n.JWT.RevokeByClient(t.Context(), c, "acme", jwt.Form{Token: token})
	}
	call := func(application, rules string) *node.Call {
		c := n.RootCall("jwt/revocation/acme")
		if _, err := n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &authstate.PutPolicy{Policy: authstate.Policy{Name: "client", Text: rules}}); err != nil {
			t.Fatal(err)
		}
		n.Core.Refresh(c)
		c.Caller = policy.Caller{Application: application, Policies: []string{"client"}, ACL: access.PoliciesACL(c.View, []string{"client"})}
		c.SetLogin(c.Login, &authstate.Token{}, c.Caller)
		return c
	}
	const may, mayAll = `path "jwt/revocation/acme" { capabilities = ["update"] }`, `path "jwt/rev*" { capabilities = ["update"] }`
	for _, nothing := range []string{"x", foreign, token[:len(token)-4]} {
		if err := as(call("web", may), nothing); err != nil {
			t.Errorf("invalid or foreign token: %v", err)
		}
	}
	if err := as(call("web", may), token); !errors.Is(err, errs.WrongClient) {
		t.Errorf("another client's token: %v", err)
	}
	if err := as(call("", may), token); !errors.Is(err, errs.WrongClient) {
		t.Errorf("caller without a client id: %v", err)
	}
	if err := as(call("web", ""), token); !errors.Is(err, errs.PermissionDenied) {
		t.Errorf("without a policy: %v", err)
	}
	if reason(n, "acme", token) != "" || reason(n, "other", foreign) != "" {
		t.Fatal("a refused request revoked a token")
	}
	own := call("", may)
	own.Token = n.RootCall("x").Token // act as the caller that the JWT was issued to
	if err := as(own, token); err != nil || reason(n, "acme", token) != "revoked" {
		t.Fatalf("the caller's own token: %v", err)
	}
	if err := as(own, token); err != nil {
		t.Errorf("again: %v", err)
	}
	second := n.MustIssue("acme", "user:1")
	if err := as(call("web", mayAll), second); err != nil || reason(n, "acme", second) != "revoked" {
		t.Errorf("an operator: %v", err)
	}
}

// The cluster's time is ahead after a wrong clock. A short revocation must not then seem to outlast the token.
func TestClientExtendsAShortRevocationWhileTimeIsAhead(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"ttl":3600,"max_ttl":3600}`)
	n.AdvanceTime(365 * 24 * time.Hour)

	issued, err := n.Issue("acme", kmstest.Subject("user:1"))
	if err != nil {
		t.Fatal(err)
	}
	token, err := jose.Parse(string(issued.Token))
	if err != nil {
		t.Fatal(err)
	}
	claims, err := jose.ParseClaims(token.Payload)
	if err != nil {
		t.Fatal(err)
	}

	mustRevoke(n, "acme", jwt.RevokeRequest{JTI: claims.JTI, Expires: claims.IssuedAt.Unix() + 600})
	if err := revokedByClient(n, string(issued.Token)); err != nil {
		t.Fatal(err)
	}

	view := n.Core.Replica.View()
	keptUntil := time.Unix(0, view.KeptUntil(entryOfJTI(n, claims.JTI))-view.Ahead)
	if expiry := time.Unix(claims.Expires.Unix(), 0); keptUntil.Before(expiry) {
		t.Errorf("the revocation is kept until %v, but the token is valid until %v", keptUntil, expiry)
	}
}
