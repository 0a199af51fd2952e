package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"net/http"
)

// externalLogins sets up the methods jwt, kubernetes and cert, and logs in with a JWT that lasts for
// decades. It does nothing if the server's release lacks them.
func (d *server) externalLogins() error {
	if r, err := d.send(http.MethodPost, "sys/auth/jobs", object{"type": "jwt"}); err != nil || r.unsupported() {
		return err
	}
	config, jwtFor := newProvider()
	login := object{"role": "release", "jwt": jwtFor("shop")}
	_, certificate, err := certifiedKey()
	if err != nil {
		return err
	}
	for _, w := range []struct {
		path string
		body object
	}{
		{"auth/jobs/config", config},
		{"auth/jobs/role/release", object{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "signet", "bound_claims": object{"ref": "main"}, "claim_mappings": object{"ref": "ref"}}},
		{"auth/jobs/login", login},
		{"sys/auth/pods", object{"type": "kubernetes"}},
		{"auth/pods/config", object{"kubernetes_host": "https://cluster.example", "kubernetes_ca_cert": certificate, "token_reviewer_jwt": login["jwt"], "disable_local_ca_jwt": true}},
		{"auth/pods/role/web", object{"bound_service_account_names": "web", "bound_service_account_namespaces": "shop", "audience": "signet", "token_ttl": "1h"}},
		{"sys/auth/hosts", object{"type": "cert"}},
		{"auth/hosts/config", object{"disable_binding": true}},
		{"auth/hosts/certs/web", object{"certificate": certificate, "allowed_uri_sans": "spiffe://shop.example/*"}},
	} {
		if _, err := d.must(http.MethodPost, w.path, w.body); err != nil {
			return err
		}
	}
	d.readLater("auth/jobs/config", "auth/jobs/role/release", "auth/pods/config", "auth/pods/role/web", "auth/hosts/config", "auth/hosts/certs/web")
	d.queueRequest("auth/jobs/explain", login)
	return nil
}

// newProvider returns the configuration of a jwt auth method, and a function that signs JWTs for it.
func newProvider() (config map[string]any, jwtFor func(subject string) string) {
	key, private, _ := ed25519.GenerateKey(nil)
	spki, _ := x509.MarshalPKIXPublicKey(key)
	config = map[string]any{
		"bound_issuer": "https://ci.example", "jwt_supported_algs": "EdDSA",
		"jwt_validation_pubkeys": []string{string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))},
	}
	return config, func(subject string) string {
		encode := base64.RawURLEncoding.EncodeToString
		claims := `{"iss":"https://ci.example","aud":"signet","sub":"` + subject + `","ref":"main","iat":1700000000,"exp":4000000000}`
		jwt := encode([]byte(`{"alg":"EdDSA"}`)) + "." + encode([]byte(claims))
		return jwt + "." + encode(ed25519.Sign(private, []byte(jwt)))
	}
}
