package wire

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// StringList decodes from an array of strings or a comma-separated string, which
// [ParseList] reads; array elements are kept unchanged, commas included. An absent
// field and null decode to nil; [] and "" decode to an empty, non-nil list.
type StringList []string

// UnmarshalJSON returns [ErrWantList] for unsupported forms, including non-string array elements.
func (l *StringList) UnmarshalJSON(raw []byte) error {
	switch jsontext.Value(raw).Kind() {
	case 'n':
		*l = nil
		return nil
	case '"':
		text, err := jsontext.AppendUnquote(nil, raw)
		if err != nil {
			return ErrWantList
		}
		*l = ParseList(string(text))
		return nil
	case '[':
		return l.fromArray(raw)
	default:
		return ErrWantList
	}
}

func (l *StringList) fromArray(raw []byte) error {
	// Decode into pointers, so that an invalid null element is not mistaken for "".
	var members []*string
	if err := json.Unmarshal(raw, &members); err != nil {
		return ErrWantList
	}
	out := make(StringList, 0, len(members))
	for _, m := range members {
		if m == nil {
			return ErrWantList
		}
		out = append(out, *m)
	}
	*l = out
	return nil
}

// Map decodes from an object of strings; numbers and booleans are converted to strings. An absent
// field and null decode to nil; {} and "" decode to an empty, non-nil map.
type Map map[string]string

// UnmarshalJSON returns [ErrWantMap] for unsupported forms, such as a member whose value is null, a
// list or an object. If the calling decoder allows duplicate names, the last duplicate wins.
func (m *Map) UnmarshalJSON(raw []byte) error {
	switch jsontext.Value(raw).Kind() {
	case 'n':
		*m = nil
		return nil
	case '{':
	case '"':
		if string(raw) == `""` {
			*m = Map{}
			return nil
		}
		return ErrWantMap
	default:
		return ErrWantMap
	}
	var members map[string]String
	if err := json.Unmarshal(raw, &members, jsontext.AllowDuplicateNames(true)); err != nil {
		return ErrWantMap
	}
	out := make(Map, len(members))
	for name, value := range members {
		if !value.Set {
			return ErrWantMap
		}
		out[name] = value.Value
	}
	*m = out
	return nil
}
