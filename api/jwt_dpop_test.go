package api_test

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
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
	p := newProvider(t)
	key := newClientKey(t)
	attacker := newClientKey(t)
	p.Post(clientsPath+"shop", resttest.PublicClient().With(boundTokens())).
		WantOK().
		WantNoWarnings().
		WantValue("data.dpop_bound_access_tokens", "true")
	discovery := p.Anonymous().Get("/issuers/acme/.well-known/openid-configuration")
	if discovery.Value("dpop_signing_alg_values_supported") == "" {
		t.Error("discovery does not name DPoP")
	}

	p.Post(consentPath, loginRequest("ann")).
		WantError(400, wire.BadRequest, "dpop_jkt").
		WantMessage("'dpop_jkt' is required")
	p.Post(consentPath, codeLoginRequest("ann").With(fields{"dpop_jkt": "abc"})).
		WantError(400, wire.BadRequest, "dpop_jkt").
		WantMessage("43 characters")
	p.Post(consentPath, loginRequest("ann").With(fields{"dpop_jkt": key.Thumbprint()})).
		WantOK().
		WantValue("data.token_type", "DPoP").
		Claims("data.token").
		WantValue("cnf.jkt", key.Thumbprint())
	p.Post(consentPath, loginRequest("ann").With(fields{"dpop_jkt": key.Thumbprint(), "claims": fields{"cnf": 1}})).
		WantError(400, wire.ClaimNotAllowed, "").
		WantMessage("is set by the server")

	// Without its key, a code or a refresh token is not used up, and a used one ends nothing.
	withoutKey := func(form fields) {
		t.Helper()
		p.postForm("token", form).
			WantOAuthError(400, "invalid_dpop_proof").
			WantError(400, wire.InvalidDPoPProof, "").
			WantMessage("POST " + acmeEndpoints + "token").
			WantNoWrite()
		p.postForm("token", form, attacker.proof()...).
			WantOAuthError(400, "invalid_grant").
			WantAuditField("reason", "wrong_key").
			WantNoWrite()
		p.postForm("token", form, key.header(dpop.Claims{Method: "POST", URL: acmeEndpoints + "revoke"})...).
			WantOAuthError(400, "invalid_dpop_proof").
			WantNoWrite()
	}

	consent := p.Post(consentPath, codeLoginRequest("ann").With(fields{"dpop_jkt": key.Thumbprint()})).WantOK()
	code := exchangeForm(consent.Value("data.code"))
	withoutKey(code)
	proof := key.proof()
	first := p.postForm("token", code, proof...).WantOK().WantValue("token_type", "DPoP")
	withoutKey(code)
	p.postForm("token", code, proof...).WantOAuthError(400, "invalid_dpop_proof").WantNoWrite()

	refresh := refreshForm(first.Value("refresh_token"))
	withoutKey(refresh)
	next := p.postForm("token", refresh, key.proof()...).WantOK()
	next.Claims("access_token").WantValue("cnf.jkt", key.Thumbprint())
	p.postForm("token", refresh, key.proof()...).
		WantOK().
		WantValue("refresh_token", next.Value("refresh_token")).
		WantAuditField("shared_turns", "1").
		WantAuditField("vouched", "true")
	p.postForm("token", code, key.proof()...).WantOAuthError(400, "invalid_grant").WantAuditField("reason", "reuse")

	// The first proof binds a code without dpop_jkt.
	refreshToken := p.postForm("token", exchangeForm(p.code("bob")), key.proof()...).WantOK().Value("refresh_token")
	withoutKey(refreshForm(refreshToken))
}

func TestClientWithAWrongClockGetsANonce(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	key := newClientKey(t)
	p.Post(clientsPath+"shop", resttest.PublicClient().With(boundTokens())).WantOK()

	for _, off := range []time.Duration{-time.Hour, time.Hour} {
		code, at := exchangeForm(p.code("ann")), time.Now().Add(off)
		p.postForm("token", code, key.header(dpop.Claims{IssuedAt: at, Nonce: "made-up"})...).
			WantOAuthError(400, "use_dpop_nonce")
		resp := p.postForm("token", code, key.header(dpop.Claims{IssuedAt: at})...)
		resp.WantOAuthError(400, "use_dpop_nonce").WantNoWrite()
		resp.WantHeaderContains("Access-Control-Expose-Headers", "DPoP-Nonce")

		withNonce := dpop.Claims{IssuedAt: at, Nonce: resp.Header().Get("DPoP-Nonce")}
		p.postForm("token", code, key.header(withNonce)...).WantOK().WantHeaderSet("DPoP-Nonce")
	}
}

