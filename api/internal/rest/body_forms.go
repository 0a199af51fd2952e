package rest

import (
	"bytes"
	"errors"
	"reflect"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

var errJSONInString = errors.New(
	"the JSON in the string is invalid, or has an unknown field or a value of the wrong type")

// weakJSON reads plain Go booleans, lists, maps, and structs in the forms that the types of package wire accept. On
// Signet's own paths it rejects "", which may come from an unset variable, and would lift a limit or a check.
func weakJSON(own bool) json.Options {
	return json.WithUnmarshalers(json.JoinUnmarshalers(
		json.UnmarshalFunc(func(raw []byte, to *bool) error {
			var b wire.Bool
			if b.UnmarshalJSON(raw) != nil || string(raw) == `""` {
				return wire.ErrWantBool
			}
			*to = b.Value
			return nil
		}),
		json.UnmarshalFromFunc(func(dec *jsontext.Decoder, to any) error {
			t := reflect.TypeOf(to).Elem()
			if !isOtherForm(dec.PeekKind(), t) {
				return errors.ErrUnsupported // selects the default
			}
			raw, err := dec.ReadValue()
			if err != nil {
				return err
			}
			return decodeOtherForm(raw, to, own)
		}),
	))
}

// isOtherForm reports whether t is a plain list, map, or struct that a JSON value of the given kind may stand for,
// although the default decoder rejects that kind.
func isOtherForm(kind jsontext.Kind, t reflect.Type) bool {
	switch {
	case decodesItself(t):
	case t.Kind() == reflect.Map, t.Kind() == reflect.Struct:
		return kind == '"' || kind == '['
	case t.Kind() == reflect.Slice && t.Elem().Kind() != reflect.Uint8:
		return kind == '"' || kind == '{'
	}
	return false
}

func decodesItself(t reflect.Type) bool {
	pointer := reflect.PointerTo(t)
	return pointer.Implements(reflect.TypeFor[json.Unmarshaler]()) ||
		pointer.Implements(reflect.TypeFor[json.UnmarshalerFrom]())
}

// decodeOtherForm decodes a value for which [isOtherForm] is true.
func decodeOtherForm(raw jsontext.Value, to any, own bool) error {
	t := reflect.TypeOf(to).Elem()
	wrongType := &json.SemanticError{GoType: t}
	content := raw
	if text, err := jsontext.AppendUnquote(nil, raw); err == nil {
		content = TrimJSON(text)
	}
	if len(content) == 0 && own {
		return wrongType
	}
	if len(content) == 0 || isEmpty(content) {
		if t.Kind() == reflect.Slice {
			return json.Unmarshal([]byte("[]"), to)
		}
		return json.Unmarshal([]byte("{}"), to)
	}
	switch to := to.(type) {
	case *map[string]string:
		return (*wire.Map)(to).UnmarshalJSON(raw)
	case *[]string:
		*to = wire.ParseList(string(content))
		if raw.Kind() != '"' || len(*to) == 0 || wire.MayBeOneValue(string(content)) {
			return wire.ErrWantArray
		}
		return nil
	}

	isContainer := content.Kind() == '{' || content.Kind() == '['
	if t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct && content.Kind() == '{' {
		// The vault command sends a list only for several items.
		content = bytes.Join([][]byte{{'['}, content, {']'}}, nil)
	} else if raw.Kind() != '"' || !isContainer {
		return wrongType
	}
	// Unknown fields are rejected on every path, because the warning about them doesn't look inside strings.
	if TooDeep(content) || json.Unmarshal(content, to, strictJSON, weakJSON(own)) != nil {
		return errJSONInString
	}
	return nil
}

// isEmpty reports whether text is an empty JSON array or object.
func isEmpty(text []byte) bool {
	if len(text) < 2 || len(bytes.TrimSpace(text[1:len(text)-1])) != 0 {
		return false
	}
	return jsontext.Value(text).IsValid() && (text[0] == '[' || text[0] == '{')
}
