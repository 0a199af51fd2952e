package api_test

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/jwtapi"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/policy"
)

// withOnly returns a client whose token has nothing but the given capabilities on path. The next call changes the
// policy of that token too.
func withOnly(root *resttest.Client, path string, capabilities ...string) *resttest.Client {
	root.T.Helper()
	root.WritePolicy("only", fmt.Sprintf(`path %q { capabilities = %s }`, path, resttest.Marshal(root.T, capabilities)))
	return root.As(root.CreateToken(fields{"policies": []string{"only"}, "no_default_policy": true}))
}

// wantNeeded checks that a response and its audit record name the same access.
func wantNeeded(resp *resttest.Response, path string, needs policy.Capability) {
	resp.WantEqual("the needed path", resp.Value("needed.path"), path)
	resp.WantEqual("the description", resp.Value("needed.description"), needs.AsNeed()+" on "+path)
	resp.WantBodyContains(`"capabilities":["` + strings.Join(needs.Strings(), `","`) + `"]`)
	resp.WantAuditField(wire.AuditNeeded, needs.String())
}

func wantPastGate(resp *resttest.Response) {
	record := resp.Record()
	if record.Code == string(wire.PermissionDenied) {
		resp.Errorf("the request is still denied")
	}
	if _, known := operation.Named(record.Operation); !known {
		resp.Errorf("the record has the operation %q, so the request may not have reached the gate", record.Operation)
	}
}

// The operations enforce policies, and everything that people read comes from the routes' declarations. This test holds
// the two together: what a denial names is enough, and less is denied in the same words.
func TestRoutesNeedWhatTheyDeclare(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	for _, method := range []string{"jwt", "oidc", "kubernetes", "cert"} {
		root.Post("sys/auth/"+method, fields{"type": method}).WantOK()
	}

	for _, r := range resttest.APIRoutes() {
		for method := range strings.FieldsSeq(r.Methods) {
			repeatsAnother := method == http.MethodPut || method == http.MethodHead
			takesNoToken := r.Auth == jwtapi.ByAccessToken || r.Operation == "jwt/token"
			if repeatsAnother || takesNoToken || r.NeedsFor(method) == 0 {
				continue
			}

			if r.Path == "sys/seal" { // it would end the walk
				followDenial(resttest.Start(t).RecordAudit(), r, method)
			} else {
				followDenial(root, r, method)
			}
		}
	}
}

func followDenial(root *resttest.Client, r *rest.Route, method string) {
	send := func(c *resttest.Client) *resttest.Response { return sendSample(c, r, method) }
	needs := r.NeedsFor(method)

	denial := send(withOnly(root, "elsewhere", "read"))
	if r.NeedsNoRule {
		denial.WantEqual("the denial of the request", denial.Code == http.StatusForbidden, false)
		return
	}
	path := denial.Record().Path
	denial.WantStatus(http.StatusForbidden)
	wantNeeded(denial, path, needs)

	for _, lacking := range essentialParts(r, needs) {
		const all = policy.CreateOrUpdate | policy.Read | policy.List | policy.Delete | policy.Sudo
		wantNeeded(send(withOnly(root, path, (all&^lacking).Strings()...)), path, needs)
	}

	if needs == policy.CreateOrUpdate {
		wantPastGate(send(withOnly(root, path, "create")))
	}
	wantPastGate(send(withOnly(root, path, needs.Strings()...)))
}

// essentialParts returns the parts of a route's needs without which the sample request must be denied.
func essentialParts(r *rest.Route, needs policy.Capability) []policy.Capability {
	usual := needs &^ policy.Sudo
	if slices.ContainsFunc(r.MayNeed, func(c rest.Condition) bool { return c.Needs == policy.Create }) {
		usual |= policy.Create
	}

	// These need sudo only once they would change something. See TestConditionalNeeds.
	checksSudoLate := strings.HasPrefix(r.Path, "sys/auth/") || r.Path == "sys/audit/{name}"
	if !needs.Has(policy.Sudo) || checksSudoLate {
		return []policy.Capability{usual}
	}
	return []policy.Capability{usual, policy.Sudo}
}

