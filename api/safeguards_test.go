package api_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/jwtapi"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// wrapPath is the route whose whole body is the user's own data.
const wrapPath = "sys/wrapping/wrap"

// wantSafeguarded checks that the server rejected the request because of the parameter, before any write.
func wantSafeguarded(resp *resttest.Response, parameter string) {
	resp.T.Helper()
	resp.WantError(http.StatusBadRequest, wire.BadRequest, parameter).WantMessage("nothing was done")
}

// dryRunRequests returns the misplaced or misspelled requests for a dry run that apply to a route.
func dryRunRequests(r *rest.Route) (requests []struct{ query, body string }) {
	add := func(query, body string) { requests = append(requests, struct{ query, body string }{query, body}) }

	add("?dry-run=true", "")
	add("?a=1;dryRun", "")
	if r.Streams {
		return requests // the body is a backup, and a restore takes dry_run in the query
	}

	add("?dry_run=true", "")
	add("?dry_run=false&dry_run=1", "")
	if r.Path == wrapPath {
		return requests
	}

	add("", "a=b&dry-run=true")
	add("", "a=b&dry_run")
	if r.Handler.BodyMedia == "" {
		add("", `{"dry-run":true}`)
		add("", `{"DryRun":"yes"}`)
		add("", `{"extra":[{"dry_run":1}]}`)
	}
	return requests
}

func TestNoRouteIgnoresADryRun(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()
	root.Post("transit/keys/k", fields{"type": "ed25519"}).WantOK()
	for _, method := range []string{"jwt", "oidc", "kubernetes", "cert"} {
		root.Post("sys/auth/"+method, fields{"type": method}).WantOK()
	}
	client := root.WithHeaders("Content-Type", resttest.FormContent)
	countWrites := func() int { return strings.Count(root.AuditLog(), `"type":"intent"`) }
	before := countWrites()
	if before == 0 {
		t.Fatal("the audit log has no intent record for the writes so far")
	}

	for _, r := range resttest.APIRoutes() {
		for method := range strings.FieldsSeq(r.Methods) {
			acts := method == "POST" || method == "PUT" || method == "DELETE" || r.Effect == rest.MayWrite
			if !acts || r.Auth == jwtapi.ByGateway {
				continue
			}

			for _, request := range dryRunRequests(r) {
				body := request.body
				if r.Auth == jwtapi.ByIssuerClient {
					body += "&client_id=shop"
				}
				resp := client.Do(method, resttest.SamplePath(r.Path)+request.query, body)

				resp.WantEqual("the status", resp.Code, http.StatusBadRequest)

				// Signet's own routes reject every form and unknown field.
				isStrict := !r.Vault && r.Handler.Body != nil && r.Handler.BodyMedia == ""
				if isStrict && request.body != "" {
					resp.WantEqual("the rejection of the body", isBodyRejection(resp.Value("code")), true)
				} else {
					resp.WantBodyContains("asks for a dry run")
				}
			}
		}
	}

	resttest.WantEqual(t, "the number of writes", countWrites(), before)
}

func isBodyRejection(code string) bool {
	return code == string(wire.UnknownField) || code == string(wire.InvalidJSON)
}

func TestNoRouteThatCreatesAKeyIgnoresADevice(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	creating := []string{
		"transit/keys/create", "transit/keys/rotate", "transit/keys/import", "transit/keys/import-version",
		"transit/restore", "jwt/issuers/write", "jwt/rotate", "jwt/compromise",
	}

	for _, r := range resttest.APIRoutes() {
		resttest.WantEqual(t, "CreatesKey of "+r.Path, r.CreatesKey, slices.Contains(creating, r.Operation))
		if !r.CreatesKey {
			continue
		}

		path := resttest.SamplePath(r.Path)
		wantSafeguarded(root.Post(path+"?device=hsm", nil), "device")
		if r.Vault {
			wantSafeguarded(root.Post(path, `{"device-key":"signet-1"}`), "device")
		}
	}
}

