package api

import (
	"cmp"
	"crypto/elliptic"
	"encoding/base64"
	"fmt"
	"io"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest/mockissuer"
	"github.com/signet-kms/signet/audit"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
)

// abroad is a foreign issuer of a provider, with the server that makes its tokens.
type abroad struct {
	*provider
	idp  *mockissuer.Issuer
	name string
}

// newAbroad returns a provider with the foreign issuer corp.
func newAbroad(t *testing.T) *abroad {
	t.Parallel()
	return newProvider(t).addForeign("corp")
}

func (p *provider) addForeign(name string) *abroad {
	f := &abroad{p, mockissuer.Start(p.t), name}
	f.write(nil).ok()
	return f
}

func (f *abroad) write(changes fields) answer {
	return f.root("PUT", "jwt/foreign/"+f.name, fields{
		"issuer": f.idp.URL, "jwks_url": f.idp.URL + mockissuer.JWKSPath, "jwks_ca_pem": f.idp.CA, "algs": []string{"ES256"}, "audience": []string{"other", mockissuer.Audience},
		"subject": f.name + ":{{sub}}", "max_ttl": "1h", "claims": fields{"/typ": []string{"Bearer"}},
	}.with(changes))
}

// token returns an access token of alice. A nil value removes a claim.
func (f *abroad) token(changes fields) string {
	claims := mockissuer.Claims{"sub": "alice", "typ": "Bearer"}
	for name, value := range changes {
		claims[name] = value
	}
	return f.idp.Token(claims)
}

// judge checks the reason that jwt/verify gives, or "" for an active token, and that the explanation agrees.
func (f *abroad) judge(token, reason string, more ...fields) answer {
	f.t.Helper()
	a := f.must("jwt/verify/"+f.name, fields{"token": token, "explain": true}.with(append(more, nil)[0]))
	explained := ""
	for n := 0; a.text(fmt.Sprint("data.checks.", n, ".name")) != ""; n++ {
		explained = cmp.Or(explained, a.text(fmt.Sprint("data.checks.", n, ".reason")))
	}
	if explained != reason {
		f.t.Errorf("explained as %q, want %q: %s", explained, reason, a.Body)
	}
	return a.has("data.active", fmt.Sprint(reason == ""), "data.reason", reason).notes("reason", reason)
}

func (f *abroad) gateway(query, authorization string, headers ...string) answer {
	return f.send("GET", "/v1/jwt/authorize/"+f.name+query, "", append([]string{wire.HeaderToken, rootToken, "Authorization", authorization}, headers...)...)
}

func (f *abroad) revoke(body fields) answer { return f.root("POST", "jwt/revoke/"+f.name, body) }

// warnsOf checks that the response has a warning with the text, or none at all if text is "".
func (f *abroad) warnsOf(a answer, text string) {
	f.t.Helper()
	if got := a.ok().text("warnings"); !says(f.t, got, text) || text == "" && got != "" {
		f.t.Errorf("the warnings are %q, want %q", got, text)
	}
}

