package api

import (
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

func TestTooLargeNamesTheLimitOfTheRoute(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "jwt/issuers/acme", `{"issuer":"https://acme.example"}`, 200)
	for _, c := range []struct {
		path   string
		length int64 // Content-Length, or -1 if unknown
		want   string
	}{
		{"sys/unseal", rest.ControlBody + 1, "1 MiB"},
		{"sys/policies/acl/p", rest.ControlBody + 1, "1 MiB"},
		{"sys/policies/acl/p", -1, "1 MiB"},
		{"transit/sign/web", rest.DataBody + 1, "32 MiB"},
		{"jwt/introspect/acme", rest.FormBody + 1, "256 KiB"},
	} {
		r := httptest.NewRequest("POST", "/v1/"+c.path, io.LimitReader(zeros{}, rest.ControlBody+1))
		r.ContentLength = c.length
		r.Header.Set(wire.HeaderToken, rootToken)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if !strings.Contains(w.Body.String(), "at most "+c.want) {
			t.Errorf("%s with length %d: %d %s, want a limit of %s", c.path, c.length, w.Code, w.Body, c.want)
		}
	}
}
