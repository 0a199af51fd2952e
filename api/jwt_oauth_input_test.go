package api_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func wrapAt(width int, text string) string {
	if len(text) <= width {
		return text + "\r\n"
	}
	return text[:width] + "\r\n" + wrapAt(width, text[width:])
}

func TestInputEmptyFields(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const at = "jwt/revoke/acme"
	p.Post("identity/applications/old", "{}").WantOK()
	_, token := p.login(loginRequest("ann"))

	for n, empty := range []any{"", json.RawMessage("null")} {
		everybody := fields{"sub": empty, "client_id": "shop"}
		p.Post(at, everybody).WantError(400, wire.BadRequest, "").WantMessage("omit 'sub'").WantNoWrite()
		p.Post(at, fields{"batch_input": []fields{{"jti": "a", "sub": empty}, everybody}}).
			WantOK().
			WantValue("data.batch_results.0.error", "").
			WantValueContains("data.batch_results.1.error", "omit 'sub'")
		p.Post(at, fields{"sub": empty, "client_id": "old", "jti": empty, "token": empty}).WantOK().WantNoWarnings()

		user := fmt.Sprint("user", n)
		p.login(loginRequest(user))
		p.Post(at, fields{"sub": user, "client_id": empty}).WantOK().WantWarning("no grant is removed")
		p.Post(at, fields{"sub": user}).WantOK().WantNoWarnings()
		p.Post(at, fields{"sub": "stranger", "client_id": empty}).WantOK().WantNoWarnings()

		for _, more := range []fields{
			{"redirect_uri": empty, "code_challenge": empty},
			{"redirect_uri": empty},
			{"code_challenge": empty},
			{"code_challenge_method": empty},
		} {
			p.Post(consentPath, loginRequest("bob").With(more)).
				WantError(400, wire.BadRequest, "").
				WantMessage("give both to get a code").
				WantNoWrite()
		}
		p.Post(consentPath, codeLoginRequest("bob").With(fields{"redirect_uri": empty})).
			WantError(400, wire.BadRequest, "redirect_uri").
			WantMessage("'redirect_uri' is required")
		p.Post(consentPath, codeLoginRequest("bob").With(fields{"code_challenge_method": empty})).
			WantOK().
			WantValueContains("data.code", "sgc.")
	}

	for _, body := range []string{"", " ", "null", byteOrderMark + "{}"} {
		p.Post(at, body).WantError(400, wire.BadRequest, "").WantMessage("exactly one")
	}

	token = p.refresh(token).WantOK().Value("refresh_token")
	p.Post(at, fields{"client_id": "shop"}).WantOK()
	p.refresh(token).WantOAuthError(400, "invalid_grant")
}

func TestInputSubjects(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const at, space = "jwt/revoke/acme", "white space or a byte order mark"
	p.login(loginRequest("user:ann"))
	p.Post(at, fields{"sub": "user:ann", "client_id": "web"}).WantOK().WantWarning("had no grant")
	p.Post(at, fields{
		"batch_input": []fields{{"jti": "a"}, {"sub": "x", "client_id": "shop"}, {"sub": "y", "client_id": "shop"}},
	}).
		WantOK().
		WantWarning("batch_input[1] and 1 more: the user had no grant")
	p.Post(at, fields{"sub": "user:ann", "client_id": "shop"}).WantOK().WantNoWarnings()

	for _, sub := range []string{"bob ", " bob", byteOrderMark + "bob"} {
		p.Post(consentPath, loginRequest(sub)).WantOK().WantWarning(space)
		p.grants(sub).WantWarning(space)
		p.Post(at, fields{"sub": sub, "client_id": "shop"}).WantOK().WantWarning(space)
	}

	p.Post(consentPath, loginRequest("bob")).WantOK().WantNoWarnings()
	p.grants("bob").WantNoWarnings()

	p.Post("jwt/issuers/acme/profiles/access", resttest.OrdersProfile().With(fields{"subject": "^user:"})).WantOK()
	p.Post(at, fields{"sub": "cy"}).WantOK().WantNoWarnings()
	p.Post(clientsPath+"web", resttest.ConfidentialClient()).WantOK().WantNoWarnings()
	result := p.clientCredentials(nil).WantOK()
	result.WantEqual("the audited Profile", result.Record().Profile, "stock")
	p.clientCredentials(fields{"scope": "orders:read"}).
		WantOAuthError(400, "unauthorized_client").
		WantValueContains("error_description", "web, which doesn't match the subject pattern of the profile access")

	p.Post("jwt/issuers/acme/profiles/stock", fields{"audience": []string{"api://stock"}, "subject": "^job:"}).WantOK()
	p.Post(at, fields{"sub": "cy"}).WantOK().WantWarning("doesn't match the subject pattern")
	p.Post(at, fields{"sub": "job:cy"}).WantOK().WantNoWarnings()
	p.Post(clientsPath+"web", resttest.ConfidentialClient()).WantOK().WantWarning("sub is the client's name")
}

