package api

import (
	"strings"
	"testing"
)

func TestOversizedWriteNamesItsLargestField(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	if w := do(s, "POST", "/v1/sys/auth/ci", rootToken, `{"type":"jwt"}`); w.Code/100 != 2 {
		t.Fatal(w.Code, w.Body)
	}
	role := `{"role_type":"jwt","user_claim":"sub","bound_audiences":["signet"],"bound_subject":"` + strings.Repeat("x", 900_000) + `"}`
	w := do(s, "POST", "/v1/auth/ci/role/deploy", rootToken, role)
	if got := w.Body.String(); w.Code != 400 || !strings.Contains(got, "512 KiB") || !says(t, got, "bad_request | is 'bound_subject', with 900002 bytes") {
		t.Errorf("got %d %.300s", w.Code, got)
	}
}
