package api

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"mime"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

// newCheckedServer is like New, but t fails if a handler sends a response that the OpenAPI document doesn't describe.
// Responses contain secrets, so they are checked as they are written and never kept.
func newCheckedServer(t testing.TB, cfg Config) *Server {
	if _, isTest := t.(*testing.T); !isTest {
		return New(cfg)
	}
	areas := Areas(cfg.Service)
	for _, area := range areas {
		for _, r := range area.Routes {
			r.Handler = r.Handler.After(func(rq *rest.Request) error {
				if recorder, ok := rq.W.(*httptest.ResponseRecorder); ok {
					rq.W = checkedRecorder{recorder, t, rq}
				}
				return nil
			})
		}
	}
	return rest.NewServer(cfg, areas)
}

type checkedRecorder struct {
	*httptest.ResponseRecorder
	t  testing.TB
	rq *rest.Request
}

func (w checkedRecorder) WriteHeader(status int) {
	w.ResponseRecorder.WriteHeader(status)
	w.check(nil)
}

// Write checks a body that is written in one piece. That leaves out streams and bodies of more than 64 KiB.
func (w checkedRecorder) Write(body []byte) (int, error) {
	if w.Header().Get("Content-Length") == strconv.Itoa(len(body)) && len(body) <= 64<<10 {
		w.check(body)
	}
	return w.ResponseRecorder.Write(body)
}

func (w checkedRecorder) check(body []byte) {
	if err := strictDocument().check(w.rq.Route.FullPath(), w.rq.Origin.Method, w.Code, w.Header(), body); err != nil {
		w.t.Errorf("%s %s: a response with the status %d doesn't match api/openapi.json; run scripts/generate, or "+
			"correct what the handler declares: %v", w.rq.Origin.Method, w.rq.Origin.Path, w.Code, err)
	}
}

// document is the tests' copy of the OpenAPI document, which forbids unknown fields.
type document struct {
	root     any
	mu       sync.Mutex           // guards compiler
	compiler *jsonschema.Compiler // compiles each schema once, when it is first needed
}

// documentURL is never fetched. The compiler would resolve a relative name against the working directory, and fail if
// that path has a space.
const documentURL = "https://schema.invalid/openapi.json"

var strictDocument = sync.OnceValue(func() *document {
	root, err := jsonschema.UnmarshalJSON(bytes.NewReader(openAPIDocument))
	d := &document{root: root, compiler: jsonschema.NewCompiler()}
	forbidUnknownFields(root, false)
	d.compiler.AssertFormat()
	if err := cmp.Or(err, d.compiler.AddResource(documentURL, root)); err != nil {
		panic(err)
	}
	return d
})

// forbidUnknownFields restricts each schema where it describes a whole value. It leaves the named schemas as they are,
// because allOf combines them with further fields.
func forbidUnknownFields(node any, isWholeValue bool) {
	switch node := node.(type) {
	case []any:
		for _, item := range node {
			forbidUnknownFields(item, false)
		}
	case map[string]any:
		for key, child := range node {
			if fields, ok := child.(map[string]any); ok && key == "properties" {
				for _, field := range fields {
					forbidUnknownFields(field, true)
				}
			} else {
				forbidUnknownFields(child, key == "schema" || key == "items" || key == "additionalProperties")
			}
		}
		if isWholeValue && cmp.Or(node["$ref"], node["allOf"], node["anyOf"], node["oneOf"], node["properties"]) != nil {
			node["unevaluatedProperties"] = false
		}
	}
}

// lookup returns the object at a JSON pointer, or nil.
func (d *document) lookup(pointer string) map[string]any {
	node, _ := d.root.(map[string]any)
	for _, name := range strings.Split(pointer, "/")[1:] {
		node, _ = node[strings.ReplaceAll(name, "~1", "/")].(map[string]any)
	}
	return node
}

// check compares a response with the document. If body is nil, it compares only the status.
func (d *document) check(path, method string, status int, header http.Header, body []byte) error {
	escape := strings.NewReplacer("/", "~1").Replace
	method = strings.NewReplacer("list", "get", "put", "post").Replace(strings.ToLower(method))
	responses := "#/paths/" + escape(path) + "/" + method + "/responses/"
	at := responses + strconv.Itoa(status)
	// A status that may come without a body lists none. If it does have one, that is an ordinary error.
	isError := status >= 400 && body != nil && d.lookup(at+"/content") == nil
	if d.lookup(at) == nil || isError {
		// The default response is only an error, unless the operation has its own.
		if at = responses + "default"; d.lookup(at) == nil || status < 400 && d.lookup(at)["$ref"] != nil {
			return fmt.Errorf("the operation doesn't list that status")
		}
	}
	if shared, ok := d.lookup(at)["$ref"].(string); ok {
		at = shared
	}
	mediaType, _, _ := mime.ParseMediaType(header.Get("Content-Type"))
	switch at += "/content/" + escape(mediaType); {
	case body == nil, method == "head": // a real server drops the body of a HEAD
		return nil
	case bytes.Contains(body, []byte(`"wrap_info":{`)) && status == http.StatusOK:
		return d.validate("#/paths/~1v1~1sys~1wrapping~1wrap/post/responses/200/content/application~1json/schema", body)
	case d.lookup(at) == nil:
		return fmt.Errorf("the operation doesn't list the media type %s", mediaType)
	case d.lookup(at+"/schema") == nil:
		return nil
	}
	return d.validate(at+"/schema", body)
}

