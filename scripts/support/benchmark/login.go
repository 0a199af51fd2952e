package main

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// loginWithJWT trades a CI job's RS256 token for a batch token. The issuer's key is pasted, so neither
// server makes a request of its own.
func loginWithJWT(ctx context.Context, s *server) (call, error) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, err
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: key}, nil)
	if err != nil {
		return nil, err
	}
	now := time.Now().Unix()
	signed, err := signer.Sign(fmt.Appendf(nil, `{"iss":"https://ci.example","aud":"signet","sub":"repo:acme/shop:ref:refs/heads/main",`+
		`"repository":"acme/shop","ref":"refs/heads/main","run_id":"1234567890","iat":%d,"exp":%d}`, now, now+3600))
	if err != nil {
		return nil, err
	}
	token, err := signed.CompactSerialize()
	if err != nil {
		return nil, err
	}
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return nil, err
	}
	err = s.apply(ctx,
		write{"sys/auth/ci", `{"type":"jwt"}`},
		write{"auth/ci/config", fmt.Sprintf(`{"bound_issuer":"https://ci.example","jwt_validation_pubkeys":[%q]}`, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public}))},
		write{"auth/ci/role/release", `{"role_type":"jwt","user_claim":"repository","bound_audiences":["signet"],"bound_claims":{"repository":"acme/shop"},` +
			`"claim_mappings":{"ref":"ref","run_id":"run"},"token_type":"batch","token_policies":["bench"],"token_ttl":"10m"}`})
	return s.expect(s.http1, "", "POST", "auth/ci/login", fmt.Sprintf(`{"role":"release","jwt":%q}`, token), `"token_type":"batch"`), err
}
