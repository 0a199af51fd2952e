package rest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

type fields = resttest.Fields

func TestUnknownFieldsGetWarning(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", `{"type":"ecdsa-p256"}`)
	root.Post("transit/keys/box", nil)
	const ignores = "Endpoint ignored these unrecognized parameters: "
	const beside = "Endpoint ignored these parameters outside batch_input; set them in each item instead: "
	token, long := "sgt."+strings.Repeat("A", 43), strings.Repeat("Ab3/", 16)

	for _, c := range []struct{ path, body, want string }{
		{"transit/sign/k", `{"input":"aGk="}`, ""},
		{"transit/sign/k", `{"input":"aGk=","pre_hashed":true}`, ignores + "[pre_hashed]"},
		{
			"transit/sign/k", `{"pre_hashed":true,"input":"aGk=","a":{"b":[{"c":1}]},"pre_hashed":1}`,
			ignores + "[a pre_hashed]",
		},
		{
			"transit/sign/k",
			`{"batch_input":[{"input":"aGk="},{"input":"aGk=","prehashed":true,` +
				`"reference":"r"},{"input":"","hash":"x"}]}`,
			ignores + "[hash prehashed]",
		},
		{
			"transit/sign/k", `{"batch_input":[{"input":"aGk="}],"input":"aGk=","context":"!"}`,
			beside + "[input context]",
		},
		{
			"transit/verify/k",
			`{"batch_input":[{"input":"aGk=","signature":"vault:v1:AAAA"}],"signature":"x","context":""}`,
			beside + "[signature]",
		},
		{
			"transit/encrypt/box", `{"batch_input":[{"plaintext":"aGk="}],"associated_data":"aGk=","key_version":1}`,
			beside + "[associated_data]",
		},
		{"transit/hmac/k", `{"batch_input":[{"input":"aGk="}],"input":"aGk="}`, beside + "[input]"},
		{"transit/hash", `{"batch_input":[{"input":"aGk="}],"input":"aGk="}`, beside + "[input]"},
		// This route usually returns 204, but needs a 200 with a body to carry the warning.
		{"auth/approle/role/web", `{"secret_id_bound_cidr":"10.0.0.0/8"}`, ignores + "[secret_id_bound_cidr]"},
		{
			"transit/keys/k/rotate", `{"odd name":1,"ü":2,"":3}`,
			ignores + `[]; 3 more not shown because they may be misplaced values`,
		},
		{
			"sys/capabilities-self", `{"path":"a","` + token + `":"","` + long + `":1}`,
			ignores + "[]; 2 more not shown because they may be misplaced values",
		},
		{
			"sys/capabilities-self", `{"path":"a","a":1,"b":1,"c":1,"d":1,"e":1,"f":1,"g":1,"h":1,"i":1,"j":1,"k":1}`,
			ignores + "[a b c d e f g h i j], and more",
		},
	} {
		resp := root.Post(c.path, c.body)
		if resp.Code != 200 {
			t.Errorf("%s %s: %d %s", c.path, c.body, resp.Code, resp.Body)
			continue
		}
		var want []string
		if c.want != "" {
			want = []string{c.want}
		}
		if got := resp.Warnings(); !slices.Equal(got, want) {
			t.Errorf("%s %s:\ngot  %q\nwant %q", c.path, c.body, got, want)
		}
	}

	resp := root.Anonymous().Post("sys/unseal", `{"reset":true,"shard":"x"}`)
	resp.WantStatus(200)
	resp.WantHeader("X-Signet-Warning", ignores+"[shard]")
}

// A syntax error is reported with its position, even if an invalid field precedes it.
func TestBodySyntaxErrorReportsPosition(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for path, body := range map[string]string{
		"sys/policies/check": "{\n  \"unknown\": 1,\n}", // this route refuses unknown fields
		"transit/keys/k":     "{\n  \"key_size\": [],\n}",
		"transit/random":     "{\n  \"unknown\": 1,\n}",
	} {
		root.Post(path, body).
			WantError(400, wire.InvalidJSON, "").
			WantMessage("line 3, column 1: remove the trailing comma before }")
	}
}

