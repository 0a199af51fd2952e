package applycmd

import (
	"bytes"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	facts "github.com/signet-kms/signet/kms/settings"
)

// settings maps names to values as JSON. In normal form it has every setting that is not zero, defaults included.
type settings map[string]jsontext.Value

// fromEnvironment ends the name of a setting that stands for a secret. Its value names an environment variable.
const fromEnvironment = "_env"

// keepsEmpty reports whether the normal form has the setting even if it is empty, as for claims.allowed. Such a setting
// means something else when it is absent, and has no default that could show the difference.
func (k *kind) keepsEmpty(name string) bool { return k.fields[name].Zero && k.defaults[name] == nil }

func isZero(v jsontext.Value) bool {
	return slices.Contains([]string{"", "null", "false", "0", `""`, "[]", "{}"}, string(v))
}

// zeroOf returns the value that resets a setting.
func zeroOf(t reflect.Type) jsontext.Value {
	switch t {
	case reflect.TypeFor[wire.Bool]():
		return jsontext.Value("false")
	case reflect.TypeFor[wire.String]():
		return jsontext.Value(`""`)
	}
	if t.Kind() == reflect.Slice && t != reflect.TypeFor[jsontext.Value]() {
		return jsontext.Value("[]") // a list accepts {} too, but not on older servers
	}
	for _, zero := range []string{"{}", "[]", "0"} {
		if json.Unmarshal([]byte(zero), reflect.New(t).Interface()) == nil {
			return jsontext.Value(zero)
		}
	}
	return jsontext.Value(`""`)
}

// normalValue reads a value by the server's rules for its type, and encodes it in one way.
func normalValue(f facts.Field, v jsontext.Value) (jsontext.Value, error) {
	name, t := f.Name, f.Type
	if v.Kind() == 'n' {
		return v, nil
	}
	if v.Kind() == '"' && t == reflect.TypeFor[[]string]() {
		return nil, errors.New("must be a list in square brackets")
	}
	read := reflect.New(t).Interface()
	if err := json.Unmarshal(v, read, json.RejectUnknownMembers(true)); err != nil {
		if at := (*json.SemanticError)(nil); errors.As(err, &at) && at.Err != nil {
			return nil, at.Err
		}
		return nil, errors.New("it has the wrong type")
	}
	v = encode(read)
	var text string
	var list []string
	switch {
	case v.Kind() == '"' && json.Unmarshal(v, &text) == nil:
		return encode(normalText(text)), nil
	case v.Kind() == '[' && t != reflect.TypeFor[jsontext.Value]() && json.Unmarshal(v, &list) == nil:
		for i := range list {
			list[i] = normalText(list[i])
			if strings.Contains(name, "policies") || strings.HasSuffix(name, "_cidrs") { // as the server reads them
				list[i] = strings.ToLower(strings.TrimSpace(list[i]))
			}
		}
		if f.Widens != "order" {
			slices.Sort(list)
		}
		return encode(slices.Compact(list)), nil
	}
	return v, nil
}

// normalText gives a text of several lines, such as a policy or PEM, the line ends that a heredoc has. It also
// removes commented-out PEM blocks, which the server doesn't store.
func normalText(text string) string {
	text = savedtext.Storable(text)
	if !strings.Contains(text, "\n") {
		return text
	}
	return strings.TrimRightFunc(strings.ReplaceAll(text, "\r\n", "\n"), unicode.IsSpace) + "\n"
}

// encode returns JSON with sorted members. Numbers keep their digits.
func encode(value any) jsontext.Value {
	v, err := json.Marshal(value)
	if err == nil {
		v, err = jsontext.AppendFormat(nil, v, jsontext.ReorderRawObjects(true))
	}
	if err != nil {
		panic("apply: a decoded value does not encode: " + err.Error())
	}
	return v
}

// normalize brings the values of an object into normal form.
func (o *object) normalize(values settings) (settings, error) {
	s := settings{}
	for name, v := range values {
		// The server reads 0 and "" as the default, unless the setting's tag says otherwise.
		if !isZero(v) || v.Kind() == 'f' || o.kind.fields[name].Zero && v.Kind() != 'n' {
			s[name] = v
		}
	}
	for name, v := range o.kind.defaults {
		s.setDefault(name, v)
	}
	if o.kind.complete != nil {
		if err := o.kind.complete(o, s); err != nil {
			return nil, err
		}
	}
	maps.DeleteFunc(s, func(name string, v jsontext.Value) bool { return isZero(v) && !o.kind.keepsEmpty(name) })
	return s, nil
}

// withoutDefaults returns the settings that a file needs to describe o.
func (o *object) withoutDefaults() settings {
	all := maps.Clone(o.settings)
	for name := range o.kind.defaults {
		if all[name] == nil {
			all[name] = zeroOf(o.kind.fields[name].Type)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		rest := maps.Clone(all)
		delete(rest, name)
		if s, err := o.normalize(rest); err == nil && s.equal(o.settings) && !slices.Contains(o.kind.required, name) {
			all = rest
		}
	}
	if o.settings.text("token_endpoint_auth_method") == wire.AuthNone { // the server wants it said
		all.setDefault("dpop_bound_access_tokens", false)
	}
	return all
}

func (s settings) setDefault(name string, value any) {
	if s[name] == nil {
		s[name] = encode(value)
	}
}

// text, number and list return a setting of that type, or zero.
func (s settings) text(name string) (text string) { _ = json.Unmarshal(s[name], &text); return text }
func (s settings) number(name string) (n float64) { _ = json.Unmarshal(s[name], &n); return n }
func (s settings) list(name string) (list []string) {
	_ = json.Unmarshal(s[name], &list)
	return list
}

func (s settings) equal(other settings) bool { return len(s.differences(other)) == 0 }

// differences returns the sorted names of the settings that differ. A secret cannot be read, so it differs only
// in being set.
func (s settings) differences(other settings) (names []string) {
	both := maps.Clone(s)
	if both == nil {
		both = settings{}
	}
	maps.Copy(both, other)
	for name := range both {
		secretInBoth := strings.HasSuffix(name, fromEnvironment) && s[name] != nil && other[name] != nil
		if !secretInBoth && !bytes.Equal(s.effective(name), other.effective(name)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// effective returns a setting in the form in which it is compared. An item of jwks_pairs keeps the difference between
// an empty and a missing CA, but both mean the same, and an older server always returns an empty one.
func (s settings) effective(name string) jsontext.Value {
	var pairs []wire.JWKSPair
	if name != "jwks_pairs" || json.Unmarshal(s[name], &pairs) != nil {
		return s[name]
	}

	for i := range pairs {
		pairs[i].OmitEmptyCA = false
	}
	return encode(pairs)
}

// pick moves the named settings out of s.
func (s settings) pick(names ...string) settings {
	picked := settings{}
	for _, name := range names {
		if v := s[name]; v != nil {
			picked[name] = v
			delete(s, name)
		}
	}
	return picked
}

// nested returns the settings as the API nests them.
func (s settings) nested() jsontext.Value {
	out := map[string]any{}
	for name, v := range s {
		group, inner, ok := strings.Cut(name, ".")
		if !ok {
			out[name] = v
			continue
		}
		if out[group] == nil {
			out[group] = settings{}
		}
		out[group].(settings)[inner] = v
	}
	return encode(out)
}