func TestClientIsSwitchedToAndFromDPoP(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	key := newClientKey(t)
	attacker := newClientKey(t)
	unbound := p.Post(consentPath, loginRequest("ann").With(fields{"dpop_jkt": key.Thumbprint()})).
		WantOK().
		WantWarning("'dpop_jkt' has no effect").
		Value("data.refresh_token")
	unbound = p.postForm("token", refreshForm(unbound), key.proof()...).
		WantOK().
		WantWarning("DPoP header has no effect").
		WantValue("token_type", "Bearer").
		Value("refresh_token")

	p.Post(clientsPath+"shop", resttest.PublicClient().With(boundTokens())).WantOK()
	p.refresh(unbound).WantOAuthError(400, "invalid_dpop_proof")
	own := p.postForm("token", refreshForm(unbound), key.proof()...).
		WantOK().
		WantValue("token_type", "DPoP").
		Value("refresh_token")
	stolen := p.postForm("token", refreshForm(unbound), attacker.proof()...).WantOK().Value("refresh_token")

	// Two keys now share the login, so the limit on repeats and the alarm must go on applying.
	p.postForm("token", refreshForm(own), key.proof()...).WantOK()
	resp := p.postForm("token", refreshForm(stolen), attacker.proof()...)
	resp.WantAuditField("vouched", "")
	if resp.Code == 200 {
		resp.WantAuditField("shared_turns", "2")
	}

	own = p.Post(consentPath, loginRequest("bob").With(fields{"dpop_jkt": key.Thumbprint()})).
		WantOK().
		Value("data.refresh_token")
	p.Post(clientsPath+"shop", resttest.PublicClient()).WantOK().WantWarning("dpop_bound_access_tokens")
	p.refresh(own).WantOAuthError(400, "invalid_dpop_proof")
	own = p.postForm("token", refreshForm(own), key.proof()...).
		WantOK().
		WantValue("token_type", "DPoP").
		Value("refresh_token")
	p.refresh(own).WantOAuthError(400, "invalid_dpop_proof")
}

func TestBoundTokensOfAClientWithASecret(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	key := newClientKey(t)
	next := newClientKey(t)
	secret, own := basicAuth("web", p.secret), fields{"grant_type": "client_credentials"}
	p.postForm("token", own, append(key.proof(), secret...)...).
		WantOK().
		WantWarning("DPoP header has no effect").
		WantValue("token_type", "Bearer")
	p.Post(clientsPath+"web", resttest.ConfidentialClient().With(boundTokens())).WantOK()
	p.clientCredentials(nil).WantOAuthError(400, "invalid_dpop_proof")
	headers := append(key.proof(), secret...)
	p.postForm("token", own, headers...).
		WantOK().
		WantValue("token_type", "DPoP").
		Claims("access_token").
		WantValue("cnf.jkt", key.Thumbprint())
	p.postForm("token", own, headers...).WantOAuthError(400, "invalid_dpop_proof")

	// The secret binds the refresh token, so the key may change.
	_, token := p.login(loginRequest("ann").With(fields{"client_id": "web", "dpop_jkt": key.Thumbprint()}))
	p.postForm("token", refreshForm(token).With(fields{"client_id": nil}), append(next.proof(), secret...)...).
		WantOK().
		Claims("access_token").
		WantValue("cnf.jkt", next.Thumbprint())
}

