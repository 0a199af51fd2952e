package verify_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/verify"
)

// request returns a request with headers, given as names and values in turn.
func request(method, target string, headers ...string) *http.Request {
	r := httptest.NewRequest(method, target, nil)
	for n := 0; n < len(headers); n += 2 {
		r.Header.Add(headers[n], headers[n+1])
	}
	return r
}

func greet(w http.ResponseWriter, r *http.Request) {
	fmt.Fprint(w, verify.FromContext(r.Context()).Subject)
}

func guarded(v *verify.Verifier, scopes ...string) http.Handler {
	return v.Require(scopes...)(http.HandlerFunc(greet))
}

// served checks a response's status, and that its challenges have each text. A text that ends in $ ends them.
func served(t *testing.T, h http.Handler, r *http.Request, status int, texts ...string) http.Header {
	t.Helper()
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	challenges := strings.Join(w.Header().Values("Www-Authenticate"), " | ")
	if w.Code != status || (w.Body.String() == "ann") != (status == 200) || (challenges == "") != (len(texts) == 0) {
		t.Errorf("got %d %q, %s; want %d", w.Code, w.Body, challenges, status)
	}
	for _, text := range texts {
		if !strings.Contains(challenges+"$", text) {
			t.Errorf("got %s, want %s", challenges, text)
		}
	}
	return w.Header()
}

func TestChallenges(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		const realm, auth = `Bearer realm="api://orders"`, "Authorization"
		v, good := i.verifier(), i.token()
		h := guarded(v, "read")
		served(t, h, request("GET", "/", auth, "Bearer "+good), 200)
		served(t, h, request("GET", "/", auth, "bEARER   "+good), 200)
		served(t, h, request("GET", "/"), 401, realm+"$")
		served(t, h, request("GET", "/?access_token="+good), 401, realm+"$")
		served(t, h, request("GET", "/", "X-Signet-Token", good), 401, realm+"$")
		served(t, h, request("GET", "/", auth, "Basic YTpi"), 401, realm+"$")
		served(t, h, request("GET", "/", auth, "Bearer"), 400, `error="invalid_request"`)
		served(t, h, request("GET", "/", auth, "Bearer "+good, auth, "Bearer "+good), 400, `error="invalid_request"`)
		served(t, h, request("GET", "/", auth, "Bearer "+i.token(object{"aud": "x"})), 401, realm+`, error="invalid_token"$`)
		served(t, h, request("GET", "/", auth, "Bearer sgo.AAAA"), 401, `error="invalid_token"`, "opaque")
		served(t, h, request("GET", "/", auth, "DPoP "+good), 401, realm, "with the Bearer scheme")
		served(t, guarded(v, "read", "admin"), request("GET", "/", auth, "Bearer "+good), 403, realm+`, error="insufficient_scope"`, `scope="read admin"$`)

		r := request("GET", "/")
		served(t, h, r.WithContext(verify.NewContext(r.Context(), &verify.Claims{Scope: "read"})), 401, realm+"$")
		served(t, v.Require()(guarded(i.verifier(verify.Type("JWT")))), request("GET", "/", auth, "Bearer "+good), 401, "invalid_token")
		served(t, v.Require()(http.HandlerFunc(func(w http.ResponseWriter, outer *http.Request) {
			h.ServeHTTP(w, request("GET", "/", auth, "Bearer forged").WithContext(outer.Context()))
		})), request("GET", "/", auth, "Bearer "+good), 401, "invalid_token")

		i.answer("", respond(503, ""))
		served(t, guarded(i.verifier()), request("GET", "/", auth, "Bearer "+good), 503)
	})
}

func TestRequireRefusesAMalformedScope(t *testing.T) {
	t.Parallel()
	for _, scope := range []string{"", "read write", `"`} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("%q is taken", scope)
				}
			}()
			new(verify.Verifier).Require(scope)
		}()
	}
}

// holder is a client with a bound token.
type holder struct {
	*dpop.Prover
	token string
}

func (i *issuer) holder() holder {
	p := must(dpop.GenerateProver())
	return holder{p, i.token(object{"jti": jti(jose.Bound), "cnf": object{"jkt": p.Thumbprint()}})}
}

// get returns a request for /orders with a proof, which change may spoil.
func (h holder) get(change func(*dpop.Claims)) *http.Request {
	c := dpop.Claims{URL: serviceAt + "/orders", AccessToken: h.token}
	if change != nil {
		change(&c)
	}
	return request("GET", "/orders?page=2", "Authorization", "DPoP "+h.token, "DPoP", must(h.Prove(c)))
}

