package openapi

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
)

// customSchema describes the types that encode or decode themselves, and returns nil for all others. It gives only the
// canonical form of a value: the server also accepts "2" for a number, or "a,b" for a list.
func (r *reflector) customSchema(t reflect.Type, dir direction) *schema {
	text := &schema{Type: "string"}
	list := &schema{Type: "array", Items: text}
	switch reflect.Zero(t).Interface().(type) {
	case wire.String:
		return text
	case wire.Secret:
		return &schema{Type: "string", Format: "password"}
	case wire.Bytes, wire.KeyBackup:
		return &schema{Type: "string", Encoding: "base64"}
	case wire.Int:
		return &schema{Type: "integer", Format: "int64"}
	case wire.Float:
		return &schema{Type: "number"}
	case wire.Bool:
		return &schema{Type: "boolean"}
	case time.Time:
		return &schema{Type: "string", Format: "date-time"}
	case wire.Duration, wire.MountTTL, wire.Leeway:
		return r.duration(dir)
	case wire.StringList, wire.PublicKeys:
		return list
	case wire.Warnings:
		return orNull(list)
	case wire.Audience, wire.Scope:
		return &schema{AnyOf: []*schema{text, list}}
	case wire.Map, wire.KeyValues:
		return &schema{Type: "object", Values: text}
	case wire.BoundClaims:
		return &schema{Type: "object", Values: &schema{}}
	case jsontext.Value:
		return &schema{}
	case wire.JWKSPair:
		return r.named(t, dir)
	case wire.KeyVersion:
		return r.keyVersion("KeyVersion")
	case wire.KeyVersionSummary:
		return r.keyVersion("KeyVersionSummary", "public_key", "certificate_chain")
	}
	if strings.HasPrefix(t.String(), "wire.Batch[") {
		return &schema{Type: "array", Items: r.schemaOf(t.Elem(), dir), MaxItems: wire.MaxBatch}
	}
	return nil
}

func (r *reflector) duration(dir direction) *schema {
	name, text := "Duration", "A number of seconds, or a string such as `90s`, `1h30m`, or `30d`."
	if dir == inResponse {
		name, text = "Seconds", "A number of seconds. A duration with a fraction of a second is a string such as `1.5s`."
	}
	r.schemas[name] = &schema{OneOf: []*schema{{Type: "integer", Format: "int64"}, {Type: "string"}}, Description: text}
	return &schema{Ref: schemaPrefix + name}
}

// nullIfUnset lists the types whose zero value is encoded as null.
var nullIfUnset = []reflect.Type{
	reflect.TypeFor[wire.String](), reflect.TypeFor[wire.Int](), reflect.TypeFor[wire.Float](),
	reflect.TypeFor[wire.Bool](), reflect.TypeFor[wire.Duration](), reflect.TypeFor[wire.Audience](),
}

// openObjects lists the structs whose JSON has more fields than the struct declares.
var openObjects = []reflect.Type{reflect.TypeFor[wire.Introspection]()}

// keyVersion describes a key version without the given fields. The Go type has the descriptions, but no JSON names.
func (r *reflector) keyVersion(name string, without ...string) *schema {
	t := reflect.TypeFor[wire.KeyVersion]()
	fields := settings.Of(t)
	for i, f := range fields {
		fields[i].Name = strings.ToLower(wordBoundary.ReplaceAllString(f.Name, "${1}_$2"))
		fields[i].Omittable = slices.Contains([]string{"PublicOnly", "JWTKID", "Device", "DeviceKey"}, f.Name)
		if f.Name == "JWTKID" {
			fields[i].Name = "jwt_kid"
		}
	}
	fields = slices.DeleteFunc(fields, func(f settings.Field) bool { return slices.Contains(without, f.Name) })
	r.schemas[name] = r.object(t, inResponse, fields)
	r.schemas[name].Description = "A version of an asymmetric key. " +
		"A version of a symmetric key is only a number: its creation time in Unix seconds."
	return &schema{AnyOf: []*schema{{Ref: schemaPrefix + name}, {Type: "integer"}}}
}

var wordBoundary = regexp.MustCompile(`([a-z])([A-Z])`)
