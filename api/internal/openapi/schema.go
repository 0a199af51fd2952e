package openapi

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
)

// direction says whether a type is part of a request or of a response. A type that is used in both gets two schemas,
// because different fields are required.
type direction bool

const (
	inRequest  direction = true
	inResponse direction = false
)

const schemaPrefix = "#/components/schemas/"

// reflector turns Go types into schemas.
type reflector struct {
	schemas map[string]*schema      // the document's named schemas
	types   map[string]reflect.Type // schema name → the type that it describes
	faults  []string
}

func (r *reflector) fault(format string, args ...any) {
	r.faults = append(r.faults, fmt.Sprintf(format, args...))
}

// schemaOf returns a new schema for t, which the caller may change. For a struct, it is a reference to a named schema.
func (r *reflector) schemaOf(t reflect.Type, dir direction) *schema {
	if t.Kind() == reflect.Pointer {
		return r.schemaOf(t.Elem(), dir)
	}
	if s := r.customSchema(t, dir); s != nil {
		return s
	}
	if method := ownJSONMethod(t); method != "" {
		r.fault("%s has the method %s, so describe its JSON in api/internal/openapi/schema_custom.go", t, method)
		return &schema{}
	}
	switch v := reflect.Zero(t); {
	case t.Kind() == reflect.String:
		return &schema{Type: "string"}
	case t.Kind() == reflect.Bool:
		return &schema{Type: "boolean"}
	case (v.CanInt() || v.CanUint()) && t.Size() == 8:
		return &schema{Type: "integer", Format: "int64"}
	case v.CanInt() || v.CanUint():
		return &schema{Type: "integer"}
	case v.CanFloat():
		return &schema{Type: "number"}
	case t.Kind() == reflect.Interface:
		return &schema{}
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return &schema{Type: "string", Encoding: "base64"}
	case t.Kind() == reflect.Slice:
		return &schema{Type: "array", Items: r.schemaOf(t.Elem(), dir)}
	case t.Kind() == reflect.Map:
		return &schema{Type: "object", Values: r.schemaOf(t.Elem(), dir)}
	case t.Kind() == reflect.Struct && t.Name() == "":
		return r.whole(t, dir)
	case t.Kind() == reflect.Struct:
		return r.named(t, dir)
	}
	r.fault("%s has no JSON form", t)
	return &schema{}
}

// ownJSONMethod returns the name of a method with which t encodes or decodes itself, or "".
func ownJSONMethod(t reflect.Type) string {
	for name := range strings.FieldsSeq(
		"MarshalJSON MarshalJSONTo MarshalText AppendText UnmarshalJSON UnmarshalJSONFrom UnmarshalText") {
		if _, ok := reflect.PointerTo(t).MethodByName(name); ok {
			return name
		}
	}
	return ""
}

// named adds a struct to the document's schemas, and returns a reference to it.
func (r *reflector) named(t reflect.Type, dir direction) *schema {
	name := schemaName(t, dir)
	switch other := r.types[name]; other {
	case nil:
		r.types[name] = t // before the fields, which may refer to t
		r.schemas[name] = r.whole(t, dir)
	case t:
	default:
		r.fault("%s and %s would both have the schema name %s", t, other, name)
	}
	return &schema{Ref: schemaPrefix + name}
}

var typeNameNoise = regexp.MustCompile(`[\w./-]+\.|[^\w]`)

// schemaName returns the Go name of t. In a request it ends in Request, Form, or Input. A type argument becomes a
// suffix, as in BatchDataOfSignResult.
func schemaName(t reflect.Type, dir direction) string {
	name := typeNameNoise.ReplaceAllString(strings.ReplaceAll(t.Name(), "[", "Of["), "")
	if dir == inRequest && !strings.HasSuffix(name, "Request") && !strings.HasSuffix(name, "Form") {
		name += "Input"
	}
	return capitalize(name)
}

