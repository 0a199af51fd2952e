package wire

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
)

// Replaces returns the JSON names of the fields in which c would drop or replace a setting of old, which is the client
// as the server describes it. That includes a list that loses an item, a change between a confidential and a public
// client, another role, and tokens that are no longer bound.
func (c OAuthClient) Replaces(old OAuthClientData) (fields []string) {
	wasPublic, isPublic := old.AuthMethod == AuthNone, c.AuthMethod == AuthNone
	for f, before := range reflect.ValueOf(old.OAuthClient).Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		var replaced bool
		switch name {
		case "token_endpoint_auth_method":
			replaced = wasPublic != isPublic
		case "approle":
			replaced = !wasPublic && !isPublic && cmp.Or(c.AppRole, old.Name) != old.AppRole
		default:
			replaced = loses(before, reflect.ValueOf(c).FieldByIndex(f.Index), f.Tag.Get("default"))
		}
		if replaced {
			fields = append(fields, name)
		}
	}
	return fields
}

// loses reports whether a list loses an item, or another setting loses a value that wasn't zero. An absent list has the
// items of defaultTag.
func loses(before, after reflect.Value, defaultTag string) bool {
	if list, ok := after.Interface().([]string); ok {
		if list == nil {
			list = strings.Fields(defaultTag)
		}
		return slices.ContainsFunc(before.Interface().([]string), func(s string) bool { return !slices.Contains(list, s) })
	}
	if before.Kind() == reflect.Struct { // such as Bool
		before, after = before.FieldByName("Value"), after.FieldByName("Value")
	}
	return !before.IsZero() && !reflect.DeepEqual(before.Interface(), after.Interface())
}
