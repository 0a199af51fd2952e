package profile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/rawjson"
)

// maxSchemaDepth limits the JSON nesting depth of a schema.
const maxSchemaDepth = 64

// keywordKind classifies a schema keyword by the subschemas it contains.
type keywordKind int

const (
	holdsUnknown  keywordKind = iota
	holdsPlain                // the keyword's value is a string, number or list of strings
	holdsSchema               // the value is one subschema
	holdsList                 // the value is an array of subschemas
	holdsMap                  // the value maps names to subschemas
	holdsNumbers              // the value has no subschemas, but checking it needs exact arithmetic
	holdsPatterns             // the value maps regular expressions to subschemas
)

// keyword classifies a JSON Schema (2020-12) keyword. It returns holdsUnknown for unlisted names,
// which causes the schema to be rejected. This catches typos, which a standard validator would
// ignore.
//
// Some standard keywords are left out on purpose. $id, $anchor and $dynamicRef are not needed for
// references within one schema. Keywords such as contentEncoding validate nothing, and $defs has
// replaced "definitions".
func keyword(name string) keywordKind {
	switch name {
	case "$schema", "$comment", "$ref", "title", "description", "default", "examples", "deprecated", "readOnly", "writeOnly",
		"maxLength", "minLength", "pattern", "maxItems", "minItems", "maxContains", "minContains",
		"maxProperties", "minProperties", "required", "dependentRequired", "format":
		return holdsPlain
	case "type", "enum", "const", "uniqueItems", "multipleOf", "maximum", "exclusiveMaximum", "minimum", "exclusiveMinimum":
		return holdsNumbers
	case "not", "if", "then", "else", "additionalProperties", "propertyNames", "items", "contains", "unevaluatedItems", "unevaluatedProperties":
		return holdsSchema
	case "allOf", "anyOf", "oneOf", "prefixItems":
		return holdsList
	case "$defs", "properties", "dependentSchemas":
		return holdsMap
	case "patternProperties":
		return holdsPatterns
	}
	return holdsUnknown
}

// schemaFormats returns the supported values of the "format" keyword. Other values are rejected,
// because the jsonschema library would silently ignore them.
func schemaFormats() []string {
	return []string{
		"date", "date-time", "duration", "email", "hostname", "ipv4", "ipv6", "iri", "iri-reference", "json-pointer",
		"relative-json-pointer", "time", "uri", "uri-reference", "uri-template", "uuid",
	}
}

// survey collects a schema's subschemas and references before it is compiled, to estimate the cost
// of evaluating it.
type survey struct {
	nodes map[string]*schemaNode // JSON pointer → subschema
	order []*schemaNode          // all subschemas, in document order
	refs  []schemaRef
}

type schemaRef struct {
	from   *schemaNode
	target string // JSON pointer to the subschema that the $ref names
}

// schemaNode is one subschema.
type schemaNode struct {
	at          string        // this subschema's location, as a JSON pointer
	weight      int           // cost of one evaluation; see schema_cost.go
	inPlace     []*schemaNode // subschemas that check the same JSON value as this one, as in allOf
	overlapping []*schemaNode // subschemas for the value's members or elements; several may apply to each
	exclusive   []*schemaNode // like overlapping, but at most one applies to each member or element, as in "properties"
	cost        [2]int
	state       visit
}

// surveySchema rejects unknown keywords, external references and expensive schemas. text must be
// valid JSON.
func surveySchema(text jsontext.Value) error {
	s := &survey{nodes: map[string]*schemaNode{}}
	if _, err := s.schema("", text); err != nil {
		return err
	}
	for _, r := range s.refs {
		target, ok := s.nodes[r.target]
		if !ok {
			return schemaError(r.from.at, `"$ref" must point to a schema within this one, as "#/$defs/name"`)
		}
		r.from.inPlace = append(r.from.inPlace, target)
	}
	return s.checkCost()
}

func schemaError(at, format string, args ...any) error {
	place := "at its outermost level"
	if at != "" {
		place = "at " + showName(at)
	}
	return fmt.Errorf("%s %s", place, fmt.Sprintf(format, args...))
}

// schema analyses one subschema, given its location as a JSON pointer and its JSON text.
func (s *survey) schema(at string, text []byte) (*schemaNode, error) {
	n := &schemaNode{at: at, weight: 1}
	s.nodes[at], s.order = n, append(s.order, n)
	start := rawjson.SkipSpace(text, 0)
	switch text[start] {
	case 't', 'f':
		return n, nil
	case '{':
	default:
		return nil, schemaError(at, "must be an object, true or false")
	}
	for m := rawjson.Members(text); ; {
		quoted, value, ok := m.Next()
		if !ok {
			return n, nil
		}
		name, _ := rawjson.Text(quoted)
		if err := s.keyword(n, name, value); err != nil {
			return nil, err
		}
	}
}

