package resttest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/rest"
)

// newCheckedServer is like api.New, but t fails if a handler sends a response that the OpenAPI document doesn't
// describe. Responses contain secrets, so they are checked as they are written and never kept.
func newCheckedServer(t testing.TB, cfg api.Config) *api.Server {
	areas := api.Areas(cfg.Service)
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
	if err := OpenAPI().Check(w.rq.Route.FullPath(), w.rq.Origin.Method, w.Code, w.Header(), body); err != nil {
		w.t.Errorf("%s %s: a response with the status %d doesn't match api/openapi.json; run scripts/generate, or "+
			"correct what the handler declares: %v", w.rq.Origin.Method, w.rq.Origin.Path, w.Code, err)
	}
}

// Document is the tests' copy of the OpenAPI document, which forbids unknown fields.
type Document struct {
	root     any
	mu       sync.Mutex           // guards compiler
	compiler *jsonschema.Compiler // compiles each schema once, when it is first needed
}

// documentURL is never fetched. The compiler would resolve a relative name against the working directory, and fail if
// that path has a space.
const documentURL = "https://schema.invalid/openapi.json"

// OpenAPI returns the tests' copy of the OpenAPI document.
func OpenAPI() *Document { return loadDocument() }

var loadDocument = sync.OnceValue(func() *Document {
	root, err := jsonschema.UnmarshalJSON(bytes.NewReader(readDocument()))
	if err != nil {
		panic(err)
	}
	forbidUnknownFields(root, false)

	compiler := jsonschema.NewCompiler()
	compiler.AssertFormat()
	if err := compiler.AddResource(documentURL, root); err != nil {
		panic(err)
	}
	return &Document{root: root, compiler: compiler}
})

// readDocument reads api/openapi.json from the working directory of a test in api or in api/internal/rest.
func readDocument() []byte {
	text, err := os.ReadFile("openapi.json")
	if errors.Is(err, fs.ErrNotExist) {
		text, err = os.ReadFile("../../openapi.json")
	}
	if err != nil {
		panic(err)
	}
	return text
}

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
		if isWholeValue &&
			cmp.Or(node["$ref"], node["allOf"], node["anyOf"], node["oneOf"], node["properties"]) != nil {
			node["unevaluatedProperties"] = false
		}
	}
}

// Lookup returns the object at a JSON pointer, or nil.
func (d *Document) Lookup(pointer string) map[string]any {
	node, _ := d.root.(map[string]any)
	for _, name := range strings.Split(pointer, "/")[1:] {
		node, _ = node[strings.ReplaceAll(name, "~1", "/")].(map[string]any)
	}
	return node
}

// Check compares a response with the document. If body is nil, it compares only the status.
func (d *Document) Check(path, method string, status int, header http.Header, body []byte) error {
	escape := strings.NewReplacer("/", "~1").Replace
	method = strings.NewReplacer("list", "get", "put", "post").Replace(strings.ToLower(method))
	responses := "#/paths/" + escape(path) + "/" + method + "/responses/"
	at := responses + strconv.Itoa(status)
	// A status that may come without a body lists none. If it does have one, that is an ordinary error.
	isError := status >= 400 && body != nil && d.Lookup(at+"/content") == nil
	if d.Lookup(at) == nil || isError {
		// The default response is only an error, unless the operation has its own.
		at = responses + "default"
		unlistedSuccess := status < 400 && d.Lookup(at)["$ref"] != nil
		if d.Lookup(at) == nil || unlistedSuccess {
			return fmt.Errorf("the operation doesn't list that status")
		}
	}
	if shared, ok := d.Lookup(at)["$ref"].(string); ok {
		at = shared
	}
	mediaType, _, _ := mime.ParseMediaType(header.Get("Content-Type"))
	at += "/content/" + escape(mediaType)
	switch {
	case body == nil, method == "head": // a real server drops the body of a HEAD
		return nil
	case bytes.Contains(body, []byte(`"wrap_info":{`)) && status == http.StatusOK:
		return d.validate("#/paths/~1v1~1sys~1wrapping~1wrap/post/responses/200/content/application~1json/schema", body)
	case d.Lookup(at) == nil:
		return fmt.Errorf("the operation doesn't list the media type %s", mediaType)
	case d.Lookup(at+"/schema") == nil:
		return nil
	}
	return d.validate(at+"/schema", body)
}

func (d *Document) validate(pointer string, body []byte) error {
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(body))
	if err != nil {
		return err
	}
	// Some of Vault's paths repeat the fields of data at the top level, for old clients.
	envelope, _ := value.(map[string]any)
	data, _ := envelope["data"].(map[string]any)
	for name, field := range data {
		if d.Lookup("#/components/schemas/Envelope/properties")[name] == nil && name != "nodes" &&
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
