// Package claimvalue finds values in the claims of another issuer's token, for the rules of JWT roles and of
// foreign issuers. Every input must be valid JSON without duplicate names.
package claimvalue

import (
	"strconv"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/rawjson"
)

// Find returns the value at a JSON pointer (RFC 6901), or nil. null counts as absent.
func Find(at jsontext.Value, pointer string) jsontext.Value {
	for token := range jsontext.Pointer(pointer).Tokens() {
		at = child(at, token)
	}
	if at.Kind() == 'n' {
		return nil
	}
	return at
}

func child(parent jsontext.Value, token string) jsontext.Value {
	switch parent.Kind() {
	case '{':
		for m := rawjson.Members(parent); ; {
			name, value, ok := m.Next()
			if !ok || string(rawjson.Name(name)) == token {
				return value
			}
		}
	case '[':
		list := Elements(parent)
		if i, err := strconv.Atoi(token); err == nil && i >= 0 && i < len(list) {
			return list[i]
		}
	}
	return nil
}

// String returns the text of a value that is a string.
func String(v jsontext.Value) (string, bool) {
	if v.Kind() != '"' {
		return "", false
	}
	return rawjson.Text(v)
}

// Scalar returns a string, or a number or boolean as it is written.
func Scalar(v jsontext.Value) (string, bool) {
	if kind := v.Kind(); kind == '0' || kind == 't' || kind == 'f' {
		return string(v), true
	}
	return String(v)
}

// Elements returns the elements of a list, or else the value itself.
func Elements(v jsontext.Value) (list []jsontext.Value) {
	if v.Kind() != '[' || json.Unmarshal(v, &list) != nil {
		return []jsontext.Value{v}
	}
	return list
}