func TestUserInfoOfABoundToken(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	key := newClientKey(t)
	attacker := newClientKey(t)
	unbound, _ := p.login(openIDLoginRequest("ann"))
	p.Post(clientsPath+"shop", resttest.PublicClient().With(boundTokens())).WantOK()
	login := p.Post(consentPath, openIDLoginRequest("ann").With(fields{"dpop_jkt": key.Thumbprint()})).WantOK()
	login.Claims("data.id_token").WantValue("cnf", "")
	access := login.Value("data.token")
	ask := func(token string, proof []string) *resttest.Response {
		return p.Anonymous().WithHeaders(proof...).WithHeaders("Authorization", "DPoP "+token).Get(userInfoPath)
	}

	right := dpop.Claims{Method: "GET", URL: acmeEndpoints + "userinfo", AccessToken: access}
	proof := key.header(right)
	ask(access, proof).WantOK().WantValue("sub", "ann")
	ask(access, proof).WantChallenge(401, "used before")
	ask(unbound, key.header(dpop.Claims{Method: "GET", URL: right.URL, AccessToken: unbound})).
		WantChallenge(401, "isn't bound to a DPoP key")

	late := right
	late.IssuedAt = time.Now().Add(-time.Hour)
	late.Nonce = ask(access, key.header(late)).WantChallenge(401, "use_dpop_nonce").Header().Get("DPoP-Nonce")
	ask(access, key.header(late)).WantOK()

	for range 2 { // without the key, a revoked token looks like an active one
		p.userInfo(access).WantChallenge(401, "with the DPoP scheme")
		ask(access, nil).WantChallenge(401, "invalid_dpop_proof")
		ask(access, attacker.header(right)).WantChallenge(401, "isn't signed by the key")
		ask(access, key.header(dpop.Claims{Method: "GET", URL: right.URL})).WantChallenge(401, "ath")
		ask(access, key.header(dpop.Claims{Method: "POST", URL: right.URL, AccessToken: access})).
			WantChallenge(401, "htm")
		p.Post("jwt/revoke/acme", fields{"token": access}).WantOK()
	}

	ask(access, key.header(right)).WantChallenge(401, `error="invalid_token"`).WantAuditField("reason", "revoked")
}

const ordersURL = "https://shop.example/orders"

// boundClient is a client with a bound token, behind a gateway.
type boundClient struct {
	*provider
	key   clientKey
	token string
}

func newBoundClient(t *testing.T, profile fields) boundClient {
	t.Helper()
	h := boundClient{provider: newProvider(t), key: newClientKey(t)}
	h.Post(accessProfilePath, profile).WantOK()
	h.Post(clientsPath+"shop", resttest.PublicClient().With(boundTokens())).WantOK()
	h.token, _ = h.login(loginRequest("ann").With(fields{"dpop_jkt": h.key.Thumbprint()}))
	return h
}

func (h boundClient) claims() dpop.Claims {
	return dpop.Claims{Method: "GET", URL: ordersURL, AccessToken: h.token}
}

// headers returns what a gateway sends for a GET of ordersURL with this proof. changes replace or, with nil, remove
// headers.
func (h boundClient) headers(proof []string, changes fields) (out []string) {
	all := fields{
		"Authorization":      "DPoP " + h.token,
		"X-Forwarded-Method": "GET",
		"X-Forwarded-Proto":  "https",
		"X-Forwarded-Host":   "shop.example",
		"X-Forwarded-Uri":    "/orders?page=2",
	}
	for name, value := range all.With(changes) {
		out = append(out, name, value.(string))
	}
	return append(out, proof...)
}

func (h boundClient) authorizeWithProof(query string, proof []string, changes fields) *resttest.Response {
	return h.authorize(resttest.RootToken, "?proof=dpop"+query, h.headers(proof, changes)...)
}

func (h boundClient) proof() []string { return h.key.header(h.claims()) }

// wantOnlyChallenge checks that a gateway gets a 401 with exactly this challenge and no body.
func wantOnlyChallenge(resp *resttest.Response, want string) *resttest.Response {
	resp.T.Helper()
	resp.WantStatus(401)
	resp.WantEqual("the number of challenges", len(resp.Header().Values("WWW-Authenticate")), 1)
	resp.WantHeader("WWW-Authenticate", want)
	return resp.WantEqual("the body", resp.Body.String(), "")
}

