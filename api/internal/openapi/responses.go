package openapi

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

const (
	mediaJSON      = "application/json"
	responsePrefix = "#/components/responses/"
	errorText      = "An error. A 4xx status means that the request was rejected. Retry a 429 or 503 after the time " +
		"in `Retry-After`. Branch on `code`, which is one of the stable [error codes](errors.md)."
)

// form is one form of an operation's response, other than an error.
type form struct {
	status  string
	meaning string  // when the server sends this form; empty if that is obvious
	media   string  // empty if there is no body
	schema  *schema // of the body or, if within is set, of that field of the envelope; nil unless the body is JSON
	within  string
}

func (b *builder) addSharedResponses() {
	b.schemas["Envelope"] = b.whole(reflect.TypeFor[wire.Envelope[any]](), inResponse)
	b.doc.Components.Responses = map[string]*response{
		"Error":            b.errorResponse(reflect.TypeFor[wire.ErrorBody]()),
		"ErrorWithoutBody": {Description: "An error.", Headers: sharedHeaders(wire.HeaderRetryAfter)},
		"NoContent":        {Description: "Success.", Headers: successHeaders(true)},
		"Warnings": {Description: "Success, with warnings.", Headers: successHeaders(true),
			Content: map[string]media{mediaJSON: {inEnvelope("data", &schema{Type: "null"})}}},
	}
}

func (b *builder) errorResponse(body reflect.Type) *response {
	return &response{
		Description: errorText,
		Headers:     sharedHeaders(wire.HeaderRetryAfter),
		Content:     map[string]media{mediaJSON: {b.schemaOf(body, inResponse)}},
	}
}

// formOf describes one of the responses that a handler declares.
func (b *builder) formOf(op *operation, declared rest.Response) form {
	f := form{status: cmp.Or(declared.Status, "200"), meaning: declared.Meaning, media: declared.Media}
	t := declared.Type
	switch {
	case t == reflect.TypeFor[rest.Nothing]() && declared.Status == "":
		f.status = "204"
		return f
	case t == reflect.TypeFor[rest.Nothing](): // an envelope with only warnings
		f.media, f.within, f.schema = mediaJSON, "data", &schema{Type: "null"}
		return f
	case t == nil || op.method == http.MethodHead:
		if op.method == http.MethodHead {
			f.media = ""
		} else if f.media == mediaJSON {
			f.schema = &schema{Type: "object", Values: &schema{}}
		}
		return f
	case t == reflect.TypeFor[rest.Issued]():
		f.within, t = "auth", reflect.TypeFor[wire.Auth]()
	case t == reflect.TypeFor[*wire.WrapInfo]():
		t = reflect.TypeFor[wire.WrappedResponse]()
	case strings.HasPrefix(t.String(), "rest.Bare["):
		t = t.Field(0).Type
	default:
		f.within = "data"
	}
	f.media, f.schema = cmp.Or(f.media, mediaJSON), b.schemaOfPart(t, inResponse, op.route.Handler.Only)
	return f
}

func (b *builder) addResponses(op *operation) {
	r := op.route
	for _, declared := range r.Handler.Responses {
		op.forms = append(op.forms, b.formOf(op, declared))
	}
	if op.method == http.MethodOptions {
		op.forms = []form{{status: "204"}}
	}
	failure := "Error"
	if r.Errors != nil {
		failure = r.Errors.Body.Name()
		b.doc.Components.Responses[failure] = b.errorResponse(r.Errors.Body)
	}
	op.Responses = map[string]*response{"default": {Ref: responsePrefix + failure}}
	if op.method == http.MethodHead {
		op.Responses["default"] = &response{Ref: responsePrefix + "ErrorWithoutBody"}
	}
	for _, f := range op.forms {
		op.Responses[f.status] = b.responseAt(op, f.status, b.doc.Components.Responses[failure])
	}
	if slices.Contains(r.Handler.Responses, rest.ResponseOf[rest.Nothing]()) && op.method != http.MethodOptions {
		op.Responses["204"] = &response{Ref: responsePrefix + "NoContent"}
		op.Responses["200"] = cmp.Or(op.Responses["200"], &response{Ref: responsePrefix + "Warnings"})
	}
}

// responseAt merges the forms that have the given status. An error may have any status from 400 up.
func (b *builder) responseAt(op *operation, status string, failure *response) *response {
	out := &response{Headers: successHeaders(isWrite(op)), Content: map[string]media{}}
	var bodies, data []*schema
	for _, f := range op.forms {
		if f.status != status {
			continue
		}
		out.Description = sentences(out.Description, f.meaning)
		switch {
		case f.within == "data":
			data = append(data, b.withEffect(op, f.schema))
		case f.within != "":
			bodies = append(bodies, inEnvelope(f.within, f.schema))
		case f.media == mediaJSON:
			bodies = append(bodies, f.schema)
		case f.media != "":
			out.Content[f.media] = media{f.schema}
		}
	}
	if data != nil {
		bodies = append(bodies, inEnvelope("data", b.oneOf(op, b.mergeLists(op, data))))
	}
	if status >= "400" { // which includes "default"
		out.Description, out.Headers = out.Description+" Otherwise, the body is an error.", failure.Headers
		if bodies != nil { // OpenAPI has no optional body, and generated clients fail if a listed one is missing
			bodies = append(bodies, failure.Content[mediaJSON].Schema)
		}
	}
	if bodies != nil {
		out.Content[mediaJSON] = media{b.oneOf(op, bodies)}
	}
	if len(out.Content) == 0 {
		out.Content = nil
	}
	if op.route.Auth.EndUserResponse {
		out.Headers = nil
	}
	out.Description = cmp.Or(out.Description, "Success.")
	return out
}

// withEffect adds the fields "effective" and "barrier_ms". The server puts them into the data of its own routes
// whenever a write has waited for every node, although the Go types lack them.
func (b *builder) withEffect(op *operation, data *schema) *schema {
	if op.route.Vault || !isWrite(op) {
		return data
	}
	if b.schemas["Effect"] == nil {
		b.schemas["Effect"] = b.whole(reflect.TypeFor[wire.Effective](), inResponse)
		b.schemas["Effect"].Required = nil
	}
	return &schema{AllOf: []*schema{data, {Ref: schemaPrefix + "Effect"}}}
}

// isWrite reports whether the operation has the headers and fields of a write.
func isWrite(op *operation) bool {
	writingMethod := op.method == http.MethodPost || op.method == http.MethodDelete
	return writingMethod && op.route.HandledAsWrite()
}

// inEnvelope describes Vault's envelope, in which the named field has the schema s.
func inEnvelope(field string, s *schema) *schema {
	content := &schema{Type: "object", Required: []string{field}, Properties: properties{{name: field, schema: s}}}
	return &schema{AllOf: []*schema{{Ref: schemaPrefix + "Envelope"}, content}}
}
