//go:build slow

package declarations

import (
	"encoding/base64"
	"encoding/json"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/testca"
)

// canary is part of every value that must stay out of the audit log.
const canary = "canary0"

// audited is an object with a history. The test adds a canary for each setting that is declared as a secret or an HMAC.
type audited struct {
	request    any
	kind, name string
	path       string
	body       object
	permanent  bool // a DELETE doesn't remove it
}

func auditedObjects(t *testing.T, provider, providerCA string) []audited {
	ca := testca.Root(t, "ca")
	return []audited{
		{
			request: wire.PolicyRequest{}, kind: "policy", name: "p", path: "sys/policies/acl/p",
			body: object{
				"policy": "# " + canary + "\n" + `path "a/*" { capabilities = ["read"] } /* ` + canary + " */",
			},
		},
		{
			request: wire.OlderPolicyRequest{}, kind: "policy", name: "older", path: "sys/policy/older",
			body: object{"policy": `path "a/*" { capabilities = ["read"] } // ` + canary},
		},
		{
			request: wire.EnableMountRequest{}, kind: "auth", name: "team/certs", path: "sys/auth/team/certs",
			body: object{"type": "approle", "options": object{"a": canary}},
		},
		{
			request: wire.MountSettings{}, kind: "auth", name: "team/certs", path: "sys/auth/team/certs/tune",
			body: object{"max_lease_ttl": "2h", "default_lease_ttl": "1h", "description": "d"}, permanent: true,
		},
		{
			request: wire.ApplicationRequest{}, kind: "application", name: "app", path: "identity/applications/app",
			body: object{"policies": "p", "owner": "ann"},
		},
		{
			request: wire.BlockRequest{}, kind: "application", name: "blocked",
			path: "identity/applications/blocked/block", body: object{"reason": "leak"}, permanent: true,
		},
		{
			request: wire.AppRoleRequest{}, kind: "role", name: "team/certs/r", path: "auth/team/certs/role/r",
			body: object{"application": "app", "token_ttl": 60, "alias_metadata": object{"a": canary}},
		},
		{
			request: wire.TokenRoleRequest{}, kind: "role", name: "token/r", path: "auth/token/roles/r",
			body: object{"allowed_policies": "p", "renewable": false},
		},
		{
			request: wire.JWTAuthConfigRequest{}, kind: "auth-config", name: "oidc", path: "auth/oidc/config",
			body: object{
				"oidc_discovery_url": provider, "oidc_discovery_ca_pem": providerCA, "oidc_client_id": "c",
			},
			permanent: true,
		},
		{
			request: wire.JWTRoleRequest{}, kind: "role", name: "oidc/r", path: "auth/oidc/role/r",
			body: object{
				"role_type": "jwt", "user_claim": "sub", "bound_audiences": "a", "bound_claims": object{"repo": "a/b"},
			},
		},
		{
			request: wire.KubernetesConfigRequest{}, kind: "auth-config", name: "kubernetes",
			path: "auth/kubernetes/config", permanent: true,
			body: object{"kubernetes_host": "https://127.0.0.1:1", "kubernetes_ca_cert": canary + "\n" + ca.PEM()},
		},
		{
			request: wire.KubernetesRoleRequest{}, kind: "role", name: "kubernetes/r", path: "auth/kubernetes/role/r",
			body: object{"bound_service_account_names": "a", "bound_service_account_namespaces": "a", "audience": "a"},
		},
		{
			request: wire.CertConfigRequest{}, kind: "auth-config", name: "cert", path: "auth/cert/config",
			body: object{"disable_binding": true}, permanent: true,
		},
		{
			request: wire.CRLRequest{}, kind: "auth-config", name: "cert", path: "auth/cert/crls/l",
			body: object{"crl": ca.CRL(t)}, permanent: true,
		},
		{
			request: wire.CertRoleRequest{}, kind: "role", name: "cert/r", path: "auth/cert/certs/r",
			body: object{"certificate": ca.PEM(), "allowed_common_names": "a"},
		},
		{
			request: wire.ProfileRequest{}, kind: "profile", name: "outbound/p",
			path: "jwt/issuers/outbound/profiles/p",
			body: object{"audience": []string{"a"}, "claims": object{}},
		},
		{
			request: wire.OAuthClient{}, kind: "client", name: "main/app", path: "jwt/issuers/main/clients/app",
			body: object{
				"profiles": []string{"p"}, "approle": "team/certs/r",
				"redirect_uris": []string{"https://127.0.0.1/?key=" + canary},
			},
		},
		{
			request: wire.ForeignIssuer{}, kind: "foreign-issuer", name: "corp", path: "jwt/foreign/corp",
			body: object{
				"issuer": "https://corp.example", "jwks_url": provider + "/missing?api_key=" + canary,
				"jwks_ca_pem": providerCA, "algs": []string{"RS256"}, "audience": "a", "subject": "corp:{{sub}}",
				"max_ttl": "1h", "claims": object{"/typ": []string{"at"}},
			},
		},
		{
			request: wire.ApprovalRuleRequest{}, kind: "approval-rule", name: "transit/k",
			path: "transit/keys/k/approval-rule", permanent: true,
			body: object{"auth_mount": "people", "role": "r", "approvers": "ann", "required": 1},
		},
	}
}