func (s *survey) keyword(n *schemaNode, name string, value []byte) error {
	at := n.at + "/" + escapePointer(name)
	switch held := keyword(name); held {
	case holdsPlain, holdsNumbers:
		n.weight += len(value) / 64
		switch {
		case name == "multipleOf": // this keyword is expensive, because it divides arbitrary-precision numbers
			n.weight += 64
		case held == holdsNumbers:
			n.weight += 8
		}
		return s.checkLeaf(n, name, value)
	case holdsSchema:
		child, err := s.schema(at, value)
		if err != nil {
			return err
		}
		n.addChild(name, child)
	case holdsList:
		return s.list(n, name, at, value)
	case holdsMap, holdsPatterns:
		return s.object(n, name, at, value, held)
	default:
		return schemaError(n.at, "has %s, which is not a supported draft 2020-12 keyword", showName(name))
	}
	return nil
}

// addChild records a subschema of n. The keyword that it appears under, such as "allOf", determines
// which list it joins.
func (n *schemaNode) addChild(name string, child *schemaNode) {
	switch name {
	case "$defs": // a definition costs nothing unless a $ref refers to it
	case "allOf", "anyOf", "oneOf", "not", "if", "then", "else", "dependentSchemas":
		n.inPlace = append(n.inPlace, child)
	case "properties", "prefixItems":
		n.exclusive = append(n.exclusive, child)
	default:
		n.overlapping = append(n.overlapping, child)
	}
}

func (s *survey) list(n *schemaNode, name, at string, value []byte) error {
	if value[0] != '[' {
		return schemaError(n.at, "has %s, which must be an array of schemas", name)
	}
	for i, k := rawjson.SkipSpace(value, 1), 0; value[i] != ']'; k++ {
		end := rawjson.ValueEnd(value, i)
		child, err := s.schema(at+"/"+strconv.Itoa(k), value[i:end])
		if err != nil {
			return err
		}
		n.addChild(name, child)
		if i = rawjson.SkipSpace(value, end); value[i] == ',' {
			i = rawjson.SkipSpace(value, i+1)
		}
	}
	return nil
}

func (s *survey) object(n *schemaNode, name, at string, value []byte, held keywordKind) error {
	if value[0] != '{' {
		return schemaError(n.at, "has %s, which must be an object of schemas", name)
	}
	for m := rawjson.Members(value); ; {
		quoted, text, ok := m.Next()
		if !ok {
			return nil
		}
		member, _ := rawjson.Text(quoted)
		if held == holdsPatterns {
			if err := n.pattern(member); err != nil {
				return err
			}
		}
		child, err := s.schema(at+"/"+escapePointer(member), text)
		if err != nil {
			return err
		}
		n.addChild(name, child)
	}
}

func (n *schemaNode) pattern(expr string) error {
	p, err := compilePattern(expr)
	if err != nil {
		return schemaError(n.at, "has a pattern that %v", err)
	}
	if n.weight += p.steps / 2; n.weight > maxSchemaCost {
		return tooCostly(n.at)
	}
	return nil
}

// checkLeaf validates a keyword that has no subschemas. It rejects external references, and values
// that the jsonschema library would ignore or misinterpret.
func (s *survey) checkLeaf(n *schemaNode, name string, value []byte) error {
	text, isText := rawjson.Text(value)
	switch name {
	case "$schema":
		if n.at != "" || strings.TrimSuffix(text, "#") != "https://json-schema.org/draft/2020-12/schema" {
			return schemaError(n.at, `"$schema" is allowed only at the top level, and must be https://json-schema.org/draft/2020-12/schema`)
		}
	case "$ref":
		pointer, local := strings.CutPrefix(text, "#")
		if !isText || !local || strings.ContainsAny(pointer, "%#") || pointer != "" && pointer[0] != '/' {
			return schemaError(n.at, `"$ref" must point to a schema within this one, as "#/$defs/name"`)
		}
		s.refs = append(s.refs, schemaRef{n, pointer})
	case "format":
		if !slices.Contains(schemaFormats(), text) {
			return schemaError(n.at, `"format" must be one of %s`, strings.Join(schemaFormats(), ", "))
		}
	case "pattern":
		if isText {
			return n.pattern(text)
		}
	case "minLength", "maxLength", "minItems", "maxItems", "minContains", "maxContains", "minProperties", "maxProperties":
		if _, err := strconv.ParseUint(string(value), 10, 31); err != nil {
			return schemaError(n.at, "has %s, which must be a whole number up to 2147483647", name)
		}
	}
	return nil
}

// escapePointer escapes a name for a JSON pointer (RFC 6901, section 3).
func escapePointer(name string) string {
	if !utf8.ValidString(name) || !strings.ContainsAny(name, "~/") {
		return name
	}
	return strings.NewReplacer("~", "~0", "/", "~1").Replace(name)
}
