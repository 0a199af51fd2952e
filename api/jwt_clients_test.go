package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestInvalidClientsAreRefused(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.must("auth/approle/role/open", fields{"application": "web", "bind_secret_id": false, "secret_id_bound_cidrs": "127.0.0.1"})
	p.must("auth/approle/role/other", fields{"application": "shop"})
	before := p.root("GET", clientsAt+"web", nil).text("data")
	uris := func(list ...string) fields { return fields{"redirect_uris": list} }
	var many []string
	for i := range 65 {
		many = append(many, fmt.Sprint(callback, i))
	}
	none := fields{"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false}
	for _, c := range []struct {
		change fields
		text   string
	}{
		{fields{"grant_types": []string{}}, "grant_types | 'grant_types' is missing"},
		{fields{"grant_types": []string{"password"}}, "grant_types | 'grant_types' must be"},
		{fields{"grant_types": []string{"refresh_token", "refresh_token"}}, "twice"},
		{fields{"grant_types": 1}, "grant_types | wrong type"},
		{fields{"profiles": nil}, "profiles | 'profiles' is missing"},
		{fields{"profiles": []string{"access", "absent"}}, "profiles | has no profile"},
		{fields{"redirect_uris": nil}, "redirect_uris | 'redirect_uris' is missing"},
		{uris(many...), "redirect_uris | at most 64"},
		{uris(callback, callback), "twice"},
		{uris(""), "redirect_uris"},
		{uris("/cb"), "absolute"},
		{uris("urn:ietf:wg:oauth:2.0:oob"), "absolute"},
		{uris(callback + "#"), "fragment"},
		{uris("https://ann@shop.example/cb"), "redirect_uris | user info"},
		{uris("https://*.example/cb"), "wildcard"},
		{uris("https:///cb"), "host"},
		{uris("http://shop.example/cb"), "loopback"},
		{uris("HTTP://127.0.0.1.example/cb"), "loopback"},
		{uris("JavaScript://x/cb"), "scheme"},
		{uris(callback + " "), "redirect_uris"},
		{fields{"token_endpoint_auth_method": "private_key_jwt"}, "token_endpoint_auth_method | 'token_endpoint_auth_method' must be"},
		{fields{"token_endpoint_auth_method": "none"}, "dpop_bound_access_tokens | must set 'dpop_bound_access_tokens'"},
		{none, "grant_types | requires a confidential client"},
		{none.with(fields{"approle": "web"}), "approle | 'approle' is only for confidential clients"},
		{fields{"approle": "absent"}, "approle | has no role"},
		{fields{"approle": "other"}, "approle | has no role"},
		{fields{"approle": "open"}, "approle | must require a secret ID"},
	} {
		p.root("PUT", clientsAt+"web", secretClient().with(c.change)).refused(400, wire.BadRequest, c.text).wroteNothing()
	}
	p.root("PUT", clientsAt+"web", secretClient().with(fields{"client_secret": "x"})).refused(400, wire.UnknownField, "client_secret")
	p.root("PUT", clientsAt+"nobody", publicClient()).refused(400, wire.BadRequest, "name | there is no application")
	p.root("PUT", "jwt/issuers/absent/clients/shop", publicClient()).refused(400, wire.IssuerNotFound, "")
	p.root("DELETE", "jwt/issuers/absent/clients/shop", nil).refused(400, wire.IssuerNotFound, "")
	p.root("GET", clientsAt+"web", nil).has("data", before)
}

func TestClientLifecycle(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.root("LIST", clientsAt, nil).has("data.keys", "[shop web]")
	first := p.root("GET", clientsAt+"web", nil).has("data.name", "web", "data.issuer", "acme", "data.approle", "web", "data.token_endpoint_auth_method", "client_secret_basic")

	// A write replaces every field, and keeps the grants.
	_, token := p.login(loginOf("ann"))
	native := []string{"com.example.shop:/cb", "http://[::1]/cb", "https://shop.example/cb?a=b"}
	p.must(clientsAt+"web", fields{"profiles": []string{"stock"}, "redirect_uris": native}).
		has("data.grant_types", "[authorization_code]", "data.profiles", "[stock]", "data.creation_time", first.text("data.creation_time")).says("warnings", "grant_types, profiles, redirect_uris]").
		notes("client_id", "web", "grant_types", "authorization_code", "profiles", "stock", "auth_method", "client_secret_basic", "approle", "web", "redirect_uris", strings.Join(native, " "))
	p.must(clientsAt+"shop", publicClient())
	token = p.refresh(token).ok().text("refresh_token")

	// A client is deleted before its application, and a new one inherits no grant.
	p.root("DELETE", "identity/applications/shop", nil).refused(400, wire.BadRequest, "client")
	p.root("DELETE", clientsAt+"shop", nil).ok()
	p.root("DELETE", clientsAt+"shop", nil).ok().wroteNothing()
	p.root("GET", clientsAt+"shop", nil).refused(404, wire.NotFound, "")
	p.refresh(token).fails(401, "invalid_client")
	p.must(clientsAt+"shop", publicClient())
	p.refresh(token).fails(400, "invalid_grant")
	p.grants("ann").has("data.grants", "[]")

	// A deleted issuer serves no client, but its clients can be deleted.
	_, token = p.login(loginOf("bob"))
	p.root("DELETE", "jwt/issuers/acme", nil).ok()
	p.refresh(token).fails(401, "invalid_client")
	p.root("PUT", clientsAt+"shop", publicClient()).refused(400, wire.KeyDeleted, "")
	p.root("DELETE", clientsAt+"web", nil).ok()
	p.must("jwt/issuers/acme/undelete", nil)
	p.refresh(token).ok()
	p.root("DELETE", clientsAt+"shop", nil).ok()
	p.root("LIST", clientsAt, nil).refused(404, wire.NotFound, "")
	p.root("DELETE", "identity/applications/shop", nil).ok()
}

// The response to a retry has the same warnings.
func TestClientWarnings(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	warns := func(name string, client fields, text string) {
		t.Helper()
		for range 2 {
			if got := p.root("PUT", clientsAt+name, client, wire.HeaderIdempotencyKey, text).ok().text("warnings"); !strings.Contains(got, text) {
				t.Errorf("warnings %q lack %q", got, text)
			}
		}
	}
	warns("shop", publicClient(), "refresh_shared")
	p.policy("web", "# nothing")
	warns("web", secretClient(), "grants update on jwt/sign/acme/access")
	p.must("jwt/issuers/acme", fields{"authorization_endpoint": ""})
	warns("web", secretClient(), "no authorization_endpoint")
}

func TestMetadataNamesOnlyWhatAnswers(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const base = "https://signet.example/issuers/acme/"
	want := func(pairs ...string) {
		t.Helper()
		for _, path := range []string{"/issuers/acme/.well-known/openid-configuration", "/.well-known/oauth-authorization-server/issuers/acme"} {
			p.send("GET", path, "").has(pairs...).has("introspection_endpoint", base+"introspect", "revocation_endpoint", base+"revoke")
		}
	}
	const secrets, all = "[client_secret_basic client_secret_post]", "[client_secret_basic client_secret_post none]"
	want("token_endpoint", base+"token", "grant_types_supported", "[authorization_code client_credentials refresh_token]",
		"token_endpoint_auth_methods_supported", all, "revocation_endpoint_auth_methods_supported", all,
		"introspection_endpoint_auth_methods_supported", "[client_secret_basic client_secret_post Bearer]",
		"authorization_endpoint", "https://login.example/authorize", "response_types_supported", "[code]",
		"response_modes_supported", "[query]", "end_session_endpoint", "",
		"code_challenge_methods_supported", "[S256]", "authorization_response_iss_parameter_supported", "true")

	for _, bad := range []string{"login.example", "http://login.example/a", "https://login.example/a#b"} {
		p.root("POST", "jwt/issuers/acme", fields{"authorization_endpoint": bad}).refused(400, wire.BadRequest, "authorization_endpoint")
	}
	p.must("jwt/issuers/acme", fields{"authorization_endpoint": ""}).has("data.authorization_endpoint", "")
	want("authorization_endpoint", "", "response_types_supported", "[none]")
	p.must("jwt/issuers/acme", fields{"authorization_endpoint": "https://login.example/a?b=c"})
	p.must("jwt/issuers/acme", fields{"leeway": 5}).has("data.authorization_endpoint", "https://login.example/a?b=c")

	p.root("DELETE", clientsAt+"shop", nil).ok()
	p.must(clientsAt+"web", fields{"grant_types": []string{"client_credentials"}, "profiles": []string{"access"}})
	want("grant_types_supported", "[client_credentials]", "token_endpoint_auth_methods_supported", secrets, "revocation_endpoint_auth_methods_supported", secrets,
		"authorization_endpoint", "", "code_challenge_methods_supported", "", "response_types_supported", "[none]")
	p.root("DELETE", clientsAt+"web", nil).ok()
	want("token_endpoint", "", "grant_types_supported", "", "token_endpoint_auth_methods_supported", "")
}

func TestEndSessionEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const field, logout = "end_session_endpoint", "https://login.example/logout?from=app"
	published := func(issuer, want string) {
		t.Helper()
		p.root("GET", "jwt/issuers/"+issuer, nil).has("data."+field, want)
		p.send("GET", "/issuers/"+issuer+"/.well-known/openid-configuration", "").ok().has(field, want)
	}
	p.must("jwt/issuers/new", fields{"issuer": "https://new.example", field: logout})
	published("new", logout)
	p.must("jwt/issuers/acme", fields{field: logout})
	p.must("jwt/issuers/acme", fields{"leeway": 5})
	for _, bad := range []string{"/logout", "http://login.example/logout", "javascript:alert(1)", logout + "#top"} {
		p.root("POST", "jwt/issuers/acme", fields{field: bad}).refused(400, wire.BadRequest, field)
	}
	published("acme", logout)
	p.must("jwt/issuers/acme", fields{field: ""})
	published("acme", "")
	p.root("POST", "jwt/issuers/partner", fields{"outbound": true, field: logout}).refused(400, wire.BadRequest, field)
}