func TestInputPastedTokens(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	for n, paste := range []func(token string) string{
		func(s string) string { return wrapAt(64, s) },
		func(s string) string { return wrapAt(20, "token: "+s) },
		func(s string) string { return byteOrderMark + s },
		func(s string) string { return `"` + s + `"` },
		func(s string) string { return "TOKEN=" + s + "\nexpires soon" },
		func(s string) string { return s + "\n" + s },
	} {
		tokens := p.postForm("token", exchangeForm(paste(p.code(fmt.Sprint("user", n))))).WantOK()
		token := p.refresh(paste(tokens.Value("refresh_token"))).WantOK().Value("refresh_token")
		p.revoke(paste(token)).WantOK()
		p.refresh(token).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "ended")
	}

	access, token := p.login(loginRequest("ann"))
	otherAccess, other := p.login(loginRequest("bob"))

	for _, text := range []string{
		token + "\n" + other, token + "," + other, access + "\n" + other, other + "\n" + access,
		access + "\n" + otherAccess,
	} {
		p.revoke(text).
			WantOAuthError(400, "invalid_request").
			WantValueContains("error_description", "more than one token").
			WantNoWrite()
		p.Post("jwt/revoke/acme", fields{"token": text}).
			WantError(400, wire.BadRequest, "").
			WantMessage("more than one token")
	}

	p.revoke(wrapAt(64, token)+"and more").
		WantOAuthError(400, "invalid_request").
		WantValueContains("error_description", "on one line")

	for _, invalid := range []string{"no token", `"` + token[:len(token)-4] + `"`} {
		p.revoke(invalid).WantOK().WantNoWrite()
	}

	p.refresh(token+"\n"+other).WantOAuthError(400, "invalid_request").WantNoWrite()

	for _, text := range []string{access, "Bearer " + access} {
		p.refresh(text).WantOAuthError(400, "invalid_grant").WantValueContains("error_description", "access token")
	}

	p.revoke(p.refresh(token).WantOK().Body.String()).WantOK()
	p.refresh(token).WantOAuthError(400, "invalid_grant")
	p.Post("jwt/revoke/acme", fields{"token": wrapAt(64, other)}).WantOK()
	p.refresh(other).WantOAuthError(400, "invalid_grant")
}

func TestInputParameters(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.WritePolicy("web", `path "jwt/*" { capabilities = ["update"] }`)
	access, token := p.login(loginRequest("ann"))
	introspect := func(more fields) *resttest.Response {
		return p.postForm("introspect", more.With(fields{"token": access}), basicAuth("web", p.secret)...)
	}

	for _, name := range []string{"audience", "aud", "resource"} {
		introspect(fields{name: "api://orders"}).WantValue("active", "true")
		introspect(fields{name: "api://stock"}).WantValue("active", "false")
	}

	introspect(fields{"audience": "api://orders", "aud": "api://stock"}).WantOAuthError(400, "invalid_request")
	p.WithHeaders("Content-Type", resttest.FormContent).Post("jwt/introspect/acme", "aud=other&token="+access).
		WantValue("active", "true")

	for name, right := range map[string]string{
		"scopes":  "send 'scope'",
		"scope[]": "send 'scope'",
		"aud":     "send 'resource'",
	} {
		p.clientCredentials(fields{name: "orders:read"}).
			WantOAuthError(400, "invalid_request").
			WantValueContains("error_description", right)
		p.postForm("token", refreshForm(token).With(fields{name: "orders:read"})).
			WantOAuthError(400, "invalid_request").
			WantNoWrite()
	}

	p.clientCredentials(fields{"scope": "orders:read", "scopes": "orders:read", "state": "x"}).WantOK()

	commas := fields{"scope": "orders:read,orders:write"}
	p.clientCredentials(commas).
		WantOAuthError(400, "invalid_scope").
		WantValueContains("error_description", "separated by spaces")
	p.postForm("token", refreshForm(token).With(commas)).
		WantOAuthError(400, "invalid_scope").
		WantValueContains("error_description", "separated by spaces")

	for _, path := range []string{consentPath, "jwt/grant/acme"} {
		p.Post(path, loginRequest("ann").With(commas)).
			WantError(400, wire.ClaimNotAllowed, "").
			WantMessage("separated by spaces")
	}

	for _, endpoint := range []string{"token", "introspect", "revoke"} {
		path := "/issuers/acme/" + endpoint
		p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).Post(path, `{"client_id":"shop"}`).
			WantOAuthError(400, "invalid_request").
			WantValueContains("error_description", "the body is JSON")
		p.Anonymous().WithHeaders("Content-Type", resttest.FormContent).
			Post(path, byteOrderMark+"client_id=web&grant_type=client_credentials&token=x&client_secret="+p.secret).
			WantOK()
		p.Anonymous().Post("/v1"+path, nil).WantError(404, wire.UnsupportedPath, "").WantMessage("remove /v1")
	}

	for _, c := range []struct {
		path  string
		body  fields
		field string
		words string
	}{
		{consentPath, fields{"scope": []string{"4711"}}, "scope", "want text"},
		{consentPath, fields{"sub": 4711}, "sub", "want text"},
		{consentPath, fields{"context": "4711"}, "context", "want an object"},
		{"jwt/grant/acme", fields{"scope": 4711}, "scope", "want text"},
		{"jwt/revoke/acme", fields{"token": []int{4711}}, "token", "want text"},
		{"jwt/revoke/acme", fields{"batch_input": []fields{{"sub": 4711}}}, "batch_input", "want text"},
		{clientsPath + "web", fields{"grant_types": 4711}, "grant_types", "want a list of strings"},
	} {
		p.Post(c.path, c.body).
			WantError(400, wire.BadRequest, c.field).
			WantMessage(c.words).
			WantValueOmits("errors", "4711")
	}
}

