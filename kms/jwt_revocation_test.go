package kms

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state"
)

// revokedByClient revokes a token of acme as its client does.
func (n *node) revokedByClient(token string) error {
	return n.RevokeByClient(n.t.Context(), n.rootCall("jwt/revocation/acme"), "acme", JWTForm{Token: token})
}

// A client that logs out while the key is suspended is logged out once the key is back.
func TestAClientRevokesUnderASuspendedKey(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	token := n.mustIssue("acme", "user:1")
	v, _ := n.rootCall("x").view.issuer("acme")
	kid := v.Signer().KID
	set := func(s state.VersionState) {
		t.Helper()
		if _, err := n.SetIssuerState(t.Context(), n.rootCall("jwt/issuers/acme/state"), "acme", StateRequest{KID: kid, State: string(s)}); err != nil {
			t.Fatal(err)
		}
	}
	set(state.Suspended)
	if err := n.revokedByClient(token); err != nil {
		t.Fatal(err)
	}
	set(state.Active)
	if r := n.reason("acme", token); r != "revoked" {
		t.Fatalf("a token that its client revoked under a suspended key is %q afterwards", r)
	}
}

// A client may send the token as its file has it.
func TestAClientRevokesALine(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	token := n.mustIssue("acme", "user:1")
	if got := n.introspect(n.rootCall("jwt/introspect/acme"), token+"\r\n", ""); got == `{"active":false}` {
		t.Error("introspection of a line: not active")
	}
	if err := n.revokedByClient(token + "\n"); err != nil {
		t.Fatal(err)
	}
	if r := n.reason("acme", token); r != "revoked" {
		t.Errorf("a revoked token is %q", r)
	}
}

// A client has the encrypted token alone, and revokes it by that.
func TestAClientRevokesAnEncryptedToken(t *testing.T) {
	n := newNode(t)
	n.nestedIssuer("acme")
	for _, profile := range []string{"rsa", "aes"} {
		token, other := n.mustNest("acme", profile), n.mustNest("acme", profile)
		if err := n.revokedByClient(token); err != nil {
			t.Fatal(err)
		}
		if v := n.decrypted("acme", token, JWTDemand{}); v.Reason != "revoked" {
			t.Errorf("%s: an encrypted token that its client revoked: %+v", profile, v)
		}
		if v := n.decrypted("acme", other, JWTDemand{}); !v.Active {
			t.Errorf("%s: another one: %+v", profile, v)
		}
	}
	// What is encrypted for others may be ours, and is not called revoked.
	if err := n.revokedByClient(n.encrypted("elsewhere", "JWT", "x", nil)); !errors.Is(err, ErrUnsupported) {
		t.Errorf("encrypted to a key that is not here: %v", err)
	}
	if err := n.revokedByClient(n.encrypted(n.latest("rsa").KID, "JWT", "x", nil)); err != nil {
		t.Errorf("no token of the issuer inside: %v", err)
	}
}

// signedClaims signs any claims with the key of acme.
func (n *node) signedClaims(claims map[string]any) string {
	n.t.Helper()
	payload, err := json.Marshal(claims)
	if err != nil {
		n.t.Fatal(err)
	}
	token, err := n.SignPayload(n.rootCall("jwt/sign/acme/access"), payload)
	if err != nil {
		n.t.Fatal(err)
	}
	return token
}

// A token that is over by the clock of this node may be accepted by another one.
func TestAClientRevokesWhatIsOverHereAlone(t *testing.T) {
	n := newNode(t)
	n.issuer("acme", "", `{}`)
	now := time.Now().Unix()
	token := n.signedClaims(map[string]any{"iss": "https://acme.example", "jti": "old", "iat": now - 100, "exp": now - 2 - jose.MaxLeeway})
	c := n.rootCall("jwt/revocation/acme")
	behind := *c.view.State // by the cluster's time the clock of this node is ahead
	behind.Time -= 10 * int64(time.Second)
	c.view = c.view.WithState(&behind)
	if err := n.RevokeByClient(t.Context(), c, "acme", JWTForm{Token: token}); err != nil {
		t.Fatal(err)
	}
	v, _ := n.rootCall("x").view.issuer("acme")
	if revoked, _ := n.currentView().Issued(v.EntryOfJTI("old")); !revoked {
		t.Fatal("the revocation of a token that other nodes may accept was answered and not recorded")
	}
}
