package api

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

func TestNonceInPlaceOfPKCE(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	const setting = "allow_nonce_without_pkce"
	allowed := secretClient().with(fields{setting: true})
	login := fields{"client_id": "web", "sub": "ann", "scope": "openid email", "redirect_uri": callback, "nonce": "n-1"}
	code := func(more fields) string { return p.must(consentAt, login.with(more)).text("data.code") }
	exchange := func(code string, more fields) answer {
		form := exchangeOf(code).with(fields{"client_id": "web", "client_secret": p.secret, "code_verifier": nil})
		return p.form("token", form.with(more))
	}
	withVerifier := fields{"code_verifier": pkceVerifier}

	// PKCE is the default, and a public client can't do without it.
	p.root("POST", consentAt, login).refused(400, wire.BadRequest, "code_challenge")
	p.root("POST", clientsAt+"shop", publicClient().with(fields{setting: true})).refused(400, wire.BadRequest, setting)
	p.must(clientsAt+"web", allowed.with(fields{"profiles": []string{"stock"}})).mentions("'" + setting + "'")
	p.must(clientsAt+"web", allowed).has("data."+setting, "true")

	for _, change := range []fields{{"nonce": nil}, {"nonce": ""}, {"scope": "email"}, {"code_challenge_method": "S256"}} {
		p.root("POST", consentAt, login.with(change)).refused(400, wire.BadRequest, "code_challenge").wroteNothing()
	}

	// A code with a challenge needs its verifier, and a verifier needs a challenge (RFC 9700, section 4.8.2).
	protected, bare := code(fields{"code_challenge": pkceChallenge}), code(nil)
	exchange(protected, nil).fails(400, "invalid_grant").notes("reason", "wrong_verifier")
	exchange(protected, withVerifier).ok()
	exchange(bare, withVerifier).fails(400, "invalid_grant").notes("reason", "wrong_verifier")

	exchange(bare, fields{"client_secret": nil}).fails(401, "invalid_client")
	exchange(bare, fields{"redirect_uri": callback + "2"}).fails(400, "invalid_grant").notes("reason", "wrong_redirect")
	exchange(bare, fields{"scope": "email"}).fails(400, "invalid_scope") // no ID token would carry the nonce
	tokens := exchange(bare, nil).ok()
	tokens.payloadAt("id_token").has("nonce", "n-1")
	p.form("token", refreshOf(tokens.text("refresh_token")).with(fields{"client_id": "web", "client_secret": p.secret, "scope": "email"})).ok()

	// The code stops working if the client loses the permission or its secret, or the profile its ID tokens.
	bare = code(nil)
	p.must(clientsAt+"web", secretClient()).has("data."+setting, "")
	exchange(bare, nil).fails(400, "invalid_request").wroteNothing()
	p.must(clientsAt+"web", publicClient())
	exchange(bare, fields{"client_secret": nil}).fails(400, "invalid_request").wroteNothing()
	exchange(bare, withVerifier.with(fields{"client_secret": ""})).fails(400, "invalid_grant").wroteNothing()
	p.must(clientsAt+"web", allowed)
	p.must(accessProfileAt, ordersProfile().with(fields{"scopes": []string{"email"}}))
	exchange(bare, nil).fails(400, "invalid_scope").wroteNothing()
}
