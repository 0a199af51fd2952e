//go:build slow

package issuers_test

import (
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// Introspection follows RFC 7662.
func TestIntrospectionByTheRFC(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{"scopes": []string{"orders:read"}})
	fixture.NewIssuerWithProfile(n, "other", "ES256", object{})
	const path = "jwt/introspect/acme"
	token := n.Must("jwt/sign/acme/access", object{"sub": "user:1", "aud": "api://orders", "scope": "orders:read"}).Text("data", "token")
	ask := func(form url.Values, headers ...string) apitest.Reply {
		return fixture.PostForm(n, path, n.Root(), form, headers...)
	}

	// A request must be a POST with a form body. The form's "token" field is required and is never
	// read from the URL. token_type_hint is ignored.
	for _, method := range []string{"GET", "PUT", "DELETE", "HEAD"} {
		if r := n.Do(method, path+"?token="+token, n.Root(), nil); r.Status != 405 || r.Header.Get("Allow") != "POST" {
			t.Errorf("%s: %s", method, r)
		}
	}
	for typ, status := range map[string]int{"application/json": 415, "": 415, "text/plain": 415, "multipart/form-data; boundary=x": 415, fixture.FormType + "; charset=utf-8": 200, "APPLICATION/X-WWW-FORM-URLENCODED": 200} {
		r := n.Do("POST", path, n.Root(), "token="+token, "Content-Type", typ)
		if r.Status != status || status != 200 && r.Text("error") != "invalid_request" {
			t.Errorf("%q: %s", typ, r)
		}
	}
	for body, status := range map[string]int{
		"": 400, "token=": 400, "x=1": 400, "token=" + token + "&token=" + token: 400, "token=%zz": 400,
		"token=" + token + "&token_type_hint=refresh_token&unknown=1": 200, "token=x&token_type_hint=access_token": 200,
	} {
		if r := n.Do("POST", path, n.Root(), body, "Content-Type", fixture.FormType); r.Status != status || status == 400 && r.Text("error") != "invalid_request" {
			t.Errorf("%.30q: %s", body, r)
		}
	}
	if r := n.Do("POST", path+"?token="+token, n.Root(), "", "Content-Type", fixture.FormType); r.Status != 400 {
		t.Errorf("a token in the URL was taken: %s", r)
	}
	if r := n.Do("POST", path, n.Root(), "token="+strings.Repeat("a", 1<<20), "Content-Type", fixture.FormType); r.Status != 413 {
		t.Error(r)
	}

	// The caller must authenticate.
	for name, headers := range map[string][]string{
		"nobody": nil, "a wrong token": {"Authorization", "Bearer sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}, "not base64": {"Authorization", "Basic %"},
		"wrong credentials": fixture.BasicAuth("a", "b"), "another scheme": {"Authorization", "Digest x"},
	} {
		r := fixture.PostForm(n, path, "", url.Values{"token": {token}}, headers...)
		if r.Status != 401 || r.Text("error") != "invalid_client" || len(r.Header["Www-Authenticate"]) != 2 || r.At("error_description") != nil {
			t.Errorf("%s: %s", name, r)
		}
	}
	powerless := n.Allow("elsewhere", "jwt/introspect/other", "update")
	if r := fixture.PostForm(n, path, powerless, url.Values{"token": {token}}); r.Status != 403 || r.Text("error") != "access_denied" {
		t.Error(r)
	}
	n.Policy("rs", `path "jwt/introspect/acme" { capabilities = ["update"] }`)
	m := fixture.NewMachine(t, n, "orders", object{"token_policies": "rs"})
	for name, r := range map[string]apitest.Reply{
		"bearer": fixture.PostForm(n, path, "", url.Values{"token": {token}}, "Authorization", "bearer "+n.Root()),
		"basic":  fixture.PostForm(n, path, "", url.Values{"token": {token}}, fixture.BasicAuth(m.RoleID, m.SecretID)...),
	} {
		if r.Status != 200 || r.At("active") != true {
			t.Errorf("%s: %s", name, r)
		}
	}
	if r := fixture.PostForm(n, path, "", url.Values{"token": {token}}, fixture.BasicAuth(m.RoleID, m.SecretID+"x")...); r.Status != 401 {
		t.Error(r)
	}

	// The response for an inactive token does not reveal the cause.
	expired := n.Must("jwt/sign/acme/access", object{"sub": "user:1", "aud": "api://orders", "ttl": 1}).Text("data", "token")
	foreign := n.Must("jwt/sign/other/access", object{"sub": "user:1", "aud": "api://orders"}).Text("data", "token")
	revoked := fixture.IssueJWT(n, "user:9")
	n.Must("jwt/revoke/acme", object{"token": revoked})
	n.Must("jwt/issuers/acme", object{"leeway": 0})
	poll.Eventually(t, "the one-second token expires", func() bool { return fixture.InactiveReason(t, n, expired) == "expired" })
	for name, text := range map[string]string{
		"expired": expired, "revoked": revoked, "another issuer's": foreign, "malformed": "x", "cut": token[:len(token)-4], "ours": n.Root(),
		"unsigned": token[:strings.LastIndexByte(token, '.')+1],
	} {
		if r := ask(url.Values{"token": {text}}); r.Status != 200 || string(r.Body) != inactive {
			t.Errorf("%s: %s", name, r)
		}
	}
	if r := ask(url.Values{"token": {token}, "audience": {"api://other"}}); string(r.Body) != inactive {
		t.Errorf("another audience: %s", r)
	}
	if r := ask(url.Values{"token": {token}}, "Accept", "application/token-introspection+jwt"); r.Header.Get("Content-Type") != "application/json" {
		t.Error(r)
	}

	// The response for an active token has the standard fields and is not cacheable.
	r := ask(url.Values{"token": {token}})
	for member, want := range map[string]any{
		"active": true, "token_type": "Bearer", "sub": "user:1", "iss": "https://acme.example", "scope": "orders:read",
	} {
		if r.At(member) != want {
			t.Errorf("%s is %v in %s", member, r.At(member), r)
		}
	}
	for _, member := range []string{"aud", "client_id", "exp", "iat", "jti"} {
		if r.At(member) == nil {
			t.Errorf("no %s in %s", member, r)
		}
	}
	if r.Header.Get("Cache-Control") != "no-store" || r.Header.Get("Content-Type") != "application/json" || r.At("data") != nil || r.At("reason") != nil {
		t.Errorf("%v %s", r.Header, r)
	}
}

// Revocation follows RFC 7009.
func TestRevocationByTheRFC(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	n.Policy("client", `path "jwt/revocation/acme" { capabilities = ["update"] }
path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	n.Must("identity/applications/web", object{"owner": "team"})
	m := fixture.NewMachine(t, n, "web", object{"token_policies": "client", "application": "web"})
	const path = "jwt/revocation/acme"
	other := fixture.IssueJWT(n, "user:1")
	mine := apitest.WantStatus(t, n.Post("jwt/sign/acme/access", m.Token(t, n), object{"sub": "user:1", "aud": "api://orders"}), 200).Text("data", "token")
	send := func(token string, headers ...string) apitest.Reply {
		return fixture.PostForm(n, path, "", url.Values{"token": {token}, "token_type_hint": {"refresh_token"}}, append(fixture.BasicAuth(m.RoleID, m.SecretID), headers...)...)
	}
	if r := n.Get(path, n.Root()); r.Status != 405 {
		t.Error(r)
	}
	if r := n.Do("POST", path, n.Root(), `{"token":"x"}`, "Content-Type", "application/json"); r.Status != 415 {
		t.Error(r)
	}
	if r := fixture.PostForm(n, path, "", url.Values{"token": {mine}}); r.Status != 401 || r.Text("error") != "invalid_client" {
		t.Error(r)
	}
	if r := fixture.PostForm(n, path, n.Root(), url.Values{}); r.Status != 400 || r.Text("error") != "invalid_request" {
		t.Error(r)
	}
	if r := send(other); r.Status != 400 || r.Text("error") != "unauthorized_client" || r.Code() != "wrong_client" {
		t.Errorf("another client's token: %s", r)
	}
	if fixture.InactiveReason(t, n, other) != "" {
		t.Fatal("another client revoked the token")
	}
	for _, nothing := range []string{"x", mine[:len(mine)-4], n.Root()} {
		if r := send(nothing); r.Status != 200 || len(r.Body) != 0 {
			t.Errorf("an unknown token: %s", r)
		}
	}
	for range 2 { // revoking the token a second time also succeeds
		if r := send(mine); r.Status != 200 || len(r.Body) != 0 || fixture.InactiveReason(t, n, mine) != "revoked" {
			t.Errorf("one's own token: %s", r)
		}
	}
	if r := fixture.PostForm(n, path, n.Root(), url.Values{"token": {other}}); r.Status != 200 || fixture.InactiveReason(t, n, other) != "revoked" {
		t.Errorf("an operator: %s", r)
	}
	made := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "jwt/revocation" && r.Type == audit.TypeIntent })
	if len(made) != 2 {
		t.Errorf("%d commands for two tokens that were revoked", len(made))
	}
	n.Must("identity/applications/web/block", object{"reason": "a test"})
	if r := send(mine); r.Status != 403 {
		t.Errorf("a blocked application: %s", r)
	}
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	if r := send(mine); r.Status != 503 || r.Header.Get("Retry-After") == "" || r.Text("error") != "temporarily_unavailable" {
		t.Errorf("a sealed node: %s", r)
	}
	n.Unseal()
}

// HTTP Basic authentication enforces the role's token_bound_cidrs.
func TestBasicAuthEnforcesTokenBoundCIDRs(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	n.Policy("rs", `path "jwt/introspect/acme" { capabilities = ["update"] }`)
	for role, status := range map[string]int{"10.0.0.0/8": 401, "127.0.0.0/8": 200} {
		name := map[int]string{401: "far", 200: "near"}[status]
		n.Must("auth/approle/role/"+name, object{"token_policies": "rs", "token_bound_cidrs": role})
		id := n.Get("auth/approle/role/"+name+"/role-id", n.Root()).Text("data", "role_id")
		secret := n.Must("auth/approle/role/"+name+"/secret-id", nil).Text("data", "secret_id")
		r := fixture.PostForm(n, "jwt/introspect/acme", "", url.Values{"token": {"x"}}, fixture.BasicAuth(id, secret)...)
		apitest.WantStatus(t, r, status)
	}
}

// When audit log space is low, HTTP Basic authentication is refused, as logins are. The refusal
// comes before the credentials are checked, so the secret ID keeps its remaining uses. Token
// authentication still works.
func TestBasicAuthRefusedOnLowAuditDiskSpace(t *testing.T) {
	t.Parallel()
	mount := fixture.Tmpfs(t, "48m")
	n := apitest.New(t, apitest.AuditDir(filepath.Join(mount, "audit")))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	n.Policy("client", `path "jwt/introspect/acme" { capabilities = ["update"] }
path "jwt/revocation/acme" { capabilities = ["update"] }`)
	m := fixture.NewMachine(t, n, "web", object{"token_policies": "client", "secret_id_num_uses": 3})
	token := fixture.IssueJWT(n, "user:1")
	for _, path := range []string{"jwt/introspect/acme", "jwt/revocation/acme"} {
		for _, shown := range [][]string{fixture.BasicAuth(m.RoleID, m.SecretID), fixture.BasicAuth(m.RoleID, "wrong"), fixture.BasicAuth("nobody", "wrong")} {
			r := fixture.PostForm(n, path, "", url.Values{"token": {token}}, shown...)
			if r.Status != 503 || r.Code() != "audit_unavailable" || r.Text("error") != "temporarily_unavailable" || r.Header.Get("Retry-After") == "" {
				t.Errorf("%s: %s", path, r)
			}
		}
		apitest.WantData(t, "the secret id", n.Post(fixture.RolesPath+"web/secret-id/lookup", n.Root(), object{"secret_id": m.SecretID}), map[string]string{"secret_id_num_uses": "3"})
	}
	if r := fixture.PostForm(n, "jwt/introspect/acme", n.Root(), url.Values{"token": {token}}); r.Status != 200 || r.At("active") != true {
		t.Errorf("introspection with a token: %s", r)
	}
	if r := fixture.PostForm(n, "jwt/revocation/acme", n.Root(), url.Values{"token": {token}}); r.Status != 200 || fixture.InactiveReason(t, n, token) != "revoked" {
		t.Errorf("revocation with a token: %s", r)
	}
}

// A token signed by a compromised key is already invalid, so revoking it succeeds for any client
// and changes no state (RFC 7009, section 2.2).
func TestAClientRevokesATokenOfACompromisedKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuerWithProfile(n, "acme", "ES256", object{})
	n.Policy("client", `path "jwt/revocation/acme" { capabilities = ["update"] }
path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	n.Must("identity/applications/web", object{"owner": "team"})
	m := fixture.NewMachine(t, n, "web", object{"token_policies": "client", "application": "web"})
	sign := func() string {
		return apitest.WantStatus(t, n.Post("jwt/sign/acme/access", m.Token(t, n), object{"sub": "user:1", "aud": "api://orders"}), 200).Text("data", "token")
	}
	mine, others := sign(), fixture.IssueJWT(n, "user:1")
	_, kids := fixture.IssuerVersions(n, "acme")
	n.Must("jwt/compromise/acme", object{"kid": kids[1]})
	for name, token := range map[string]string{"one's own": mine, "another's": others} {
		r := fixture.PostForm(n, "jwt/revocation/acme", "", url.Values{"token": {token}}, fixture.BasicAuth(m.RoleID, m.SecretID)...)
		if r.Status != 200 || len(r.Body) != 0 || fixture.InactiveReason(t, n, token) != "key_compromised" {
			t.Errorf("%s: %s", name, r)
		}
		for _, rec := range fixture.Records(t, n, fixture.OfRequest(r)) {
			if rec.Type == audit.TypeIntent {
				t.Errorf("%s: a command for a token that nobody accepts", name)
			}
		}
	}
	after := sign() // signed by the key version that replaced the compromised one
	if r := fixture.PostForm(n, "jwt/revocation/acme", "", url.Values{"token": {after}}, fixture.BasicAuth(m.RoleID, m.SecretID)...); r.Status != 200 || fixture.InactiveReason(t, n, after) != "revoked" {
		t.Errorf("a token of the next key: %s", r)
	}
}
