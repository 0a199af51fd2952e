package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

// wrapTester sends requests to one server.
type wrapTester struct {
	*testing.T
	s *Server
}

// wrapReply is a decoded response.
type wrapReply struct {
	Data, Auth map[string]any
	Info       struct {
		Token, Accessor string
		TTL             int
		Path            string `json:"creation_path"`
		Inner           string `json:"wrapped_accessor"`
	} `json:"wrap_info"`
	body string
}

// want sends "METHOD path", with the header X-Vault-Wrap-TTL unless ttl is empty. The response must
// have the given status and contain text.
func (t wrapTester) want(status int, text, request, token, ttl, body string, headers ...string) (r wrapReply) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	w := from(t.s, loopback, method, "/v1/"+path, body, append(headers, wire.HeaderToken, token, wire.HeaderWrapTTL, ttl)...)
	if r.body = w.Body.String(); w.Code != status || !says(t, r.body, text) {
		t.Fatalf("%s: %d %.600s, want %d and %s", request, w.Code, r.body, status, text)
	}
	_ = json.Unmarshal(w.Body.Bytes(), &r) // a 204 has no body
	if r.Info.Token != "" && (r.Data != nil || r.Auth != nil) {
		t.Fatalf("%s has both a wrapping token and a result: %s", request, r.body)
	}
	return r
}

func (t wrapTester) wrapped() wrapReply {
	t.Helper()
	return t.want(200, `"sgw.`, "POST sys/wrapping/wrap?x=1", rootToken, "60", `{"n":12345678901234567890}`)
}

func (t wrapTester) token(parent, body string) string {
	t.Helper()
	return t.want(200, "", "POST auth/token/create", parent, "", body).Auth["client_token"].(string)
}

func (t wrapTester) policy(name, text string) {
	t.Helper()
	t.want(204, "", "PUT sys/policies/acl/"+name, rootToken, "", fmt.Sprintf(`{"policy":%q}`, text))
}

func (r wrapReply) inBody() string { return `{"token":"` + r.Info.Token + `"}` }

const (
	unwrapRequest   = "POST sys/wrapping/unwrap"
	invalidWrapping = `"errors":["wrapping token is not valid or does not exist"]`
)

