package openapi

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"
)

func (b *builder) addBody(op *operation) {
	h := op.route.Handler
	if op.method == http.MethodGet || op.method == http.MethodHead {
		return
	}
	if h.Body == nil {
		if h.BodyMedia != "" {
			op.Body = &requestBody{Required: true, Content: map[string]media{h.BodyMedia: {}}}
		}
		return
	}
	if h.Body.Kind() == reflect.Struct && h.Body.NumField() == 0 {
		return
	}

	body := b.schemaOfPart(h.Body, inRequest, h.Only)
	op.body = b.doc.resolve(body)
	if h.Required != nil && op.method == http.MethodPost { // a DELETE may have the fields in its query
		body = b.applyRequired(op, body)
	}

	op.Body = &requestBody{
		Required: op.body.Required != nil,
		Content:  map[string]media{cmp.Or(h.BodyMedia, mediaJSON): {body}},
	}
}

// applyRequired returns the schema of a body whose route lists its own required fields, and updates op.body. It extends
// the shared schema if it can, so that generated clients keep that schema's name.
func (b *builder) applyRequired(op *operation, shared *schema) *schema {
	required := op.route.Handler.Required
	addition := &schema{Type: "object", Required: required}
	for _, name := range required {
		field := op.body.field(name)
		if field == nil {
			b.fault("%s requires the field %q, which its body doesn't have", op.route.Path, name)
			continue
		}
		addition.Properties = append(addition.Properties, property{name: name, schema: field})
	}

	relaxes := slices.ContainsFunc(op.body.Required, func(name string) bool { return !slices.Contains(required, name) })
	op.body = new(*op.body)
	op.body.Required = required

	if relaxes || shared.Ref == "" {
		return op.body
	}
	return &schema{AllOf: []*schema{shared, addition}}
}
