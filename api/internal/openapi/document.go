package openapi

import (
	"regexp"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/api/internal/rest"
)

// Document is an OpenAPI 3.1 document. Its types have only the fields that Signet uses.
type Document struct {
	OpenAPI    string                           `json:"openapi"`
	Info       map[string]any                   `json:"info"`
	Servers    []map[string]any                 `json:"servers"`
	Security   []requirement                    `json:"security"`
	Tags       []*tag                           `json:"tags"`
	Paths      map[string]map[string]*operation `json:"paths"` // path → method in lowercase → operation
	Components components                       `json:"components"`
}

type components struct {
	SecuritySchemes map[string]map[string]string `json:"securitySchemes"`
	Parameters      map[string]*parameter        `json:"parameters"`
	Headers         map[string]*parameter        `json:"headers"`
	Responses       map[string]*response         `json:"responses"`
	Schemas         map[string]*schema           `json:"schemas"`
}

// requirement is one way to authenticate. It names the security schemes that must be used together.
type requirement map[string][]string

// tag is an area of the API, and a page of the reference.
type tag struct {
	Name        string `json:"name"`
	Title       string `json:"x-displayName"`
	Description string `json:"description"`

	operations []*operation // in the order of the route table
}

type operation struct {
	ID          string               `json:"operationId"`
	Tags        []string             `json:"tags"`
	Summary     string               `json:"summary"`
	Description string               `json:"description,omitzero"`
	Security    []requirement        `json:"security,omitzero"`
	Parameters  []*parameter         `json:"parameters,omitzero"`
	Body        *requestBody         `json:"requestBody,omitzero"`
	Responses   map[string]*response `json:"responses"` // by status

	// The reference is printed from these fields and Body.
	route  *rest.Route
	method string
	text   string  // the whole description
	query  *schema // an object with the query parameters, or nil
	body   *schema // the fields of the request, or nil
	forms  []form
}

// parameter also serves as a response header, which has no name and location.
type parameter struct {
	Ref         string  `json:"$ref,omitzero"`
	Name        string  `json:"name,omitzero"`
	In          string  `json:"in,omitzero"`
	Description string  `json:"description,omitzero"`
	Required    bool    `json:"required,omitzero"`
	Schema      *schema `json:"schema,omitzero"`
	GoName      string  `json:"x-go-name,omitzero"`
}

type requestBody struct {
	Required bool             `json:"required,omitzero"`
	Content  map[string]media `json:"content"` // by media type
}

type response struct {
	Ref         string                `json:"$ref,omitzero"`
	Description string                `json:"description,omitzero"`
	Headers     map[string]*parameter `json:"headers,omitzero"`
	Content     map[string]media      `json:"content,omitzero"` // by media type
}

type media struct {
	Schema *schema `json:"schema,omitzero"`
}

// schema is a JSON Schema. The zero value allows every JSON value.
type schema struct {
	Ref         string     `json:"$ref,omitzero"`
	Type        any        `json:"type,omitzero"` // a string, or a list of one type and "null"
	Format      string     `json:"format,omitzero"`
	Encoding    string     `json:"contentEncoding,omitzero"`
	Description string     `json:"description,omitzero"`
	Enum        []string   `json:"enum,omitzero"`
	Items       *schema    `json:"items,omitzero"`
	MaxItems    int        `json:"maxItems,omitzero"`
	Required    []string   `json:"required,omitzero"`
	Properties  properties `json:"properties,omitzero"`
	Values      *schema    `json:"additionalProperties,omitzero"`
	AllOf       []*schema  `json:"allOf,omitzero"`
	AnyOf       []*schema  `json:"anyOf,omitzero"`
	OneOf       []*schema  `json:"oneOf,omitzero"`
	Not         *schema    `json:"not,omitzero"`
	Default     any        `json:"default,omitzero"`

	IfPresent map[string]*schema `json:"dependentSchemas,omitzero"` // field → what the object must then match too

	// See setGoName.
	GoName     string                       `json:"x-go-name,omitzero"`
	OgenFields map[string]map[string]string `json:"x-ogen-properties,omitzero"`

	direction direction // of an object
}

// field returns the schema of one of an object's properties, or nil.
func (s *schema) field(name string) *schema {
	for _, p := range s.Properties {
		if p.name == name {
			return p.schema
		}
	}
	return nil
}

// setGoName tells oapi-codegen and ogen what to call a property of the object s, whose usual Go name is taken.
func (s *schema) setGoName(p property, name string) {
	p.schema.GoName = name

	if s.OgenFields == nil {
		s.OgenFields = map[string]map[string]string{}
	}
	s.OgenFields[p.name] = map[string]string{"name": name}
}

// property is a field of an object. The reference shows its text and its default in separate columns.
type property struct {
	name     string
	schema   *schema
	text     string // the description, without the default
	fallback string // the default, in Markdown

	defaultValue  any  // the default as a JSON value, or nil
	isConditional bool // the field is required only in some requests, as its text says
}

// properties keeps the fields of an object in the order of their declaration.
type properties []property

func (p properties) MarshalJSONTo(enc *jsontext.Encoder) error {
	if err := enc.WriteToken(jsontext.BeginObject); err != nil {
		return err
	}
	for _, field := range p {
		if err := enc.WriteToken(jsontext.String(field.name)); err != nil {
			return err
		}
		if err := json.MarshalEncode(enc, field.schema); err != nil {
			return err
		}
	}
	return enc.WriteToken(jsontext.EndObject)
}

// manualLink matches a Markdown link to a page of the manual. Descriptions write such links relative to docs/.
var manualLink = regexp.MustCompile(`\[([^\[\]]+)\]\(([\w/-]+\.md)(#[\w-]+)?\)`)

// JSON encodes the document. Links to the manual become plain text, because the document is read without the manual.
func (d *Document) JSON() ([]byte, error) {
	text, err := json.Marshal(d, json.Deterministic(true), jsontext.WithIndent(" "))
	return append(manualLink.ReplaceAll(text, []byte("$1 (see docs/$2)")), '\n'), err
}
