//go:build slow

package consoletest

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// openIDNode starts a node whose issuer "acme" has the public clients "shop" and, with bound tokens, "phone".
func openIDNode(t *testing.T) *apitest.Node {
	n := serverNode(t)
	n.Must("jwt/issuers/acme/profiles/login", object{"audience": []string{"api://orders"}, "scopes": []string{"openid"}, "claims": object{"per_login": []string{"org"}}})
	for name, bound := range map[string]bool{"shop": false, "phone": true} {
		n.Must("identity/applications/"+name, object{})
		n.Must("jwt/issuers/acme/clients/"+name, object{
			"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"login"}, "redirect_uris": []string{"https://shop.example/cb"},
			"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": bound,
		})
	}
	return n
}

func TestLoginsAndTheirTokens(t *testing.T) {
	t.Parallel()
	n := openIDNode(t)
	n.Must("jwt/issuers/shared", object{"issuer": "https://shared.example", "alg": "HS256"})
	n.Must("jwt/issuers/shared/profiles/login", object{"scopes": []string{"openid"}})
	var families []string
	var access, id string
	for _, sid := range []string{"a", "b", "c", "d", "e", markup, "laptop"} {
		r := n.Must("jwt/grant/acme/login", object{"client_id": "shop", "sub": "ann", "scope": "openid", "claims": object{"sid": sid}})
		families, access, id = append(families, r.Text("data", "family")), r.Text("data", "token"), r.Text("data", "id_token")
	}
	bound := n.Must("jwt/grant/acme/login", object{"client_id": "phone", "sub": "bob", "dpop_jkt": strings.Repeat("A", 43)}).Text("data", "token")
	hasLogin := func(family string) bool {
		return strings.Contains(string(n.Must("jwt/grants/acme", object{"sub": "ann"}).Body), family)
	}

	p := open(t, n, "tokens")
	serverPaste(p, id)
	p.Await("An ID token tells the client in its aud who logged in")
	p.Fill("Public key", n.Get("jwt/issuers/acme/versions/1", n.Root()).Text("data", "public_key"))
	p.Await("This is an ID token with a valid signature")
	serverPaste(p, bound)
	p.Await("The signature is valid, but the token works only with a proof of its key", "Proof unknown : only a request has one")
	p.check("tokens-bound")

	p = logIn(t, n, n.Root(), "#/tokens?audience=api://orders")
	serverPaste(p, bound)
	p.Await("Active, but only with a proof of its key", "--allow-bound")
	p.check("server-bound")
	if got := serverRequests(p, "jwt/verify"); got != 1 {
		t.Errorf("%d verifications, want 1", got)
	}
	if out := serverCommand(p, n, bound); strings.Contains(out, "bad_proof") || !strings.Contains(out, "bob") {
		t.Errorf("the copied command printed: %s", out)
	}
	p.Fill("Expected audience", "")
	serverPaste(p, id)
	p.Await("This is an ID token, not an access token", "wrong_type")
	p.lacks("Rejected")
	p.check("server-id-token")
	p.Click("Revoke…")
	p.Await("The login with the sid laptop at shop will no longer refresh")
	p.lacks("This token")
	p.Press("Escape")
	serverPaste(p, access)
	p.Await("Active, but its audience")
	p.Click("Show grants")
	p.Await("shop has the scope “openid” and 7 logins")
	p.Click("Revoke…")
	p.Click("This login")
	p.Click("Revoke")
	p.Await("The login has ended", "Rejected: ")
	p.lacks("7 logins")
	if hasLogin(families[6]) || !hasLogin(families[5]) {
		t.Error("the token's login, and no other, must end")
	}

	p.visit("#/issuers?issuer=acme")
	p.Click("login")
	p.Await("It makes ID tokens for logins with the scope openid", "Per-login claims org")
	p.Expand("phone")
	p.Await("Its tokens are bound to its key")
	p.Expand("shop")
	p.Await("Its tokens are not bound")
	p.Fill("Subject", "ann")
	p.Press("Enter")
	p.Await("6 logins")
	p.Click("Show all 6 logins")
	p.Await(families[:6]...)
	p.showsMarkupAsText()
	p.check("issuers-logins")
	p.checkDialog("issuers-end-login", "End login "+families[5])
	p.Press("Enter")
	p.TabTo("End the login")
	p.Press("Enter")
	p.Await("The login has ended", "5 logins")
	p.Click("End login " + families[0])
	runIssuersCommand(p, n, "signet jwt revoke", "")
	p.Click("End the login")
	p.Await("nothing was revoked", "4 logins")
	if hasLogin(families[5]) || hasLogin(families[0]) {
		t.Error("a login has not ended")
	}

	p.visit("#/issuers?issuer=shared")
	p.Click("login")
	p.Await("It has the scope openid, but makes no ID tokens: the issuer signs with a shared secret")
	n.Must("jwt/verify/acme", object{"token": bound})
	p.visit("#/audit?key=acme")
	p.Await("ended a login at acme", "bad_proof: the token and the DPoP proof do not go together")

	p = logIn(t, n, n.Allow("helpdesk", "jwt/+/acme", "read"), "#/issuers?issuer=acme")
	p.Await("Needs update on jwt/grants/acme")
}

func TestOpaqueToken(t *testing.T) {
	t.Parallel()
	n := serverNode(t)
	n.Must("jwt/issuers/acme/profiles/opaque", object{"audience": []string{"api://orders"}, "format": "opaque"})
	token := serverToken(n, "acme/opaque", "user:1")

	p := open(t, n, "tokens")
	for _, text := range []string{
		token,
		"Authorization: Bearer " + token[:128] + "\n" + token[128:256] + "\n" + token[256:] + "\nAccept: */*",
		`{"id_token":"` + serverToken(n, "acme/access", "user:1") + `","access_token":"` + token + `","expires_in":900}`,
	} {
		serverPaste(p, "nothing")
		p.Await("No token found")
		serverPaste(p, text)
		p.Await("This is an opaque access token of Signet", "Keep it secret")
		if text != token {
			p.Click("Keep only the token")
		}
		if got := p.Value("Token"); got != token {
			t.Errorf("found %q in %q", got, text)
		}
	}
	p.check("tokens-opaque")
	p.Click("Continue with the server")
	p.Fill("Your token", n.Root())
	p.Press("Enter")
	p.Await("This opaque token is not opened yet", "An opaque token does not name its issuer")
	p.Fill("Issuer", "other")
	p.Press("Enter")
	p.Await("Rejected", "bad_signature")
	p.Fill("Issuer", "acme")
	p.Fill("Expected audience", "api://orders")
	p.Press("Enter")
	p.Await("Active: the server accepts this token", "9007199254740993", "user:1", "Key ID: which of the issuer's keys")
	p.showsMarkupAsText()
	p.check("server-opaque")
	p.Click("Look up its history")
	p.Await("Issued here")
	p.Click("Revoke…")
	p.Click("Revoke")
	p.Await("Rejected: this token was revoked", "The server shows its claims while it is active")
	p.lacks("user:1")

	p.visit("#/issuers?issuer=acme")
	p.Click("opaque")
	p.Await("Its tokens are opaque", "It makes no ID tokens")
	p.visit("#/audit")
	p.Fill("Add a filter", token)
	p.Press("Enter")
	p.Await("jti of an opaque token, and it was not sent")
	if kept := p.Eval(`JSON.stringify([sessionStorage, localStorage, location.href])`) + strings.Join(p.Requests(), " "); strings.Contains(kept, token[4:40]) {
		t.Errorf("the token is in the browser's storage or in a URL: %s", kept)
	}
}
