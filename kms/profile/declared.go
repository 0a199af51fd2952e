package profile

import (
	"bytes"
	"reflect"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/settings"
)

// These read the tags of wire.Profile and Profile once. Callers must not modify the results.
var (
	declaredFields = sync.OnceValue(settings.Flat[wire.Profile])
	storedFields   = sync.OnceValue(settings.Flat[Profile])
	defaults       = sync.OnceValue(settings.Defaults[wire.Profile])
)

// declared returns the declaration of a field such as claims.allowed. A test ensures that every stored field has one.
func declared(name string) settings.Field {
	return declaredFields()[slices.IndexFunc(declaredFields(), func(f settings.Field) bool { return f.Name == name })]
}

// Members returns the names of the fields that Merge changes one by one: those of claims, and all others as a whole.
func Members() (names []string) {
	for _, f := range declaredFields() {
		if f.Name != "claims" && !strings.Contains(strings.TrimPrefix(f.Name, "claims."), ".") {
			names = append(names, f.Name)
		}
	}
	return names
}

// dropDefaults clears each field of a later feature level that is empty or has its declared default, so that every
// release can read a profile that doesn't use the field.
func (p *Profile) dropDefaults() {
	for _, f := range storedFields() {
		v, err := reflect.ValueOf(p).Elem().FieldByIndexErr(f.Index)
		if err != nil || v.IsZero() || levelOf(f) == 0 {
			continue
		}
		d := declared(f.Name)
		value, _ := json.Marshal(v.Interface()) // it was decoded from JSON
		byDefault, _ := json.Marshal(d.DefaultValue())
		empty := (v.Kind() == reflect.Slice || v.Kind() == reflect.Map) && v.Len() == 0
		if empty && !d.Zero || bytes.Equal(value, byDefault) {
			v.SetZero()
		}
	}
}

// FillDefaults sets the fields whose defaults are stored explicitly, so that a release with new defaults doesn't change
// the profile. r must be the result of p.Compile.
func (p *Profile) FillDefaults(r *Rules) {
	p.Typ, p.TTL, p.MaxTTL, p.MaxTokenBytes = r.typ, r.ttl, r.maxTTL, r.maxToken
}
