package jwtauthtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestDiscoveryURLWithAQuery(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole())
	m.issuer.Handle(mockissuer.DiscoveryPath, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "appid=42" {
			http.NotFound(w, r)
			return
		}
		m.issuer.ServeHTTP(w, r)
	})
	url := m.issuer.URL + mockissuer.DiscoveryPath + "?appid=42"

	m.configure(m.issuer.Config(), object{"oidc_discovery_url": url})
	m.want("with a query", m.login("r", m.issuer.Token(nil)), "", "")

	// Renewals and revocations find a login by this name.
	if got := (&authstate.JWTConfig{DiscoveryURL: url}).IssuerName(); got != m.issuer.URL {
		t.Errorf("the issuer is %q, want %q", got, m.issuer.URL)
	}

	_, err := m.tryConfig(m.issuer.Config(), object{"oidc_discovery_url": url + "0"})
	m.wantRejected(err, "oidc_discovery_url", "status 404")

	_, err = m.tryConfig(m.issuer.Config(), object{"oidc_discovery_url": m.issuer.URL + "?appid=42"})
	m.wantRejected(err, "oidc_discovery_url", "full URL")
}

// The role is the one in docs/access/login-ci.md, and the tokens have the shape of aws sts get-web-identity-token.
func TestLoginFromAWS(t *testing.T) {
	const arn = "arn:aws:iam::123456789012:role/release"
	const orgClaim = "/https:~1~1sts.amazonaws.com~1/org_id"
	m := newMethod(t)
	encode := func(value any) []byte {
		text, err := json.Marshal(value)
		m.Succeeds(err)
		return text
	}

	private, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	m.Succeeds(err)
	key := jose.JSONWebKey{Key: private, KeyID: "EC384_0", Algorithm: "ES384", Use: "sig"}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES384, Key: key}, nil)
	m.Succeeds(err)

	m.issuer.Handle(mockissuer.JWKSPath, serveText(string(encode(object{"keys": []any{key.Public()}}))))
	m.configure(object{"oidc_discovery_url": m.issuer.URL, "oidc_discovery_ca_pem": m.issuer.CA})
	m.role("release", jobRole(), object{
		"bound_audiences": "https://signet.example",
		"bound_subject":   arn,
		"bound_claims":    object{orgClaim: "o-abc1234567"},
	})

	login := func(subject, organization string) outcome {
		expires := time.Now().Add(time.Hour)
		signed, err := signer.Sign(encode(object{
			"iss": m.issuer.URL,
			"aud": "https://signet.example",
			"sub": subject,
			"iat": time.Now().Unix(),
			"exp": expires.Unix(),
			"https://sts.amazonaws.com/": object{
				"aws_account":  "123456789012",
				"org_id":       organization,
				"request_tags": object{"org_id": "o-abc1234567"},
			},
		}))
		m.Succeeds(err)
		compact, err := signed.CompactSerialize()
		m.Succeeds(err)

		token, err := client.ExtractJWT(encode(object{"WebIdentityToken": compact, "Expiration": expires}), "file")
		m.Succeeds(err)
		return m.login("release", token.Reveal())
	}

	m.want("the bound role", login(arn, "o-abc1234567"), "", "")
	m.want("another role", login(arn+"-test", "o-abc1234567"), "bound_subject", "invalid subject")
	m.want("another organization", login(arn, "o-other"), "bound_claims."+orgClaim, "org_id")
}