func TestGatewayChecksProofs(t *testing.T) {
	t.Parallel()
	for name, profile := range map[string]fields{"jwt": resttest.OrdersProfile(), "opaque": opaqueProfile()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newBoundClient(t, profile)
			proof := h.proof()
			jwt := h.authorizeWithProof("&jwt=1", proof, nil).WantOK().Header().Get("X-Signet-Token")
			h.authorizeWithProof("", proof, nil).WantChallenge(401, "used before").WantAuditField("reason", "bad_proof")
			h.authorizeWithProof("", h.proof(), fields{
				"X-Forwarded-Proto": "wss",
				"X-Forwarded-Host":  "SHOP.example:443",
			}).
				WantOK()
			h.authorize(resttest.RootToken, "/orders",
				h.headers(h.proof(), fields{demandAudience: "api://orders", demandProof: "dpop"})...).
				WantOK()
			if jwt != h.token { // ath is of the token as it was presented
				h.authorizeWithProof("", h.key.header(dpop.Claims{Method: "GET", URL: ordersURL, AccessToken: jwt}),
					nil).
					WantChallenge(401, "its ath")
			}

			late := h.claims()
			late.IssuedAt = time.Now().Add(-time.Hour)
			late.Nonce = h.authorizeWithProof("", h.key.header(late), nil).
				WantChallenge(401, `error="use_dpop_nonce"`).
				Header().Get("DPoP-Nonce")
			if h.authorizeWithProof("", h.key.header(late), nil).WantOK().Header().Get("DPoP-Nonce") == "" {
				t.Error("no next nonce")
			}

			// Only the holder learns of a missing scope, and an invalid token does not use its proof up.
			h.authorizeWithProof("&scope=admin", h.proof(), nil).
				WantChallenge(403, `DPoP realm="acme"`).
				WantChallenge(403, `error="insufficient_scope", scope="admin"`)
			h.authorizeWithProof("&scope=admin", nil, nil).WantChallenge(401, "invalid_dpop_proof")
			h.authorizeWithProof("&scope=admin", nil, fields{"Authorization": "Bearer " + h.token}).
				WantChallenge(401, "invalid_token")
			h.authorize(resttest.RootToken, "?scope=admin", "Authorization", "Bearer "+h.token).
				WantChallenge(401, "invalid_token")
			proof = h.proof()
			h.authorizeWithProof("&audience=other", proof, nil).
				WantChallenge(401, `error="invalid_token"`).
				WantAuditField("reason", "wrong_audience")
			h.authorizeWithProof("", proof, nil).WantOK()
		})
	}
}

