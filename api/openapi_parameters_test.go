package api

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// The parsers of audit queries and OAuth forms don't read the structs that describe them in the OpenAPI document.
// These tests keep the two in agreement.

var nameList = regexp.MustCompile(`\w+(, \w+)+`)

func TestDocumentedAuditParameters(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	for _, endpoint := range []string{"search", "count"} {
		ask := func(query string) answer { return p.root("GET", "sys/audit/"+endpoint+"?"+query, nil) }
		// The parser lists what it accepts when it rejects a name or a value.
		wantListed := func(query string, documented []string) {
			t.Helper()
			accepted := strings.Split(nameList.FindString(ask(query).has("code", "bad_request").text("errors")), ", ")
			if slices.Sort(accepted); !slices.Equal(accepted, slices.Sorted(slices.Values(documented))) {
				t.Errorf("%s?%s: the parser accepts %q, and the document has %q", endpoint, query, accepted, documented)
			}
		}
		var names []string
		for _, item := range strictDocument().lookup("#/paths/~1v1~1sys~1audit~1" + endpoint + "/get")["parameters"].([]any) {
			parameter := item.(map[string]any)
			if parameter["in"] != "query" {
				continue
			}
			name, schema := parameter["name"].(string), parameter["schema"].(map[string]any)
			names = append(names, name)
			if values, ok := schema["enum"]; ok {
				wantListed(name+"=other", strings.Fields(strings.Trim(fmt.Sprint(values), "[]")))
			}
			switch schema["type"] {
			case "boolean":
				ask(name + "=false").ok()
				ask(name+"=other").has("code", "bad_request")
			case "integer":
				ask("node=" + p.KMS.Sys.Health().NodeID + "&key=acme&" + name + "=1").ok()
				ask(name+"=other").has("code", "bad_request")
			case "array":
				ask(name + "=key:a&" + name + "=key:b").ok()
			default:
				ask(name+"=a&"+name+"=b").has("code", "bad_request")
			}
		}
		wantListed("unknown=1", names)
	}
}

// Together, the requests to an endpoint use exactly its documented fields. Each request must succeed without a warning
// about an ignored field, and for each field, a wrong value or its absence must change that.
func TestDocumentedOAuthForms(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must(accessProfileAt, openIDProfile())
	p.policy("web", `path "jwt/*" { capabilities = ["update"] }`)
	web := fields{"client_id": "web", "client_secret": p.secret}
	own := web.with(fields{"grant_type": "client_credentials", "scope": "stock:read"})
	ownToken := func() string {
		return p.form("token", own.with(fields{"resource": "api://stock"})).ok().text("access_token")
	}
	login := func(token string) string { return p.must(consentAt, openIDLoginOf("ann")).text("data." + token) }

	for endpoint, requests := range map[string][]func() fields{
		"token": {
			func() fields { return exchangeOf(p.code("ann")) },
			func() fields { return refreshOf(login("refresh_token")) },
			func() fields { return own.with(fields{"resource": "api://stock"}) },
			func() fields { return own.with(fields{"audience": "api://stock"}) },
		},
		"introspect": {func() fields { return web.with(fields{"token": ownToken(), "audience": "api://stock"}) }},
		"revoke":     {func() fields { return web.with(fields{"token": ownToken()}) }},
		"userinfo":   {func() fields { return fields{"access_token": login("token")} }},
	} {
		succeeds := func(form fields) bool {
			a := p.form(endpoint, form)
			return a.Code == http.StatusOK && a.Header().Get(wire.HeaderWarning) == "" && a.text("active") != "false"
		}
		used := fields{}
		for i, request := range requests {
			form := request()
			if maps.Copy(used, form); !succeeds(form) {
				t.Errorf("%s: request %d failed or got a warning", endpoint, i)
			}
			for name := range form {
				if succeeds(request().with(fields{name: "wrong"})) && succeeds(request().with(fields{name: nil})) {
					t.Errorf("%s: %s has no effect in request %d", endpoint, name, i)
				}
			}
		}
		d := strictDocument()
		body := d.lookup("#/paths/~1issuers~1{issuer}~1" + endpoint + "/post/requestBody/content")[formContent]
		schema := body.(map[string]any)["schema"].(map[string]any)["$ref"].(string)
		documented, tested := slices.Sorted(maps.Keys(d.lookup(schema+"/properties"))), slices.Sorted(maps.Keys(used))
		if !slices.Equal(documented, tested) {
			t.Errorf("%s: the document has %q, and the requests use %q", endpoint, documented, tested)
		}
	}
}
