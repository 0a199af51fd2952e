package auth

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
)

// fieldsOf returns the fields of a decoded request by their names in JSON.
func fieldsOf(in any) map[string]reflect.Value {
	v := reflect.ValueOf(in).Elem()
	fields := make(map[string]reflect.Value, v.NumField())
	for i := range v.NumField() {
		name, _, _ := strings.Cut(v.Type().Field(i).Tag.Get("json"), ",")
		fields[name] = v.Field(i)
	}
	return fields
}

// olderNames pairs the settings of roles with the names that Vault gave them before.
var olderNames = []struct{ name, older string }{
	{"secret_id_bound_cidrs", "bound_cidr_list"},
	{"token_bound_cidrs", "bound_cidrs"},
	{"token_explicit_max_ttl", "explicit_max_ttl"},
	{"token_period", "period"},
	{"token_policies", "policies"},
}

// resolveOlderNames copies each setting that a role request has only under its older name to the
// current one. If the two differ, the current name wins, with a warning. A read returns both
// names, so this happens when a role is read, edited and written back.
func resolveOlderNames(c *node.Call, req any) {
	fields := fieldsOf(req)
	for _, pair := range olderNames {
		switch newer, older := fields[pair.name], fields[pair.older]; {
		case !older.IsValid() || older.IsZero():
		case newer.IsZero():
			newer.Set(older)
		case !reflect.DeepEqual(newer.Interface(), older.Interface()):
			warnOfValue(c, older, "Endpoint ignored "+pair.older+": it is the older name of "+pair.name+", which has another value")
		}
	}
}

// warnOfOtherSettings warns of the fields that the path of one setting of a role does not change.
func warnOfOtherSettings(c *node.Call, in *wire.AppRoleRequest, setting string) {
	fields := fieldsOf(in)
	delete(fields, setting)
	for _, pair := range olderNames {
		if pair.name == setting {
			delete(fields, pair.older)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !fields[name].IsZero() {
			warnOfValue(c, fields[name], "Endpoint ignored "+name+": this path changes "+setting+" alone")
		}
	}
}

// warnOfValue warns of an ignored value. For 0 and an empty list the warning is a header and the
// answer stays a 204: some clients send those for every field that they do not mention.
func warnOfValue(c *node.Call, v reflect.Value, warning string) {
	if v.Kind() == reflect.Slice && v.Len() == 0 || v.Kind() == reflect.Struct && v.FieldByName("Value").IsZero() {
		c.MinorWarnings = append(c.MinorWarnings, warning)
		return
	}
	c.Warnings = append(c.Warnings, warning)
}