// withoutHistory lists the bodies of the other changes. They are commands, or describe keys, own issuers, rate
// limits, and the cluster.
const withoutHistory = `
	revocationForm JWTRevokeRequest IssuerRequest VersionStateRequest RotateIssuerRequest ActivateRequest
	IssuerVersionRequest CompromiseRequest KeyCreateRequest KeyConfigRequest KeyImportRequest
	KeyImportVersionRequest CertificateRequest OpenPGPRequest OpenPGPRevokeRequest KeyRestoreRequest
	KeysConfigRequest KeyTrimRequest ApprovalRequest ApprovalDecisionRequest TokenCreateRequest RenewRequest
	TokenRequest AccessorRequest RevokePathRequest WrapRequest QuotaConfigRequest QuotaRequest SecretIDRequest
	SecretIDRef RemountRequest UndeleteMountRequest InitRequest UnsealRequest RotationRequest MigrateSealRequest
	GenerateRootRequest CeremonyCancel CeremonyShare RekeyRequest StepDownRequest JoinRequest AdmitRequest
	JoinTokenRequest StandingJoinTokenRequest AutopilotConfigRequest MemberRequest RestoredKey
	AuditAcknowledgeRequest RevokeOrphanRequest`

func TestEveryDeclaredObjectHasAHistory(t *testing.T) {
	t.Parallel()
	known := strings.Fields(withoutHistory)
	for _, o := range auditedObjects(t, "", "") {
		known = append(known, reflect.TypeOf(o.request).Name())
	}

	for _, area := range api.Description() {
		for _, route := range area.Routes {
			op, _ := operation.Named(route.Operation)
			body := route.Handler.Body
			hasFields := body != nil && body != reflect.TypeFor[struct{}]()
			if op.Kind == operation.Change && hasFields && !slices.Contains(known, body.Name()) {
				t.Errorf("%s of %s is new; add it to auditedObjects if it grants access, or else to withoutHistory",
					body.Name(), route.Path)
			}
		}
	}
}

func TestHistoriesHaveSettingsButNoSecrets(t *testing.T) {
	t.Parallel()
	n := apitest.Dev(t)
	for _, method := range []string{"oidc", "kubernetes", "cert"} {
		n.Must("sys/auth/"+method, object{"type": method})
	}
	people := fixture.NewPeople(t, n, "people")
	n.Must("transit/keys/k", object{"type": "ed25519"})
	n.Must("identity/applications/blocked", object{})
	n.Must("jwt/issuers/outbound", object{"outbound": true})
	n.Must("jwt/issuers/main", object{"issuer": "https://127.0.0.1"})
	n.Must("jwt/issuers/main/profiles/p", object{"audience": []string{"a"}})
	n.Policy("auditor", `path "sys/audit/*" { capabilities = ["read", "sudo"] }`)
	auditor := n.Must("auth/token/create", object{"policies": "auditor"}).Text("auth", "client_token")

	objects := auditedObjects(t, people.Issuer.URL, people.Issuer.CA)
	for _, o := range objects {
		declared := settings.Of(reflect.TypeOf(o.request))
		addCanaries(o.body, declared)
		n.Must(o.path, o.body)

		change := latestChange(t, n, auditor, o)
		if change.Incomplete || len(change.Differences) == 0 {
			t.Errorf("%s: the record doesn't show the change: %+v", o.path, change)
		}
		wantSettings(t, o, declared, change)
	}

	for _, o := range slices.Backward(objects) {
		if o.permanent {
			continue
		}
		n.Do("DELETE", o.path, n.Root(), nil)
		if change := latestChange(t, n, auditor, o); change.Action != wire.AuditDeleted || change.Incomplete {
			t.Errorf("%s: the record doesn't show the deletion: %+v", o.path, change)
		}
	}

	log, err := os.ReadFile(n.AuditLog())
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(log)) {
		if strings.Contains(line, canary) {
			t.Errorf("a record contains a secret: %s", line)
		}
	}
}

// addCanaries also names the settings that must be hidden, so that removing one of their tags fails the test.
func addCanaries(body object, declared []settings.Field) {
	encode := base64.RawURLEncoding.EncodeToString
	for _, f := range declared {
		hidden := f.HMAC || slices.Contains([]string{"role_id", "forced", "header", "metadata"}, f.Name)
		inner, isObject := body[f.Name].(object)
		switch {
		case f.Type == reflect.TypeFor[wire.Secret](): // one of them must be a JWT
			body[f.Name] = encode([]byte(`{"alg":"RS256"}`)) + "." + encode([]byte(`{"sub":"a"}`)) + "." + canary + "A"
		case hidden && f.Type.Kind() == reflect.Map:
			body[f.Name] = object{"tenant": canary}
		case hidden:
			body[f.Name] = canary
		case f.IsGroup() && isObject:
			addCanaries(inner, settings.Of(f.Type))
		}
	}
}

// wantSettings checks that a change has every setting of the request.
func wantSettings(t *testing.T, o audited, declared []settings.Field, change wire.AuditChange) {
	t.Helper()
	recordedAs := map[string]string{"policy": "a/*", "reason": "blocked", "crl": "crls"}
	recorded := slices.Sorted(maps.Keys(change.Settings))
	for _, f := range declared {
		matches := func(name string) bool {
			first, _, _ := strings.Cut(name, ".")
			return first == f.Name || first == recordedAs[f.Name]
		}
		if o.body[f.Name] != nil && !f.Compat && !slices.ContainsFunc(recorded, matches) {
			t.Errorf("%s: %s isn't among the recorded settings %v", o.path, f.Name, recorded)
		}
	}
}

func latestChange(t *testing.T, n *apitest.Node, token string, o audited) wire.AuditChange {
	t.Helper()
	for after := ""; ; {
		reply := n.Get("sys/audit/history?kind="+o.kind+"&name="+o.name+after, token)
		var page wire.AuditHistory
		text, _ := json.Marshal(reply.At("data"))
		if err := json.Unmarshal(text, &page); err != nil {
			t.Fatal(err)
		}

		if len(page.Changes) > 0 {
			return page.Changes[0]
		}
		if page.Next == "" {
			t.Fatalf("%s has no history: %s", o.path, reply)
		}
		after = "&after=" + page.Next
	}
}