func TestAttacksOnBoundTokens(t *testing.T) {
	t.Parallel()
	const noToken, badToken = `Bearer realm="acme"`, `Bearer realm="acme", error="invalid_token"`
	t.Run("bound_sent_as_bearer", func(t *testing.T) {
		t.Parallel()
		h := newBoundClient(t, opaqueProfile())
		for _, token := range []string{
			h.token, h.authorizeWithProof("&jwt=1", h.proof(), nil).WantOK().Header().Get("X-Signet-Token"),
		} {
			bearer := fields{"Authorization": "Bearer " + token}
			wantOnlyChallenge(h.authorize(resttest.RootToken, "?jwt=1", h.headers(h.proof(), bearer)...), badToken).
				WantAuditField("reason", "bad_proof").
				WantAuditField("unwrapped", "")
			h.authorizeWithProof("", h.proof(), bearer).
				WantChallenge(401, `DPoP realm="acme"`).
				WantChallenge(401, `error="invalid_token"`).
				WantAuditField("reason", "bad_proof")
			h.Post("jwt/verify/acme", fields{"token": token, "single_use": true}).
				WantOK().
				WantValue("data.active", "false").
				WantValue("data.reason", "bad_proof").
				WantValue("data.token_type", "DPoP").
				WantValue("data.claims", "").
				WantWarning("allow_bound").
				WantNoWrite()
			h.Post("jwt/verify/acme", fields{"batch_input": []fields{{"token": token}}}).
				WantOK().
				WantValue("data.batch_results.0.reason", "bad_proof")
			h.introspect(resttest.RootToken, token, "Accept", mediaJWT).
				WantAuditField("reason", "bad_proof").
				WantStatus(204)
		}
	})

	t.Run("proof_of_other_request", func(t *testing.T) {
		t.Parallel()
		h := newBoundClient(t, resttest.OrdersProfile())
		second, _ := h.login(loginRequest("ann").With(fields{"dpop_jkt": h.key.Thumbprint()}))
		for why, proofs := range map[string][][]string{
			"its htm": {h.key.header(dpop.Claims{Method: "POST", URL: ordersURL, AccessToken: h.token})},
			"its htu": {
				h.key.header(dpop.Claims{Method: "GET", URL: ordersURL + "/1", AccessToken: h.token}),
				h.key.header(dpop.Claims{Method: "GET", URL: "http://shop.example/orders", AccessToken: h.token}),
				h.key.header(dpop.Claims{Method: "GET", URL: "https://other.example/orders", AccessToken: h.token}),
			},
			"its ath": {
				h.key.header(dpop.Claims{Method: "GET", URL: ordersURL}),
				h.key.header(dpop.Claims{Method: "GET", URL: ordersURL, AccessToken: second}),
			},
			"isn't signed by the key": {newClientKey(t).header(h.claims())},
			"is missing":              {nil},
		} {
			for _, proof := range proofs {
				h.authorizeWithProof("", proof, nil).
					WantChallenge(401, `error="invalid_dpop_proof"`).
					WantChallenge(401, why).
					WantAuditField("reason", "bad_proof")
			}
		}
	})

	t.Run("forged_gateway_headers", func(t *testing.T) {
		t.Parallel()
		h := newBoundClient(t, resttest.OrdersProfile())
		// A gateway that has not said proof=dpop may pass on whatever the end user sends.
		wantOnlyChallenge(h.authorize(resttest.RootToken, "", h.headers(h.proof(), fields{demandProof: "dpop"})...),
			noToken)
		wantOnlyChallenge(
			h.authorize(resttest.RootToken, "/orders?proof=dpop",
				h.headers(h.proof(), fields{demandAudience: "api://orders"})...),
			noToken)
		// Host and path are the end user's words at any gateway.
		for _, forged := range []fields{
			{"X-Forwarded-Host": "shop.example/orders#", "X-Forwarded-Uri": "/admin"},
			{"X-Forwarded-Host": "shop.example/orders?", "X-Forwarded-Uri": "/admin"},
			{"X-Forwarded-Host": "shop.example, other.example"},
			{"X-Forwarded-Host": "shop", "X-Forwarded-Uri": ".example/orders"},
			{"X-Forwarded-Uri": "/orders#/../admin"},
		} {
			h.authorizeWithProof("", h.proof(), forged).WantChallenge(401, "its htu")
		}
		for _, name := range []string{
			"X-Forwarded-Method", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Uri",
		} {
			h.authorizeWithProof("", h.proof(), fields{name: nil}).
				WantError(400, wire.BadRequest, "").
				WantMessage("the gateway must set the headers")
			h.authorizeWithProof("", nil, fields{name: "", "Authorization": nil}).
				WantError(400, wire.BadRequest, "").
				WantMessage("the gateway must set the headers")
		}
		h.authorizeWithProof("", h.proof(), fields{"X-Forwarded-Proto": "https, http"}).
			WantError(400, wire.BadRequest, "").
			WantMessage("must be http or https")
		h.authorize(resttest.RootToken, "?proof=mtls").
			WantError(400, wire.BadRequest, "").
			WantMessage("proof must be dpop")
	})

	t.Run("unbound tokens", func(t *testing.T) {
		t.Parallel()
		h := newBoundClient(t, resttest.OrdersProfile())
		// An ordinary claim here.
		h.token = h.sign("access", fields{"claims": fields{"cnf": fields{"jkt": h.key.Thumbprint()}}})
		h.authorize(resttest.RootToken, "", "Authorization", "Bearer "+h.token).WantOK()
		wantOnlyChallenge(h.authorize(resttest.RootToken, "", h.headers(h.proof(), nil)...), noToken).
			WantAuditField("reason", "no_token")
		h.authorizeWithProof("", nil, fields{"Authorization": "Bearer " + h.token}).WantOK()
		h.authorizeWithProof("", h.proof(), nil).WantChallenge(401, "with the Bearer scheme")
		wantOnlyChallenge(h.authorizeWithProof("", nil, fields{"Authorization": "Bearer x"}), badToken)
		wantOnlyChallenge(h.authorizeWithProof("", nil, fields{"Authorization": nil}),
			noToken+`, DPoP realm="acme", algs="`+strings.Join(dpop.Algs(), " ")+`"`)
		h.Post("jwt/verify/acme", fields{"token": h.token, "explain": true}).
			WantOK().
			WantValue("data.active", "true").
			WantValue("data.token_type", "").
			WantValue("data.checks.10.name", "scopes")
		h.introspect(resttest.RootToken, h.token).
			WantValue("token_type", "Bearer").
			WantValue("cnf.jkt", h.key.Thumbprint())
	})
}