func TestDPoP(t *testing.T) {
	t.Parallel()
	const invalid = `error="invalid_dpop_proof"`
	for name, test := range map[string]func(*testing.T, *issuer, *verify.Verifier, holder){
		"good, and replayed": func(t *testing.T, _ *issuer, v *verify.Verifier, c holder) {
			r := c.get(nil)
			served(t, guarded(v), r, 200)
			sleep(time.Minute)
			served(t, guarded(v), r, 401, invalid, "used before")
			sleep(time.Second)
			served(t, guarded(v), r, 401, "use_dpop_nonce")
			if claims := must(v.VerifyRequest(httptest.NewRecorder(), c.get(nil))); claims.KeyThumbprint != c.Thumbprint() {
				t.Errorf("%+v", claims)
			}
		},
		"nested": func(t *testing.T, _ *issuer, v *verify.Verifier, c holder) {
			served(t, v.Require()(guarded(v, "read")), c.get(nil), 200)
			served(t, v.Require()(guarded(v, "admin")), c.get(nil), 403, `DPoP realm=`, "insufficient_scope")
		},
		"both schemes are offered": func(t *testing.T, i *issuer, v *verify.Verifier, _ holder) {
			served(t, guarded(v), request("GET", "/"), 401, `Bearer realm="api://orders" | DPoP realm="api://orders", algs="ES256 `)
			served(t, guarded(v), request("GET", "/", "Authorization", "Bearer "+i.token()), 200)
		},
		"bound_sent_as_bearer": func(t *testing.T, i *issuer, v *verify.Verifier, c holder) {
			r := c.get(nil)
			served(t, guarded(i.verifier()), r, 401, "Bearer realm=", "doesn't check proofs")
			r.Header.Set("Authorization", "Bearer "+c.token)
			served(t, guarded(v), r, 401, "DPoP realm=", `error="invalid_token"`)
			want(t, v, c.token, verify.BadProof)
		},
		"unbound, with a proof": func(t *testing.T, i *issuer, v *verify.Verifier, c holder) {
			served(t, guarded(v), holder{c.Prover, i.token()}.get(nil), 401, "with the Bearer scheme")
		},
		"stolen": func(t *testing.T, i *issuer, v *verify.Verifier, c holder) {
			served(t, guarded(v), holder{i.holder().Prover, c.token}.get(nil), 401, invalid, "isn't signed by the key")
			served(t, guarded(v), request("GET", "/orders", "Authorization", "DPoP "+c.token), 401, invalid, "missing")
		},
		"proof_of_other_request": func(t *testing.T, i *issuer, v *verify.Verifier, c holder) {
			served(t, guarded(v), c.get(func(c *dpop.Claims) { c.Method = "POST" }), 401, invalid, "htm")
			served(t, guarded(v), c.get(func(c *dpop.Claims) { c.URL += "/1" }), 401, invalid, "htu")
			served(t, guarded(v), c.get(func(c *dpop.Claims) { c.AccessToken = i.token() }), 401, invalid, "ath")
			served(t, guarded(v), c.get(func(c *dpop.Claims) { c.AccessToken = "" }), 401, invalid, "ath")
			r := c.get(nil)
			r.RequestURI = "/orders#/1"
			served(t, guarded(v), r, 401, invalid, "htu")
		},
		"forged_gateway_headers": func(t *testing.T, _ *issuer, v *verify.Verifier, c holder) {
			r := c.get(func(c *dpop.Claims) { c.URL = "https://other.example/orders" })
			r.Host, r.RequestURI = "other.example", "https://other.example/orders"
			r.Header.Set("X-Forwarded-Host", r.Host)
			served(t, guarded(v), r, 401, invalid, "htu")
		},
		"prefixes": func(t *testing.T, i *issuer, v *verify.Verifier, c holder) {
			served(t, http.StripPrefix("/orders", guarded(v)), c.get(nil), 200)
			served(t, guarded(i.verifier(verify.DPoP("https://example.com/api/"))), c.get(func(c *dpop.Claims) { c.URL = "https://example.com/api/orders" }), 200)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, i *issuer) { test(t, i, i.verifier(verify.DPoP(serviceAt)), i.holder()) })
		})
	}
}

func TestNonces(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		c := i.holder()
		instance := func(options ...verify.Option) http.Handler {
			return guarded(i.verifier(append(options, verify.DPoP(serviceAt))...))
		}
		get := func(clock time.Duration, nonce string) *http.Request {
			return c.get(func(c *dpop.Claims) { c.IssuedAt, c.Nonce = time.Now().Add(clock), nonce })
		}
		const again = `error="use_dpop_nonce"`
		key := verify.NonceKey([]byte(strings.Repeat("k", 32)))
		one, two := instance(key), instance(key)
		nonce := served(t, one, get(time.Hour, ""), 401, again).Get("DPoP-Nonce")
		sleep(50 * time.Second)
		next := served(t, two, get(time.Hour, nonce), 200)
		sleep(50 * time.Second)
		served(t, one, get(time.Hour, nonce), 401, again)
		served(t, one, get(-time.Hour, next.Get("DPoP-Nonce")), 200)
		served(t, one, get(0, "forged"), 401, again)
		if next.Get("Cache-Control") != "no-store" || served(t, one, get(0, ""), 200).Get("DPoP-Nonce") != "" {
			t.Error("a nonce may be cached, or was given without need")
		}

		one, two = instance(), instance()
		nonce = served(t, one, get(time.Hour, ""), 401, again).Get("DPoP-Nonce")
		served(t, one, get(time.Hour, nonce), 200)
		served(t, two, get(time.Hour, nonce), 401, again)
		served(t, two, get(0, nonce), 200)
	})
}

func TestBehindGateway(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		bound := i.holder().token
		h := guarded(i.verifier(verify.BehindGateway("authorization")))
		served(t, h, request("GET", "/", "Authorization", "Bearer "+bound, "DPoP", "the proof for the opaque token"), 200)
		served(t, h, request("GET", "/", "Authorization", "DPoP "+bound), 200)
		served(t, h, request("GET", "/", "Authorization", "DPoP sgo.AAAA", "X-Signet-Token", bound), 401, "opaque")

		h = guarded(i.verifier(verify.BehindGateway("X-Signet-Token")))
		served(t, h, request("GET", "/", "Authorization", "DPoP sgo.AAAA", "X-Signet-Token", bound), 200)
		served(t, h, request("GET", "/", "Authorization", "Bearer "+bound), 401, `realm="api://orders"$`)
		served(t, h, request("GET", "/", "X-Signet-Token", bound, "X-Signet-Token", bound), 400, "more than one")
		served(t, h, request("GET", "/", "X-Signet-Token", i.token(object{"exp": 1})), 401, "invalid_token")
	})
}
