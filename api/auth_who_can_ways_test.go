package api_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
)

// givesNoAccess matches the paths of the routes that may seem to give their caller more access, but that who-can
// doesn't follow. A new route belongs either here, with its reason, or in kms/whocan.
var givesNoAccess = pathsMatching(
	// These change a role, which who-can leaves out like a change to a policy.
	`auth/(token/roles|[a-z]+/role|cert/certs)/{role}`,
	`auth/approle/role/{role}/(policies|period|bind-secret-id|bound-cidr-list)`,
	`auth/approle/role/{role}/(token-(bound-cidrs|num-uses|ttl|max-ttl)|secret-id-(bound-cidrs|num-uses|ttl))`,

	// The caller must already have a credential, and gets nothing that it doesn't stand for.
	`auth/[a-z]+/(login|oidc/auth_url|oidc/callback)`,
	`auth/token/(lookup|renew)(-self|-accessor)?`,
	`auth/cert/(config|crls/{name})`,
	`sys/console/session(/renew)?`,
	`sys/wrapping/(wrap|unwrap|rewrap)`,
	`jwt/decrypt/{issuer}`,

	// An OAuth client needs either a policy for jwt/sign, or a code from a caller of jwt/grant.
	`/issuers/{issuer}/token`,

	// These need unseal key shares, or yield something that is useless without them.
	`sys/(init|generate-root|rekey|rotate/root|rotate/recovery).*`,
	`sys/storage/raft/(standing-)?join-token`,

	// These only take access away, or return no credential.
	`auth/token/(accessors|revoke(-self|-accessor|-orphan)?)`,
	`auth/approle/(tidy/secret-id|role/{role}/secret-id(-accessor)?/destroy)`,
	`{mount}/random.*`,
)

// mayGiveAccess reports whether a route returns a secret, or writes to an auth method.
func mayGiveAccess(r *rest.Route) bool {
	writesAuth := strings.HasPrefix(r.Path, "auth/") && r.Effect == rest.MayWrite
	return writesAuth || slices.ContainsFunc(r.Handler.Responses, func(response rest.Response) bool {
		return response.Type != nil && hasCredential(response.Type, map[reflect.Type]bool{})
	})
}

func hasCredential(t reflect.Type, seen map[reflect.Type]bool) bool {
	if t == reflect.TypeFor[wire.Secret]() || t == reflect.TypeFor[wire.RoleIDData]() {
		return true
	}
	if seen[t] {
		return false
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return hasCredential(t.Elem(), seen)
	case reflect.Struct:
		for field := range t.Fields() {
			if hasCredential(field.Type, seen) {
				return true
			}
		}
	}
	return false
}

// newLoginFixture adds the policy "sign" for the returned key, and the key "idp" that auth methods can trust.
func newLoginFixture(t *testing.T) (f accessFixture, key wire.AccessRequest, idp []byte) {
	f, objects := newAccessFixture(t)
	f.policy("sign", "transit/sign/web", "update")
	f.Post("transit/keys/idp", `{"type":"ecdsa-p256"}`).WantOK()

	exported := resttest.Decode[struct {
		Keys map[string]string `json:"keys"`
	}](f.Get("transit/export/public-key/idp"))
	return f, objects[0], []byte(exported.Keys["1"])
}

const signingJWTRole = `{"role_type":"jwt","user_claim":"sub","bound_subject":"x","bound_audiences":"y",` +
	`"token_policies":"sign"}`

// indirectAccess returns the paths through which each policy and role gains access.
func (f accessFixture) indirectAccess(key wire.AccessRequest) map[string]string {
	all := map[string]string{}
	for _, e := range f.whoCan(key).Indirect {
		all[e.Kind+" "+e.Name] = strings.Join(e.Via, " ")
	}
	return all
}

func TestWhoCanFollowsEveryRouteThatIssuesACredential(t *testing.T) {
	t.Parallel()
	f, key, idp := newLoginFixture(t)
	f.Post("auth/token/roles/job", `{"allowed_policies":"sign"}`).WantOK()
	f.Post("auth/approle/role/job", `{"token_policies":"sign"}`).WantOK()
	f.Post("auth/approle/role/open",
		`{"token_policies":"sign","bind_secret_id":false,"secret_id_bound_cidrs":"127.0.0.1/32"}`).WantOK()
	for _, method := range []string{"jwt", "oidc", "kubernetes", "cert"} {
		f.Post("sys/auth/"+method, fmt.Sprintf(`{"type":%q}`, method)).WantOK()
	}
	f.Post("auth/jwt/role/job", signingJWTRole).WantOK()
	f.Post("auth/oidc/role/job", signingJWTRole).WantOK()
	f.Post("auth/kubernetes/role/job", `{"bound_service_account_names":"a","bound_service_account_namespaces":"b",`+
		`"audience":"signet","token_policies":"sign"}`).WantOK()
	f.Post("auth/jwt/config",
		fmt.Sprintf(`{"jwt_validation_pubkeys":[%q],"bound_issuer":"https://acme.example/issuers/acme"}`, idp)).WantOK()

	fill := strings.NewReplacer("{role}/role-id", "open/role-id", "{role}", "job", "{mount}", "transit",
		"{name}", "idp", "{issuer}", "acme", "{profile}", "access", "{hash}", "sha2-512")
	for _, r := range resttest.APIRoutes() {
		if !mayGiveAccess(r) || givesNoAccess.MatchString(r.Path) {
			continue
		}

		writeRules(t, f.Client, fill.Replace(r.Path), "all")
		if f.indirectAccess(key)["policy p"] == "" {
			t.Errorf("%s %s: who-can doesn't list its callers; follow it in kms/whocan, or add it to givesNoAccess",
				r.Methods, r.Path)
		}
	}
}