func TestVerifyAndIntrospectionShowTheBinding(t *testing.T) {
	t.Parallel()
	h := newBoundClient(t, resttest.OrdersProfile())
	h.Post("jwt/verify/acme", fields{"token": h.token, "allow_bound": true, "explain": true}).
		WantOK().
		WantNoWarnings().
		WantValue("data.active", "true").
		WantValue("data.token_type", "DPoP").
		WantValue("data.claims.cnf.jkt", h.key.Thumbprint()).
		WantValue("data.checks.10.name", "proof").
		WantValue("data.checks.10.result", "not_checked")
	h.Post("jwt/verify/acme", fields{"token": h.token, "scope": "admin", "explain": true}).
		WantOK().
		WantValue("data.reason", "bad_proof").
		WantValue("data.checks.10.reason", "bad_proof")
	h.introspect(resttest.RootToken, h.token).
		WantValue("active", "true").
		WantValue("token_type", "DPoP").
		WantValue("cnf.jkt", h.key.Thumbprint())

	h.enableEncryption("access", "wrap")
	nested, _ := h.login(loginRequest("ann").With(fields{"dpop_jkt": h.key.Thumbprint()}))
	h.Post("jwt/decrypt/acme", fields{"token": nested}).
		WantOK().
		WantValue("data.reason", "bad_proof").
		WantValue("data.token_type", "DPoP")
	h.Post("jwt/decrypt/acme", fields{"token": nested, "allow_bound": true}).
		WantOK().
		WantValue("data.active", "true").
		WantValue("data.encrypted", "true").
		WantValue("data.token_type", "DPoP")
}

func TestExplainOfAnIDToken(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	id := p.Post(consentPath, openIDLoginRequest("ann")).WantOK().Value("data.id_token")
	p.Post("jwt/verify/acme", fields{"token": id, "explain": true}).
		WantOK().
		WantWarning("this is an ID token").
		WantValue("data.reason", "wrong_type").
		WantValue("data.checks.2.reason", "wrong_type").
		WantValue("data.checks.8.result", "passed").
		WantValueContains("data.checks.2.message", "ID token")
}

func TestExplainKnowsTheAlgorithmOfEachVersion(t *testing.T) {
	t.Parallel()
	p := newProvider(t)

	kid := p.Post("jwt/sign/acme/access", fields{"sub": "ann"}).WantOK().Value("data.kid")
	p.Post("jwt/rotate/acme", fields{"alg": "EdDSA"}).WantOK()
	p.Post("jwt/compromise/acme", fields{"kid": kid}).WantOK() // the next version signs at once
	next := p.Post("jwt/sign/acme/access", fields{"sub": "ann"}).WantOK().Value("data.kid")

	for alg, message := range map[string]string{
		"EdDSA": "does not match",
		"ES256": "not the algorithm of the key that it names",
	} {
		header := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"` + alg + `","kid":"` + next + `"}`))
		p.Post("jwt/verify/acme", fields{"token": header + ".e30." + strings.Repeat("A", 86), "explain": true}).
			WantOK().
			WantValueContains("data.checks.1.message", message)
	}
}
