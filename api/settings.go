package api

import (
	"reflect"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/transit"
)

// defaultsOf returns the default settings for a request, as a struct of the request's type. Fields
// whose default is zero are left unset. It returns nil for requests that do not change settings.
func defaultsOf(in any) any {
	switch in.(type) {
	case *wire.TokenRoleRequest:
		return wire.TokenRoleRequest{Renewable: wire.BoolOf(true)}
	case *wire.AppRoleRequest:
		return wire.AppRoleRequest{BindSecretID: wire.BoolOf(true)}
	case *wire.ApplicationRequest:
		return wire.ApplicationRequest{}
	case *wire.KeyConfigRequest:
		return wire.KeyConfigRequest{}
	case *wire.KeysConfigRequest:
		return wire.KeysConfigRequest{DisableUpsert: wire.BoolOf(true), DeletionGracePeriod: wire.DurationOf(transit.DefaultGrace)}
	case *wire.IssuerRequest:
		return wire.IssuerRequest{JWKSMaxAge: wire.DurationOf(jwt.DefaultMaxAge), Leeway: wire.DurationOf(jwt.DefaultLeeway)}
	case *wire.IssuerRotation:
		return wire.IssuerRotation{LeadTime: wire.DurationOf(jwt.DefaultLead)}
	case *wire.RotationRequest:
		return wire.RotationRequest{Enabled: wire.BoolOf(true), MaxOperations: wire.IntOf(1 << 32), Interval: wire.DurationOf(90 * 24 * time.Hour)}
	case *wire.AutopilotConfigRequest:
		return wire.AutopilotConfigRequest{
			DeadServerLastContactThreshold: wire.DurationOf(24 * time.Hour), LastContactThreshold: wire.DurationOf(10 * time.Second),
			MaxTrailingLogs: wire.IntOf(1000), ServerStabilizationTime: wire.DurationOf(2 * time.Second),
		}
	}
	return nil
}

// resetEmptySettings gives a setting in the decoded request its default value if the body sets it
// to "". Vault users reset a setting that way, as in `vault write … token_period=`.
//
// This is a separate step because the decoder treats "" as absent. A null does not reset a setting,
// because clients send null for fields that they leave unset.
func resetEmptySettings(body []byte, in any) {
	defaults := reflect.ValueOf(defaultsOf(in))
	if !defaults.IsValid() { // this type of request has no settings
		return
	}
	var members map[string]jsontext.Value
	if json.Unmarshal(body, &members, lenientJSON) != nil { // body is not an object, or is absent
		return
	}
	settings := reflect.ValueOf(in).Elem()
	for i := range settings.NumField() {
		name, _, _ := strings.Cut(settings.Type().Field(i).Tag.Get("json"), ",")
		if rotation, nested := settings.Field(i).Addr().Interface().(*wire.IssuerRotation); nested {
			resetEmptySettings(members[name], rotation)
		}
		written := string(members[name])
		if written != `""` || hasLegacyValue(members, name) {
			continue
		}
		switch setting := settings.Field(i).Addr().Interface().(type) {
		case *wire.Int:
			*setting = wire.IntOf(0)
		case *wire.Bool:
			*setting = wire.BoolOf(false)
		case *wire.StringList:
			*setting = wire.StringList{}
		case *wire.Duration:
			*setting = wire.DurationOf(0)
		}
		if value := defaults.Field(i); !value.IsZero() {
			settings.Field(i).Set(value)
		}
	}
}

// hasLegacyValue reports whether a token setting is given under its legacy Vault name, such as
// period for token_period.
func hasLegacyValue(members map[string]jsontext.Value, name string) bool {
	name, renamed := strings.CutPrefix(name, "token_")
	value := string(members[name])
	return renamed && value != "" && value != `""` && value != "null"
}
