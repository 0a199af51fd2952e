package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest/mockissuer"
	"github.com/signet-kms/signet/api/apitest/testca"
	"github.com/signet-kms/signet/client/wire"
)

// rolesOfEveryKind enables the auth methods, and maps the path of a role in each to its required settings.
func (p *provider) rolesOfEveryKind() map[string]fields {
	for mount, typ := range map[string]string{"github": "jwt", "sso": "oidc", "eu/k8s": "kubernetes", "tls": "cert"} {
		p.must("sys/auth/"+mount, fields{"type": typ})
	}

	job := fields{"role_type": "jwt", "user_claim": "sub", "bound_audiences": "signet", "bound_subject": "job"}
	return map[string]fields{
		"auth/approle/role/r": {},
		"auth/token/roles/r":  {"allowed_policies_glob": "team-*"},
		"auth/github/role/r":  job,
		"auth/sso/role/r":     {"user_claim": "sub", "bound_subject": "ann", "allowed_redirect_uris": "https://a.test"},
		"auth/tls/certs/r":    {"certificate": testca.Root(p.t, "ca").PEM(), "allowed_common_names": "web"},
		"auth/eu/k8s/role/r": {
			"audience":                         "signet",
			"bound_service_account_names":      "web",
			"bound_service_account_namespaces": "shop",
		},
	}
}

func TestEmptyValueThatRemovesALimitWarns(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	check := func(path, name, value string) {
		t.Helper()
		p.must(path, fields{name: value})

		emptied := p.must(path, fields{name: ""}).warnedOf(name + " setting")
		if emptied.Code != http.StatusNoContent {
			t.Errorf("%s, %s: got status %d, want 204", path, name, emptied.Code)
		}
		p.must(path, fields{name: ""}).warnedOf("") // there is no limit left to remove
	}

	for path, required := range p.rolesOfEveryKind() {
		p.must(path, required)
		for _, name := range []string{"token_ttl", "token_explicit_max_ttl", "token_num_uses", "period"} {
			check(path, name, "60")
		}

		p.must(path, fields{"token_num_uses": 3})
		p.must(path, fields{"token_num_uses": 0}).warnedOf("")
	}

	check("auth/github/role/r", "token_max_ttl", "1h")
	check("auth/sso/role/r", "max_age", "1h")
	check("auth/approle/role/r", "secret_id_ttl", "1h")
	check("auth/approle/role/r", "secret_id_bound_cidrs", "10.0.0.0/8")
	check("auth/approle/role/r/token-max-ttl", "token_max_ttl", "1h")
	check("auth/token/roles/r", "disallowed_policies", "admin")
	check("auth/token/roles/r", "token_bound_cidrs", "10.0.0.0/8")
}

func TestNameWithASlashIsExplained(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	paths := []string{"transit/keys/r", "jwt/foreign/r", "identity/applications/r"}
	for path := range p.rolesOfEveryKind() {
		paths = append(paths, path)
	}

	for _, path := range paths {
		for _, rest := range []string{"/shop", "/shop/main"} {
			got := p.root("POST", path+rest, nil).refused(404, wire.UnsupportedPath, "contain a slash")
			if strings.Contains(got.Body.String(), "approle") {
				t.Errorf("%s: the error refers to AppRole: %s", path+rest, got.Body)
			}
		}
	}
}

func TestDamagedPEMIsRejected(t *testing.T) {
	f := newAbroad(t)
	f.rolesOfEveryKind()
	f.must("transit/keys/signer", fields{"type": "ecdsa-p256"})

	damaged := func(block string) string { return block + block[1:] }
	ca := damaged(f.idp.CA)
	key := damaged(f.idp.PublicKey())
	jwks := fields{"jwks_url": f.idp.URL + mockissuer.JWKSPath, "jwks_ca_pem": ca, "bound_issuer": f.idp.URL}

	for _, c := range []struct {
		path, field string
		body        fields
	}{
		{"auth/github/config", "jwks_ca_pem", jwks},
		{"auth/github/config", "jwks_pairs", fields{"jwks_pairs": []fields{jwks}}},
		{"auth/github/config", "jwt_validation_pubkeys", fields{"jwt_validation_pubkeys": key, "bound_issuer": "a"}},
		{"auth/sso/config", "oidc_discovery_ca_pem", fields(f.idp.Config()).with(fields{"oidc_discovery_ca_pem": ca})},
		{"auth/eu/k8s/config", "kubernetes_ca_cert", fields{"kubernetes_host": f.idp.URL, "kubernetes_ca_cert": ca}},
		{"auth/eu/k8s/config", "pem_keys", fields{"kubernetes_host": f.idp.URL, "pem_keys": []string{key}}},
		{"auth/tls/certs/r", "certificate", fields{"certificate": ca}},
		{"auth/tls/crls/r", "crl", fields{"crl": damaged(testca.Root(t, "ca").CRL(t))}},
		{"transit/keys/signer/set-certificate", "certificate_chain", fields{"certificate_chain": ca}},
		{"transit/keys/public/import", "public_key", fields{"type": "ecdsa-p256", "public_key": key}},
		{"sys/storage/raft/join", "leader_ca_cert", fields{"leader_api_addr": f.idp.URL, "leader_ca_cert": ca}},
	} {
		f.root("POST", c.path, c.body).refused(400, wire.BadRequest, "block 2 is damaged").has("field", c.field)
	}
	f.write(fields{"jwks_ca_pem": ca}).refused(400, wire.BadRequest, "block 2 is damaged")
}

func TestForeignIssuerWithAQueryAndEmptyKeyOps(t *testing.T) {
	f := newAbroad(t)
	f.idp.Handle("/app-keys", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "appid=42" {
			http.NotFound(w, r)
			return
		}
		keys := httptest.NewRecorder()
		f.idp.ServeHTTP(keys, httptest.NewRequest("GET", mockissuer.JWKSPath, nil))
		_, _ = w.Write([]byte(strings.Replace(keys.Body.String(), `"kty"`, `"key_ops":[],"kty"`, 1)))
	})

	f.write(fields{"jwks_url": f.idp.URL + "/app-keys?appid=42"}).ok()
	f.judge(f.token(nil), "")
}
