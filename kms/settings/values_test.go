package settings

import (
	"reflect"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestDefaultsAndNestedValues(t *testing.T) {
	t.Parallel()
	type request struct {
		Limit wire.Int `json:"limit" default:"5"`
		Inner *struct {
			Name string `json:"name" default:"x"`
		} `json:"inner"`
	}
	defaults, got := Defaults[request](), map[string]any{}
	for _, f := range Flat[request]() {
		got[f.Name] = f.Value(&defaults)
	}
	want := map[string]any{"limit": wire.IntOf(5), "inner": request{}.Inner, "inner.name": ""}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