// sendSample sends a request that is valid enough to reach the gate.
func sendSample(c *resttest.Client, r *rest.Route, method string) *resttest.Response {
	body := ""
	switch {
	case method != http.MethodPost || r.Body == rest.NoBody:
	case r.Handler.BodyMedia == resttest.FormContent:
		c = c.WithHeaders("Content-Type", resttest.FormContent)
		body = "token=x"
	default:
		body = "{}"
	}

	// A mount that exists would generate an RSA key.
	path := strings.Replace(resttest.SamplePath(r.Path), "/transit/wrapping_key", "/none/wrapping_key", 1)
	resp := c.From(needsTokenFrom(r)).Do(method, path, body)

	// An earlier sample may have left work for the scheduler, which has its own records.
	resp.Records = slices.DeleteFunc(resp.Records, func(rec audit.Record) bool { return rec.Remote == "" })
	return resp
}

func TestDenialsDoNotRevealWhatExists(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.CreateSampleIssuer()
	root.Post("transit/config/keys", fields{"disable_upsert": false}).WantOK()
	root.Post("transit/keys/web", nil).WantOK()
	root.Post("auth/token/roles/web", nil).WantOK()

	// A capability that doesn't help gets the request past the early check, to the operation.
	caller := withOnly(root, "*", "list")
	for _, tc := range []struct {
		existing, missing string
		needs             policy.Capability
	}{
		{"transit/keys/web", "transit/keys/none", policy.CreateOrUpdate},
		{"transit/keys/web", "none/keys/web", policy.CreateOrUpdate},
		{"transit/encrypt/web", "transit/encrypt/none", policy.Update},
		{"transit/encrypt/web", "none/encrypt/web", policy.Update},
		{"jwt/issuers/acme", "jwt/issuers/none", policy.CreateOrUpdate},
		{"jwt/issuers/acme/profiles/access", "jwt/issuers/acme/profiles/none", policy.CreateOrUpdate},
		{"auth/approle/role/web", "auth/approle/role/none", policy.CreateOrUpdate},
		{"auth/token/roles/web", "auth/token/roles/none", policy.CreateOrUpdate},
		{"identity/applications/web", "identity/applications/none", policy.CreateOrUpdate},
	} {
		for _, path := range []string{tc.existing, tc.missing} {
			resp := caller.Post(path, "{}")
			resp.WantBodyContains(`"errors":["permission denied"]`)
			wantNeeded(resp, path, tc.needs)
		}
	}
}

func TestConditionalNeeds(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	root.CreateSampleIssuer()
	root.Post("transit/config/keys", fields{"disable_upsert": false, "deletion_grace_period": "720h"}).WantOK()
	root.Post("transit/keys/k", nil).WantOK()
	root.Post("transit/keys/k/config", fields{"deletion_allowed": true}).WantOK()

	const updateAndSudo = policy.Update | policy.Sudo
	for _, tc := range []struct {
		method, path, body string
		has, needs         policy.Capability
		otherPath          string
	}{
		{"POST", "transit/keys/k/state", `{"version":1,"state":"destroyed"}`, policy.Update, updateAndSudo, ""},
		{"DELETE", "transit/keys/k?grace=0", "", policy.Delete, policy.Delete | policy.Sudo, ""},
		{"DELETE", "jwt/issuers/acme?grace=240h", "", policy.Delete, policy.Delete | policy.Sudo, ""},
		{"POST", "transit/config/keys", `{"deletion_grace_period":"240h"}`, policy.Update, updateAndSudo, ""},
		{"POST", "transit/encrypt/new", `{"plaintext":"AAAA"}`, policy.Update, policy.CreateOrUpdate, ""},
		{"POST", "sys/auth/more", `{"type":"approle"}`, policy.Update, updateAndSudo, ""},
		{"POST", "sys/policies/check", `{"path":"x","policies":["web"]}`,
			policy.Update, policy.Read, "sys/policies/acl/web"},
		{"POST", "sys/policies/check", `{"path":"x","accessor":"x"}`, policy.Update, updateAndSudo, ""},
		{"POST", "auth/token/create", `{"no_parent":true}`, policy.Update, updateAndSudo, ""},
		{"POST", "auth/token/revoke-orphan", `{"accessor":"x"}`,
			updateAndSudo, policy.Update, "auth/token/revoke-accessor"},
		{"POST", "jwt/rotate/acme", `{"import":{"ciphertext":"AAAA"}}`,
			policy.Update, policy.Read, "transit/wrapping_key"},
	} {
		path, _, _ := strings.Cut(tc.path, "?")
		resp := withOnly(root, path, tc.has.Strings()...).Do(tc.method, tc.path, tc.body)

		wantNeeded(resp, cmp.Or(tc.otherPath, path), tc.needs)
		resp.WantAuditField(wire.AuditNeededPath, tc.otherPath)
	}
}