func TestEncryptRejectsADeviceOnlyIfItWouldCreateTheKey(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.Post("transit/keys/old", nil).WantOK()
	root.Post("transit/encrypt/new", `{"plaintext":"aGk=","device":"hsm"}`).WantMessage("key not found")
	root.Post("transit/config/keys", fields{"disable_upsert": false}).WantOK()

	for _, c := range []struct{ query, body string }{
		{"", `{"plaintext":"aGk=","device":"hsm"}`},
		{"", `{"batch_input":[{"plaintext":"aGk=","device":"hsm"}]}`},
		{"?device=hsm", `{"plaintext":"aGk="}`},
	} {
		root.Post("transit/encrypt/old"+c.query, c.body).WantOK().WantWarning("device")

		resp := root.Post("transit/encrypt/new"+c.query, c.body)
		wantSafeguarded(resp, "device")
		resp.WantNoWrite()
	}

	root.Post("transit/encrypt/new", `{"plaintext":"aGk="}`).WantOK()
}

func TestSafeguardsInEveryPosition(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.CreateSampleIssuer()
	root.Post("transit/keys/k", fields{"type": "ecdsa-p256"}).WantOK()

	const adoption = `"device":"hsm","device_key":"signet-1"`
	const importVersion = "transit/keys/k/import_version"
	manyFields := strings.Repeat(`"a":1,`, 2000)

	for _, c := range []struct{ path, body, parameter, advice string }{
		{importVersion + "?dry_run=true", "{" + adoption + "}", "dry_run", "top level of the body"},
		{importVersion, "{" + adoption + `,"dry_run":true,"dry_run":false}`, "dry_run", "once"},
		{importVersion, "{" + adoption + `,"--dry\u002drun":true}`, "dry_run", "spelling"},
		{importVersion, "{" + adoption + `,"import":{"dry_run":true}}`, "dry_run", "top level of the body"},
		{"jwt/rotate/acme?dry_run=true", `{"import":{` + adoption + "}}", "dry_run", "inside 'import'"},
		{"sys/storage/raft/snapshot?dryrun=true", "", "dry_run", "?dry_run=true"},
		{"transit/keys/k/rotate?dry%5Frun=%zz", "", "dry_run", "no dry run"},
		{"transit/keys/k/rotate?options[dry_run]=", "", "dry_run", "no dry run"},
		{"transit/keys/k/rotate", "{" + manyFields + `"dry_run":true}`, "dry_run", "no dry run"},
		{"transit/sign/k", `{"batch_input":[{"input":""},{"input":"","dry_run":true}]}`, "dry_run", "no dry run"},
		{"sys/mounts/m", `{"type":"transit","config":{"dry_run":true}}`, "dry_run", "no dry run"},
		{"sys/rotate", `{dry_run:true}`, "dry_run", "no dry run"},
		{"sys/rotate", "\ufeff" + `[{"dry_run":true}]`, "dry_run", "no dry run"},

		{"transit/keys/new", "{" + adoption + "}", "device", "import_version"},
		{"transit/keys/new", `{"import":{` + adoption + "}}", "device", "import_version"},
		{"transit/keys/k/rotate", "{" + adoption + "}", "device", "import_version"},
		{"jwt/issuers/acme", `{"name":"acme","device":"hsm"}`, "device", "inside 'import'"},
		{"jwt/issuers/new", `{"name":"new","issuer":"https://a.example","device":"hsm"}`, "device", "inside 'import'"},
	} {
		resp := root.Post(c.path, c.body)
		wantSafeguarded(resp, c.parameter)
		resp.WantMessage(c.advice).WantNoWrite()
	}

	multipart := root.WithHeaders("Content-Type", "multipart/form-data; boundary=b")
	const part = "--b\r\nContent-Disposition: form-data; name=\"dry_run\"\r\n\r\ntrue\r\n--b--\r\n"
	wantSafeguarded(multipart.Do(http.MethodDelete, "sys/policy/web", part), "dry_run")
}

