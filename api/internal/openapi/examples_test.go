package openapi_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
)

// examples run in this order against one real server, and appear in the reference with its responses. Each has a
// method, a path, and an optional body. "<name>" stands for the latest response field with that name.
var examples = []string{
	`GET /v1/sys/seal-status`,

	`POST /v1/transit/keys/release {"type": "ecdsa-p256"}`,
	`POST /v1/transit/sign/release {"input": "aGVsbG8K"}`,
	`POST /v1/transit/verify/release {"input": "aGVsbG8K", "signature": "<signature>"}`,
	`POST /v1/transit/sign/release {"batch_input": [{"input": "YQ==", "reference": "a"}, {"input": "Yg==", "reference": "b"}]}`,
	`POST /v1/transit/keys/orders {"type": "aes256-gcm96"}`,
	`POST /v1/transit/encrypt/orders {"plaintext": "aGVsbG8K"}`,
	`POST /v1/transit/decrypt/orders {"ciphertext": "<ciphertext>"}`,
	`GET /v1/transit/keys?list=true`,

	`POST /v1/sys/mounts/billing {"type": "transit"}`,
	`POST /v1/sys/policies/acl/shop {"policy": "path \"jwt/sign/acme/access\" { capabilities = [\"update\"] }"}`,
	`POST /v1/sys/policies/check {"path": "jwt/sign/acme/access", "capability": "update", "policies": ["shop"]}`,
	`POST /v1/sys/policies/access {"key": "release"}`,
	`POST /v1/sys/quotas/rate-limit/burst {"rate": 1000}`,
	`GET /v1/sys/quotas/rate-limit/burst`,
	`POST /v1/auth/token/create {"policies": ["shop"], "ttl": "12h"}`,

	`POST /v1/identity/applications/shop {"owner": "team-a", "policies": ["shop"]}`,
	`GET /v1/identity/applications/shop`,
	`POST /v1/auth/approle/role/shop {"application": "shop", "token_policies": ["shop"], "token_ttl": "1h"}`,
	`GET /v1/auth/approle/role/shop/role-id`,
	`POST /v1/auth/approle/role/shop/secret-id`,
	`POST /v1/auth/approle/login {"role_id": "<role_id>", "secret_id": "<secret_id>"}`,

	`POST /v1/sys/auth/kubernetes {"type": "kubernetes"}`,
	`POST /v1/auth/kubernetes/role/shop {"audience": "signet", "bound_service_account_names": ["shop"], ` +
		`"bound_service_account_namespaces": ["prod"], "token_policies": ["shop"]}`,

	`POST /v1/jwt/issuers/acme {"issuer": "https://signet.example/issuers/acme"}`,
	`POST /v1/jwt/issuers/acme/profiles/access {"audience": ["api://orders"]}`,
	`POST /v1/jwt/sign/acme/access {"sub": "user:1"}`,
	`POST /v1/jwt/verify/acme {"token": "<token>", "audience": "api://orders"}`,
	`POST /v1/jwt/revoke/acme {"token": "<token>"}`,
	`GET /issuers/acme/jwks.json`,
	`POST /v1/jwt/issuers/acme/clients/shop {"grant_types": ["client_credentials"], "profiles": ["access"]}`,
	`POST /issuers/acme/token grant_type=client_credentials&client_id=shop&client_secret=<secret_id>`,

	`GET /v1/sys/storage/raft/snapshot-status`,
	`POST /v1/sys/audit-hash {"key": "release", "input": "aGVsbG8K"}`,
}

const rootToken = "root"

// runExamples returns the text of the examples for each route, by its methods and path.
func runExamples(t *testing.T) map[string]string {
	service := openService(t)
	var route *rest.Route // of the latest request
	areas := api.Areas(service)
	for _, area := range areas {
		for _, r := range area.Routes {
			r.Handler = r.Handler.After(func(*rest.Request) error { route = r; return nil })
		}
	}
	s := rest.NewServer(api.Config{Service: service, Logger: hclog.NewNullLogger()}, areas)
	texts, fields := map[string]string{}, map[string]string{}
	for _, example := range examples {
		example = placeholder.ReplaceAllStringFunc(example, func(name string) string { return fields[strings.Trim(name, "<>")] })
		method, target, _ := strings.Cut(example, " ")
		target, body, _ := strings.Cut(target, " ")
		r, w := httptest.NewRequest(method, target, strings.NewReader(body)), httptest.NewRecorder()
		if !strings.HasPrefix(target, "/v1/") {
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded") // as curl does
		} else {
			r.Header.Set(wire.HeaderToken, rootToken)
		}
		if s.ServeHTTP(w, r); w.Code >= http.StatusMultipleChoices {
			t.Fatalf("%s %s: %d %s", method, target, w.Code, w.Body)
		}
		for _, field := range stringField.FindAllStringSubmatch(w.Body.String(), -1) {
			fields[field[1]] = field[2]
		}
		needsToken := route.Auth == rest.ByToken
		texts[route.Methods+" "+route.Path] += curl(method, target, mask(body), needsToken) + describeResponse(t, w)
	}
	return texts
}

