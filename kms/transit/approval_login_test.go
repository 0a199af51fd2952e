package transit

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Approvers must see every setting that a rule trusts, and no other. The client secret is one of the others.
func TestApprovalLoginSettingsMatchTheHash(t *testing.T) {
	t.Parallel()
	noEffect := []string{"NoNamespaceInState", "ResponseMode", "ResponseTypes"}
	l := &loginSettings{&authstate.JWTConfig{}, &authstate.JWTRule{}}
	for _, settings := range []reflect.Value{reflect.ValueOf(l.config).Elem(), reflect.ValueOf(l.role).Elem()} {
		for i := range settings.NumField() {
			name, hash, shown := settings.Type().Field(i).Name, l.trust(), l.describe()
			for _, sample := range []any{
				true, int64(1), []byte("x"), stored.Secret("x"),
				[]string{"x"}, map[string]string{"x": "y"}, []authstate.JWKSSource{{URL: "x"}},
			} {
				if v, field := reflect.ValueOf(sample), settings.Field(i); v.CanConvert(field.Type()) {
					field.Set(v.Convert(field.Type()))
				}
			}
			want := hash != l.trust() && !slices.Contains(noEffect, name)
			if got := !maps.Equal(shown, l.describe()); got != want || settings.Field(i).IsZero() {
				t.Errorf("%s is shown: %t, want %t", name, got, want)
			}
		}
	}
}
