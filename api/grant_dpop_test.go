package api

import (
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
)

const acmeEndpoints = "https://signet.example/issuers/acme/"

// clientKey is a client's DPoP key.
type clientKey struct {
	*dpop.Prover
	t *testing.T
}

func newClientKey(t *testing.T) clientKey {
	t.Helper()
	p, err := dpop.GenerateProver()
	if err != nil {
		t.Fatal(err)
	}
	return clientKey{p, t}
}

// header returns the header DPoP, by default for the token endpoint.
func (k clientKey) header(c dpop.Claims) []string {
	k.t.Helper()
	if c.URL == "" {
		c.Method, c.URL = "POST", acmeEndpoints+"token"
	}
	proof, err := k.Prove(c)
	if err != nil {
		k.t.Fatal(err)
	}
	return []string{"DPoP", proof}
}

func (k clientKey) proof() []string { return k.header(dpop.Claims{}) }

func boundTokens() fields { return fields{"dpop_bound_access_tokens": true} }

func TestBoundCodesAndRefreshTokens(t *testing.T) {
	t.Parallel()
	p, key, thief := newProvider(t), newClientKey(t), newClientKey(t)
	p.must(clientsAt+"shop", publicClient().with(boundTokens())).warnedOf("").has("data.dpop_bound_access_tokens", "true")
	if p.send("GET", "/issuers/acme/.well-known/openid-configuration", "").text("dpop_signing_alg_values_supported") == "" {
		t.Error("discovery does not name DPoP")
	}
	p.root("POST", consentAt, loginOf("ann")).refused(400, wire.BadRequest, "dpop_jkt | 'dpop_jkt' is required")
	p.root("POST", consentAt, codeLoginOf("ann").with(fields{"dpop_jkt": "abc"})).refused(400, wire.BadRequest, "dpop_jkt | 43 characters")
	p.must(consentAt, loginOf("ann").with(fields{"dpop_jkt": key.Thumbprint()})).has("data.token_type", "DPoP").payloadAt("data.token").has("cnf.jkt", key.Thumbprint())
	p.root("POST", consentAt, loginOf("ann").with(fields{"dpop_jkt": key.Thumbprint(), "claims": fields{"cnf": 1}})).refused(400, wire.ClaimNotAllowed, "is set by the server")

	// Without its key, a code or a refresh token is not used up, and a used one ends nothing.
	withoutKey := func(form fields) {
		t.Helper()
		p.form("token", form).fails(400, "invalid_dpop_proof").refused(400, wire.InvalidDPoPProof, "POST "+acmeEndpoints+"token").wroteNothing()
		p.form("token", form, thief.proof()...).fails(400, "invalid_grant").notes("reason", "wrong_key").wroteNothing()
		p.form("token", form, key.header(dpop.Claims{Method: "POST", URL: acmeEndpoints + "revoke"})...).fails(400, "invalid_dpop_proof").wroteNothing()
	}
	code := exchangeOf(p.must(consentAt, codeLoginOf("ann").with(fields{"dpop_jkt": key.Thumbprint()})).text("data.code"))
	withoutKey(code)
	proof := key.proof()
	first := p.form("token", code, proof...).ok().has("token_type", "DPoP")
	withoutKey(code)
	p.form("token", code, proof...).fails(400, "invalid_dpop_proof").wroteNothing()

	refresh := refreshOf(first.text("refresh_token"))
	withoutKey(refresh)
	next := p.form("token", refresh, key.proof()...).ok()
	next.payloadAt("access_token").has("cnf.jkt", key.Thumbprint())
	p.form("token", refresh, key.proof()...).ok().has("refresh_token", next.text("refresh_token")).notes("shared_turns", "1", "vouched", "true")
	p.form("token", code, key.proof()...).fails(400, "invalid_grant").notes("reason", "reuse")

	// The first proof binds a code without dpop_jkt.
	withoutKey(refreshOf(p.form("token", exchangeOf(p.code("bob")), key.proof()...).ok().text("refresh_token")))
}

func TestClientWithAWrongClockGetsANonce(t *testing.T) {
	t.Parallel()
	p, key := newProvider(t), newClientKey(t)
	p.must(clientsAt+"shop", publicClient().with(boundTokens()))
	for _, off := range []time.Duration{-time.Hour, time.Hour} {
		code, at := exchangeOf(p.code("ann")), time.Now().Add(off)
		p.form("token", code, key.header(dpop.Claims{IssuedAt: at, Nonce: "made-up"})...).fails(400, "use_dpop_nonce")
		h := p.form("token", code, key.header(dpop.Claims{IssuedAt: at})...).fails(400, "use_dpop_nonce").wroteNothing().Header()
		if !strings.Contains(h.Get("Access-Control-Expose-Headers"), "DPoP-Nonce") {
			t.Errorf("a page cannot read the nonce: %v", h)
		}
		if h = p.form("token", code, key.header(dpop.Claims{IssuedAt: at, Nonce: h.Get("DPoP-Nonce")})...).ok().Header(); h.Get("DPoP-Nonce") == "" {
			t.Errorf("no next nonce in %v", h)
		}
	}
}