func capitalize(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

// whole describes the struct t with all of its fields.
func (r *reflector) whole(t reflect.Type, dir direction) *schema {
	s := r.object(t, dir, settings.Of(t))
	s.Description = settings.Describe(t)
	return s
}

// object describes the given fields of the struct t.
func (r *reflector) object(t reflect.Type, dir direction, fields []settings.Field) *schema {
	s := &schema{Type: "object", direction: dir}
	if slices.Contains(openObjects, t) {
		s.Values = &schema{}
	}
	var perItem []string // the fields that each item of a batch requires
	if i := slices.IndexFunc(fields, func(f settings.Field) bool { return f.Name == "batch_input" }); i >= 0 {
		perItem = r.whole(fields[i].Type.Elem(), dir).Required
	}
	for _, f := range fields {
		p := property{name: f.Name, schema: r.schemaOf(f.Type, dir), text: f.Description()}
		if p.text == "" {
			r.fault("the field %q of %s has no description: write a comment, and run scripts/generate", f.Name, t)
		}
		required := !f.Omittable
		switch {
		case dir == inResponse:
			p.describeOutput(f)
		case slices.Contains(perItem, f.Name):
			p.describeInput(f, "Required unless you send `batch_input`.")
			required = false
		case f.Required && slices.Contains(updatedInPlace, t):
			p.describeInput(f, "Required when you create the object.")
			required = false
		default:
			p.describeInput(f, "")
			required = f.Required
		}
		if slices.Contains(withDefaultKeyword, t) {
			p.addDefaultKeyword()
		}
		if slices.ContainsFunc(s.Properties, func(other property) bool { return strings.EqualFold(other.name, f.Name) }) {
			s.setGoName(p, t.FieldByIndex(f.Index).Name)
		}
		if s.Properties = append(s.Properties, p); required {
			s.Required = append(s.Required, f.Name)
		}
	}
	return s
}

// describeInput adds the facts about a request's field.
func (p *property) describeInput(f settings.Field, requirement string) {
	if p.schema.Items != nil {
		p.schema.Items.Enum = f.Enum
	} else {
		p.schema.Enum = f.Enum
	}
	p.text, p.isConditional = sentences(p.text, requirement), requirement != ""
	if f.Fixed {
		p.text += " You can't change it after the object is created."
	}
	if f.Compat && !strings.Contains(p.text, "Vault") {
		p.text += " It exists for compatibility with Vault."
	}
	p.schema.Description = p.text
	if f.Default != "" {
		p.defaultValue = parseDefault(p.schema, f.Default)
		p.fallback = quoted(strings.Fields(f.Default))
		p.schema.Description += " Default: " + p.fallback + "."
	}
	if f.Enum != nil {
		p.text += " Values: " + quoted(f.Enum) + "."
	}
}

// describeOutput adds the facts about a response's field. Its schema has no enum, so that a generated client doesn't
// reject a value that a later release adds.
func (p *property) describeOutput(f settings.Field) {
	if !f.Omittable && (f.Type.Kind() == reflect.Pointer || slices.Contains(nullIfUnset, f.Type)) {
		p.schema = orNull(p.schema)
	}
	if f.Enum != nil {
		p.text += " Values: " + quoted(f.Enum) + "."
	}
	p.schema.Description = p.text
}

func orNull(s *schema) *schema {
	switch typ, _ := s.Type.(string); {
	case typ == "object" && s.Properties == nil && s.Values == nil: // a *struct{}, which is always nil
		return &schema{Type: "null"}
	case typ == "":
		return &schema{AnyOf: []*schema{s, {Type: "null"}}}
	default:
		s.Type = []string{typ, "null"}
		return s
	}
}

// updatedInPlace lists the requests whose required fields may be absent when the object already exists.
var updatedInPlace = []reflect.Type{
	reflect.TypeFor[wire.JWTRoleRequest](), reflect.TypeFor[wire.KubernetesRoleRequest](),
	reflect.TypeFor[wire.CertRoleRequest](),
}

func quoted(values []string) string { return "`" + strings.Join(values, "`, `") + "`" }

// sentences joins the texts that are not empty.
func sentences(texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), " ")
}
