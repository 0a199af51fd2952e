package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestInvalidClientsAreRefused(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post("auth/approle/role/open", fields{
		"application":           "web",
		"bind_secret_id":        false,
		"secret_id_bound_cidrs": "127.0.0.1",
	}).
		WantOK()
	p.Post("auth/approle/role/other", fields{"application": "shop"}).WantOK()
	before := p.Get(clientsPath + "web").Value("data")
	uris := func(list ...string) fields { return fields{"redirect_uris": list} }
	var many []string
	for i := range 65 {
		many = append(many, fmt.Sprint(redirectURI, i))
	}

	none := fields{"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false}

	for _, c := range []struct {
		change fields
		field  string
		words  string
	}{
		{fields{"grant_types": []string{}}, "grant_types", "'grant_types' is missing"},
		{fields{"grant_types": []string{"password"}}, "grant_types", "'grant_types' must be"},
		{fields{"grant_types": []string{"refresh_token", "refresh_token"}}, "grant_types", "twice"},
		{fields{"grant_types": 1}, "grant_types", "wrong type"},
		{fields{"profiles": nil}, "profiles", "'profiles' is missing"},
		{fields{"profiles": []string{"access", "absent"}}, "profiles", "has no profile"},
		{fields{"redirect_uris": nil}, "redirect_uris", "'redirect_uris' is missing"},
		{uris(many...), "redirect_uris", "at most 64"},
		{uris(redirectURI, redirectURI), "redirect_uris", "twice"},
		{uris(""), "redirect_uris", "redirect_uris"},
		{uris("/cb"), "redirect_uris", "absolute"},
		{uris("urn:ietf:wg:oauth:2.0:oob"), "redirect_uris", "absolute"},
		{uris(redirectURI + "#"), "redirect_uris", "fragment"},
		{uris("https://ann@shop.example/cb"), "redirect_uris", "user info"},
		{uris("https://*.example/cb"), "redirect_uris", "wildcard"},
		{uris("https:///cb"), "redirect_uris", "host"},
		{uris("http://shop.example/cb"), "redirect_uris", "loopback"},
		{uris("HTTP://127.0.0.1.example/cb"), "redirect_uris", "loopback"},
		{uris("JavaScript://x/cb"), "redirect_uris", "scheme"},
		{uris(redirectURI + " "), "redirect_uris", "redirect_uris"},
		{
			fields{"token_endpoint_auth_method": "private_key_jwt"},
			"token_endpoint_auth_method",
			"'token_endpoint_auth_method' must be",
		},
		{
			fields{"token_endpoint_auth_method": "none"},
			"dpop_bound_access_tokens",
			"must set 'dpop_bound_access_tokens'",
		},
		{none, "grant_types", "requires a confidential client"},
		{none.With(fields{"approle": "web"}), "approle", "'approle' is only for confidential clients"},
		{fields{"approle": "absent"}, "approle", "has no role"},
		{fields{"approle": "other"}, "approle", "has no role"},
		{fields{"approle": "open"}, "approle", "must require a secret ID"},
	} {
		p.Put(clientsPath+"web", resttest.ConfidentialClient().With(c.change)).
			WantError(400, wire.BadRequest, c.field).
			WantMessage(c.words).
			WantNoWrite()
	}

	p.Put(clientsPath+"web", resttest.ConfidentialClient().With(fields{"client_secret": "x"})).
		WantError(400, wire.UnknownField, "").
		WantMessage("client_secret")
	p.Put(clientsPath+"nobody", resttest.PublicClient()).
		WantError(400, wire.BadRequest, "name").
		WantMessage("there is no application")
	p.Put("jwt/issuers/absent/clients/shop", resttest.PublicClient()).WantError(400, wire.IssuerNotFound, "")
	p.Delete("jwt/issuers/absent/clients/shop").WantError(400, wire.IssuerNotFound, "")
	p.Get(clientsPath+"web").WantValue("data", before)
}

func TestClientLifecycle(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.List(clientsPath).WantValue("data.keys", "[shop web]")
	first := p.Get(clientsPath+"web").
		WantValue("data.name", "web").
		WantValue("data.issuer", "acme").
		WantValue("data.approle", "web").
		WantValue("data.token_endpoint_auth_method", "client_secret_basic")

	// A write replaces every field, and keeps the grants.
	_, token := p.login(loginRequest("ann"))
	native := []string{"com.example.shop:/cb", "http://[::1]/cb", "https://shop.example/cb?a=b"}
	p.Post(clientsPath+"web", fields{"profiles": []string{"stock"}, "redirect_uris": native}).
		WantOK().
		WantValue("data.grant_types", "[authorization_code]").
		WantValue("data.profiles", "[stock]").
		WantValue("data.creation_time", first.Value("data.creation_time")).
		WantWarning("grant_types, profiles, redirect_uris]").
		WantAuditField("client_id", "web").
		WantAuditField("grant_types", "authorization_code").
		WantAuditField("profiles", "stock").
		WantAuditField("auth_method", "client_secret_basic").
		WantAuditField("approle", "web").
		WantAuditField("redirect_uris", strings.Join(native, " "))
	p.Post(clientsPath+"shop", resttest.PublicClient()).WantOK()
	token = p.refresh(token).WantOK().Value("refresh_token")

	// A client is deleted before its application, and a new one inherits no grant.
	p.Delete("identity/applications/shop").WantError(400, wire.BadRequest, "").WantMessage("client")
	p.Delete(clientsPath + "shop").WantOK()
	p.Delete(clientsPath + "shop").WantOK().WantNoWrite()
	p.Get(clientsPath+"shop").WantError(404, wire.NotFound, "")
	p.refresh(token).WantOAuthError(401, "invalid_client")
	p.Post(clientsPath+"shop", resttest.PublicClient()).WantOK()
	p.refresh(token).WantOAuthError(400, "invalid_grant")
	p.grants("ann").WantValue("data.grants", "[]")

	// A deleted issuer serves no client, but its clients can be deleted.
	_, token = p.login(loginRequest("bob"))
	p.Delete("jwt/issuers/acme").WantOK()
	p.refresh(token).WantOAuthError(401, "invalid_client")
	p.Put(clientsPath+"shop", resttest.PublicClient()).WantError(400, wire.KeyDeleted, "")
	p.Delete(clientsPath + "web").WantOK()
	p.Post("jwt/issuers/acme/undelete", "{}").WantOK()
	p.refresh(token).WantOK()
	p.Delete(clientsPath + "shop").WantOK()
	p.List(clientsPath).WantError(404, wire.NotFound, "")
	p.Delete("identity/applications/shop").WantOK()
}

// The response to a retry has the same warnings.
func TestClientWarnings(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	warns := func(name string, client fields, text string) {
		t.Helper()
		for range 2 {
			p.WithHeaders(wire.HeaderIdempotencyKey, text).Put(clientsPath+name, client).
				WantOK().
				WantValueContains("warnings", text)
		}
	}

	warns("shop", resttest.PublicClient(), "refresh_shared")
	p.WritePolicy("web", "# nothing")
	warns("web", resttest.ConfidentialClient(), "grants update on jwt/sign/acme/access")
	p.Post("jwt/issuers/acme", fields{"authorization_endpoint": ""}).WantOK()
	warns("web", resttest.ConfidentialClient(), "no authorization_endpoint")
}

func TestMetadataNamesOnlyWhatAnswers(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const base = "https://signet.example/issuers/acme/"
	want := func(pairs ...string) {
		t.Helper()
		for _, path := range []string{
			"/issuers/acme/.well-known/openid-configuration", "/.well-known/oauth-authorization-server/issuers/acme",
		} {
			result := p.Anonymous().Get(path).
				WantValue("introspection_endpoint", base+"introspect").
				WantValue("revocation_endpoint", base+"revoke")
			for pair := range slices.Chunk(pairs, 2) {
				result.WantValue(pair[0], pair[1])
			}
		}
	}

	const secrets = "[client_secret_basic client_secret_post]"
	const all = "[client_secret_basic client_secret_post none]"
	want("token_endpoint", base+"token", "grant_types_supported",
		"[authorization_code client_credentials refresh_token]",
		"token_endpoint_auth_methods_supported", all, "revocation_endpoint_auth_methods_supported", all,
		"introspection_endpoint_auth_methods_supported", "[client_secret_basic client_secret_post Bearer]",
		"authorization_endpoint", "https://login.example/authorize", "response_types_supported", "[code]",
		"response_modes_supported", "[query]", "end_session_endpoint", "",
		"code_challenge_methods_supported", "[S256]", "authorization_response_iss_parameter_supported", "true")

	for _, bad := range []string{"login.example", "http://login.example/a", "https://login.example/a#b"} {
		p.Post("jwt/issuers/acme", fields{"authorization_endpoint": bad}).
			WantError(400, wire.BadRequest, "authorization_endpoint").
			WantMessage("authorization_endpoint")
	}

	p.Post("jwt/issuers/acme", fields{"authorization_endpoint": ""}).
		WantOK().
		WantValue("data.authorization_endpoint", "")
	want("authorization_endpoint", "", "response_types_supported", "[none]")
	p.Post("jwt/issuers/acme", fields{"authorization_endpoint": "https://login.example/a?b=c"}).WantOK()
	p.Post("jwt/issuers/acme", fields{"leeway": 5}).
		WantOK().
		WantValue("data.authorization_endpoint", "https://login.example/a?b=c")

	p.Delete(clientsPath + "shop").WantOK()
	p.Post(clientsPath+"web", fields{"grant_types": []string{"client_credentials"}, "profiles": []string{"access"}}).
		WantOK()
	want("grant_types_supported", "[client_credentials]", "token_endpoint_auth_methods_supported", secrets,
		"revocation_endpoint_auth_methods_supported", secrets,
		"authorization_endpoint", "", "code_challenge_methods_supported", "", "response_types_supported", "[none]")
	p.Delete(clientsPath + "web").WantOK()
	want("token_endpoint", "", "grant_types_supported", "", "token_endpoint_auth_methods_supported", "")
}

func TestEndSessionEndpoint(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const field, logout = "end_session_endpoint", "https://login.example/logout?from=app"
	published := func(issuer, want string) {
		t.Helper()
		p.Get("jwt/issuers/"+issuer).WantValue("data."+field, want)
		p.Anonymous().Get("/issuers/"+issuer+"/.well-known/openid-configuration").WantOK().WantValue(field, want)
	}

	p.Post("jwt/issuers/new", fields{"issuer": "https://new.example", field: logout}).WantOK()
	published("new", logout)
	p.Post("jwt/issuers/acme", fields{field: logout}).WantOK()
	p.Post("jwt/issuers/acme", fields{"leeway": 5}).WantOK()

	for _, bad := range []string{"/logout", "http://login.example/logout", "javascript:alert(1)", logout + "#top"} {
		p.Post("jwt/issuers/acme", fields{field: bad}).
			WantError(400, wire.BadRequest, "end_session_endpoint").
			WantMessage(field)
	}

	published("acme", logout)
	p.Post("jwt/issuers/acme", fields{field: ""}).WantOK()
	published("acme", "")
	p.Post("jwt/issuers/partner", fields{"outbound": true, field: logout}).
		WantError(400, wire.BadRequest, "end_session_endpoint").
		WantMessage(field)
}