func TestWhoCanFollowsSecretIDs(t *testing.T) {
	t.Parallel()
	f, key, _ := newLoginFixture(t)
	f.Post("sys/auth/team/ci", `{"type":"approle"}`).WantOK()
	f.Post("auth/team/ci/role/shop", `{"token_policies":"sign,deliver"}`).WantOK()
	f.policy("deliver", "auth/team/ci/role/shop/secret-id", "update")
	f.policy("deny", "auth/team/ci/role/shop/secret-id", "deny")
	f.policy("create", "auth/token/create", "update")
	f.policy("read", "auth/team/ci/role/*", "read,list,create")
	f.policy("far", "auth/approle/role/limited/custom-secret-id", "update")
	f.policy("farther", "auth/token/create/relay", "update")
	f.Post("auth/token/roles/relay", `{"allowed_policies":"far","token_num_uses":1}`).WantOK()
	for name, body := range map[string]string{
		"batch":      `{"token_policies":"deliver","token_type":"batch"}`,
		"limited":    `{"token_policies":"deliver","token_num_uses":1}`,
		"denied":     `{"token_policies":"deliver,deny"}`,
		"drops-deny": `{"token_policies":"deliver,deny,create"}`,
		"reader":     `{"token_policies":"read"}`,
	} {
		f.Post("auth/approle/role/"+name, body).WantOK()
	}

	want := map[string]string{
		"policy deliver":  "auth/team/ci/role/shop/secret-id",
		"policy far":      "auth/approle/role/limited/custom-secret-id",
		"policy farther":  "auth/token/create/relay",
		"role batch":      "auth/team/ci/role/shop/secret-id",
		"role limited":    "auth/team/ci/role/shop/secret-id",
		"role drops-deny": "auth/token/create",
		"role relay":      "auth/approle/role/limited/custom-secret-id",
	}
	if diff := cmp.Diff(want, f.indirectAccess(key)); diff != "" {
		t.Errorf("indirect access (-want +got):\n%s", diff)
	}

	roleID := f.Get("auth/team/ci/role/shop/role-id").Data()["role_id"]
	for _, body := range []string{`{"policies":["deliver"],"type":"batch"}`, `{"policies":["deliver"],"num_uses":2}`} {
		secretID := f.As(f.CreateToken(body)).Post("auth/team/ci/role/shop/secret-id", nil).WantStatus(200).Data()
		login := fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, roleID, secretID["secret_id"])
		token := f.Anonymous().Post("auth/team/ci/login", login).Token()
		f.As(token).Post("transit/sign/web", `{"input":"aGk="}`).WantOK()
	}

	found := f.whoCan(key)
	resttest.WantEqual(t, "the tokens with indirect access", found.Tokens.Indirect, 1)
	resttest.WantEqual(t, "the caveats about batch tokens", len(found.Tokens.Caveats), 1)
}

func TestWhoCanFollowsKeysThatALoginTrusts(t *testing.T) {
	t.Parallel()
	f, key, idp := newLoginFixture(t)
	f.policy("key", "transit/sign/idp*", "update")
	f.policy("issuer", "jwt/sign/acme/access", "update")
	f.Post("sys/auth/jwt", `{"type":"jwt"}`).WantOK()
	f.Post("auth/jwt/role/job", signingJWTRole).WantOK()

	block, _ := pem.Decode(idp)
	jwk, err := jose.PublicJWK(block.Bytes, jose.ES256, "1")
	if err != nil {
		t.Fatal(err)
	}
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(jose.AppendJWKS(nil, jwk))
	}))
	defer provider.Close()

	byKey := map[string]string{"policy key": "transit/sign/idp"}
	byIssuer := map[string]string{"policy issuer": "jwt/sign/acme/access"}
	check := func(what string, want map[string]string) {
		t.Helper()
		if diff := cmp.Diff(want, f.indirectAccess(key)); diff != "" {
			t.Errorf("with %s (-want +got):\n%s", what, diff)
		}
	}
	for _, c := range []struct {
		setting, value string
		want           map[string]string
	}{
		{"jwt_validation_pubkeys", string(idp), byKey},
		{"jwks_url", provider.URL + "/v1/transit/keys/idp/jwks.json", byKey},
		{"jwks_url", provider.URL + "/issuers/acme/jwks.json", byIssuer},
		{"jwks_url", provider.URL + "/issuers/other/jwks.json", map[string]string{}},
	} {
		config := map[string]string{c.setting: c.value, "bound_issuer": "https://id.example"}
		f.Post("auth/jwt/config", config).WantOK()
		check(c.value, c.want)
	}

	f.Post("sys/auth/cert", `{"type":"cert"}`).WantOK()
	f.Post("auth/cert/certs/job", map[string]string{
		"certificate":          caCertificateFor(t, block.Bytes),
		"allowed_common_names": "job",
		"token_policies":       "sign",
	}).WantOK()
	check("a CA", byKey)
}

func caCertificateFor(t *testing.T, spki []byte) string {
	t.Helper()
	public, err := x509.ParsePKIXPublicKey(spki)
	if err != nil {
		t.Fatal(err)
	}

	ca := &x509.Certificate{IsCA: true, BasicConstraintsValid: true, NotAfter: time.Now().Add(time.Hour)}
	parentKey := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	der, err := x509.CreateCertificate(rand.Reader, ca, &x509.Certificate{}, public, parentKey)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}
