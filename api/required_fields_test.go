package api_test

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
)

// needsOneOf lists the routes that need one of several fields, so that none of them is required. The
// batch operations aren't listed, because the test recognizes them by their batch_input.
var needsOneOf = []string{
	"auth/approle/role/{role}/period",
	"auth/approle/role/{role}/policies",
	"auth/jwt/config",
	"auth/oidc/config",
	"auth/token/revoke-orphan",
	"jwt/issuers/{issuer}/clients/{client}", // redirect_uris, or other grant_types
	"jwt/issuers/{issuer}/state",
	"jwt/status/{issuer}",
	"sys/capabilities",
	"sys/capabilities-accessor",
	"sys/capabilities-self",
	"sys/policies/access",
	"sys/policies/check",
	"sys/policy/{policy}",
}

// bodySchema is what the OpenAPI document says about a request's JSON body.
type bodySchema struct {
	properties map[string]any // name → schema
	required   map[string]bool
}

// bodySchemaOf describes the body of a POST to r. The result is empty if r takes no JSON.
func bodySchemaOf(r *rest.Route) bodySchema {
	path := strings.ReplaceAll(r.FullPath(), "/", "~1")
	body := bodySchema{properties: map[string]any{}, required: map[string]bool{}}
	if strings.Contains(r.Methods, "POST") {
		body.add(resttest.OpenAPI().Lookup("#/paths/" + path + "/post/requestBody/content/application~1json/schema"))
	}
	return body
}

func (b bodySchema) add(schema map[string]any) {
	if ref, ok := schema["$ref"].(string); ok {
		schema = resttest.OpenAPI().Lookup(ref)
	}

	properties, _ := schema["properties"].(map[string]any)
	maps.Copy(b.properties, properties)

	required, _ := schema["required"].([]any)
	for _, name := range required {
		b.required[name.(string)] = true
	}

	parts, _ := schema["allOf"].([]any)
	for _, part := range parts {
		b.add(part.(map[string]any))
	}
}

// schemaOf returns the schema of one field, without the allOf around a field that has a default.
func (b bodySchema) schemaOf(name string) map[string]any {
	schema, _ := b.properties[name].(map[string]any)
	if parts, ok := schema["allOf"].([]any); ok {
		return parts[0].(map[string]any)
	}
	return schema
}

// plausibleValue returns a value that matches a schema.
func plausibleValue(schema map[string]any) any {
	if values, ok := schema["enum"].([]any); ok {
		return values[0]
	}

	switch {
	case schema["contentEncoding"] != nil:
		return "AAAA"
	case schema["type"] == "string", schema["anyOf"] != nil:
		return "r"
	case schema["type"] == "boolean":
		return true
	case schema["type"] == "array":
		return []any{plausibleValue(schema["items"].(map[string]any))}
	case schema["type"] == "integer":
		return 1
	}
	return 3600 // a duration or a rate
}

// minimalBody returns only the required fields, with values that the server accepts wherever that is cheap to arrange.
func minimalBody(root *resttest.Client, schema bodySchema, otherServer string) fields {
	body := fields{}
	for name := range schema.required {
		switch name {
		case "token":
			body[name] = root.CreateToken(fields{"ttl": "1h"})
		case "accessor":
			body[name] = root.Post("auth/token/create", fields{"ttl": "1h"}).WantOK().Value("auth.accessor")
		case "secret_id_accessor":
			body[name] = root.Post("auth/approle/role/r/secret-id", "{}").WantOK().Value("data.secret_id_accessor")
		case "secret_id", "role_id":
			body[name] = "6f0c2d1e-93b7-4a58-8c41-5d27e9ab03f6"
		case "jwks_url", "kubernetes_host", "leader_api_addr":
			body[name] = otherServer
		case "secret_id_bound_cidrs", "token_bound_cidrs":
			body[name] = []string{"127.0.0.1/32"}
		case "policy":
			body[name] = `path "a" { capabilities = ["read"] }`
		case "state":
			body[name] = "suspended"
		case "client_id":
			body[name] = "shop"
		case "profiles":
			body[name] = []string{"access"}
		default:
			body[name] = plausibleValue(schema.schemaOf(name))
		}
	}

	if schema.required["kubernetes_host"] {
		body["disable_local_ca_jwt"] = true // the test may be running in a Pod
	}
	return body
}

// asksFor reports whether an error complains about a field that the request didn't have.
func asksFor(response *resttest.Response, name string) bool {
	complaint := regexp.MustCompile(`missing '?` + name + `\b|\b` + name + `'? is (missing|required)`)
	return response.Value("field") == name || complaint.MatchString(response.Value("errors.0"))
}

// Each route gets a body with only its required fields, and then must not ask for another one. It also gets that body
// without each of the fields, and must reject it. Both checks miss a fault if the route first rejects the request for
// another reason, such as a cluster of one node. The test logs those routes.
func TestRequiredFieldsMatchTheServer(t *testing.T) {
	t.Parallel()
	otherServer := httptest.NewServer(http.NotFoundHandler())
	defer otherServer.Close()

	root := resttest.Start(t)
	root.CreateSampleIssuer()
	root.Post("transit/keys/k", fields{"type": "ed25519"}).WantOK()
	root.Post("auth/approle/role/r", "{}").WantOK()

	for _, method := range []string{"jwt", "oidc", "kubernetes", "cert"} {
		root.Post("sys/auth/"+method, fields{"type": method}).WantOK()
	}

	for _, r := range resttest.Routes("/v1/") {
		schema := bodySchemaOf(r)
		if len(schema.properties) == 0 || r.Path == "sys/step-down" { // the node must remain the leader
			continue
		}
		path := strings.TrimPrefix(resttest.SamplePath(r.Path), "/v1/")
		body := minimalBody(root, schema, otherServer.URL)

		for name := range schema.required {
			partial := maps.Clone(body)
			delete(partial, name)
			if response := root.Post(path, partial); response.Code/100 != 4 {
				t.Errorf("%s: the document requires %s, but the status without it is %d", r.Path, name, response.Code)
			}
		}

		response := root.Post(path, body)
		hasChoice := schema.properties["batch_input"] != nil || slices.Contains(needsOneOf, r.Path)
		if response.Code < 400 || hasChoice {
			continue
		}

		t.Logf("%s is only partly checked: %s", r.Path, response.Value("errors.0"))
		for name := range schema.properties {
			description, _ := schema.schemaOf(name)["description"].(string)
			conditional := strings.Contains(description, "Required when")
			if !schema.required[name] && !conditional && asksFor(response, name) {
				t.Errorf("%s needs %s, so tag the field as required or use Handler.Requiring", r.Path, name)
			}
		}
	}
}