func TestForeignIssuerSettings(t *testing.T) {
	f := newAbroad(t)
	many := func(n int) (values []string) {
		for i := range n {
			values = append(values, fmt.Sprint("/v", i))
		}
		return values
	}
	manyRules := fields{}
	for _, pointer := range many(65) {
		manyRules[pointer] = []string{"a"}
	}
	for _, tc := range []struct {
		change fields
		text   string
	}{
		{fields{"issuer": nil, "jwks_url": nil, "algs": nil, "audience": nil, "subject": nil, "max_ttl": nil}, "algs | missing: algs, audience, issuer, jwks_url, max_ttl, subject"},
		{fields{"algs": []string{"HS256"}}, "algs | 'algs' must contain"}, {fields{"algs": []string{"none"}}, "algs | 'algs' must contain"},
		{fields{"max_ttl": 0}, "max_ttl | 'max_ttl' must be"}, {fields{"max_ttl": "745h"}, "max_ttl | 'max_ttl' must be"}, {fields{"max_ttl": "1500ms"}, "max_ttl | 'max_ttl' must be"},
		{fields{"leeway": 61}, "leeway | 'leeway' must be"},
		{fields{"subject": "{{sub}}"}, "subject | 'subject' must be like"}, {fields{"subject": "corp{{sub}}"}, "subject | 'subject' must be like"}, {fields{"subject": "corp:"}, "subject | 'subject' must be like"},
		{fields{"subject": "corp:{{oid}}:{{sub}}"}, "subject | 'subject' must be like"}, {fields{"subject": "a b:{{sub}}"}, "subject | 'subject' must be like"},
		{fields{"subject": "token:{{sub}}"}, "subject | must not begin with token:"},
		{fields{"issuer": many(9)}, "issuer | 1 to 8 values"}, {fields{"audience": []string{""}}, "audience | empty or longer"}, {fields{"issuer": "https://idp.example\n"}, "issuer | white space"},
		{fields{"audience": "sgt." + strings.Repeat("a", 48)}, "audience | looks like a token"},
		{fields{"claims": fields{"typ": []string{"a"}}}, "claims | not a JSON pointer"}, {fields{"claims": fields{"/a~b": []string{"a"}}}, "claims | not a JSON pointer"},
		{fields{"claims": fields{"/typ": []string{}}}, "claims | 1 to 64 values"}, {fields{"claims": manyRules}, "claims | limited to 64 rules"},
		{fields{"jwks_url": "/keys"}, "jwks_url | jwks_url: expected a URL"}, {fields{"jwks_ca_pem": "ca.pem"}, "jwks_url | its CA"},
		{fields{"issuer": "https://signet.example/issuers/acme/"}, "another issuer has this issuer URL"},
	} {
		f.write(tc.change).refused(400, wire.BadRequest, tc.text)
	}
	other := &abroad{f.provider, f.idp, "acme"}
	other.write(fields{"issuer": "x"}).refused(400, wire.BadRequest, "has this name")
	other.name = "sgt." + strings.Repeat("a", 48)
	other.write(fields{"issuer": "x", "subject": "x:{{sub}}"}).refused(400, wire.BadRequest, "name | name looks like a token")
	f.root("PUT", "jwt/issuers/corp", fields{"issuer": "https://new.example"}).refused(400, wire.BadRequest, "a foreign issuer already has this name")
	f.root("PUT", "jwt/issuers/new", fields{"issuer": f.idp.URL}).refused(400, wire.BadRequest, "a foreign issuer already has this name")
	f.root("DELETE", "jwt/foreign/acme", nil).refused(400, wire.BadRequest, "delete it at jwt/issuers/acme")

	f.warnsOf(f.write(fields{"claims": nil}), "ID tokens are accepted")
	f.warnsOf(f.write(fields{"subject": "idp|{{sub}}"}), "under a new name")
	f.write(fields{"jwks_ca_pem": nil}).refused(400, wire.BadRequest, "give the server's CA in 'jwks_ca_pem' (signet issuer foreign write --jwks-ca)")
	f.write(fields{"jwks_url": f.idp.URL + "/typo"}).refused(400, wire.BadRequest, "status 404").has("field", "jwks_url")
	f.judge(f.token(nil), "")
	f.write(nil).notes("subject", "corp:{{sub}}", "issuer", f.idp.URL)

	read := f.root("GET", "jwt/foreign/corp", nil).has("data.name", "corp", "data.subject", "corp:{{sub}}", "data.claims./typ.0", "Bearer", "data.keys_error", "")
	f.send("PUT", "/v1/jwt/foreign/corp", read.Body.String(), wire.HeaderToken, rootToken).has("data.creation_time", read.text("data.creation_time"), "data.max_ttl", read.text("data.max_ttl"))
	f.root("LIST", "jwt/foreign", nil).has("data.keys", "[corp]")
	f.root("LIST", "jwt/foreign?detail=true", nil).has("data.key_info.corp.subject", "corp:{{sub}}")

	f.policy("maker", `path "jwt/foreign/*" { capabilities = ["create"] }`)
	maker := f.must("auth/token/create", fields{"policies": []string{"maker"}}).text("auth.client_token")
	f.send("PUT", "/v1/jwt/foreign/corp", read.Body.String(), wire.HeaderToken, maker).refused(403, wire.PermissionDenied, "")
	for range 2 {
		f.root("DELETE", "jwt/foreign/corp", nil).ok()
	}
	f.root("GET", "jwt/foreign/corp", nil).refused(404, wire.NotFound, "")
	f.root("POST", "jwt/verify/corp", fields{"token": f.token(nil)}).refused(400, wire.IssuerNotFound, "there is no issuer")
	f.send("PUT", "/v1/jwt/foreign/corp", read.Body.String(), wire.HeaderToken, maker).ok()
}