func TestIneffectiveFieldsGetWarning(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const appRole, tokenRole = "auth/approle/role/r", "auth/token/roles/r"

	for _, c := range []struct {
		path, body string
		status     int
		want       string // expected warning, or "" for none
	}{
		{appRole, `{"token_policies":["default"],"policies":"default","token_period":60,"period":"1m"}`, 204, ""},
		{appRole, `{"token_policies":["default"],"policies":["other"]}`, 200, "ignored policies:"},
		{appRole, `{"token_policies":["default"],"policies":[]}`, 204, "ignored policies:"},
		{appRole, `{"secret_id_bound_cidrs":"","bound_cidr_list":"10.0.0.0/8"}`, 200, "ignored bound_cidr_list:"},
		{tokenRole, `{"token_bound_cidrs":[],"bound_cidrs":"10.0.0.0/8"}`, 200, "ignored bound_cidrs:"},
		{tokenRole, `{"token_explicit_max_ttl":0,"explicit_max_ttl":60}`, 200, "ignored explicit_max_ttl:"},
		{tokenRole, `{"token_period":60,"period":0}`, 204, "ignored period:"},
		{tokenRole, `{"period":60}`, 204, ""},
		{appRole + "/period", `{"period":60}`, 204, ""},
		{appRole + "/period", `{"token_period":30,"period":60}`, 200, "ignored period:"},
		{appRole + "/token-ttl", `{"token_ttl":5,"token_max_ttl":10}`, 200, "ignored token_max_ttl:"},
		{
			appRole + "/token-ttl", `{"token_ttl":5,"application":"","token_num_uses":0,"bind_secret_id":true}`, 200,
			"ignored bind_secret_id:",
		},
		{appRole + "?token_ttl=7&other=1", "", 200, "belong in the body: [token_ttl]"},
		{appRole + "?other=1", `{"token_ttl":0}`, 204, "[other]"},
	} {
		resp := root.Post(c.path, c.body)
		resp.WantStatus(c.status)
		resp.WantWarning(c.want)
	}
}

func TestValuesInQueriesAndBodies(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t).WithCheck(func(resp *resttest.Response) {
		resp.WantBodyOmits("canary")
		if warnings := resp.Header().Values(wire.HeaderWarning); strings.Contains(fmt.Sprint(warnings), "canary") {
			resp.Errorf("the warnings %q repeat a value of the query", warnings)
		}
	})

	const issuer = "jwt/issuers/a"
	root.Post("transit/keys/k", `{"auto_rotate_period":"30d ","derived":"False\n"}`).WantStatus(200).WantNoWarnings()
	root.Post(issuer, `{"issuer":"https://a.example"}`).WantStatus(200).WantBodyContains(`"name":"a"`)

	root.Get("transit/keys?list=True").WantStatus(200).WantNoWarnings()
	root.List("transit/keys?list=1&detail=TRUE&deleted=0").WantStatus(200).WantBodyContains("key_info")
	root.Get("transit/keys?list=yes").WantError(405, wire.MethodNotAllowed, "").WantMessage("?list=true")
	root.Get("transit/keys?list=true&list=false").WantStatus(200).WantWarning("[list]")
	root.Get("transit/keys/k?list=x").WantStatus(200).WantWarning("[list]")
	root.Get("transit/keys/k?list=False").WantStatus(200).WantNoWarnings()
	root.List("transit/keys?deleted=True").WantError(404, wire.NotFound, "")
	root.List("transit/keys?deleted=yes").WantStatus(200).WantWarning("[deleted]")
	root.List("jwt/issuers?deleted=yes").WantStatus(200).WantWarning("[deleted]")
	root.Get("sys/storage/raft/configuration?digest=x").WantStatus(200).WantWarning("[digest]")
	root.Get("sys/metrics?legacy=no").WantStatus(200).WantWarning("[legacy]")
	root.Get("sys/metrics?format=prometheus").WantStatus(200).WantNoWarnings()
	root.Post("transit/keys/gone", nil).WantStatus(200).WantNoWarnings()
	root.Post("transit/keys/gone/config", `{"deletion_allowed":true}`).WantStatus(200).WantNoWarnings()
	root.Delete("transit/keys/gone?undelete=yes").WantStatus(204).WantWarning("undelete was interpreted as true")
	root.Delete("transit/keys/gone?undelete").WantStatus(204).WantNoWarnings()
	root.Get("sys/audit/search?skip_reads=True&limit=1").WantStatus(200).WantBodyContains("records")
	root.Get("sys/health?standbyok&perfstandbyok=False&sealedcode=200").WantStatus(200).WantNoWarnings()
	root.Get("sys/health?standbyok=no").WantStatus(200).WantWarning("standbyok was interpreted as false")
	root.Get("sys/health?sealedcode=299&drsecondarycode=299&haunhealthycode=299").WantStatus(200).WantNoWarnings()
	root.Get("sys/health?standbyok=yes").WantStatus(200).WantWarning("standbyok was interpreted as true")
	root.Get("sys/health?sealedcode=ok").WantStatus(200).WantWarning("sealedcode was ignored")

	root.List("transit/keys?deleted=").WantStatus(200).WantWarning("[deleted]")
	root.List("transit/keys?limit=1&limit=1&after=a").WantStatus(200).WantNoWarnings()
	root.List("transit/keys?limit=1&limit=2").WantStatus(200).WantWarning("[limit]")
	root.Get("transit/keys/k?versionn=1&limit=%zz").WantStatus(200).WantWarning("[limit versionn]")
	root.Get("transit/keys/k?canary4711").WantStatus(200).WantWarning("[...]")
	root.Get("sys/seal-status?x=1").WantStatus(200).WantWarning("[x]")
	root.Delete("sys/policy/p?force=true").WantStatus(204).WantWarning("[force]")
	root.Post("sys/rotate", `{"interval":"24h"}`).WantStatus(204).WantWarning("ignored the body")
	root.Post("sys/rotate", "null\n").WantStatus(204).WantNoWarnings()
	// As hvac sends it.
	root.Put("sys/leases/revoke-prefix/auth/approle", `{"prefix":"auth/approle"}`).
		WantStatus(200).
		WantBodyContains(`"warnings":["this path had no service token`)
	root.Post("transit/encrypt/k", `{"key_version":1,"batch_input":[{"plaintext":"","key_version":0}]}`).
		WantStatus(200).
		WantWarning("key_version of 0")
	root.Post("transit/encrypt/k", `{"batch_input":[{"plaintext":"","key_version":0}]}`).
		WantStatus(200).
		WantNoWarnings()

	root.Post(issuer+"/profiles/p", `{"audience":"api://a, api://b,"}`).
		WantStatus(200).
		WantBodyContains(`"audience":["api://a","api://b"]`)
	root.Post(issuer+"/profiles/p", `{"audience":""}`).
		WantError(400, wire.BadRequest, "audience").
		WantMessage("want a list of strings")
	root.Post(issuer+"/profiles/p", `{"audience":"CN=a,O=b"}`).
		WantError(400, wire.BadRequest, "audience").
		WantMessage("want a list of strings")
	root.Post("jwt/verify/a", `{"token":"x","audience":"api://a","explain":"True"}`).
		WantStatus(200).
		WantBodyContains(`"checks"`)
	root.Post("jwt/verify/a", `{"token":"x","audience":"api://a","single_use":""}`).
		WantError(400, wire.BadRequest, "single_use").
		WantMessage(`single_use": want true or false`)

	root.Post("transit/keys/k", `{"a":`+strings.Repeat("[", maxJSONDepth)).
		WantError(400, wire.InvalidJSON, "").
		WantMessage("the limit is 64 levels")
}

