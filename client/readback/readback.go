// Package readback lets the result of a read be sent as the body of a write. The server and the
// command line use it for Signet's own objects, whose writes refuse unknown fields.
//
// A field is read-only if the response type has it and the request type does not. Such fields are
// taken out of the document, and a warning names those that do not have the object's value. Any other
// field stays, so that a misspelled one is still refused.
package readback

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// ReadOnly holds the read-only fields of a document, by name.
type ReadOnly map[string]jsontext.Value

// Split separates a JSON object into the body of a Request and the read-only fields of a Response.
// The object may still be in the envelope of the response. Errors are those of [json.Unmarshal].
func Split[Request, Response any](document []byte) (body []byte, _ ReadOnly, _ error) {
	var members map[string]jsontext.Value
	if err := json.Unmarshal(document, &members); err != nil {
		return nil, nil, err
	}
	if isEnvelope(members) {
		return Split[Request, Response](members["data"])
	}
	readOnly, writable := ReadOnly{}, Fields(reflect.TypeFor[Request]())
	for name := range Fields(reflect.TypeFor[Response]()) {
		if value, given := members[name]; given && writable[name] == nil {
			readOnly[name] = value
			delete(members, name)
		}
	}
	// Only these two are ever the single read-only field of a read. A body such as {"state": "blocked"} means to set
	// the field, and must not succeed.
	if len(readOnly) == 0 || len(readOnly) == 1 && readOnly["name"] == nil && readOnly["login_fingerprint"] == nil {
		return document, nil, nil
	}
	for name := range Fields(reflect.TypeFor[wire.Effective]()) { // the response to a write has these too
		delete(members, name)
	}
	body, err := json.Marshal(members, json.Deterministic(true))
	return body, readOnly, err
}

// isEnvelope reports whether an object has data, and no field that an envelope lacks.
func isEnvelope(members map[string]jsontext.Value) bool {
	known := Fields(reflect.TypeFor[wire.Envelope[any]]())
	for name := range members {
		if known[name] == nil {
			return false
		}
	}
	return members["data"].Kind() == '{'
}

// Warning names the fields that differ from those of object, which is what a read returned just before
// the write, or nil if that is not known. It returns "" if none differs, and never quotes a value.
func (r ReadOnly) Warning(object any) string {
	if len(r) == 0 {
		return ""
	}
	var current map[string]jsontext.Value
	if text, err := json.Marshal(object); err == nil {
		_ = json.Unmarshal(text, &current) // without it, every field is named
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(name string) bool { return same(r[name], current[name]) })
	switch {
	case len(names) == 0:
		return ""
	case current == nil:
		return "these fields are read-only and were ignored: " + strings.Join(names, ", ")
	}
	return "these fields are read-only and were ignored, although they differ from what is stored: " + strings.Join(names, ", ")
}

func same(a, b jsontext.Value) bool {
	a, b = a.Clone(), b.Clone()
	return a.Canonicalize() == nil && b.Canonicalize() == nil && bytes.Equal(a, b)
}

// Fields returns the types of a struct's fields by JSON name, including those of embedded structs. Any
// other type has none.
func Fields(t reflect.Type) map[string]reflect.Type {
	fields := map[string]reflect.Type{}
	if t.Kind() != reflect.Struct {
		return fields
	}
	for i := range t.NumField() {
		f := t.Field(i)
		switch name, _, _ := strings.Cut(f.Tag.Get("json"), ","); {
		case name == "-":
		case name != "":
			fields[name] = f.Type
		case f.Anonymous:
			maps.Copy(fields, Fields(f.Type))
		}
	}
	return fields
}
