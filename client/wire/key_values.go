package wire

import (
	"encoding/base64"
	"errors"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// ErrWantKeyValues is returned when a [KeyValues] cannot be decoded.
var ErrWantKeyValues = errors.New("want an object with string values, its JSON as a string, or comma-separated name=value pairs")

// KeyValues is a string map. It decodes from a JSON object or, for Vault clients, from a string.
// The string may hold a JSON object, a base64-encoded JSON object, or pairs such as "a=b,c=d". An
// absent field, null and "" decode to nil.
type KeyValues map[string]string

// UnmarshalJSON returns [ErrWantKeyValues] for unsupported forms and duplicate names.
func (k *KeyValues) UnmarshalJSON(raw []byte) error {
	switch jsontext.Value(raw).Kind() {
	case 'n':
		*k = nil
		return nil
	case '{':
		return k.fromObject(raw)
	case '"':
		text, err := jsontext.AppendUnquote(nil, raw)
		if err != nil {
			return ErrWantKeyValues
		}
		return k.fromText(strings.TrimSpace(string(text)))
	}
	return ErrWantKeyValues
}

func (k *KeyValues) fromText(text string) error {
	switch {
	case text == "":
		*k = nil
		return nil
	case text[0] == '{':
		return k.fromObject([]byte(text))
	}
	if decoded, err := base64.StdEncoding.DecodeString(text); err == nil && len(decoded) > 0 && decoded[0] == '{' {
		return k.fromObject(decoded)
	}
	out := KeyValues{}
	for _, pair := range ParseList(text) {
		name, value, ok := strings.Cut(pair, "=")
		name = strings.TrimSpace(name)
		if _, twice := out[name]; !ok || twice || name == "" {
			return ErrWantKeyValues
		}
		out[name] = strings.TrimSpace(value)
	}
	*k = out
	return nil
}

// fromObject accepts strings, numbers and booleans as values, and rejects nested values.
func (k *KeyValues) fromObject(object []byte) error {
	var members map[string]String
	if err := json.Unmarshal(object, &members); err != nil {
		return ErrWantKeyValues
	}
	out := make(KeyValues, len(members))
	for name, value := range members {
		if !value.Set || name == "" {
			return ErrWantKeyValues
		}
		out[name] = value.Value
	}
	*k = out
	return nil
}
