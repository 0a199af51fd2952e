package wire

import (
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// StringList decodes from an array of strings or a comma-separated string, which [ParseList] reads. The items of an
// array keep their commas. As in Vault, a number counts as a string, and the spaces around an item are removed. An
// item with several lines, such as a PEM key, is kept exactly, because Terraform compares it with its configuration.
//
// An absent field and null decode to nil. [], {}, and "" decode to an empty, non-nil list.
type StringList []string

// UnmarshalJSON returns [ErrWantList] for unsupported forms, such as an item that is null or a boolean.
func (l *StringList) UnmarshalJSON(raw []byte) error {
	list := StringList{}
	var err error
	switch jsontext.Value(raw).Kind() {
	case 'n':
		list = nil
	case '"', '0':
		var text string
		text, _, err = scalar(raw)
		list = ParseList(text)
	case '{': // PHP and Lua encode an empty list and an empty map alike
		err = json.Unmarshal(raw, &struct{}{}, json.RejectUnknownMembers(true))
	default:
		err = json.Unmarshal(raw, (*[]string)(&list), listItems)
	}
	if err != nil {
		return ErrWantList
	}
	for i, item := range list {
		if !strings.Contains(item, "\n") {
			list[i] = strings.TrimSpace(item)
		}
	}
	*l = list
	return nil
}

var listItems = json.WithUnmarshalers(json.UnmarshalFunc(func(raw []byte, item *string) error {
	text, kind, err := scalar(raw)
	if *item = text; kind != '"' && kind != '0' {
		return ErrWantList
	}
	return err
}))
