package api

import (
	"bytes"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

// Known fields can be without effect too, because of where they stand. The answer names them,
// as it names unknown ones: a bare success would be taken for the change.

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

// warnOfOlderNames warns of each setting of a role that has different values under its two
// names. A role is read with both, so this happens when it is edited and written back.
func (rq *request) warnOfOlderNames(in any) {
	fields := fieldsOf(in)
	for _, pair := range olderNames {
		newer, older := fields[pair.name], fields[pair.older]
		if !older.IsValid() || older.IsZero() || newer.IsZero() || reflect.DeepEqual(newer.Interface(), older.Interface()) {
			continue
		}
		rq.warnOfValue(older, "Endpoint ignored "+pair.older+": it is the older name of "+pair.name+", which has another value")
	}
}

// warnOfOtherSettings warns of the fields that the path of one setting of a role does not change.
func (rq *request) warnOfOtherSettings(in *wire.AppRoleRequest, setting string) {
	fields := fieldsOf(in)
	delete(fields, setting)
	for _, pair := range olderNames {
		if pair.name == setting {
			delete(fields, pair.older)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !fields[name].IsZero() {
			rq.warnOfValue(fields[name], "Endpoint ignored "+name+": this path changes "+setting+" alone")
		}
	}
}

// warnOfValue warns of an ignored value. For 0 and an empty list the warning is a header and the
// answer stays a 204: some clients send those for every field that they do not mention.
func (rq *request) warnOfValue(v reflect.Value, warning string) {
	if v.Kind() == reflect.Slice && v.Len() == 0 || v.Kind() == reflect.Struct && v.FieldByName("Value").IsZero() {
		rq.call.Asides = append(rq.call.Asides, warning)
		return
	}
	rq.call.Warnings = append(rq.call.Warnings, warning)
}

// warnOfQuery warns of the fields of a body that a POST or PUT has in its query.
func (rq *request) warnOfQuery(in any) {
	if rq.r.URL.RawQuery == "" || rq.r.Method != http.MethodPost && rq.r.Method != http.MethodPut {
		return
	}
	fields := map[string]reflect.Type{}
	addFields(fields, reflect.TypeOf(in).Elem())
	var names []string
	for name := range rq.r.URL.Query() {
		if fields[name] != nil {
			names = append(names, name)
		}
	}
	if slices.Sort(names); len(names) > 0 {
		rq.warned = append(rq.warned, "Endpoint ignored these parameters of the query, which belong in the body: ["+strings.Join(names, " ")+"]")
	}
}

// refuseInBody refuses query parameters that were sent in the body instead. It is for requests
// that cannot be undone, where a warning would come too late. Other content is ignored: some
// clients send a body with every request.
func (rq *request) refuseInBody(names ...string) error {
	if rq.r.Body == nil || rq.r.Body == http.NoBody {
		return nil
	}
	b, err := rq.body(rq.s.bodies)
	if err != nil {
		return err
	}
	defer rq.letGo(b)
	var fields map[string]jsontext.Value
	notJSON := json.Unmarshal(b.buf, &fields, lenient) != nil // a form, or quotes that a shell removed
	for _, name := range names {
		inBody := fields[name] != nil || notJSON && bytes.Contains(b.buf, []byte(name))
		if inBody && !rq.r.URL.Query().Has(name) {
			return refuse(http.StatusBadRequest, wire.BadRequest, name+" belongs in the query, not in the body: write ?"+name+"=")
		}
	}
	return nil
}
