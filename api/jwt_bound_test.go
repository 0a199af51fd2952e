package api

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/wire"
)

const ordersURL = "https://shop.example/orders"

// holder is a client with a bound token, behind a gateway.
type holder struct {
	*provider
	key   clientKey
	token string
}

func newHolder(t *testing.T, profile fields) holder {
	t.Helper()
	h := holder{provider: newProvider(t), key: newClientKey(t)}
	h.must(accessProfileAt, profile)
	h.must(clientsAt+"shop", publicClient().with(boundTokens()))
	h.token, _ = h.login(loginOf("ann").with(fields{"dpop_jkt": h.key.Thumbprint()}))
	return h
}

func (h holder) claims() dpop.Claims {
	return dpop.Claims{Method: "GET", URL: ordersURL, AccessToken: h.token}
}

// headers returns what a gateway sends for a GET of ordersURL with this proof. changes replace or, with nil, remove headers.
func (h holder) headers(proof []string, changes fields) (out []string) {
	all := fields{"Authorization": "DPoP " + h.token, "X-Forwarded-Method": "GET", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "shop.example", "X-Forwarded-Uri": "/orders?page=2"}
	for name, value := range all.with(changes) {
		out = append(out, name, value.(string))
	}
	return append(out, proof...)
}

func (h holder) ask(query string, proof []string, changes fields) answer {
	return h.authorize(rootToken, "?proof=dpop"+query, h.headers(proof, changes)...)
}

func (h holder) proof() []string { return h.key.header(h.claims()) }

func (a answer) challenges(want string) answer {
	a.t.Helper()
	if got := a.Header().Values("WWW-Authenticate"); a.Code != 401 || len(got) != 1 || got[0] != want || a.Body.Len() != 0 {
		a.t.Errorf("got %d with %q, want 401 with %q", a.Code, got, want)
	}
	return a
}

func TestGatewayChecksProofs(t *testing.T) {
	t.Parallel()
	for name, profile := range map[string]fields{"jwt": ordersProfile(), "opaque": opaqueProfile()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newHolder(t, profile)
			proof := h.proof()
			jwt := h.ask("&jwt=1", proof, nil).ok().Header().Get("X-Signet-Token")
			h.ask("", proof, nil).challengedWith(401, "used before").notes("reason", "bad_proof")
			h.ask("", h.proof(), fields{"X-Forwarded-Proto": "wss", "X-Forwarded-Host": "SHOP.example:443"}).ok()
			h.authorize(rootToken, "/orders", h.headers(h.proof(), fields{demandAudience: "api://orders", demandProof: "dpop"})...).ok()
			if jwt != h.token { // ath is of the token as it was presented
				h.ask("", h.key.header(dpop.Claims{Method: "GET", URL: ordersURL, AccessToken: jwt}), nil).challengedWith(401, "its ath")
			}

			late := h.claims()
			late.IssuedAt = time.Now().Add(-time.Hour)
			late.Nonce = h.ask("", h.key.header(late), nil).challengedWith(401, `error="use_dpop_nonce"`).Header().Get("DPoP-Nonce")
			if h.ask("", h.key.header(late), nil).ok().Header().Get("DPoP-Nonce") == "" {
				t.Error("no next nonce")
			}

			// Only the holder learns of a missing scope, and an invalid token does not use its proof up.
			h.ask("&scope=admin", h.proof(), nil).challengedWith(403, `DPoP realm="acme"`).challengedWith(403, `error="insufficient_scope", scope="admin"`)
			h.ask("&scope=admin", nil, nil).challengedWith(401, "invalid_dpop_proof")
			h.ask("&scope=admin", nil, fields{"Authorization": "Bearer " + h.token}).challengedWith(401, "invalid_token")
			h.authorize(rootToken, "?scope=admin", "Authorization", "Bearer "+h.token).challengedWith(401, "invalid_token")
			proof = h.proof()
			h.ask("&audience=other", proof, nil).challengedWith(401, `error="invalid_token"`).notes("reason", "wrong_audience")
			h.ask("", proof, nil).ok()
		})
	}
}

