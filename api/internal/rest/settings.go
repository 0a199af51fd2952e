package rest

import (
	"reflect"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
)

// changesSettings reports whether a request updates settings in place, so that "" resets one of them.
func changesSettings(in any) bool {
	switch in.(type) {
	case *wire.TokenRoleRequest, *wire.AppRoleRequest, *wire.ApplicationRequest, *wire.KeyConfigRequest,
		*wire.KeysConfigRequest, *wire.IssuerRequest, *wire.IssuerRotation, *wire.RotationRequest,
		*wire.AutopilotConfigRequest, *wire.JWTRoleRequest, *wire.KubernetesRoleRequest, *wire.CertRoleRequest,
		*wire.CertConfigRequest:
		return true
	}
	return false
}

// resetEmptySettings gives a setting in the decoded request its default value if the body sets it
// to "". Vault users reset a setting that way, as in `vault write … token_period=`.
//
// This is a separate step because the decoder treats "" as absent. A null does not reset a setting,
// because clients send null for fields that they leave unset.
func resetEmptySettings(body []byte, in any, resetValues map[string]any) {
	if !changesSettings(in) {
		return
	}
	var members map[string]jsontext.Value
	if json.Unmarshal(body, &members, LenientJSON) != nil { // body is not an object, or is absent
		return
	}
	request := reflect.ValueOf(in).Elem()
	for _, f := range settings.Of(request.Type()) {
		field := request.FieldByIndex(f.Index)
		if rotation, nested := field.Addr().Interface().(*wire.IssuerRotation); nested {
			resetEmptySettings(members[f.Name], rotation, resetValues)
		}
		if string(members[f.Name]) != `""` || hasLegacyValue(members, f.Name) {
			continue
		}
		switch setting := field.Addr().Interface().(type) {
		case *wire.Int:
			*setting = wire.IntOf(0)
		case *wire.Bool:
			*setting = wire.BoolOf(false)
		case *wire.StringList:
			*setting = wire.StringList{}
		case *wire.Duration:
			*setting = wire.DurationOf(0)
		case *wire.Leeway:
			*setting = wire.Leeway(wire.DurationOf(0))
		default:
			continue // a string keeps its "", which the service interprets
		}
		if f.Default != "" {
			field.Set(reflect.ValueOf(f.DefaultValue()))
		} else if value, ok := resetValues[f.Name]; ok {
			field.Set(reflect.ValueOf(value))
		}
	}
}

// warningsOfNulls returns a warning if the body sets a list or map to null, which empties it in Vault but not here.
func warningsOfNulls(body []byte, in any) []string {
	var members map[string]jsontext.Value
	if !changesSettings(in) || json.Unmarshal(TrimJSON(body), &members, LenientJSON) != nil {
		return nil
	}
	var names []string
	for _, f := range settings.Of(reflect.TypeOf(in).Elem()) {
		kind := f.Type.Kind()
		if members[f.Name].Kind() == 'n' && (kind == reflect.Slice || kind == reflect.Map) {
			names = append(names, f.Name)
		}
	}
	if names == nil {
		return nil
	}
	return []string{"null leaves a setting unchanged; to empty it, send [] instead: " + strings.Join(names, ", ")}
}

// emptiedSettings returns the settings whose value in the body is what unset shell variables leave behind: a string
// with nothing but white space and commas.
func emptiedSettings(body []byte, in any) (names []string) {
	var members map[string]jsontext.Value
	if !changesSettings(in) || json.Unmarshal(TrimJSON(body), &members, LenientJSON) != nil {
		return nil
	}

	for _, f := range settings.Of(reflect.TypeOf(in).Elem()) {
		text, err := jsontext.AppendUnquote(nil, members[f.Name])
		if err == nil && strings.Trim(string(text), ", \t\r\n") == "" {
			names = append(names, f.Name)
		}
	}
	return names
}

// hasLegacyValue reports whether a token setting is given under its legacy Vault name, such as
// period for token_period.
func hasLegacyValue(members map[string]jsontext.Value, name string) bool {
	name, renamed := strings.CutPrefix(name, "token_")
	value := string(members[name])
	return renamed && value != "" && value != `""` && value != "null"
}
