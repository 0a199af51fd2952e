package jwt_test

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/stored"
)

// revokedByClient revokes a token of acme as its client does.
func revokedByClient(n *kmstest.Node, token string) error {
	return n.JWT.RevokeByClient(n.T.Context(), n.RootCall("jwt/revocation/acme"), "acme", jwt.Form{Token: token})
}

// A client that logs out while the key is suspended is logged out once the key is back.
func TestAClientRevokesUnderASuspendedKey(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	v, _ := jwt.FindIssuer(n.RootCall("x").View, "acme")
	kid := v.Signer().KID
	set := func(s stored.VersionState) {
		t.Helper()
		if _, err := n.JWT.SetIssuerState(t.Context(), n.RootCall("jwt/issuers/acme/state"), "acme", wire.VersionStateRequest{KID: wire.StringOf(kid), State: wire.StringOf(string(s))}); err != nil {
			t.Fatal(err)
		}
	}
	set(stored.Suspended)
	if err := revokedByClient(n, token); err != nil {
		t.Fatal(err)
	}
	set(stored.Active)
	if r := reason(n, "acme", token); r != "revoked" {
		t.Fatalf("a token that its client revoked under a suspended key is %q afterwards", r)
	}
}

// A client may send the token as its file has it.
func TestAClientRevokesALine(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	if got := n.Introspect(n.RootCall("jwt/introspect/acme"), token+"\r\n", ""); got == `{"active":false}` {
		t.Error("introspection of a line: not active")
	}
	if err := revokedByClient(n, token+"\n"); err != nil {
		t.Fatal(err)
	}
	if r := reason(n, "acme", token); r != "revoked" {
		t.Errorf("a revoked token is %q", r)
	}
}

// A client has the encrypted token alone, and revokes it by that.
func TestAClientRevokesAnEncryptedToken(t *testing.T) {
	n := kmstest.NewNode(t)
	nestedIssuer(n, "acme")
	for _, profile := range []string{"rsa", "aes"} {
		token, other := n.MustNest("acme", profile), n.MustNest("acme", profile)
		if err := revokedByClient(n, token); err != nil {
			t.Fatal(err)
		}
		if v := decrypted(n, "acme", token, jwt.Demand{}); v.Reason != "revoked" {
			t.Errorf("%s: an encrypted token that its client revoked: %+v", profile, v)
		}
		if v := decrypted(n, "acme", other, jwt.Demand{}); !v.Active {
			t.Errorf("%s: another one: %+v", profile, v)
		}
	}
	// What is encrypted for others may be ours, and is not called revoked.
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
	token, err := n.JWT.SignPayload(n.RootCall("jwt/sign/acme/access"), payload)
	if err != nil {
		n.T.Fatal(err)
	}
	return token
}

// A token that is over by the clock of this node may be accepted by another one.
func TestAClientRevokesWhatIsOverHereAlone(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	now := time.Now().Unix()
	token := signedClaims(n, map[string]any{"iss": "https://acme.example", "jti": "old", "iat": now - 100, "exp": now - 2 - jose.MaxLeeway})
	c := n.RootCall("jwt/revocation/acme")
	behind := *c.View.State // by the cluster's time the clock of this node is ahead
	behind.Time -= 10 * int64(time.Second)
	c.View = c.View.WithState(&behind)
	if err := n.JWT.RevokeByClient(t.Context(), c, "acme", jwt.Form{Token: token}); err != nil {
		t.Fatal(err)
	}
	v, _ := jwt.FindIssuer(n.RootCall("x").View, "acme")
	if revoked, _ := n.Core.Replica.View().Issued(v.EntryOfJTI("old")); !revoked {
		t.Fatal("the revocation of a token that other nodes may accept was answered and not recorded")
	}
}