func TestForeignTokens(t *testing.T) {
	f := newAbroad(t)
	now, ownForm := time.Now().Unix(), strings.Repeat("A", 22)
	f.write(fields{"issuer": []string{f.idp.URL, "second"}, "claims": fields{"/typ": []string{"Bearer", "DPoP"}}}).ok()
	for _, tc := range []struct {
		reason          string
		claims, request fields
	}{
		{"", nil, nil},
		{"", fields{"iss": "second", "aud": []string{"api", "other"}, "typ": []string{"x", "DPoP"}}, fields{"audience": "api", "typ": "JWT"}},
		{"", fields{"iat": nil}, nil},
		{"", fields{"iat": nil, "nbf": 0}, nil},
		{"", fields{"jti": "id~" + ownForm}, nil},
		{"", fields{"jti": "dpop~" + ownForm, "cnf": (*int)(nil)}, nil},
		{"", fields{"scope": "a b"}, fields{"scope": "b"}},
		{"", fields{"scp": []string{"a", "b"}, "jti": ownForm}, fields{"scope": "b"}},
		{"", fields{"scp": "a b"}, fields{"scope": "b"}},
		{"", fields{"cnf": fields{"jkt": "k"}}, fields{"allow_bound": true}},
		{"", fields{"scp": "b", "jti": "1", "client_id": "shop"}, fields{"scope": "b"}},
		{"insufficient_scope", fields{"scope": "a", "scp": "b"}, fields{"scope": "b"}},
		{"insufficient_scope", fields{"scp": "b", "jti": ownForm, "client_id": "shop"}, fields{"scope": "b"}}, // another Signet's
		{"wrong_issuer", fields{"iss": f.idp.URL + "/"}, nil},
		{"wrong_issuer", fields{"iss": nil}, nil},
		{"wrong_audience", fields{"aud": nil}, nil},
		{"wrong_audience", fields{"aud": "api"}, fields{"audience": "api"}},
		{"wrong_audience", nil, fields{"audience": "other"}},
		{"expired", fields{"iat": now - 3600, "exp": now - 31}, nil},
		{"not_yet_valid", fields{"iat": now + 3000}, nil},
		{"malformed", fields{"exp": nil}, nil},
		{"wrong_type", nil, fields{"typ": "at+jwt"}},
		{"wrong_type", fields{"typ": "ID"}, nil},
		{"wrong_type", fields{"typ": nil}, nil},
		{"wrong_type", fields{"iat": now - 1, "exp": now + 3600}, nil},
		{"wrong_type", fields{"iat": nil, "exp": now + 7200}, nil},
		{"wrong_type", fields{"iat": nil, "nbf": now - 3600}, nil},
		{"wrong_type", fields{"cnf": fields{"x5t#S256": "c"}}, fields{"allow_bound": true}},
		{"wrong_type", fields{"cnf": fields{"jkt": 1}}, nil},
		{"wrong_type", fields{"sub": strings.Repeat("a", 1020)}, nil},
		{"wrong_type", fields{"jti": strings.Repeat("a", 1025)}, nil},
		{"bad_proof", fields{"cnf": fields{"jkt": "k"}}, nil},
	} {
		token := f.token(tc.claims)
		f.judge(token, tc.reason, tc.request)
		if a := f.gateway("", "Bearer "+token); tc.request == nil && (a.Code == 200) != (tc.reason == "") {
			t.Errorf("%v at a gateway: %d", tc.claims, a.Code)
		}
	}
	f.warnsOf(f.judge(f.token(fields{"typ": "ID"}), "wrong_type"), "/typ is missing or has none")
	token := f.token(nil)
	signed := token[:strings.LastIndexByte(token, '.')]
	f.judge(signed+"."+strings.Repeat("A", 86), "bad_signature")
	f.judge(base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"HS256"}`))+token[strings.IndexByte(token, '.'):], "bad_signature")
	f.judge(signed, "malformed")
	f.must("jwt/verify/corp", fields{"batch_input": []fields{{"token": token}, {"token": signed}}}).
		has("data.batch_results.0.subject", "corp:alice", "data.batch_results.1.reason", "malformed")

	once := f.token(fields{"iss": "second"})
	f.judge(once, "", fields{"single_use": true})
	f.write(fields{"issuer": "second", "claims": fields{"/act/1/n": []string{"7"}}}).ok()
	f.judge(f.token(fields{"iss": "second", "act": []any{0, fields{"n": 7}}}), "")
	f.write(fields{"issuer": "second"}).ok()
	f.judge(once, "replayed")
	f.write(fields{"algs": []string{"RS256"}}).ok()
	f.judge(token, "bad_signature")
}

// Amazon Cognito names the client in an access token's client_id, and in an ID token's aud.
func TestForeignAudienceClaim(t *testing.T) {
	f := newAbroad(t)
	access := f.token(fields{"aud": nil, "client_id": mockissuer.Audience})
	f.warnsOf(f.judge(access, "wrong_audience"), "audience_claim")
	for _, name := range []string{"client_id", "/client_id"} {
		f.write(fields{"audience_claim": name}).has("data.audience_claim", name).notes("audience_claim", name)
		f.judge(access, "", fields{"audience": mockissuer.Audience})
		f.gateway("", "Bearer "+access).ok()
		f.judge(access, "wrong_audience", fields{"audience": "other"})
		f.judge(f.token(fields{"client_id": "stranger"}), "wrong_audience")
		f.warnsOf(f.judge(f.token(nil), "wrong_audience"), "ID token")
	}
	for _, name := range []string{"iss", "/a~b", "client_id "} {
		f.write(fields{"audience_claim": name}).refused(400, wire.BadRequest, "").has("field", "audience_claim")
	}
	f.write(nil).has("data.audience_claim", "")
	f.judge(access, "wrong_audience")
}

func TestForeignGroupsOverage(t *testing.T) {
	f := newAbroad(t)
	f.write(fields{"claims": fields{"/groups": []string{"ops"}}}).ok()
	f.warnsOf(f.judge(f.token(fields{"_claim_names": fields{"groups": "src1"}}), "wrong_type"), "overage")
}

func TestForeignBoundTokenAtAGateway(t *testing.T) {
	f := newAbroad(t)
	prover, err := dpop.GenerateProver()
	if err != nil {
		t.Fatal(err)
	}
	for thumbprint, status := range map[string]int{prover.Thumbprint(): 200, "another": 401} {
		token := f.token(fields{"cnf": fields{"jkt": thumbprint}})
		proof, err := prover.Prove(dpop.Claims{URL: "https://api.example/a", AccessToken: token})
		a := f.gateway("?proof=dpop", "DPoP "+token, "DPoP", proof,
			"X-Forwarded-Method", "GET", "X-Forwarded-Proto", "https", "X-Forwarded-Host", "api.example", "X-Forwarded-Uri", "/a")
		if err != nil || a.Code != status {
			t.Errorf("bound to %s: %d, %v", thumbprint, a.Code, err)
		}
	}
}

func TestForeignIssuerHasNoOtherOperations(t *testing.T) {
	f := newAbroad(t)
	token := fields{"token": f.token(nil)}
	for _, a := range []answer{
		f.root("POST", "jwt/sign/corp/access", nil), f.root("POST", "jwt/decrypt/corp", token), f.root("POST", "jwt/status/corp", token),
		f.root("POST", "jwt/rotate/corp", nil), f.root("GET", "jwt/rotation/corp", nil), f.root("GET", "jwt/issuers/corp", nil), f.root("DELETE", "jwt/issuers/corp", nil),
		f.root("PUT", "jwt/issuers/corp/profiles/p", fields{}), f.root("DELETE", "jwt/issuers/corp/clients/c", nil), f.root("POST", "jwt/grants/corp", fields{"sub": "a"}),
		f.root("POST", "jwt/verify/corp", token.with(fields{"profile": "p"})), f.revoke(fields{"client_id": "shop"}), f.revoke(fields{"sub": "alice", "sid": "s"}),
		f.send("POST", "/v1/jwt/introspect/corp", "token=a", wire.HeaderToken, rootToken, "Content-Type", formContent),
		f.send("POST", "/v1/jwt/revocation/corp", "token=a", wire.HeaderToken, rootToken, "Content-Type", formContent),
	} {
		if a.Code < 400 || !says(t, a.Body.String(), "corp is a foreign issuer") {
			t.Errorf("%s: %d %s", a.record().Path, a.Code, a.Body)
		}
	}
	for _, a := range []answer{
		f.send("GET", "/issuers/corp/jwks.json", ""), f.send("GET", "/issuers/corp/userinfo", "", "Authorization", "Bearer "+f.token(nil)),
		f.send("POST", "/issuers/corp/token", "grant_type=refresh_token&client_id=shop&refresh_token=a", "Content-Type", formContent),
	} {
		if a.Code < 400 || strings.Contains(a.Body.String(), "foreign") {
			t.Errorf("without credentials: %d %s", a.Code, a.Body)
		}
	}
}

// twin returns an ES256 token with its other valid signature, (r, n − s).
func twin(token string) string {
	t, _ := jose.Parse(token)
	s := new(big.Int).SetBytes(t.Signature[32:])
	s.Sub(elliptic.P256().Params().N, s).FillBytes(t.Signature[32:])
	return string(jose.AppendSignature(t.SigningInput, t.Signature))
}

func TestForeignRevocation(t *testing.T) {
	f := newAbroad(t)
	now := time.Now().Unix()
	f.write(fields{"issuer": []string{"first", f.idp.URL}}).ok()
	var revoked []string
	for _, tc := range []struct{ claims, request fields }{
		{fields{"jti": "1"}, nil},
		{fields{"uti": "no jti"}, nil},
		{fields{"jti": "2"}, fields{"jti": "2"}},
		{fields{"jti": "3"}, fields{"jti": "3", "exp": now + 3600}},
		{fields{"sub": "bob"}, fields{"sub": "bob"}},
		{fields{"sub": "carol"}, fields{"sub": "corp:carol"}},
		{fields{"sub": "corp:dave"}, fields{"sub": "corp:dave"}},
		{fields{"sub": "early", "iat": now + 30}, fields{"sub": "early"}}, // the issuer's clock is ahead
		{fields{"sub": "undated", "iat": nil}, fields{"sub": "undated"}},
	} {
		token := f.token(tc.claims)
		f.judge(twin(token), "")
		if tc.request == nil {
			tc.request = fields{"token": token}
		}
		f.warnsOf(f.revoke(tc.request), "")
		revoked = append(revoked, token, twin(token))
	}
	revoked = append(revoked, f.token(fields{"sub": "bob", "exp": now + 2*86400})) // too long until max_ttl is raised
	f.root("DELETE", "jwt/foreign/corp", nil).ok()
	f.name = "renamed"
	f.write(fields{"max_ttl": "744h", "leeway": 60}).ok()
	for _, token := range revoked {
		f.judge(token, "revoked")
	}
	f.judge(f.token(nil), "")
	f.revoke(fields{"sub": "erin", "issued_before": now - 10}).ok()
	f.judge(f.token(fields{"sub": "erin"}), "")

	good := f.token(nil)
	f.revoke(fields{"token": f.token(fields{"exp": now - 3600})}).has("data.expired", "true").wroteNothing()
	f.revoke(fields{"token": "a.b"}).refused(400, wire.BadRequest, "not a well-formed")
	f.revoke(fields{"token": f.token(fields{"iss": "first"})}).refused(400, wire.BadRequest, "belongs to another issuer")
	f.revoke(fields{"token": good[:len(good)-86] + strings.Repeat("A", 86)}).refused(400, wire.BadRequest, "none of the issuer's current keys")
	for range 2 {
		f.root("POST", "jwt/revoke/renamed", fields{"token": good}, "Idempotency-Key", "0123456789abcdef0123456789abcdef").has("data.effective", "everywhere")
	}
	f.judge(good, "revoked")
}

// Invariant 11: the provider moves to Signet, with its key and its iss.
func TestForeignRevocationsOutliveAnImport(t *testing.T) {
	f := newAbroad(t)
	good, used := f.token(fields{"jti": "good"}), f.token(fields{"jti": "used"})
	revoked := []string{f.token(fields{"jti": "1"}), f.token(fields{"uti": "no jti"}), f.token(fields{"sub": "bob"})}
	f.revoke(fields{"batch_input": []fields{{"jti": "1"}, {"token": revoked[1]}, {"sub": "corp:bob"}}}).ok()
	kid := f.judge(used, "", fields{"single_use": true}).text("data.header.kid")
	f.root("DELETE", "jwt/foreign/corp", nil).ok()

	wrapped, err := sdk.WrapKey(awaitWrappingKey(t, f.Server), f.idp.PrivateKey())
	if err != nil {
		t.Fatal(err)
	}
	ciphertext, _ := wrapped.Ciphertext.Value()
	f.must("jwt/issuers/corp", fields{"issuer": f.idp.URL, "import": fields{"ciphertext": ciphertext, "kid": kid}})
	f.judge(good, "")
	f.judge(used, "replayed")
	for _, token := range revoked {
		f.judge(token, "revoked")
	}
	f.must("jwt/status/corp", fields{"jti": "1"}).has("data.state", "revoked")
}

// The attack foreign_sub_collision: a foreign issuer names another issuer's user, or an application.
func TestForeignSubCollision(t *testing.T) {
	f := newAbroad(t)
	other := f.addForeign("partner")
	own, _ := f.login(loginOf("user:1"))
	claims := fields{"sub": "user:1", "client_id": "shop", "jti": f.verify(own).text("data.claims.jti")}
	token := f.token(claims)
	a := f.judge(token, "").has("data.subject", "corp:user:1", "data.client_id", "corp:shop", "data.claims.sub", "user:1")
	if r := a.record(); r.Issuer != "corp" || r.KID != "" || r.Fields["foreign_kid"] != a.text("data.header.kid") || r.Alg != "ES256" || r.JTI != claims["jti"] {
		t.Errorf("the record is %+v", r)
	}
	if hashes := f.must("sys/audit-hash", fields{"key": "corp", "operation": "jwt/verify", "input": base64.StdEncoding.EncodeToString([]byte(token))}).Body.String(); !strings.Contains(hashes, a.record().Input) {
		t.Errorf("the token's hash is not among %s", hashes)
	}
	if h := f.gateway("", "Bearer "+token).ok().Header(); h.Get("X-Signet-Subject") != "corp:user:1" || h.Get("X-Signet-Client-Id") != "corp:shop" {
		t.Errorf("the gateway gets %v", h)
	}
	f.judge(f.token(fields{"sub": "partner:alice"}), "").has("data.subject", "corp:partner:alice", "data.client_id", "")
	f.judge(f.token(fields{"sub": nil}), "").has("data.subject", "")
	other.write(fields{"subject": "corp:eu:{{sub}}"}).refused(400, wire.BadRequest, "could not be told apart")

	other.revoke(fields{"batch_input": []fields{{"sub": "user:1"}, {"jti": claims["jti"]}}}).ok()
	other.judge(other.token(claims), "revoked")
	f.verify(own).has("data.active", "true", "data.subject", "")
	f.must("jwt/revoke/acme", fields{"batch_input": []fields{{"sub": "user:1"}, {"jti": claims["jti"]}, {"client_id": "shop"}}})
	f.must("identity/applications/shop/block", fields{"reason": "a test"})
	f.judge(token, "")
	f.warnsOf(other.revoke(fields{"sub": "corp:user:1"}), "tokens weren't revoked")
	f.warnsOf(f.must("jwt/revoke/acme", fields{"sub": "corp:user:1"}), "tokens weren't revoked")

	f.warnsOf(f.write(nil), "acme/access, acme/stock")
	for _, name := range []string{"access", "stock"} {
		f.must("jwt/issuers/acme/profiles/"+name, ordersProfile().with(fields{"subject": "^user:"}))
	}
	f.warnsOf(f.write(nil), "")
	f.warnsOf(f.write(fields{"subject": "user:{{sub}}"}), "acme/access, acme/stock")
}

// The attack foreign_kid_collision: a foreign issuer publishes another issuer's kid, or its whole key.
func TestForeignKIDCollision(t *testing.T) {
	f := newAbroad(t)
	other := f.addForeign("partner")
	own, _ := f.login(loginOf("user:1"))
	kidOf := func(token string) string { parsed, _ := jose.Parse(token); return parsed.Header.KID }
	keysOf := func(idp *mockissuer.Issuer) string {
		w := httptest.NewRecorder()
		idp.ServeHTTP(w, httptest.NewRequest("GET", mockissuer.JWKSPath, nil))
		return w.Body.String()
	}
	publish := func(keys string) {
		f.idp.Handle(mockissuer.JWKSPath, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, keys) })
		f.write(nil).ok()
	}
	for victim, keys := range map[string]string{own: f.send("GET", "/issuers/acme/jwks.json", "").Body.String(), other.token(nil): keysOf(other.idp)} {
		publish(strings.Replace(keysOf(f.idp), kidOf(f.token(nil)), kidOf(victim), 1))
		f.judge(victim, "bad_signature")
		f.verify(own).has("data.active", "true")
		other.judge(other.token(nil), "")
		publish(keys)
		f.judge(victim, "wrong_issuer")
	}
	publish(keysOf(f.idp))
	other.judge(f.token(fields{"iss": other.idp.URL}), "unknown_key")
	f.verify(f.token(fields{"iss": "https://signet.example/issuers/acme"})).has("data.reason", "unknown_key")
}

// The attack jwks_fetch_limits: tokens with unknown keys flood the issuer, or its answers harm the node.
func TestJWKSFetchLimits(t *testing.T) {
	f := newAbroad(t)
	known, stranger := f.token(nil), &abroad{idp: mockissuer.Start(t)}
	f.judge(known, "")
	before, began := f.idp.Requests(mockissuer.JWKSPath), time.Now()
	for range 20 {
		stranger.idp.Rotate()
		f.judge(stranger.token(nil), "unknown_key")
	}
	if got := f.idp.Requests(mockissuer.JWKSPath) - before; got > 1+int(time.Since(began)/(30*time.Second)) {
		t.Errorf("unknown keys caused %d fetches", got)
	}

	for cause, serve := range map[string]http.HandlerFunc{
		"redirect": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, stranger.idp.URL+mockissuer.JWKSPath, http.StatusFound)
		},
		"more than 256 KiB": func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 2<<20)) },
		"more than 100 keys": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"keys":[{}`+strings.Repeat(",{}", 100)+`]}`)
		},
	} {
		f.idp.Handle(mockissuer.JWKSPath, serve)
		f.warnsOf(f.write(nil), cause)
		a := f.gateway("", "Bearer "+known).refused(503, wire.IssuerUnavailable, "can't verify the token")
		if r := a.record(); r.Outcome != audit.OutcomeFailed || strings.Contains(a.Body.String(), "127.0.0.1") {
			t.Errorf("%s is recorded as %+v", a.Body, r)
		}
		if got := f.root("GET", "jwt/foreign/corp", nil).text("data.keys_error"); !says(t, got, cause) || f.KMS.JWT.ForeignKeys.KeyFailures()["jwt/foreign/corp"] == nil {
			t.Errorf("keys_error is %q, want %q and an alarm", got, cause)
		}
	}
	if got := stranger.idp.Requests(mockissuer.JWKSPath); got != 0 {
		t.Errorf("a redirect was followed %d times", got)
	}
	f.revoke(fields{"token": known}).refused(503, wire.IssuerUnavailable, "")
	batch := fields{"batch_input": []fields{{"token": known}, {"token": "a.b"}}}
	f.must("jwt/verify/corp", batch).has("data.batch_results.0.code", "issuer_unavailable", "data.batch_results.0.reason", "", "data.batch_results.1.reason", "malformed")
	f.revoke(fields{"batch_input": []fields{{"token": known}, {"jti": "j"}}}).has("data.batch_results.0.code", "issuer_unavailable", "data.batch_results.1.jti", "j")

	f.root("DELETE", "jwt/foreign/corp", nil).ok()
	for deadline := time.Now().Add(time.Minute); f.KMS.JWT.ForeignKeys.Len() != 0; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the node keeps the keys of a deleted issuer")
		}
	}
}