func TestOAuthEndpointsIgnoreUnknownParameters(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	p.WritePolicy("web", `path "jwt/*" { capabilities = ["update"] }`)
	access, _ := p.login(openIDLoginRequest("ann"))
	post := func(endpoint, body string, headers ...string) *resttest.Response {
		return p.Anonymous().WithHeaders(headers...).WithHeaders("Content-Type", resttest.FormContent).
			Post("/issuers/acme/"+endpoint, body)
	}

	web := basicAuth("web", p.secret)
	bodies := map[string]string{
		"token":      "grant_type=client_credentials",
		"introspect": "token=" + access,
		"revoke":     "token=x",
	}

	for _, unknown := range []string{
		"client-request-id=7f0c&x-client-SKU=msal", "p=b2c_1", "flag", "x=1&x=2", "x[]=1&x[]=2",
	} {
		for endpoint, body := range bodies {
			post(endpoint+"?"+unknown, body, web...).WantOK()
			post(endpoint, body+"&"+unknown, web...).WantOK()
		}
		post("introspect?"+unknown, "token="+access+"&"+unknown, wire.HeaderToken, resttest.RootToken).
			WantValue("active", "true")
		post("userinfo?"+unknown, "access_token="+access+"&"+unknown).WantValue("sub", "ann")
	}

	post("token?trace=1", bodies["token"], web...).WantOK().WantWarning("[trace]")

	for _, query := range []string{
		"client_secret=" + p.secret, "a=1&CLIENT_SECRET=x", "a=1;client_secret=x", "client%5Fsecret=x", "client_id=web",
		"code=x", "code_verifier=x", "refresh_token=x", "token=x", "access_token=x", "client_assertion=x", "password=x",
		"grant_type=refresh_token", "scope=orders:read", "scope[]=orders:read", "resource=api://stock",
		"aud=api://stock",
	} {
		for endpoint, body := range bodies {
			post(endpoint+"?"+query, body, web...).WantOAuthError(400, "invalid_request").WantBodyOmits(p.secret)
		}
	}

	post("introspect", "x=1&x=2&aud=a&aud=b&token="+access, web...).
		WantOAuthError(400, "invalid_request").
		WantMessage("'aud'")
}

