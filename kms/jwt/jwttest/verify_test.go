package jwttest

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
)

// Each row breaks one rule of verifier.checkClaims, with a token whose signature is valid.
func TestCheckClaims(t *testing.T) {
	t.Parallel()
	type claims = map[string]any
	type options = jwt.VerifyOptions

	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Profile("acme", "tenant", `{"claims":{"forced":{"tenant":"a"}}}`)
	now := time.Now().Unix()
	sign := func(changes claims) string {
		all := claims{"iss": "https://acme.example", "sub": "ann", "aud": "a", "iat": now - 600, "exp": now + 3600}
		maps.Copy(all, changes)
		return signedClaims(n, all)
	}

	n.Application("blocked", wire.ApplicationRequest{})
	n.Block("blocked", true)
	n.Application("revoked", wire.ApplicationRequest{})
	mustRevoke(n, "acme", jwt.RevokeRequest{ClientID: "revoked"})
	mustRevoke(n, "acme", jwt.RevokeRequest{Subject: "revoked"})
	n.Succeeds(revokedByClient(n, sign(claims{"jti": "revoked"})))
	verdict(n, "acme", sign(claims{"jti": "used"}), options{SingleUse: true})
	bound := claims{"jti": jose.NewJTI(jose.Bound, &[16]byte{}), "cnf": claims{"jkt": strings.Repeat("A", 43)}}

	for _, tc := range []struct {
		name    string
		claims  claims
		options options
		want    jose.Reason
	}{
		{"valid", nil, options{}, jose.ReasonNone},
		{"another typ", nil, options{Typ: "other+jwt"}, jose.ReasonWrongType},
		{"ID token", claims{"jti": jose.NewJTI(jose.IDToken, &[16]byte{})}, options{}, jose.ReasonWrongType},
		{"another issuer", claims{"iss": "other"}, options{}, jose.ReasonWrongIssuer},
		{"another audience", nil, options{Audience: "b"}, jose.ReasonWrongAudience},
		{"expired", claims{"exp": now - 300}, options{}, jose.ReasonExpired},
		{"too old", nil, options{MaxAge: time.Minute}, jose.ReasonExpired},
		{"not yet valid", claims{"nbf": now + 3000}, options{}, jose.ReasonNotYetValid},
		{"another profile", nil, options{Profile: "tenant"}, jose.ReasonWrongType},
		{"revoked token", claims{"jti": "revoked"}, options{}, jose.ReasonRevoked},
		{"revoked subject", claims{"sub": "revoked"}, options{}, jose.ReasonRevoked},
		{"revoked application", claims{"client_id": "revoked"}, options{}, jose.ReasonRevoked},
		{"blocked application", claims{"client_id": "blocked"}, options{}, jose.ReasonRevoked},
		{"already used", claims{"jti": "used"}, options{}, jose.ReasonReplayed},
		{"bound", bound, options{}, jose.ReasonBadProof},
		{"bound, and the caller checks the proof", bound, options{AllowBound: true}, jose.ReasonNone},
		{"missing scope", nil, options{Scope: "write"}, jose.ReasonInsufficientScope},
		{"the proof comes before the scope", bound, options{Scope: "write"}, jose.ReasonBadProof},
	} {
		if got := verdict(n, "acme", sign(tc.claims), tc.options).Reason; got != string(tc.want) {
			t.Errorf("%s: reason = %q, want %q", tc.name, got, tc.want)
		}
	}

	token := sign(nil)
	compromise := wire.CompromiseRequest{KID: wire.StringOf(n.Latest("acme").KID)}
	_, err := n.JWT.CompromiseVersion(t.Context(), n.RootCall("jwt/compromise/acme"), "acme", compromise)
	n.Succeeds(err)
	if got := reason(n, "acme", token); got != string(jose.ReasonKeyCompromised) {
		t.Errorf("compromised key: reason = %q, want key_compromised", got)
	}
}
