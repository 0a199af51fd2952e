package api

import (
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client/wire"
)

func TestARepeatedIssuerCreationShowsNoLaterSettings(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const path = "jwt/issuers/acme"
	decode := func(w *httptest.ResponseRecorder, status int) (out wire.Envelope[jsontext.Value]) {
		t.Helper()
		if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != status {
			t.Fatalf("status %d, want %d: %v", w.Code, status, err)
		}
		return out
	}
	ask(t, s, "POST", "sys/policies/acl/p", `{"policy":"path \"jwt/issuers/*\" { capabilities = [\"create\"] }"}`, 204)
	token := decode(do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["p"]}`), 200).Auth.ClientToken.Reveal()
	create := func(status int) string {
		w, r := httptest.NewRecorder(), httptest.NewRequest("POST", "http://127.0.0.1/v1/"+path, strings.NewReader(`{"issuer":"https://acme.example","jwks_max_age":60}`))
		r.Header.Set("X-Vault-Token", token)
		r.Header.Set(wire.HeaderIdempotencyKey, "key")
		s.ServeHTTP(w, r)
		return string(decode(w, status).Data)
	}
	first := create(200)
	ask(t, s, "POST", path, `{"jwks_uri":"https://private.example/keys","leeway":1,"deletion_allowed":true}`, 200)
	ask(t, s, "POST", "jwt/rotate/acme", "", 200)
	if again := create(200); again != first {
		t.Errorf("the repeated request returned\n%s, want\n%s", again, first)
	}
	ask(t, s, "DELETE", path+"?grace=0", "", 204)
	for end := time.Now().Add(time.Minute); do(s, "LIST", "/v1/jwt/issuers?deleted=true", rootToken, "").Code == 200 && time.Now().Before(end); {
		time.Sleep(5 * time.Millisecond) // wait for the issuer to be destroyed
	}
	ask(t, s, "POST", path, `{"issuer":"https://private.example"}`, 200)
	create(409)
}
