package api_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// The other tests pass only if their responses match, so this one shows that a mismatch would be noticed.
func TestResponseCheckNoticesMismatches(t *testing.T) {
	t.Parallel()
	const path = "/v1/{mount}/sign/{name}"
	root := resttest.Start(t)

	root.Post("transit/keys/k", `{"type":"ed25519"}`)
	resp := root.Post("transit/sign/k", `{"batch_input":[{"input":"AAAA"}]}`)
	if err := resttest.OpenAPI().Check(path, "PUT", resp.Code, resp.Header(), resp.Body.Bytes()); err != nil {
		t.Fatal(err)
	}

	for name, change := range map[string][2]string{
		"unknown field in the envelope": {`"lease_id"`, `"extra":1,"lease_id"`},
		"unknown field in the data":     {`"batch_results"`, `"extra":1,"batch_results"`},
		"unknown field in an item":      {`"key_version"`, `"extra":1,"key_version"`},
		"wrong type":                    {`"key_version":1`, `"key_version":"1"`},
		"missing field":                 {`"lease_id":"",`, ``},
	} {
		body := strings.Replace(resp.Body.String(), change[0], change[1], 1)
		if resttest.OpenAPI().Check(path, "POST", resp.Code, resp.Header(), []byte(body)) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if resttest.OpenAPI().Check(path, "POST", http.StatusNoContent, nil, nil) == nil {
		t.Error("an unlisted status was accepted")
	}
}

// A generated client fails if the document promises a body that the response doesn't have.
func TestGatewayDenialsPromiseNoBody(t *testing.T) {
	t.Parallel()
	for _, status := range []string{"401", "403"} {
		response := resttest.OpenAPI().Lookup("#/paths/~1v1~1jwt~1authorize~1{issuer}/get/responses/" + status)
		if response == nil {
			t.Errorf("the document doesn't describe the status %s", status)
		}
		resttest.WantEqual(t, "the content of a "+status, response["content"], nil)
	}
}

func TestOnlyRequestsThatUpdateNothingHaveDefaults(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		request, field string
		want           any
	}{
		{"SignRequest", "hash_algorithm", "sha2-256"},
		{"DataKeyRequest", "bits", json.Number("256")},
		{"AppRoleRequest", "bind_secret_id", nil},
	} {
		body := bodySchema{properties: resttest.OpenAPI().Lookup("#/components/schemas/" + c.request + "/properties")}
		if got := body.schemaOf(c.field)["default"]; got != c.want {
			t.Errorf("the default of %s in %s is %#v, want %#v", c.field, c.request, got, c.want)
		}
	}
}

func TestOpenAPIDocumentIsServed(t *testing.T) {
	t.Parallel()
	const path = "/v1/sys/internal/specs/openapi"
	root := resttest.Start(t)

	root.Post("sys/policies/acl/no-sys", `{"policy":"path \"sys/*\" { capabilities = [\"deny\"] }"}`)
	tokenWith := func(policy string) string {
		return root.CreateToken(fields{"policies": []string{policy}, "no_default_policy": true})
	}

	document, err := os.ReadFile("openapi.json")
	if err != nil {
		t.Fatal(err)
	}

	resp := root.As(tokenWith("none")).Get(path)
	resp.WantStatus(http.StatusOK)
	if !bytes.Equal(resp.Body.Bytes(), document) {
		t.Errorf("a token without rules got %d bytes, want the %d of openapi.json", resp.Body.Len(), len(document))
	}

	root.Anonymous().Get(path).WantError(403, wire.InvalidToken, "")
	root.As(tokenWith("no-sys")).Get(path).WantError(403, wire.PermissionDenied, "")
	root.WithWrapTTL("60").Get(path).WantError(400, wire.WrappingUnsupported, "")

	resp = root.Get("sys/audit/search?operation=sys/internal/specs/openapi&outcome=ok")
	resp.WantBodyContains(`"records":[{`)
}

// The parsers of audit queries and OAuth forms don't read the structs that describe them in the OpenAPI document.
// These tests keep the two in agreement.

var nameList = regexp.MustCompile(`\w+(, \w+)+`)

func TestDocumentedAuditParameters(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	root.CreateSampleIssuer()

	for _, endpoint := range []string{"search", "count"} {
		ask := func(query string) *resttest.Response { return root.Get("sys/audit/" + endpoint + "?" + query) }
		// The parser lists what it accepts when it rejects a name or a value.
		wantListed := func(query string, documented []string) {
			t.Helper()
			accepted := strings.Split(nameList.FindString(ask(query).WantValue("code", "bad_request").Value("errors")),
				", ")
			slices.Sort(accepted)
			if !slices.Equal(accepted, slices.Sorted(slices.Values(documented))) {
				t.Errorf("%s?%s: the parser accepts %q, and the document has %q", endpoint, query, accepted, documented)
			}
		}
		var names []string
		documented := resttest.OpenAPI().Lookup("#/paths/~1v1~1sys~1audit~1" + endpoint + "/get")
		for _, item := range documented["parameters"].([]any) {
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
				ask(name + "=false").WantOK()
				ask(name+"=other").WantValue("code", "bad_request")
			case "integer":
				ask("node=" + root.Server.KMS.Sys.Health().NodeID + "&key=acme&" + name + "=1").WantOK()
				ask(name+"=other").WantValue("code", "bad_request")
			case "array":
				ask(name + "=key:a&" + name + "=key:b").WantOK()
			default:
				ask(name+"=a&"+name+"=b").WantValue("code", "bad_request")
			}
		}
		wantListed("unknown=1", names)
	}
}