func TestResponseWrapping(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	run := func(name string, test func(t wrapTester)) { t.Run(name, func(t *testing.T) { test(wrapTester{t, s}) }) }

	run("header", func(t wrapTester) {
		const self = "GET auth/token/lookup-self"
		for ttl, want := range map[string]int{"0": 0, "0s": 0, "120": 120, "1ms": 1, "1m30s": 90, "32d": 32 * 86400} {
			if r := t.want(200, "", self, rootToken, ttl, ""); r.Info.TTL != want || (want == 0) != (r.Data != nil) {
				t.Errorf("%s: %s", ttl, r.body)
			}
		}
		for _, ttl := range []string{"-1", "soon", "33d", "60, 0", "99999999999999999999"} {
			t.want(400, "error parsing X-Vault-Wrap-TTL", self, rootToken, ttl, "")
		}
		t.want(400, "wrapping_unsupported | JWT format", self, rootToken, "60", "", "X-Vault-Wrap-Format", "jwt")
		t.want(400, "endpoint requires response wrapping", "POST sys/wrapping/wrap", rootToken, "", `{"a":1}`)
		t.want(404, `"errors":[]`, "GET transit/keys/none", rootToken, "60", "")
		if r := t.want(200, "", "LIST sys/policies/acl", rootToken, "60", ""); r.Info.Path != "sys/policies/acl/" {
			t.Errorf("a list: %s", r.body)
		}
	})

	run("secret id and login", func(t wrapTester) {
		const role = "auth/approle/role/web"
		t.want(204, "", "POST "+role, rootToken, "60", `{}`)
		roleID := t.want(200, "", "GET "+role+"/role-id", rootToken, "", "").Data["role_id"]
		w := t.want(200, "", "POST "+role+"/secret-id", rootToken, "60", "")
		t.want(200, `"creation_path":"`+role+`/secret-id"`, "GET sys/wrapping/lookup", w.Info.Token, "", "")
		t.want(200, `"creation_ttl":60`, "POST sys/wrapping/lookup", "ignored", "", w.inBody())
		t.want(403, "invalid token", "GET auth/token/lookup-self", w.Info.Token, "", "")
		secretID := t.want(200, `"secret_id_accessor":"`+w.Info.Inner+`"`, unwrapRequest, w.Info.Token, "", "").Data["secret_id"]
		t.want(400, invalidWrapping, unwrapRequest, w.Info.Token, "", "")
		t.want(400, invalidWrapping, "POST sys/wrapping/lookup", "", "", w.inBody())
		w = t.want(200, "", "POST auth/approle/login", "", "60", fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, roleID, secretID))
		token := t.want(200, `"accessor":"`+w.Info.Inner+`"`, unwrapRequest, w.Info.Token, "", w.inBody()).Auth["client_token"].(string)
		t.want(200, `"sgw.`, "POST sys/wrapping/wrap", token, "60", "")
	})

	run("token in the body", func(t wrapTester) {
		w := t.wrapped()
		t.policy("no-unwrap", `path "sys/wrapping/*" { capabilities = ["deny"] }`)
		t.want(403, "token is empty", unwrapRequest, "", "", "")
		t.want(403, "invalid token", unwrapRequest, "", "", w.inBody())
		t.want(400, invalidWrapping, unwrapRequest, rootToken, "", "")
		t.want(400, "bad_request | neither was used", unwrapRequest, t.wrapped().Info.Token, "", w.inBody())
		t.want(403, "permission denied", unwrapRequest, t.token(rootToken, `{"policies":["no-unwrap"],"no_default_policy":true}`), "", w.inBody())
		bare := t.token(rootToken, `{"policies":["none"],"no_default_policy":true,"num_uses":1}`)
		t.want(403, "permission_denied | no rule covers sys/wrapping/wrap", "POST sys/wrapping/wrap", t.token(rootToken, `{"policies":["none"],"no_default_policy":true}`), "60", `{}`)
		t.want(200, `"data":{"n":12345678901234567890}`, unwrapRequest, bare, "", w.inBody())
		t.want(403, "invalid token", unwrapRequest, bare, "", t.wrapped().inBody())
	})

	run("rewrap", func(t wrapTester) {
		first := t.want(200, "", "POST auth/token/create", rootToken, "60", "")
		t.want(403, "permission denied", "POST sys/wrapping/rewrap", t.token(rootToken, `{"policies":["default"]}`), "", first.inBody())
		second := t.want(200, `"ttl":60`, "POST sys/wrapping/rewrap", rootToken, "500", first.inBody())
		t.want(400, invalidWrapping, "POST sys/wrapping/rewrap", rootToken, "", first.inBody())
		third := t.want(200, `"ttl":300`, unwrapRequest, second.Info.Token, "300", "")
		if second.Info.Path != "auth/token/create" || third.Info.Path != "sys/wrapping/unwrap" || third.Info.Inner != first.Info.Inner {
			t.Errorf("%s, then %s", second.body, third.body)
		}
		t.want(400, invalidWrapping, unwrapRequest, second.Info.Token, "", "")
		t.want(200, `"client_token":"sgt.`, unwrapRequest, third.Info.Token, "", "")
	})

	run("revoke", func(t wrapTester) {
		a, b := t.wrapped(), t.wrapped()
		accessor := `{"accessor":"` + b.Info.Accessor + `"}`
		t.want(200, `"policies":["response-wrapping"]`, "POST auth/token/lookup", rootToken, "", a.inBody())
		t.want(200, `"num_uses":1`, "POST auth/token/lookup-accessor", rootToken, "", accessor)
		t.want(403, "permission denied", "POST auth/token/revoke", t.token(rootToken, `{"policies":["default"]}`), "", a.inBody())
		t.want(204, "", "POST auth/token/revoke", rootToken, "", `{"token":"token: `+a.Info.Token+`"}`)
		t.want(204, "", "POST auth/token/revoke", rootToken, "", a.inBody())
		t.want(200, "nothing was revoked", "POST auth/token/revoke", rootToken, "", `{"token":"sgw.cut"}`)
		t.want(204, "", "POST auth/token/revoke-accessor", rootToken, "", accessor)
		t.want(200, "nothing was revoked", "POST auth/token/revoke-accessor", rootToken, "", accessor)
		t.want(400, "invalid accessor", "POST auth/token/lookup-accessor", rootToken, "", accessor)
		t.want(403, "bad token", "POST auth/token/lookup", rootToken, "", a.inBody())
		t.want(400, invalidWrapping, unwrapRequest, a.Info.Token, "", "")
		t.want(400, invalidWrapping, unwrapRequest, b.Info.Token, "", "")
	})

	run("failed batch and large response", func(t wrapTester) {
		t.want(200, "", "POST transit/keys/box", rootToken, "", `{"type":"aes256-gcm96"}`)
		const batch = `{"batch_input":[{"plaintext":"aGk="},{"plaintext":"?"}],"partial_failure_response_code":503}`
		w := t.want(200, "items of the batch failed", "POST transit/encrypt/box", rootToken, "60", batch)
		t.want(400, `"ciphertext":"vault:v1:`, unwrapRequest, w.Info.Token, "", "")
		large := `{"plaintext":"` + strings.Repeat("A", 256<<10) + `"}`
		t.want(400, "wrapping_unsupported | too large to wrap", "POST transit/encrypt/box", rootToken, "60", large)
		t.want(400, "wrapping_unsupported | too large to wrap", "POST sys/wrapping/wrap", rootToken, "60", large)
	})

	run("idempotency key", func(t wrapTester) {
		w := t.want(200, "", "POST auth/token/create", rootToken, "60", "", wire.HeaderIdempotencyKey, "k")
		t.want(409, w.Info.Inner, "POST auth/token/create", rootToken, "60", "", wire.HeaderIdempotencyKey, "k")
		t.want(409, "idempotency_mismatch", "POST auth/token/create", rootToken, "", "", wire.HeaderIdempotencyKey, "k")
	})

	run("policy limits", func(t wrapTester) {
		t.policy("wrapped", `path "auth/token/create" { capabilities = ["update"] min_wrapping_ttl = 10 max_wrapping_ttl = "1m" }`)
		token := t.token(rootToken, `{"policies":["wrapped"],"num_uses":9}`)
		for _, ttl := range []string{"", "0", "9", "61"} {
			t.want(403, "permission_denied | at least 10s and at most 1m0s", "POST auth/token/create", token, ttl, "{}")
		}
		t.want(200, `"sgw.`, "POST auth/token/create", t.token(rootToken, `{"policies":["wrapped"]}`), "60", "{}")
		t.want(200, `"sgw.`, "GET auth/token/lookup-self", t.token(rootToken, `{"policies":["default"],"num_uses":1}`), "60", "")
	})

	run("one caller cannot fill the table", func(t wrapTester) {
		t.policy("maker", `path "auth/token/create" { capabilities = ["update"] }`)
		parent := t.token(rootToken, `{"policies":["maker"]}`)
		var last wrapReply
		for range 32 { // each new token has a share of its own, up to twice the owner's
			last = t.want(200, "", "POST sys/wrapping/wrap", t.token(parent, ""), "600", `{"a":"`+strings.Repeat("A", 256<<10-300)+`"}`)
		}
		_, _, before, _ := s.KMS.Core.Replica.View().Counts()
		t.want(400, "wrapping_unsupported | this caller has too many", "POST auth/token/create", parent, "60", "")
		if _, _, after, _ := s.KMS.Core.Replica.View().Counts(); after != before {
			t.Error("the refused request created a token")
		}
		t.wrapped()
		t.want(200, "AAAA", unwrapRequest, last.Info.Token, "", "")
		t.want(200, `"sgw.`, "POST auth/token/create", parent, "60", "")
	})
}