func TestAttacksOnBoundTokens(t *testing.T) {
	t.Parallel()
	const noToken, badToken = `Bearer realm="acme"`, `Bearer realm="acme", error="invalid_token"`
	t.Run("bound_sent_as_bearer", func(t *testing.T) {
		t.Parallel()
		h := newHolder(t, opaqueProfile())
		for _, token := range []string{h.token, h.ask("&jwt=1", h.proof(), nil).ok().Header().Get("X-Signet-Token")} {
			bearer := fields{"Authorization": "Bearer " + token}
			h.authorize(rootToken, "?jwt=1", h.headers(h.proof(), bearer)...).challenges(badToken).notes("reason", "bad_proof", "unwrapped", "")
			h.ask("", h.proof(), bearer).challengedWith(401, `DPoP realm="acme"`).challengedWith(401, `error="invalid_token"`).notes("reason", "bad_proof")
			h.must("jwt/verify/acme", fields{"token": token, "single_use": true}).has("data.active", "false", "data.reason", "bad_proof", "data.token_type", "DPoP", "data.claims", "").warnedOf("allow_bound").wroteNothing()
			h.must("jwt/verify/acme", fields{"batch_input": []fields{{"token": token}}}).has("data.batch_results.0.reason", "bad_proof")
			if a := h.introspect(rootToken, token, "Accept", mediaJWT).notes("reason", "bad_proof"); a.Code != 204 {
				t.Errorf("introspection gave %d %s", a.Code, a.Body)
			}
		}
	})
	t.Run("proof_of_other_request", func(t *testing.T) {
		t.Parallel()
		h := newHolder(t, ordersProfile())
		second, _ := h.login(loginOf("ann").with(fields{"dpop_jkt": h.key.Thumbprint()}))
		for why, proofs := range map[string][][]string{
			"its htm": {h.key.header(dpop.Claims{Method: "POST", URL: ordersURL, AccessToken: h.token})},
			"its htu": {
				h.key.header(dpop.Claims{Method: "GET", URL: ordersURL + "/1", AccessToken: h.token}),
				h.key.header(dpop.Claims{Method: "GET", URL: "http://shop.example/orders", AccessToken: h.token}),
				h.key.header(dpop.Claims{Method: "GET", URL: "https://other.example/orders", AccessToken: h.token}),
			},
			"its ath":                 {h.key.header(dpop.Claims{Method: "GET", URL: ordersURL}), h.key.header(dpop.Claims{Method: "GET", URL: ordersURL, AccessToken: second})},
			"isn't signed by the key": {newClientKey(t).header(h.claims())},
			"is missing":              {nil},
		} {
			for _, proof := range proofs {
				h.ask("", proof, nil).challengedWith(401, `error="invalid_dpop_proof"`).challengedWith(401, why).notes("reason", "bad_proof")
			}
		}
	})
	t.Run("forged_gateway_headers", func(t *testing.T) {
		t.Parallel()
		h := newHolder(t, ordersProfile())
		// A gateway that has not said proof=dpop may pass on whatever the end user sends.
		h.authorize(rootToken, "", h.headers(h.proof(), fields{demandProof: "dpop"})...).challenges(noToken)
		h.authorize(rootToken, "/orders?proof=dpop", h.headers(h.proof(), fields{demandAudience: "api://orders"})...).challenges(noToken)
		// Host and path are the end user's words at any gateway.
		for _, forged := range []fields{
			{"X-Forwarded-Host": "shop.example/orders#", "X-Forwarded-Uri": "/admin"}, {"X-Forwarded-Host": "shop.example/orders?", "X-Forwarded-Uri": "/admin"},
			{"X-Forwarded-Host": "shop.example, other.example"}, {"X-Forwarded-Host": "shop", "X-Forwarded-Uri": ".example/orders"}, {"X-Forwarded-Uri": "/orders#/../admin"},
		} {
			h.ask("", h.proof(), forged).challengedWith(401, "its htu")
		}
		for _, name := range []string{"X-Forwarded-Method", "X-Forwarded-Proto", "X-Forwarded-Host", "X-Forwarded-Uri"} {
			h.ask("", h.proof(), fields{name: nil}).refused(400, wire.BadRequest, "the gateway must set the headers")
			h.ask("", nil, fields{name: "", "Authorization": nil}).refused(400, wire.BadRequest, "the gateway must set the headers")
		}
		h.ask("", h.proof(), fields{"X-Forwarded-Proto": "https, http"}).refused(400, wire.BadRequest, "must be http or https")
		h.authorize(rootToken, "?proof=mtls").refused(400, wire.BadRequest, "proof must be dpop")
	})
	t.Run("unbound tokens", func(t *testing.T) {
		t.Parallel()
		h := newHolder(t, ordersProfile())
		h.token = h.signed("access", fields{"claims": fields{"cnf": fields{"jkt": h.key.Thumbprint()}}}) // an ordinary claim here
		h.authorize(rootToken, "", "Authorization", "Bearer "+h.token).ok()
		h.authorize(rootToken, "", h.headers(h.proof(), nil)...).challenges(noToken).notes("reason", "no_token")
		h.ask("", nil, fields{"Authorization": "Bearer " + h.token}).ok()
		h.ask("", h.proof(), nil).challengedWith(401, "with the Bearer scheme")
		h.ask("", nil, fields{"Authorization": "Bearer x"}).challenges(badToken)
		h.ask("", nil, fields{"Authorization": nil}).challenges(noToken + `, DPoP realm="acme", algs="` + strings.Join(dpop.Algs(), " ") + `"`)
		h.must("jwt/verify/acme", fields{"token": h.token, "explain": true}).has("data.active", "true", "data.token_type", "", "data.checks.10.name", "scopes")
		h.introspect(rootToken, h.token).has("token_type", "Bearer", "cnf.jkt", h.key.Thumbprint())
	})
}

