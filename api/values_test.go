package api

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestValuesInQueriesAndBodies(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const issuer = "jwt/issuers/a"
	for _, c := range []struct {
		request, body string
		status        int
		want          string // in the body or in a warning; "" for no warning
	}{
		{"POST transit/keys/k", `{"auto_rotate_period":"30d ","derived":"False\n"}`, 200, ""},
		{"POST " + issuer, `{"issuer":"https://a.example"}`, 200, `"name":"a"`},

		{"GET transit/keys?list=True", "", 200, ""},
		{"LIST transit/keys?list=1&detail=TRUE&deleted=0", "", 200, "key_info"},
		{"GET transit/keys?list=yes", "", 405, "?list=true"},
		{"GET transit/keys?list=true&list=false", "", 200, "[list]"},
		{"GET transit/keys/k?list=x", "", 200, "[list]"},
		{"GET transit/keys/k?list=False", "", 200, ""},
		{"LIST transit/keys?deleted=True", "", 404, "not_found"},
		{"LIST transit/keys?deleted=yes", "", 200, "[deleted]"},
		{"LIST jwt/issuers?deleted=yes", "", 200, "[deleted]"},
		{"GET sys/storage/raft/configuration?digest=x", "", 200, "[digest]"},
		{"GET sys/metrics?legacy=no", "", 200, "[legacy]"},
		{"GET sys/metrics?format=prometheus", "", 200, ""},
		{"POST transit/keys/gone", "", 200, ""},
		{"POST transit/keys/gone/config", `{"deletion_allowed":true}`, 200, ""},
		{"DELETE transit/keys/gone?undelete=yes", "", 204, "undelete was interpreted as true"},
		{"DELETE transit/keys/gone?undelete", "", 204, ""},
		{"GET sys/audit/search?skip_reads=True&limit=1", "", 200, "records"},
		{"GET sys/health?standbyok&perfstandbyok=False&sealedcode=200", "", 200, ""},
		{"GET sys/health?standbyok=no", "", 200, "standbyok was interpreted as false"},
		{"GET sys/health?sealedcode=299&drsecondarycode=299&haunhealthycode=299", "", 200, ""},
		{"GET sys/health?standbyok=yes", "", 200, "standbyok was interpreted as true"},
		{"GET sys/health?sealedcode=ok", "", 200, "sealedcode was ignored"},

		{"LIST transit/keys?deleted=", "", 200, "[deleted]"},
		{"LIST transit/keys?limit=1&limit=1&after=a", "", 200, ""},
		{"LIST transit/keys?limit=1&limit=2", "", 200, "[limit]"},
		{"GET transit/keys/k?verison=1&limit=%zz", "", 200, "[limit verison]"},
		{"GET transit/keys/k?canary4711", "", 200, "[...]"},
		{"GET sys/seal-status?x=1", "", 200, "[x]"},
		{"DELETE sys/policy/p?force=true", "", 204, "[force]"},
		{"POST sys/rotate", `{"interval":"24h"}`, 204, "ignored the body"},
		{"POST sys/rotate", "null\n", 204, ""},
		{"PUT sys/leases/revoke-prefix/auth/approle", `{"prefix":"auth/approle"}`, 200, `"warnings":["this path had no service token`}, // as hvac sends it
		{"POST transit/encrypt/k", `{"key_version":1,"batch_input":[{"plaintext":"","key_version":0}]}`, 200, "key_version of 0"},
		{"POST transit/encrypt/k", `{"batch_input":[{"plaintext":"","key_version":0}]}`, 200, ""},

		{"POST " + issuer + "/profiles/p", `{"audience":"api://a, api://b,"}`, 200, `"audience":["api://a","api://b"]`},
		{"POST " + issuer + "/profiles/p", `{"audience":""}`, 400, "bad_request audience | want a list of strings"},
		{"POST " + issuer + "/profiles/p", `{"audience":"CN=a,O=b"}`, 400, "bad_request audience | want a list of strings"},
		{"POST jwt/verify/a", `{"token":"x","audience":"api://a","explain":"True"}`, 200, `"checks"`},
		{"POST jwt/verify/a", `{"token":"x","audience":"api://a","single_use":""}`, 400, `single_use\": want true or false`},

		{"POST transit/keys/k", `{"a":` + strings.Repeat("[", maxJSONDepth), 400, "invalid_json | the limit is 64 levels"},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		w := do(s, method, "/v1/"+path, rootToken, c.body)
		said := w.Body.String() + strings.Join(w.Header().Values(wire.HeaderWarning), " ")
		if w.Code != c.status || !says(t, said, c.want) || c.want == "" && strings.Contains(said, "ignored") || strings.Contains(said, "canary") {
			t.Errorf("%s %s: %d %s, want %d %q", c.request, c.body, w.Code, said[max(0, len(said)-2000):], c.status, c.want)
		}
	}
}

func TestPastedCredentials(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	post := func(path, token, body, field string) string {
		t.Helper()
		w := do(s, "POST", "/v1/"+path, token, body)
		found := regexp.MustCompile(`"` + field + `":"([^"]+)"`).FindStringSubmatch(w.Body.String())
		if found == nil {
			t.Fatalf("%s %s: %d %s", path, body, w.Code, w.Body)
		}
		return found[1]
	}
	const roleID = "the-role"
	do(s, "POST", "/v1/auth/approle/role/r", rootToken, `{"role_id":"`+roleID+`"}`)
	secretID := post("auth/approle/role/r/secret-id", rootToken, "", "secret_id")
	for _, form := range []string{"%s\r\n", "\ufeff%s", `"%s"`, "“%s”", "Bearer %s", "value: %s\u200b"} {
		pasted := func(text string) string { return fmt.Sprintf(form, text) }
		token := post("auth/approle/login", "", fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, pasted(roleID), pasted(secretID)), "client_token")
		accessor := post("auth/token/lookup", rootToken, fmt.Sprintf(`{"token":%q}`, pasted(token)), "accessor")
		post("auth/token/lookup-accessor", rootToken, fmt.Sprintf(`{"accessor":%q}`, pasted(accessor)), "accessor")
		post("auth/token/renew-self", pasted(token), "", "accessor")
	}
	// Quotes may belong to a secret id that the user chose.
	const custom = `{"role_id":"the-role","secret_id":"'a-custom-secret-id'"}`
	post("auth/approle/role/r/custom-secret-id", rootToken, custom, "secret_id")
	post("auth/approle/login", "", custom, "client_token")
	if w := do(s, "POST", "/v1/auth/approle/login", "", strings.ReplaceAll(custom, "'", "")); w.Code != 400 {
		t.Errorf("without its quotes: %d", w.Code)
	}
}