func TestDenialAtAnAliasNamesTheRestrictedPath(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	token := root.TokenWithPolicy("most", `
		path "sys/*" { capabilities = ["update", "sudo"] }
		path "sys/rotate" { capabilities = ["read"] }`)

	wantNeeded(root.As(token).Post("sys/rotate/keyring", nil), "sys/rotate", policy.Update|policy.Sudo)
}

func TestDenialForWrappingNamesNoCapability(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).RecordAudit()
	token := root.TokenWithPolicy("wrapped", `path "sys/mounts" {
		capabilities     = ["read"]
		min_wrapping_ttl = 60
	}`)

	resp := root.As(token).Get("sys/mounts").WantStatus(http.StatusForbidden)
	resp.WantEqual("the presence of needed", strings.Contains(resp.Body.String(), `"needed"`), false)
	resp.WantAuditField(wire.AuditNeeded, "")
	resp.WantAuditField(wire.AuditNeededWrapping, "at least 1m0s")
}

func TestDenialDoesNotRepeatATokenInThePath(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	secret := root.CreateToken(nil)

	resp := withOnly(root, "elsewhere", "read").Get("transit/keys/" + secret).WantStatus(http.StatusForbidden)
	resp.WantEqual("the presence of the token", strings.Contains(resp.Body.String(), secret), false)
}

func TestPolicyCheckNamesWhatARouteAlsoNeeds(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.WritePolicy("plain", `path "*" { capabilities = ["read", "list", "update"] }`)

	for _, tc := range []struct {
		path, capability string
		needsSudo        bool
	}{
		{"jwt/status/acme", "update", true},
		{"auth/token/accessors/", "list", true},
		{"team/eu/keys/k/approval-rule", "update", true},
		{"team/eu/keys/k/approval-rule", "read", false},
		{"sys/auth/team/jwt", "update", true},
		{"transit/keys/k", "update", false},
		{"no/such/path", "read", false},
	} {
		question := fields{"path": tc.path, "capability": tc.capability, "policies": "plain"}
		resp := root.Post("sys/policies/check", question)
		namesSudo := strings.Contains(resp.Body.String(), `"also_needed":["sudo"]`)

		resp.WantEqual("the result", resp.Value("data.allowed"), "true")
		resp.WantEqual("the need for sudo", namesSudo, tc.needsSudo)
		resp.WantEqual("the presence of a warning", len(resp.Warnings()) == 1, tc.needsSudo)
	}
}

func TestPolicyWarningsKnowWhatRoutesNeed(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, tc := range []struct{ path, capabilities, needs string }{
		{"jwt/status/acme", `"update"`, "update and sudo"},
		{"jwt/status/acme", `"update", "sudo"`, ""},
		{"jwt/status/acme", `"sudo"`, ""},
		{"sys/storage/raft/tombstones", `"update", "sudo"`, "read and sudo"},
		{"sys/rotate/config", `"update"`, "update and sudo"},
		{"sys/rotate/config", `"list", "sudo"`, "read, or update and sudo"},
		{"sys/audit/search", `"read"`, "read and sudo"},
		{"sys/devices/hsm", `"update"`, "sudo"},
		{"transit/encrypt/k", `"create"`, ""},
	} {
		text := fmt.Sprintf(`path %q { capabilities = [%s] }`, tc.path, tc.capabilities)
		resp := root.Post("sys/policies/check", fields{"policy": text}).WantOK()

		_, needs, _ := strings.Cut(strings.Join(resp.Warnings(), "\n"), "requests to this path need ")
		resp.WantEqual("the needs in the warning", needs, tc.needs)
	}
}