// A route that declares dry_run has to reject the uses of it that it can't honor.
func TestDeclaredDryRunNeverWrites(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.CreateSampleIssuer()
	root.Post("transit/keys/k", fields{"type": "ecdsa-p256"}).WantOK()

	for path, body := range map[string]string{
		"transit/keys/new/import":       `{"dry_run":true}`,
		"transit/keys/k/import_version": `{"dry_run":true}`,
		"jwt/issuers/new":               `{"issuer":"https://a.example","import":{"dry_run":true}}`,
		"jwt/issuers/acme":              `{"leeway":1,"import":{"dry_run":true}}`,
		"jwt/rotate/acme":               `{"import":{"dry_run":true}}`,
		"sys/mounts/new":                `{"type":"transit","options":{"dry_run":"true"}}`,
	} {
		root.Post(path, body).WantStatus(http.StatusBadRequest).WantNoWrite()
	}
}

func TestLongUnusedBody(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()

	padding := strings.Repeat(" ", 100<<10)
	root.Post("sys/rotate", padding+`{"dry_run":true}`).WantStatus(http.StatusBadRequest).WantNoWrite()
	root.Post("sys/rotate", strings.Repeat(padding, 11)).WantStatus(http.StatusRequestEntityTooLarge).WantNoWrite()
	root.Post("sys/rotate", padding+`{"dry_run":false}`).WantOK()
}

func TestRequestsThatAskForNoSafeguardStillWork(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()

	const ownData = `{"dry_run":"true","device":"phone"}`
	root.Post("jwt/issuers/acme/profiles/open", `{"audience":["api://a"],"claims":{"forced":`+ownData+"}}").WantOK()
	root.WithWrapTTL("60").Post(wrapPath, ownData).WantOK()

	for _, c := range []struct{ path, body, warning string }{
		{"transit/keys/k", `{"dry_run":false,"device":"","device_key":null}`, "[device device_key dry_run]"},
		{"transit/keys/k/rotate", `{"dry-run":"0","dryRun":null,"dry_run":""}`, "[dry-run dryRun dry_run]"},
		{"transit/keys/k/rotate?dry_run=False&device=", "", "[device dry_run]"},
		{"transit/keys/k/rotate", `{"device_id":"7","note":"dry_run"}`, "[device_id note]"},
		{"transit/keys/k/rotate", `{"metadata":` + ownData + "}", "[metadata]"},
		{"transit/keys/k/config", `{"tags":` + ownData + "}", ""},
		{"transit/keys/k/config", `{"name":"k","device":""}`, "read-only"},
		{"transit/keys/k/config", `{"name":"k","device":"hsm"}`, "device"},
		{"transit/hmac/k", `{"batch_input":[{"input":"aGk=","device":"sensor-7"}]}`, "device"},
		{"transit/random?device=sensor-7", "", "[device]"},
		{"auth/token/create", `{"policies":["web"],"ttl":60,"device":"phone"}`, "[device]"},
		{"auth/token/create", `{"policies":["web"],"ttl":60,"other":1,"meta":` + ownData + "}", "[other]"},
		{"sys/rotate", `{"dry_run":false}`, "ignored the body"},
	} {
		root.Post(c.path, c.body).WantOK().WantWarning(c.warning)
	}

	root.Get("transit/keys/k?dry_run=true&device=hsm").WantOK().WantWarning("[device dry_run]")
	root.Do(http.MethodDelete, "sys/policy/none", `{"dry_run":false,"device":"hsm"}`).WantOK()

	roleID, secretID := root.CreateAppRole("laptop", fields{})
	login := fields{"role_id": roleID, "secret_id": secretID, "device": "laptop"}
	root.Anonymous().Post("auth/approle/login", login).WantOK().WantWarning("[device]")

	// The query and the body belong to the gateway's end user, who has sent no token.
	root.Post("jwt/authorize/acme?audience=api://a&dry_run=true", `{"dry_run":true}`).WantBodyOmits("dry run")
}