func TestClientIsSwitchedToAndFromDPoP(t *testing.T) {
	t.Parallel()
	p, key, thief := newProvider(t), newClientKey(t), newClientKey(t)
	unbound := p.must(consentAt, loginOf("ann").with(fields{"dpop_jkt": key.Thumbprint()})).warnedOf("'dpop_jkt' has no effect").text("data.refresh_token")
	unbound = p.form("token", refreshOf(unbound), key.proof()...).ok().warnedOf("DPoP header has no effect").has("token_type", "Bearer").text("refresh_token")

	p.must(clientsAt+"shop", publicClient().with(boundTokens()))
	p.refresh(unbound).fails(400, "invalid_dpop_proof")
	own := p.form("token", refreshOf(unbound), key.proof()...).ok().has("token_type", "DPoP").text("refresh_token")
	stolen := p.form("token", refreshOf(unbound), thief.proof()...).ok().text("refresh_token")
	// Two keys now share the login, so the limit on repeats and the alarm must go on applying.
	p.form("token", refreshOf(own), key.proof()...).ok()
	if a := p.form("token", refreshOf(stolen), thief.proof()...); a.record().Fields["vouched"] != "" || a.Code == 200 && a.record().Fields["shared_turns"] != "2" {
		t.Errorf("the second holder's repeat is recorded as %v", a.record().Fields)
	}

	own = p.must(consentAt, loginOf("bob").with(fields{"dpop_jkt": key.Thumbprint()})).text("data.refresh_token")
	p.must(clientsAt+"shop", publicClient()).warnedOf("dpop_bound_access_tokens")
	p.refresh(own).fails(400, "invalid_dpop_proof")
	own = p.form("token", refreshOf(own), key.proof()...).ok().has("token_type", "DPoP").text("refresh_token")
	p.refresh(own).fails(400, "invalid_dpop_proof")
}

func TestBoundTokensOfAClientWithASecret(t *testing.T) {
	t.Parallel()
	p, key, next := newProvider(t), newClientKey(t), newClientKey(t)
	secret, own := basicAuth("web", p.secret), fields{"grant_type": "client_credentials"}
	p.form("token", own, append(key.proof(), secret...)...).ok().warnedOf("DPoP header has no effect").has("token_type", "Bearer")
	p.must(clientsAt+"web", secretClient().with(boundTokens()))
	p.own(nil).fails(400, "invalid_dpop_proof")
	headers := append(key.proof(), secret...)
	p.form("token", own, headers...).ok().has("token_type", "DPoP").payloadAt("access_token").has("cnf.jkt", key.Thumbprint())
	p.form("token", own, headers...).fails(400, "invalid_dpop_proof")

	// The secret binds the refresh token, so the key may change.
	_, token := p.login(loginOf("ann").with(fields{"client_id": "web", "dpop_jkt": key.Thumbprint()}))
	p.form("token", refreshOf(token).with(fields{"client_id": nil}), append(next.proof(), secret...)...).ok().payloadAt("access_token").has("cnf.jkt", next.Thumbprint())
}

func TestUserInfoOfABoundToken(t *testing.T) {
	t.Parallel()
	p, key, thief := newOpenIDProvider(t), newClientKey(t), newClientKey(t)
	unbound, _ := p.login(openIDLoginOf("ann"))
	p.must(clientsAt+"shop", publicClient().with(boundTokens()))
	login := p.must(consentAt, openIDLoginOf("ann").with(fields{"dpop_jkt": key.Thumbprint()}))
	login.payloadAt("data.id_token").has("cnf", "")
	access := login.text("data.token")
	ask := func(token string, proof []string) answer {
		return p.send("GET", userInfoAt, "", append(proof, "Authorization", "DPoP "+token)...)
	}
	right := dpop.Claims{Method: "GET", URL: acmeEndpoints + "userinfo", AccessToken: access}
	proof := key.header(right)
	ask(access, proof).ok().has("sub", "ann")
	ask(access, proof).challengedWith(401, "used before")
	ask(unbound, key.header(dpop.Claims{Method: "GET", URL: right.URL, AccessToken: unbound})).challengedWith(401, "isn't bound to a DPoP key")

	late := right
	late.IssuedAt = time.Now().Add(-time.Hour)
	late.Nonce = ask(access, key.header(late)).challengedWith(401, "use_dpop_nonce").Header().Get("DPoP-Nonce")
	ask(access, key.header(late)).ok()

	for range 2 { // without the key, a revoked token looks like an active one
		p.userInfo(access).challengedWith(401, "with the DPoP scheme")
		ask(access, nil).challengedWith(401, "invalid_dpop_proof")
		ask(access, thief.header(right)).challengedWith(401, "isn't signed by the key")
		ask(access, key.header(dpop.Claims{Method: "GET", URL: right.URL})).challengedWith(401, "ath")
		ask(access, key.header(dpop.Claims{Method: "POST", URL: right.URL, AccessToken: access})).challengedWith(401, "htm")
		p.must("jwt/revoke/acme", fields{"token": access})
	}
	ask(access, key.header(right)).challengedWith(401, `error="invalid_token"`).notes("reason", "revoked")
}
