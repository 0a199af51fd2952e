package api

import (
	"net/http"
	"strings"
	"testing"
)

func TestErrorsDoNotRepeatHugeValues(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	huge := strings.Repeat("€.", 10_000)

	for _, field := range []string{"issuer", "key"} {
		response := do(s, "POST", "/v1/sys/policies/access", rootToken, `{"`+field+`":"`+huge+`"}`)
		if response.Code != http.StatusNotFound {
			t.Errorf("%s: got status %d, want 404", field, response.Code)
		}
		if size := response.Body.Len(); size > 2<<10 {
			t.Errorf("%s: the response has %d bytes", field, size)
		}
	}
}