func TestVerifyAndIntrospectionShowTheBinding(t *testing.T) {
	t.Parallel()
	h := newHolder(t, ordersProfile())
	h.must("jwt/verify/acme", fields{"token": h.token, "allow_bound": true, "explain": true}).warnedOf("").
		has("data.active", "true", "data.token_type", "DPoP", "data.claims.cnf.jkt", h.key.Thumbprint(), "data.checks.10.name", "proof", "data.checks.10.result", "not_checked")
	h.must("jwt/verify/acme", fields{"token": h.token, "scope": "admin", "explain": true}).has("data.reason", "bad_proof", "data.checks.10.reason", "bad_proof")
	h.introspect(rootToken, h.token).has("active", "true", "token_type", "DPoP", "cnf.jkt", h.key.Thumbprint())

	h.encrypts("access", "wrap")
	nested, _ := h.login(loginOf("ann").with(fields{"dpop_jkt": h.key.Thumbprint()}))
	h.must("jwt/decrypt/acme", fields{"token": nested}).has("data.reason", "bad_proof", "data.token_type", "DPoP")
	h.must("jwt/decrypt/acme", fields{"token": nested, "allow_bound": true}).has("data.active", "true", "data.encrypted", "true", "data.token_type", "DPoP")
}

func TestExplainOfAnIDToken(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	id := p.must(consentAt, openIDLoginOf("ann")).text("data.id_token")
	p.must("jwt/verify/acme", fields{"token": id, "explain": true}).warnedOf("this is an ID token").
		has("data.reason", "wrong_type", "data.checks.2.reason", "wrong_type", "data.checks.8.result", "passed").says("data.checks.2.message", "ID token")
}

func TestExplainKnowsTheAlgorithmOfEachVersion(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	kid := p.must("jwt/sign/acme/access", fields{"sub": "ann"}).text("data.kid")
	p.must("jwt/rotate/acme", fields{"alg": "EdDSA"})
	p.must("jwt/compromise/acme", fields{"kid": kid}) // the next version signs at once
	next := p.must("jwt/sign/acme/access", fields{"sub": "ann"}).text("data.kid")
	for alg, message := range map[string]string{"EdDSA": "does not match", "ES256": "not the algorithm of the key that it names"} {
		header := base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"` + alg + `","kid":"` + next + `"}`))
		p.must("jwt/verify/acme", fields{"token": header + ".e30." + strings.Repeat("A", 86), "explain": true}).says("data.checks.1.message", message)
	}
}