func TestWiderScopeGrantsNoMore(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	const granted, rejected = "openid email", "rejected"
	check := func(resp *resttest.Response, want string) {
		t.Helper()
		if want == rejected {
			resp.WantOAuthError(400, "invalid_scope").WantNoWrite()
			return
		}
		p.verify(resp.WantOK().WantValue("scope", want).Value("access_token")).WantValue("data.claims.scope", want)
	}

	for _, c := range []struct{ asked, exchange, refresh string }{
		{"openid email offline_access", granted, granted},
		{"offline_access email  openid email", "email openid", "email openid"},
		{"offline_access", granted, granted},
		{"email offline_access", "email", "email"},
		{"openid email unknown", granted, granted},
		{"openid email profile offline_access", granted, rejected},
		{"orders:write", rejected, rejected},
		{"unknown offline_access", rejected, rejected},
	} {
		login := fields{"scope": granted + " offline_access"}
		code := p.Post(consentPath, codeLoginRequest("ann").With(login)).WantOK().Value("data.code")
		check(p.postForm("token", exchangeForm(code).With(fields{"scope": c.asked})), c.exchange)
		_, token := p.login(loginRequest("ann").With(login))
		check(p.postForm("token", refreshForm(token).With(fields{"scope": c.asked})), c.refresh)
		check(p.refresh(token), granted)
	}

	p.grants("ann").WantValue("data.grants.0.scope", granted)

	// The error names the scope that is too wide, and so does the warning.
	_, token := p.login(loginRequest("bob").With(fields{"scope": granted}))
	repeat := func(scope string) *resttest.Response {
		return p.postForm("token", refreshForm(token).With(fields{"scope": scope}))
	}

	repeat("openid email profile").WantValueContains("error_description", "'profile'").WantBodyOmits("several values")
	repeat("openid Email").WantOK().WantWarning(`"Email"`)

	// A client may go on repeating a scope that the grant has lost.
	p.Post("jwt/grant/acme", loginRequest("bob").With(fields{"scope": "openid offline_access"})).
		WantOK().
		WantValue("data.scope", "openid")
	check(repeat(granted), "openid")

	// If the profile has offline_access, it is granted like any other scope.
	p.Post(accessProfilePath, resttest.OrdersProfile().With(fields{
		"scopes": []string{"orders:read", "offline_access"},
	})).
		WantOK()
	_, token = p.login(loginRequest("cy").With(fields{"scope": "orders:read offline_access"}))
	check(repeat("orders:read offline_access"), "orders:read offline_access")
	_, token = p.login(loginRequest("cy").With(fields{"scope": "orders:read"}))
	check(repeat("orders:read offline_access"), "orders:read")

	for asked, want := range map[string]string{
		"stock:read offline_access":                "stock:read",
		"openid profile offline_access stock:read": "stock:read",
		"offline_access":                           "",
		"openid offline_access":                    rejected,
		"stock:read stock:write":                   rejected,
	} {
		resp := p.clientCredentials(fields{"scope": asked, "resource": "api://stock"}).
			WantValue("refresh_token", "").
			WantValue("id_token", "")
		check(resp, want)
	}
}

// Together, the requests to an endpoint use exactly its documented fields. Each request must succeed without a warning
// about an ignored field, and for each field, a wrong value or its absence must change that.
func TestDocumentedOAuthForms(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	p.Post(accessProfilePath, openIDProfile()).WantOK()
	p.WritePolicy("web", `path "jwt/*" { capabilities = ["update"] }`)
	web := fields{"client_id": "web", "client_secret": p.secret}
	own := web.With(fields{"grant_type": "client_credentials", "scope": "stock:read"})
	ownToken := func() string {
		return p.postForm("token", own.With(fields{"resource": "api://stock"})).WantOK().Value("access_token")
	}

	login := func(token string) string {
		return p.Post(consentPath, openIDLoginRequest("ann")).WantOK().Value("data." + token)
	}

	for endpoint, requests := range map[string][]func() fields{
		"token": {
			func() fields { return exchangeForm(p.code("ann")) },
			func() fields { return refreshForm(login("refresh_token")) },
			func() fields { return own.With(fields{"resource": "api://stock"}) },
			func() fields { return own.With(fields{"audience": "api://stock"}) },
		},
		"introspect": {func() fields { return web.With(fields{"token": ownToken(), "audience": "api://stock"}) }},
		"revoke":     {func() fields { return web.With(fields{"token": ownToken()}) }},
		"userinfo":   {func() fields { return fields{"access_token": login("token")} }},
	} {
		succeeds := func(form fields) bool {
			resp := p.postForm(endpoint, form)
			return resp.Code == http.StatusOK && resp.Header().Get(wire.HeaderWarning) == "" &&
				resp.Value("active") != "false"
		}
		used := fields{}
		for i, request := range requests {
			form := request()
			maps.Copy(used, form)
			if !succeeds(form) {
				t.Errorf("%s: request %d failed or got a warning", endpoint, i)
			}
			for name := range form {
				if succeeds(request().With(fields{name: "wrong"})) && succeeds(request().With(fields{name: nil})) {
					t.Errorf("%s: %s has no effect in request %d", endpoint, name, i)
				}
			}
		}
		d := resttest.OpenAPI()
		body := d.Lookup("#/paths/~1issuers~1{issuer}~1" + endpoint + "/post/requestBody/content")[resttest.FormContent]
		schema := body.(map[string]any)["schema"].(map[string]any)["$ref"].(string)
		documented := slices.Sorted(maps.Keys(d.Lookup(schema + "/properties")))
		tested := slices.Sorted(maps.Keys(used))
		if !slices.Equal(documented, tested) {
			t.Errorf("%s: the document has %q, and the requests use %q", endpoint, documented, tested)
		}
	}
}