// Invariant 7. A request that waits for keys delays no other, and what they change applies to it.
func TestForeignVerdictIsCheckedAgain(t *testing.T) {
	for name, change := range map[string]func(*abroad) answer{
		"revoked":  func(f *abroad) answer { return f.revoke(fields{"sub": "alice"}) },
		"deleted":  func(f *abroad) answer { return f.root("DELETE", "jwt/foreign/corp", nil) },
		"narrowed": func(f *abroad) answer { return f.write(fields{"audience": "other"}) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newAbroad(t)
			known := f.token(nil)
			f.judge(known, "")
			f.idp.Rotate()
			asked, answered := make(chan struct{}), make(chan struct{})
			release := sync.OnceFunc(func() { close(answered) })
			defer release()
			f.idp.Handle(mockissuer.JWKSPath, func(w http.ResponseWriter, r *http.Request) {
				f.idp.Handle(mockissuer.JWKSPath, nil)
				close(asked)
				<-answered
				f.idp.ServeHTTP(w, r)
			})
			waiting := make(chan *httptest.ResponseRecorder, 1)
			go func() {
				waiting <- do(f.Server, "POST", "/v1/jwt/verify/corp", rootToken, `{"token":"`+f.token(nil)+`"}`)
			}()
			<-asked
			f.must("jwt/verify/corp", fields{"token": known}).has("data.active", "true")
			change(f).ok()
			release()
			if w := <-waiting; w.Code != 503 {
				t.Errorf("%d %s", w.Code, w.Body)
			}
		})
	}
}

// Invariant 5: a caller that is told to try again must not find its token used up.
func TestForeignSingleUseDuringAWrite(t *testing.T) {
	f := newAbroad(t)
	f.judge(f.token(nil), "")
	f.idp.Rotate()
	token := f.token(nil)
	asked, written := make(chan struct{}), make(chan struct{})
	release := sync.OnceFunc(func() { close(written) })
	defer release()
	f.idp.Handle(mockissuer.JWKSPath, func(w http.ResponseWriter, r *http.Request) {
		f.idp.Handle(mockissuer.JWKSPath, nil)
		close(asked)
		<-written
		f.idp.ServeHTTP(w, r)
	})
	waiting := make(chan *httptest.ResponseRecorder, 1)
	go func() {
		waiting <- do(f.Server, "POST", "/v1/jwt/verify/corp", rootToken, `{"single_use":true,"token":"`+token+`"}`)
	}()
	<-asked
	f.write(nil).ok()
	release()
	if strings.Contains((<-waiting).Body.String(), string(wire.OutcomeUnknown)) {
		f.judge(token, "replayed")
	} else { // the write has ended the fetch
		f.judge(token, "")
	}
}
