package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// says checks that the value at a path contains a text.
func (a answer) says(path, text string) answer {
	a.t.Helper()
	if !says(a.t, a.text(path), text) {
		a.t.Errorf("%s lacks %q: %d %s", path, text, a.Code, a.Body)
	}
	return a
}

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
	p.must("identity/applications/old", nil)
	_, token := p.login(loginOf("ann"))
	for n, empty := range []any{"", json.RawMessage("null")} {
		everybody := fields{"sub": empty, "client_id": "shop"}
		p.root("POST", at, everybody).refused(400, wire.BadRequest, "omit 'sub'").wroteNothing()
		p.must(at, fields{"batch_input": []fields{{"jti": "a", "sub": empty}, everybody}}).
			has("data.batch_results.0.error", "").says("data.batch_results.1.error", "omit 'sub'")
		p.must(at, fields{"sub": empty, "client_id": "old", "jti": empty, "token": empty}).has("warnings", "")

		user := fmt.Sprint("user", n)
		p.login(loginOf(user))
		p.must(at, fields{"sub": user, "client_id": empty}).says("warnings", "no grant is removed")
		p.must(at, fields{"sub": user}).has("warnings", "")
		p.must(at, fields{"sub": "stranger", "client_id": empty}).has("warnings", "")

		for _, more := range []fields{{"redirect_uri": empty, "code_challenge": empty}, {"redirect_uri": empty}, {"code_challenge": empty}, {"code_challenge_method": empty}} {
			p.root("POST", consentAt, loginOf("bob").with(more)).refused(400, wire.BadRequest, "give both to get a code").wroteNothing()
		}
		p.root("POST", consentAt, codeLoginOf("bob").with(fields{"redirect_uri": empty})).refused(400, wire.BadRequest, "redirect_uri | 'redirect_uri' is required")
		p.must(consentAt, codeLoginOf("bob").with(fields{"code_challenge_method": empty})).says("data.code", "sgc.")
	}
	for _, body := range []string{"", " ", "null", byteOrderMark + "{}"} {
		p.send("POST", "/v1/"+at, body, wire.HeaderToken, rootToken).refused(400, wire.BadRequest, "exactly one")
	}
	token = p.refresh(token).ok().text("refresh_token")
	p.must(at, fields{"client_id": "shop"})
	p.refresh(token).fails(400, "invalid_grant")
}

func TestInputSubjects(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	const at, space = "jwt/revoke/acme", "white space or a byte order mark"
	p.login(loginOf("user:ann"))
	p.must(at, fields{"sub": "user:ann", "client_id": "web"}).says("warnings", "had no grant")
	p.must(at, fields{"batch_input": []fields{{"jti": "a"}, {"sub": "x", "client_id": "shop"}, {"sub": "y", "client_id": "shop"}}}).says("warnings", "batch_input[1] and 1 more: the user had no grant")
	p.must(at, fields{"sub": "user:ann", "client_id": "shop"}).has("warnings", "")
	for _, sub := range []string{"bob ", " bob", byteOrderMark + "bob"} {
		p.must(consentAt, loginOf(sub)).says("warnings", space)
		p.grants(sub).says("warnings", space)
		p.must(at, fields{"sub": sub, "client_id": "shop"}).says("warnings", space)
	}
	p.must(consentAt, loginOf("bob")).has("warnings", "")
	p.grants("bob").has("warnings", "")

	p.must("jwt/issuers/acme/profiles/access", ordersProfile().with(fields{"subject": "^user:"}))
	p.must(at, fields{"sub": "cy"}).has("warnings", "")
	p.must(clientsAt+"web", secretClient()).has("warnings", "")
	if r := p.own(nil).ok().record(); r.Profile != "stock" {
		t.Errorf("signed with the profile %s", r.Profile)
	}
	p.own(fields{"scope": "orders:read"}).fails(400, "unauthorized_client").says("error_description", "web, which doesn't match the subject pattern of the profile access")

	p.must("jwt/issuers/acme/profiles/stock", fields{"audience": []string{"api://stock"}, "subject": "^job:"})
	p.must(at, fields{"sub": "cy"}).says("warnings", "doesn't match the subject pattern")
	p.must(at, fields{"sub": "job:cy"}).has("warnings", "")
	p.must(clientsAt+"web", secretClient()).says("warnings", "sub is the client's name")
}

