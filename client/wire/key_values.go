package wire

import (
	"bytes"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// ErrWantKeyValues is returned when a [KeyValues] cannot be decoded.
var ErrWantKeyValues = errors.New("want an object with string values, its JSON as a string, " +
	"or name=value pairs in a list or separated by commas, with each name only once")

// Map is a string map. It decodes from an object, in which numbers and booleans count as strings, and from the forms
// that Vault's clients send: a list of objects or of pairs such as "a=b", or a string with JSON, base64-encoded JSON,
// or pairs. The commas in a string separate pairs only if every part has exactly one "=". Otherwise the string is one
// pair, as in Vault.
//
// An absent field and null decode to nil. {}, [], and "" decode to an empty, non-nil map.
type Map map[string]string

// UnmarshalJSON returns [ErrWantMap] for unsupported forms, such as a field whose value is null, a list, or an object.
// If the calling decoder allows duplicate names in an object, the last one wins. Other forms can't repeat a name.
func (m *Map) UnmarshalJSON(raw []byte) error {
	object, ok := asObject(raw, plainPairs)
	if ok {
		*m, ok = stringsOf(object, jsontext.AllowDuplicateNames(jsontext.Value(raw).Kind() == '{'))
	}
	if !ok {
		return ErrWantMap
	}
	return nil
}

// KeyValues decodes like a [Map], except that the commas in a string always separate pairs, as in "a=b,c=d".
type KeyValues map[string]string

// UnmarshalJSON returns [ErrWantKeyValues] for unsupported forms, and for empty or duplicate names.
func (k *KeyValues) UnmarshalJSON(raw []byte) error {
	object, ok := asObject(raw, ParseList)
	if ok {
		*k, ok = stringsOf(object)
	}
	if _, unnamed := (*k)[""]; !ok || unnamed {
		return ErrWantKeyValues
	}
	return nil
}

// stringsOf decodes null, or an object whose values are strings, numbers, or booleans.
func stringsOf(object []byte, options ...json.Options) (map[string]string, bool) {
	var fields map[string]String
	if err := json.Unmarshal(object, &fields, options...); err != nil || fields == nil {
		return nil, err == nil
	}
	out := make(map[string]string, len(fields))
	for name, value := range fields {
		if !value.Set {
			return nil, false
		}
		out[name] = value.Value
	}
	return out, true
}

// plainPairs splits text only where that can't cut a value, such as that of "subject=CN=web,O=acme" or "note=a,b".
// A line break always ends a pair.
func plainPairs(text string) StringList {
	pairs := StringList{}
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == '\r' || r == '\n' }) {
		items := ParseList(line)
		// A line with nothing but commas stays whole too, so that it is rejected and doesn't empty the map.
		if len(items) == 0 && strings.TrimSpace(line) != "" ||
			slices.ContainsFunc(items, func(item string) bool { return strings.Count(item, "=") != 1 }) {
			items = StringList{line}
		}
		pairs = append(pairs, items...)
	}
	return pairs
}

// asObject converts the string and list forms of a [Map] to a JSON object, and returns any other value unchanged.
// split cuts a string into pairs.
func asObject(raw []byte, split func(string) StringList) (object []byte, ok bool) {
	if unquoted, err := jsontext.AppendUnquote(nil, raw); err == nil {
		text := strings.TrimSpace(strings.TrimPrefix(string(unquoted), "\ufeff"))
		decoded, err := base64.StdEncoding.DecodeString(text)
		switch {
		case err == nil && bytes.HasPrefix(decoded, []byte("{")):
			raw = decoded
		case strings.HasPrefix(text, "{") || strings.HasPrefix(text, "["):
			raw = []byte(text)
		default:
			raw, _ = json.Marshal(split(text)) // can't fail, because the text came from JSON
		}
	}
	if jsontext.Value(raw).Kind() != '[' {
		return raw, true
	}
	var items []jsontext.Value
	if json.Unmarshal(raw, &items) != nil {
		return nil, false
	}
	all := map[string]jsontext.Value{}
	for _, item := range items {
		fields := fieldsOfItem(item)
		if fields == nil {
			return nil, false
		}
		for name, value := range fields {
			if all[name] != nil {
				return nil, false
			}
			all[name] = value
		}
	}
	object, err := json.Marshal(all)
	return object, err == nil
}

// fieldsOfItem reads an object, its JSON as a string, or one pair. It returns nil for anything else.
func fieldsOfItem(item []byte) (fields map[string]jsontext.Value) {
	if text, err := jsontext.AppendUnquote(nil, item); err == nil {
		if item = bytes.TrimSpace(text); !bytes.HasPrefix(item, []byte("{")) {
			name, value, isPair := strings.Cut(string(item), "=")
			if !isPair || name == "" {
				return nil
			}
			quoted, _ := jsontext.AppendQuote(nil, strings.TrimSpace(value))
			return map[string]jsontext.Value{strings.TrimSpace(name): quoted}
		}
	}
	if json.Unmarshal(item, &fields) != nil {
		return nil
	}
	return fields
}
