package rest

import (
	"net/http/httptest"
	"testing"
)

func TestBearerHasNoCase(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{"Bearer x": "x", "bearer  x": "x", "BEARER x": "x", "Basic x": "", "x": ""} {
		r := httptest.NewRequest("GET", "/", nil)
		if r.Header.Set("Authorization", header); TokenOf(r) != want {
			t.Errorf("%q: %q", header, TokenOf(r))
		}
	}
}
