package profile

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/signet-kms/signet/client/rawjson"
)

// schemaURL is the URL under which a profile's schema is registered with the jsonschema library. It
// uses a reserved domain (RFC 2606) and is never fetched.
const schemaURL = "https://schema.invalid/profile"

// schema is a profile's compiled JSON Schema. It is safe for concurrent use.
type schema struct{ compiled *jsonschema.Schema }

// compileSchema compiles a draft 2020-12 JSON Schema. It rejects schemas that are too expensive to
// evaluate, refer to external documents, or use keywords that the jsonschema library would ignore.
func compileSchema(text jsontext.Value) (*schema, error) {
	if len(text) > rawjson.MaxSize {
		return nil, rawjson.ErrTooLong
	}
	if err := rawjson.CheckShape(text, maxSchemaDepth); err != nil {
		if errors.Is(err, rawjson.ErrTooDeep) {
			return nil, fmt.Errorf("has objects or arrays more than %d deep", maxSchemaDepth)
		}
		return nil, err
	}
	if !text.IsValid() {
		return nil, errors.New("must be JSON in UTF-8, with no duplicate names")
	}
	if hugeNumber(text) {
		return nil, errHugeNumber
	}
	if err := surveySchema(text); err != nil {
		return nil, err
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(text))
	if err != nil {
		return nil, errors.New("must be JSON")
	}
	c := schemaCompiler()
	if err := c.AddResource(schemaURL, doc); err != nil {
		return nil, locateSchemaError(err)
	}
	compiled, err := c.Compile(schemaURL)
	if err != nil {
		return nil, locateSchemaError(err)
	}
	return &schema{compiled}, nil
}

// schemaCompiler returns a compiler that loads no external documents. By default, the jsonschema
// library would load them from files.
func schemaCompiler() *jsonschema.Compiler {
	c := jsonschema.NewCompiler()
	c.UseLoader(noLoader{})
	c.UseRegexpEngine(func(expr string) (jsonschema.Regexp, error) { return compilePattern(expr) })
	c.DefaultDraft(jsonschema.Draft2020)
	c.AssertFormat()
	return c
}

// noLoader rejects every external reference.
type noLoader struct{}

func (noLoader) Load(string) (any, error) {
	return nil, errors.New("a schema may not refer to another document")
}

// locateSchemaError converts an error from the jsonschema library to one that says where in the
// schema the problem is.
func locateSchemaError(err error) error {
	var invalid *jsonschema.ValidationError
	if errors.As(err, &invalid) {
		at, rule := firstCause(invalid)
		return fmt.Errorf("isn't a valid JSON Schema (draft 2020-12) at %s: it violates the draft's %q rule",
			showPointer(at), rule)
	}
	var schemaErr *jsonschema.SchemaValidationError
	if errors.As(err, &schemaErr) && errors.As(schemaErr.Err, &invalid) {
		at, rule := firstCause(invalid)
		return fmt.Errorf("isn't a valid JSON Schema (draft 2020-12) at %s: it violates the draft's %q rule",
			showPointer(at), rule)
	}
	return fmt.Errorf("does not compile: %s", showName(err.Error()))
}

// check validates a token's payload against the schema. A violation is returned as a *ClaimError
// that does not include the claim's value.
func (s *schema) check(payload []byte) error {
	for m := rawjson.Members(payload); ; {
		quoted, value, ok := m.Next()
		if !ok {
			break
		}
		if hugeNumber(value) {
			name, _ := rawjson.Text(quoted)
			return refuse(name, errHugeNumber.Error())
		}
	}
	doc, err := jsonschema.UnmarshalJSON(bytes.NewReader(payload))
	if err != nil {
		return refuse("claims", "could not be read for the profile's schema")
	}
	err = s.compiled.Validate(doc)
	if err == nil {
		return nil
	}
	var invalid *jsonschema.ValidationError
	if !errors.As(err, &invalid) {
		return refuse("claims", "do not meet the profile's schema")
	}
	at, rule := firstCause(invalid)
	claim := "claims"
	if len(at) > 0 {
		claim = at[0]
	}
	why := fmt.Sprintf("does not meet %q of the profile's schema", rule)
	if len(at) > 1 {
		why += " at " + showPointer(at)
	}
	return refuse(claim, why)
}

// firstCause picks one failure to report from a tree of validation errors. It takes the leaf that
// sorts first by location and then keyword, so that the result does not depend on map order.
//
// If an object fails because of one member, such as a missing required property, the location
// returned is the member's.
func firstCause(e *jsonschema.ValidationError) (at []string, rule string) {
	if k, ok := e.ErrorKind.(*kind.PropertyNames); ok {
		return append(slices.Clone(e.InstanceLocation), k.Property), "propertyNames"
	}
	if len(e.Causes) == 0 {
		at, rule = e.InstanceLocation, "schema"
		if e.ErrorKind == nil {
			return at, rule
		}
		if path := e.ErrorKind.KeywordPath(); len(path) > 0 {
			rule = path[0]
		}
		switch k := e.ErrorKind.(type) {
		case *kind.Required:
			at = append(slices.Clone(at), slices.Min(k.Missing))
		case *kind.AdditionalProperties:
			at = append(slices.Clone(at), slices.Min(k.Properties))
		case *kind.FalseSchema:
			rule = "false"
		case *kind.Not:
			rule = "not"
		}
		return at, rule
	}
	for i, cause := range e.Causes {
		a, w := firstCause(cause)
		if order := slices.Compare(a, at); i == 0 || order < 0 || order == 0 && w < rule {
			at, rule = a, w
		}
	}
	return at, rule
}

// showPointer formats a location as a JSON pointer that is safe to display.
func showPointer(at []string) string {
	if len(at) == 0 {
		return "its outermost level"
	}
	return showName("/" + strings.Join(at, "/"))
}

// maxExponent and maxDigits limit the size of JSON numbers in schema validation. The jsonschema
// library uses exact arithmetic, so 1e999999999 would expand to a billion digits.
const (
	maxExponent = 400
	maxDigits   = 400
)

var errHugeNumber = fmt.Errorf("has a number with more than %d digits or an exponent beyond %d, which a schema cannot validate", maxDigits, maxExponent)

// hugeNumber reports whether valid JSON text contains a number that exceeds maxExponent or
// maxDigits.
func hugeNumber(text []byte) bool {
	for i := 0; i < len(text); {
		switch c := text[i]; {
		case c == '"':
			i = rawjson.StringEnd(text, i)
		case c == '-' || c >= '0' && c <= '9':
			end := rawjson.ValueEnd(text, i)
			if hugeNumberText(text[i:end]) {
				return true
			}
			i = end
		default:
			i++
		}
	}
	return false
}

func hugeNumberText(number []byte) bool {
	if len(number) > maxDigits {
		return true
	}
	at := bytes.IndexAny(number, "eE")
	if at < 0 {
		return false
	}
	exp := bytes.TrimLeft(bytes.TrimLeft(number[at+1:], "+-"), "0")
	if len(exp) > 3 {
		return true
	}
	n := 0
	for _, c := range exp {
		n = n*10 + int(c-'0')
	}
	return n > maxExponent
}