func TestPastedCredentials(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const roleID = "the-role"
	root.Post("auth/approle/role/r", `{"role_id":"`+roleID+`"}`)
	secretID := root.Post("auth/approle/role/r/secret-id", nil).WantStatus(200).Value("data.secret_id")

	for _, form := range []string{"%s\r\n", "\ufeff%s", `"%s"`, "“%s”", "Bearer %s", "value: %s\u200b"} {
		pasted := func(text string) string { return fmt.Sprintf(form, text) }
		credentials := fields{"role_id": pasted(roleID), "secret_id": pasted(secretID)}
		login := root.Anonymous().Post("auth/approle/login", credentials)
		token := login.Token()
		accessor := login.Value("auth.accessor")

		root.Post("auth/token/lookup", fields{"token": pasted(token)}).WantOK().WantValue("data.accessor", accessor)
		root.Post("auth/token/lookup-accessor", fields{"accessor": pasted(accessor)}).
			WantOK().
			WantValue("data.accessor", accessor)
		root.As(pasted(token)).Post("auth/token/renew-self", nil).WantOK().WantValue("auth.accessor", accessor)
	}

	// Quotes may belong to a secret id that the user chose.
	const custom = `{"role_id":"the-role","secret_id":"'a-custom-secret-id'"}`
	root.Post("auth/approle/role/r/custom-secret-id", custom).WantValue("data.secret_id", "'a-custom-secret-id'")
	root.Anonymous().Post("auth/approle/login", custom).WantValueContains("auth.client_token", "sgt.")
	root.Anonymous().Post("auth/approle/login", strings.ReplaceAll(custom, "'", "")).WantStatus(400)
}