// openService returns a real, unsealed service in a temporary directory.
func openService(t *testing.T) *kms.Service {
	dir := t.TempDir()
	service, err := kms.Open(kms.Config{
		Store:  raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "1.0.0", Dev: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = service.Close() })
	ctx := context.Background()
	made, err := service.Sealing.Init(ctx, kms.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1, RootToken: rootToken})
	if err == nil {
		_, err = service.Sealing.Unseal(ctx, kms.Origin{}, made.Shares[0].Hex())
	}
	if err != nil {
		t.Fatal(err)
	}
	return service
}

func curl(method, target, body string, needsToken bool) string {
	command := `curl "$SIGNET_ADDR` + target + `"`
	if method != http.MethodGet && body == "" {
		command = strings.Replace(command, "curl", "curl -X "+method, 1)
	}
	if needsToken {
		command += " \\\n  " + `-H "X-Vault-Token: $SIGNET_TOKEN"`
	}
	if strings.HasPrefix(body, "{") {
		command += " \\\n  -H 'Content-Type: application/json'"
	}
	if body != "" {
		command += " \\\n  -d '" + body + "'"
	}
	return "\n**Example:**\n\n```sh\n" + command + "\n```\n"
}

// describeResponse shows a response without the fields of the envelope that are the same in every example.
func describeResponse(t *testing.T, w *httptest.ResponseRecorder) string {
	if w.Body.Len() == 0 {
		return fmt.Sprintf("\nThe response has the status %d and no body.\n", w.Code)
	}
	var envelope map[string]jsontext.Value
	if err := json.Unmarshal(w.Body.Bytes(), &envelope); err != nil {
		t.Fatal(err)
	}
	if warnings := envelope["warnings"]; warnings.Kind() == '[' {
		t.Errorf("an example should get no warnings: %s", warnings)
	}
	shown, what := jsontext.Value(w.Body.Bytes()), "The response is"
	for _, field := range []string{"data", "auth"} {
		if envelope[field].Kind() == '{' {
			shown, what = envelope[field], "The response's `"+field+"` is"
		}
	}
	shown = jsontext.Value(mask(string(shown)))
	if err := shown.Indent(jsontext.WithIndent("  ")); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("\n%s:\n\n```json\n%s\n```\n", what, strings.TrimSpace(string(shown)))
}

var (
	placeholder = regexp.MustCompile(`<\w+>`)
	stringField = regexp.MustCompile(`"(\w+)":"([^"]*)"`)

	// These match the values that differ between runs.
	randomText = regexp.MustCompile(`"(vault:v1:|hmac-sha256:)?([\w+/=.-]{20,}|-----BEGIN[^"]*)"(:)?`)
	formSecret = regexp.MustCompile(`(client_secret=).*`)
	timestamp  = regexp.MustCompile(`"\d{4}-\d\d-\d\dT[^"]*"`)
	unixTime   = regexp.MustCompile(`\b[12]\d{9}\b`)
	unordered  = regexp.MustCompile(`"by_operation":\{[^}]*\}`) // a map, which the server writes in random order
	barrier    = regexp.MustCompile(`"barrier_ms":\d+`)
)

// mask replaces random values and times, so that the pages are the same in every run and contain no secret.
func mask(text string) string {
	text = randomText.ReplaceAllStringFunc(text, func(value string) string {
		m := randomText.FindStringSubmatch(value)
		if m[3] != "" || strings.Trim(m[2], "abcdefghijklmnopqrstuvwxyz_/") == "" { // a field's name, or words
			return value
		}
		return `"` + m[1] + `…"`
	})
	text = unordered.ReplaceAllStringFunc(text, func(field string) string {
		sorted := jsontext.Value("{" + field + "}")
		_ = sorted.Canonicalize() // describeResponse reports invalid JSON
		return string(sorted[1 : len(sorted)-1])
	})
	text = formSecret.ReplaceAllString(text, "${1}…")
	text = timestamp.ReplaceAllString(text, `"2027-01-15T08:00:00Z"`)
	return barrier.ReplaceAllString(unixTime.ReplaceAllString(text, "1800000000"), `"barrier_ms":1`)
}
