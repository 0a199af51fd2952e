package openapi

import (
	"reflect"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// withDefaultKeyword lists the requests whose defaults get the keyword "default". Some generated clients send that
// value in place of an absent field. A request that can update an object must not be listed, because such a client
// would reset the object's other settings.
var withDefaultKeyword = []reflect.Type{
	reflect.TypeFor[wire.SignRequest](),
	reflect.TypeFor[wire.VerifyRequest](),
	reflect.TypeFor[wire.HMACRequest](),
	reflect.TypeFor[wire.HashRequest](),
	reflect.TypeFor[wire.RandomRequest](),
	reflect.TypeFor[wire.DataKeyRequest](),
	reflect.TypeFor[wire.EncryptRequest](),
	reflect.TypeFor[wire.EncryptItem](),
	reflect.TypeFor[wire.DecryptRequest](),
	reflect.TypeFor[wire.DecryptItem](),
	reflect.TypeFor[wire.RewrapRequest](),
	reflect.TypeFor[wire.RewrapItem](),
	reflect.TypeFor[wire.KeyCreateRequest](),
	reflect.TypeFor[wire.KeyImportRequest](),
	reflect.TypeFor[wire.KeyImportVersionRequest](),
	reflect.TypeFor[wire.IssuerImport](),
	reflect.TypeFor[wire.RestoredKey](),
}

// parseDefault converts the text of a default tag to a JSON value that matches s.
func parseDefault(s *schema, text string) any {
	switch s.Type {
	case "integer", "number", "boolean":
		return jsontext.Value(text)
	case "array":
		return strings.Fields(text)
	}
	return text
}

// addDefaultKeyword puts the property's default inside an allOf. That means the same as a default on the property
// itself, which openapi-typescript would make mandatory. A duration is left alone, because ogen can't give a default to
// a choice of types.
func (p *property) addDefaultKeyword() {
	if p.defaultValue == nil || p.schema.Ref != "" {
		return
	}

	value := p.schema
	p.schema = &schema{Description: value.Description, AllOf: []*schema{value}}
	value.Description = ""
	value.Default = p.defaultValue
}
