package changes

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	jsonv2 "github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/settings"
)

// flattened has the settings of an object as text, under names such as claims.forced.tenant.
type flattened struct {
	values map[string]string // never contains ""
	lost   int               // the number of settings that couldn't be represented
	hash   func(name, value string) string
}

func flattenObject(o Object, hash func(object, name, value string) string) *flattened {
	f := &flattened{
		values: map[string]string{},
		hash:   func(name, value string) string { return hash(o.ID, name, value) },
	}
	data, more := f.decode(o.Data), f.decode(o.More)
	maps.Copy(data, more)

	f.addFields("", o.Declared, data)
	for _, name := range slices.Sorted(maps.Keys(more)) {
		declared := slices.ContainsFunc(o.Declared, func(field settings.Field) bool { return field.Name == name })
		if !declared && !isZero(more[name]) {
			f.add(name, more[name], false)
		}
	}
	return f
}

// decode returns the JSON fields of value. Numbers keep all of their digits.
func (f *flattened) decode(value any) map[string]any {
	fields := map[string]any{}
	if value == nil {
		return fields
	}

	text, err := jsonv2.Marshal(value)
	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		err = decoder.Decode(&fields)
	}
	if err != nil || fields == nil {
		f.lost++
		return map[string]any{}
	}
	return fields
}

func (f *flattened) addFields(prefix string, declared []settings.Field, data map[string]any) {
	for _, field := range declared {
		name, value := prefix+field.Name, data[field.Name]
		zeroMatters := field.Zero || field.Default != ""
		unset := value == nil || (isZero(value) && !zeroMatters)
		if field.Compat || unset {
			continue
		}

		inner, _ := value.(map[string]any)
		switch {
		case field.Type == reflect.TypeFor[wire.Secret]():
			f.add(name, value, true)
		case field.Type.Kind() == reflect.Map:
			for _, key := range slices.Sorted(maps.Keys(inner)) {
				f.add(name+"."+key, inner[key], field.HMAC)
			}
		case field.IsGroup() && !field.HMAC:
			f.addFields(name+".", settings.Of(field.Type), inner)
		default:
			f.add(name, withUnit(field, value), field.HMAC)
		}
	}
}

func (f *flattened) add(name string, value any, hashed bool) {
	if hashed {
		f.set(name, f.hash(name, encode(value)))
		return
	}
	f.set(name, format(f.hideSecrets(name, value)))
}

func (f *flattened) set(name, text string) {
	name = gate.Scrub(name)
	if f.values[name] != "" { // two names were redacted alike
		f.lost++
	}
	f.values[name] = text
}

func isZero(value any) bool {
	switch v := value.(type) {
	case []any:
		return len(v) == 0
	case map[string]any:
		return len(v) == 0
	}
	return value == nil || value == "" || value == false || value == json.Number("0")
}

// withUnit turns the seconds of a duration into text such as 1h0m0s.
func withUnit(field settings.Field, value any) any {
	switch field.Type {
	case reflect.TypeFor[wire.Duration](), reflect.TypeFor[wire.Leeway](), reflect.TypeFor[wire.MountTTL]():
		number, _ := value.(json.Number)
		if seconds, err := number.Int64(); err == nil {
			return clock.Seconds(seconds).String()
		}
	}
	return value
}

// format writes a list with commas, and a string without quotes unless it could be mistaken for another value.
func format(value any) string {
	items, _ := value.([]any)
	if len(items) == 0 {
		items = []any{value}
	}

	var texts []string
	for _, item := range items {
		text, _ := item.(string)
		ambiguous := text != strings.TrimSpace(text) || strings.ContainsAny(text, `,"`) || json.Valid([]byte(text))
		if text == "" || ambiguous {
			text = encode(item)
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, ", ")
}

// encode returns compact JSON with sorted names.
func encode(value any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(value) // every value is a string or was decoded from JSON
	return strings.TrimSuffix(text.String(), "\n")
}