// With X-Vault-Wrap-TTL, a route returns a wrapping token, an error, or nothing.
func TestNoRouteIgnoresTheWrapHeader(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/k", rootToken, `{"type":"ed25519"}`)
	wrapped := 0
	for _, r := range append(allRoutes(), documentTable()...) {
		method, _, _ := strings.Cut(r.Methods, " ")
		if r.Wrappable() && (r.Timeout == rest.LongTimeout || method == "DELETE" || strings.HasSuffix(r.Path, "revoke-self") || r.Path == "sys/step-down") {
			continue // these are slow, or remove what later requests need
		}
		w := from(s, loopback, method, concrete(r.Path), "{}", wire.HeaderToken, rootToken, wire.HeaderWrapTTL, "60")
		var got struct {
			Data, Auth any
			Code       string
			Info       any `json:"wrap_info"`
			Warnings   []string
		}
		err := json.Unmarshal(w.Body.Bytes(), &got)
		switch {
		case !r.Wrappable() && (w.Code != 400 || method != "HEAD" && got.Code != "wrapping_unsupported"):
			t.Errorf("%s %s is not refused: %d %s", method, r.Path, w.Code, w.Body)
		case w.Code == 204 || method == "HEAD":
		case err != nil || got.Data != nil || got.Auth != nil || got.Info == nil && got.Code == "" && got.Warnings == nil:
			t.Errorf("%s %s: %d %s", method, r.Path, w.Code, w.Body)
		case got.Info != nil:
			wrapped++
		}
	}
	if wrapped < 30 {
		t.Errorf("%d responses were wrapped: the walk is too short", wrapped)
	}
}