func TestInputPastedTokens(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	revoke := func(text string) answer { return p.form("revoke", fields{"client_id": "shop", "token": text}) }
	for n, paste := range []func(token string) string{
		func(s string) string { return wrapAt(64, s) },
		func(s string) string { return wrapAt(20, "token: "+s) },
		func(s string) string { return byteOrderMark + s },
		func(s string) string { return `"` + s + `"` },
		func(s string) string { return "TOKEN=" + s + "\nexpires soon" },
		func(s string) string { return s + "\n" + s },
	} {
		tokens := p.form("token", exchangeOf(paste(p.code(fmt.Sprint("user", n))))).ok()
		token := p.refresh(paste(tokens.text("refresh_token"))).ok().text("refresh_token")
		revoke(paste(token)).ok()
		p.refresh(token).fails(400, "invalid_grant").notes("reason", "ended")
	}
	access, token := p.login(loginOf("ann"))
	otherAccess, other := p.login(loginOf("bob"))
	for _, text := range []string{token + "\n" + other, token + "," + other, access + "\n" + other, other + "\n" + access, access + "\n" + otherAccess} {
		revoke(text).fails(400, "invalid_request").says("error_description", "more than one token").wroteNothing()
		p.root("POST", "jwt/revoke/acme", fields{"token": text}).refused(400, wire.BadRequest, "more than one token")
	}
	revoke(wrapAt(64, token)+"and more").fails(400, "invalid_request").says("error_description", "on one line")
	for _, invalid := range []string{"no token", `"` + token[:len(token)-4] + `"`} {
		revoke(invalid).ok().wroteNothing()
	}
	p.refresh(token+"\n"+other).fails(400, "invalid_request").wroteNothing()
	for _, text := range []string{access, "Bearer " + access} {
		p.refresh(text).fails(400, "invalid_grant").says("error_description", "access token")
	}
	revoke(p.refresh(token).ok().Body.String()).ok()
	p.refresh(token).fails(400, "invalid_grant")
	p.must("jwt/revoke/acme", fields{"token": wrapAt(64, other)})
	p.refresh(other).fails(400, "invalid_grant")
}

func TestInputParameters(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.policy("web", `path "jwt/*" { capabilities = ["update"] }`)
	access, token := p.login(loginOf("ann"))
	introspect := func(more fields) answer {
		return p.form("introspect", more.with(fields{"token": access}), basicAuth("web", p.secret)...)
	}
	for _, name := range []string{"audience", "aud", "resource"} {
		introspect(fields{name: "api://orders"}).has("active", "true")
		introspect(fields{name: "api://stock"}).has("active", "false")
	}
	introspect(fields{"audience": "api://orders", "aud": "api://stock"}).fails(400, "invalid_request")
	p.send("POST", "/v1/jwt/introspect/acme", "aud=other&token="+access, "Content-Type", formContent, wire.HeaderToken, rootToken).has("active", "true")

	for name, right := range map[string]string{"scopes": "send 'scope'", "scope[]": "send 'scope'", "aud": "send 'resource'"} {
		p.own(fields{name: "orders:read"}).fails(400, "invalid_request").says("error_description", right)
		p.form("token", refreshOf(token).with(fields{name: "orders:read"})).fails(400, "invalid_request").wroteNothing()
	}
	p.own(fields{"scope": "orders:read", "scopes": "orders:read", "state": "x"}).ok()

	commas := fields{"scope": "orders:read,orders:write"}
	p.own(commas).fails(400, "invalid_scope").says("error_description", "separated by spaces")
	p.form("token", refreshOf(token).with(commas)).fails(400, "invalid_scope").says("error_description", "separated by spaces")
	for _, path := range []string{consentAt, "jwt/grant/acme"} {
		p.root("POST", path, loginOf("ann").with(commas)).refused(400, wire.ClaimNotAllowed, "separated by spaces")
	}

	for _, endpoint := range []string{"token", "introspect", "revoke"} {
		path := "/issuers/acme/" + endpoint
		p.send("POST", path, `{"client_id":"shop"}`, "Content-Type", formContent).fails(400, "invalid_request").says("error_description", "the body is JSON")
		p.send("POST", path, byteOrderMark+"client_id=web&grant_type=client_credentials&token=x&client_secret="+p.secret, "Content-Type", formContent).ok()
		p.send("POST", "/v1"+path, "").refused(404, wire.UnsupportedPath, "remove /v1")
	}

	for _, c := range []struct {
		path  string
		body  fields
		wants string
	}{
		{consentAt, fields{"scope": []string{"4711"}}, "scope | want text"},
		{consentAt, fields{"sub": 4711}, "sub | want text"},
		{consentAt, fields{"context": "4711"}, "context | want an object"},
		{"jwt/grant/acme", fields{"scope": 4711}, "scope | want text"},
		{"jwt/revoke/acme", fields{"token": []int{4711}}, "token | want text"},
		{"jwt/revoke/acme", fields{"batch_input": []fields{{"sub": 4711}}}, "batch_input | want text"},
		{clientsAt + "web", fields{"grant_types": 4711}, "grant_types | want a list of strings"},
	} {
		if a := p.root("POST", c.path, c.body).refused(400, wire.BadRequest, c.wants); strings.Contains(a.text("errors"), "4711") {
			t.Errorf("the value is echoed: %s", a.Body)
		}
	}
}