func (d *document) validate(pointer string, body []byte) error {
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	if err != nil {
		return err
	}
	// Some of Vault's paths repeat the fields of data at the top level, for old clients.
	envelope, _ := value.(map[string]any)
	data, _ := envelope["data"].(map[string]any)
	for name, field := range data {
		if d.lookup("#/components/schemas/Envelope/properties")[name] == nil && name != "nodes" &&
			reflect.DeepEqual(envelope[name], field) {
			delete(envelope, name)
		}
	}
	d.mu.Lock()
	schema, err := d.compiler.Compile(documentURL + strings.NewReplacer("{", "%7B", "}", "%7D").Replace(pointer))
	d.mu.Unlock()
	if err != nil {
		return err
	}
	return schema.Validate(value)
}

// The other tests pass only if their responses match, so this one shows that a mismatch would be noticed.
func TestResponseCheckNoticesMismatches(t *testing.T) {
	t.Parallel()
	const path = "/v1/{mount}/sign/{name}"
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/k", rootToken, `{"type":"ed25519"}`)
	w := do(s, "POST", "/v1/transit/sign/k", rootToken, `{"batch_input":[{"input":"AAAA"}]}`)
	if err := strictDocument().check(path, "PUT", w.Code, w.Header(), w.Body.Bytes()); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string][2]string{
		"unknown field in the envelope": {`"lease_id"`, `"extra":1,"lease_id"`},
		"unknown field in the data":     {`"batch_results"`, `"extra":1,"batch_results"`},
		"unknown field in an item":      {`"key_version"`, `"extra":1,"key_version"`},
		"wrong type":                    {`"key_version":1`, `"key_version":"1"`},
		"missing field":                 {`"lease_id":"",`, ``},
	} {
		body := strings.Replace(w.Body.String(), change[0], change[1], 1)
		if strictDocument().check(path, "POST", w.Code, w.Header(), []byte(body)) == nil {
			t.Errorf("%s: accepted", name)
		}
	}
	if strictDocument().check(path, "POST", http.StatusNoContent, nil, nil) == nil {
		t.Error("an unlisted status was accepted")
	}
}

// A generated client fails if the document promises a body that the response doesn't have.
func TestGatewayDenialsPromiseNoBody(t *testing.T) {
	t.Parallel()
	for _, status := range []string{"401", "403"} {
		response := strictDocument().lookup("#/paths/~1v1~1jwt~1authorize~1{issuer}/get/responses/" + status)
		if response == nil || response["content"] != nil {
			t.Errorf("the status %s is described as %v", status, response)
		}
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
		body := bodySchema{properties: strictDocument().lookup("#/components/schemas/" + c.request + "/properties")}
		if got := body.schemaOf(c.field)["default"]; got != c.want {
			t.Errorf("the default of %s in %s is %#v, want %#v", c.field, c.request, got, c.want)
		}
	}
}

func TestOpenAPIDocumentIsServed(t *testing.T) {
	t.Parallel()
	const path = "/v1/sys/internal/specs/openapi"
	s := newServer(t)
	do(s, "POST", "/v1/sys/policies/acl/no-sys", rootToken, `{"policy":"path \"sys/*\" { capabilities = [\"deny\"] }"}`)
	tokenWith := func(policy string) string {
		w := do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["`+policy+`"],"no_default_policy":true}`)
		_, token, _ := strings.Cut(w.Body.String(), `"client_token":"`)
		token, _, _ = strings.Cut(token, `"`)
		return token
	}
	w := do(s, "GET", path, tokenWith("none"), "")
	if w.Code != http.StatusOK || !bytes.Equal(w.Body.Bytes(), openAPIDocument) {
		t.Errorf("a token without rules got the status %d and %d bytes", w.Code, w.Body.Len())
	}
	for code, w := range map[wire.Code]*httptest.ResponseRecorder{
		wire.InvalidToken:        do(s, "GET", path, "", ""),
		wire.PermissionDenied:    do(s, "GET", path, tokenWith("no-sys"), ""),
		wire.WrappingUnsupported: from(s, loopback, "GET", path, "", wire.HeaderToken, rootToken, wire.HeaderWrapTTL, "60"),
	} {
		if !strings.Contains(w.Body.String(), `"code":"`+string(code)+`"`) {
			t.Errorf("got the status %d, want the error %s", w.Code, code)
		}
	}
	w = do(s, "GET", "/v1/sys/audit/search?operation=sys/internal/specs/openapi&outcome=ok", rootToken, "")
	if !strings.Contains(w.Body.String(), `"records":[{`) {
		t.Errorf("the read has no audit record: %s", w.Body)
	}
}
