package api_test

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

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testca"
)

// foreignProvider is a provider that trusts a foreign issuer, together with the mock server that signs its tokens.
type foreignProvider struct {
	*provider
	idp  *mockissuer.Issuer
	name string
}

// newForeignProvider returns a provider with the foreign issuer corp.
func newForeignProvider(t *testing.T) *foreignProvider {
	t.Parallel()
	return newProvider(t).addForeign("corp")
}

func (p *provider) addForeign(name string) *foreignProvider {
	f := &foreignProvider{p, mockissuer.Start(p.T), name}
	f.write(nil).WantOK()
	return f
}

func (f *foreignProvider) write(changes fields) *resttest.Response {
	return f.Put("jwt/foreign/"+f.name, fields{
		"issuer":      f.idp.URL,
		"jwks_url":    f.idp.URL + mockissuer.JWKSPath,
		"jwks_ca_pem": f.idp.CA,
		"algs":        []string{"ES256"},
		"audience":    []string{"other", mockissuer.Audience},
		"subject":     f.name + ":{{sub}}", "max_ttl": "1h", "claims": fields{"/typ": []string{"Bearer"}},
	}.With(changes))
}

// token returns an access token of alice. A nil value removes a claim.
func (f *foreignProvider) token(changes fields) string {
	claims := mockissuer.Claims{"sub": "alice", "typ": "Bearer"}
	for name, value := range changes {
		claims[name] = value
	}
	return f.idp.Token(claims)
}

// wantVerifyResult checks the reason that jwt/verify gives, or "" for an active token, and that the explanation agrees.
func (f *foreignProvider) wantVerifyResult(token, reason string, more ...fields) *resttest.Response {
	f.T.Helper()
	resp := f.Post("jwt/verify/"+f.name, fields{"token": token, "explain": true}.With(append(more, nil)[0])).WantOK()
	explained := ""
	for n := 0; resp.Value(fmt.Sprint("data.checks.", n, ".name")) != ""; n++ {
		explained = cmp.Or(explained, resp.Value(fmt.Sprint("data.checks.", n, ".reason")))
	}
	if explained != reason {
		f.T.Errorf("explained as %q, want %q: %s", explained, reason, resp.Body)
	}
	return resp.WantValue("data.active", fmt.Sprint(reason == "")).
		WantValue("data.reason", reason).
		WantAuditField("reason", reason)
}

func (f *foreignProvider) gateway(query, authorization string, headers ...string) *resttest.Response {
	return f.WithHeaders("Authorization", authorization).WithHeaders(headers...).Get("jwt/authorize/" + f.name + query)
}

func (f *foreignProvider) revoke(body fields) *resttest.Response {
	return f.Post("jwt/revoke/"+f.name, body)
}

func TestForeignIssuerSettings(t *testing.T) {
	f := newForeignProvider(t)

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
		field  string
		words  string
	}{
		{
			fields{"issuer": nil, "jwks_url": nil, "algs": nil, "audience": nil, "subject": nil, "max_ttl": nil},
			"algs",
			"missing: algs, audience, issuer, jwks_url, max_ttl, subject",
		},
		{fields{"algs": []string{"HS256"}}, "algs", "'algs' must contain"},
		{fields{"algs": []string{"none"}}, "algs", "'algs' must contain"},
		{fields{"max_ttl": 0}, "max_ttl", "'max_ttl' must be"},
		{fields{"max_ttl": "745h"}, "max_ttl", "'max_ttl' must be"},
		{fields{"max_ttl": "1500ms"}, "max_ttl", "'max_ttl' must be"},
		{fields{"leeway": 61}, "leeway", "'leeway' must be"},
		{fields{"subject": "{{sub}}"}, "subject", "'subject' must be like"},
		{fields{"subject": "corp{{sub}}"}, "subject", "'subject' must be like"},
		{fields{"subject": "corp:"}, "subject", "'subject' must be like"},
		{fields{"subject": "corp:{{oid}}:{{sub}}"}, "subject", "'subject' must be like"},
		{fields{"subject": "a b:{{sub}}"}, "subject", "'subject' must be like"},
		{fields{"subject": "token:{{sub}}"}, "subject", "must not begin with token:"},
		{fields{"issuer": many(9)}, "issuer", "1 to 8 values"},
		{fields{"audience": []string{""}}, "audience", "empty or longer"},
		{fields{"issuer": "https://idp.example\n"}, "issuer", "white space"},
		{fields{"audience": "sgt." + strings.Repeat("a", 48)}, "audience", "looks like a token"},
		{fields{"claims": fields{"typ": []string{"a"}}}, "claims", "not a JSON pointer"},
		{fields{"claims": fields{"/a~b": []string{"a"}}}, "claims", "not a JSON pointer"},
		{fields{"claims": fields{"/typ": []string{}}}, "claims", "1 to 64 values"},
		{fields{"claims": manyRules}, "claims", "limited to 64 rules"},
		{fields{"jwks_url": "/keys"}, "jwks_url", "jwks_url: expected a URL"},
		{fields{"jwks_ca_pem": "ca.pem"}, "jwks_url", "its CA"},
		{fields{"issuer": "https://signet.example/issuers/acme/"}, "", "another issuer has this issuer URL"},
	} {
		f.write(tc.change).WantError(400, wire.BadRequest, tc.field).WantMessage(tc.words)
	}

	other := &foreignProvider{f.provider, f.idp, "acme"}
	other.write(fields{"issuer": "x"}).WantError(400, wire.BadRequest, "").WantMessage("has this name")
	other.name = "sgt." + strings.Repeat("a", 48)
	other.write(fields{"issuer": "x", "subject": "x:{{sub}}"}).
		WantError(400, wire.BadRequest, "name").
		WantMessage("name looks like a token")
	f.Put("jwt/issuers/corp", fields{"issuer": "https://new.example"}).
		WantError(400, wire.BadRequest, "").
		WantMessage("a foreign issuer already has this name")
	f.Put("jwt/issuers/new", fields{"issuer": f.idp.URL}).
		WantError(400, wire.BadRequest, "").
		WantMessage("a foreign issuer already has this name")
	f.Delete("jwt/foreign/acme").WantError(400, wire.BadRequest, "").WantMessage("delete it at jwt/issuers/acme")

	f.write(fields{"claims": nil}).WantOK().WantWarning("ID tokens are accepted")
	f.write(fields{"subject": "idp|{{sub}}"}).WantOK().WantWarning("under a new name")
	f.write(fields{"jwks_ca_pem": nil}).
		WantError(400, wire.BadRequest, "jwks_url").
		WantMessage("give the server's CA in 'jwks_ca_pem' (signet issuer foreign write --jwks-ca)")
	f.write(fields{"jwks_url": f.idp.URL + "/typo"}).
		WantError(400, wire.BadRequest, "jwks_url").
		WantMessage("status 404")
	f.wantVerifyResult(f.token(nil), "")
	f.write(nil).WantAuditField("subject", "corp:{{sub}}").WantAuditField("issuer", f.idp.URL)

	read := f.Get("jwt/foreign/corp").
		WantValue("data.name", "corp").
		WantValue("data.subject", "corp:{{sub}}").
		WantValue("data.claims./typ.0", "Bearer").
		WantValue("data.keys_error", "")
	f.Put("jwt/foreign/corp", read.Body.String()).
		WantValue("data.creation_time", read.Value("data.creation_time")).
		WantValue("data.max_ttl", read.Value("data.max_ttl"))
	f.List("jwt/foreign").WantValue("data.keys", "[corp]")
	f.List("jwt/foreign?detail=true").WantValue("data.key_info.corp.subject", "corp:{{sub}}")

	f.WritePolicy("maker", `path "jwt/foreign/*" { capabilities = ["create"] }`)
	maker := f.CreateToken(fields{"policies": []string{"maker"}})
	f.As(maker).Put("jwt/foreign/corp", read.Body.String()).WantError(403, wire.PermissionDenied, "")

	for range 2 {
		f.Delete("jwt/foreign/corp").WantOK()
	}

	f.Get("jwt/foreign/corp").WantError(404, wire.NotFound, "")
	f.Post("jwt/verify/corp", fields{"token": f.token(nil)}).
		WantError(400, wire.IssuerNotFound, "").
		WantMessage("there is no issuer")
	f.As(maker).Put("jwt/foreign/corp", read.Body.String()).WantOK()
}

func TestForeignTokens(t *testing.T) {
	f := newForeignProvider(t)

	now, ownForm := time.Now().Unix(), strings.Repeat("A", 22)
	f.write(fields{"issuer": []string{f.idp.URL, "second"}, "claims": fields{"/typ": []string{"Bearer", "DPoP"}}}).
		WantOK()

	for _, tc := range []struct {
		reason          string
		claims, request fields
	}{
		{"", nil, nil},
		{
			"",
			fields{"iss": "second", "aud": []string{"api", "other"}, "typ": []string{"x", "DPoP"}},
			fields{"audience": "api", "typ": "JWT"},
		},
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
		// Another Signet's.
		{"insufficient_scope", fields{"scp": "b", "jti": ownForm, "client_id": "shop"}, fields{"scope": "b"}},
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
		f.wantVerifyResult(token, tc.reason, tc.request)
		resp := f.gateway("", "Bearer "+token)
		if tc.request == nil {
			resp.WantEqual(fmt.Sprint("acceptance of the claims ", tc.claims), resp.Code == 200, tc.reason == "")
		}
	}

	f.wantVerifyResult(f.token(fields{"typ": "ID"}), "wrong_type").WantOK().WantWarning("/typ is missing or has none")
	token := f.token(nil)
	signed := token[:strings.LastIndexByte(token, '.')]
	f.wantVerifyResult(signed+"."+strings.Repeat("A", 86), "bad_signature")
	f.wantVerifyResult(
		base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"HS256"}`))+token[strings.IndexByte(token, '.'):],
		"bad_signature")
	f.wantVerifyResult(signed, "malformed")
	f.Post("jwt/verify/corp", fields{"batch_input": []fields{{"token": token}, {"token": signed}}}).
		WantOK().
		WantValue("data.batch_results.0.subject", "corp:alice").
		WantValue("data.batch_results.1.reason", "malformed")

	once := f.token(fields{"iss": "second"})
	f.wantVerifyResult(once, "", fields{"single_use": true})
	f.write(fields{"issuer": "second", "claims": fields{"/act/1/n": []string{"7"}}}).WantOK()
	f.wantVerifyResult(f.token(fields{"iss": "second", "act": []any{0, fields{"n": 7}}}), "")
	f.write(fields{"issuer": "second"}).WantOK()
	f.wantVerifyResult(once, "replayed")
	f.write(fields{"algs": []string{"RS256"}}).WantOK()
	f.wantVerifyResult(token, "bad_signature")
}

// Amazon Cognito names the client in an access token's client_id, and in an ID token's aud.
func TestForeignAudienceClaim(t *testing.T) {
	f := newForeignProvider(t)

	access := f.token(fields{"aud": nil, "client_id": mockissuer.Audience})
	f.wantVerifyResult(access, "wrong_audience").WantOK().WantWarning("audience_claim")

	for _, name := range []string{"client_id", "/client_id"} {
		f.write(fields{"audience_claim": name}).
			WantValue("data.audience_claim", name).
			WantAuditField("audience_claim", name)
		f.wantVerifyResult(access, "", fields{"audience": mockissuer.Audience})
		f.gateway("", "Bearer "+access).WantOK()
		f.wantVerifyResult(access, "wrong_audience", fields{"audience": "other"})
		f.wantVerifyResult(f.token(fields{"client_id": "stranger"}), "wrong_audience")
		f.wantVerifyResult(f.token(nil), "wrong_audience").WantOK().WantWarning("ID token")
	}

	for _, name := range []string{"iss", "/a~b", "client_id "} {
		f.write(fields{"audience_claim": name}).WantError(400, wire.BadRequest, "audience_claim")
	}

	f.write(nil).WantValue("data.audience_claim", "")
	f.wantVerifyResult(access, "wrong_audience")
}

func TestForeignGroupsOverage(t *testing.T) {
	f := newForeignProvider(t)

	f.write(fields{"claims": fields{"/groups": []string{"ops"}}}).WantOK()
	f.wantVerifyResult(f.token(fields{"_claim_names": fields{"groups": "src1"}}), "wrong_type").
		WantOK().
		WantWarning("overage")
}

func TestForeignBoundTokenAtAGateway(t *testing.T) {
	f := newForeignProvider(t)

	prover, err := dpop.GenerateProver()
	if err != nil {
		t.Fatal(err)
	}

	for thumbprint, status := range map[string]int{prover.Thumbprint(): 200, "another": 401} {
		token := f.token(fields{"cnf": fields{"jkt": thumbprint}})
		proof, err := prover.Prove(dpop.Claims{URL: "https://api.example/a", AccessToken: token})
		if err != nil {
			t.Fatal(err)
		}

		resp := f.gateway("?proof=dpop", "DPoP "+token, "DPoP", proof,
			"X-Forwarded-Method", "GET",
			"X-Forwarded-Proto", "https",
			"X-Forwarded-Host", "api.example",
			"X-Forwarded-Uri", "/a")
		resp.WantStatus(status)
	}
}

func TestForeignIssuerHasNoOtherOperations(t *testing.T) {
	f := newForeignProvider(t)

	token := fields{"token": f.token(nil)}

	for _, resp := range []*resttest.Response{
		f.Post("jwt/sign/corp/access", "{}"), f.Post("jwt/decrypt/corp", token), f.Post("jwt/status/corp", token),
		f.Post("jwt/rotate/corp", "{}"), f.Get("jwt/rotation/corp"), f.Get("jwt/issuers/corp"),
		f.Delete("jwt/issuers/corp"),
		f.Put("jwt/issuers/corp/profiles/p", fields{}), f.Delete("jwt/issuers/corp/clients/c"),
		f.Post("jwt/grants/corp", fields{"sub": "a"}),
		f.Post("jwt/verify/corp", token.With(fields{"profile": "p"})), f.revoke(fields{"client_id": "shop"}),
		f.revoke(fields{"sub": "alice", "sid": "s"}),
		f.WithHeaders("Content-Type", resttest.FormContent).Post("jwt/introspect/corp", "token=a"),
		f.WithHeaders("Content-Type", resttest.FormContent).Post("jwt/revocation/corp", "token=a"),
	} {
		if resp.Code < 400 {
			resp.Errorf("the status is %d, want an error", resp.Code)
		}
		resp.WantBodyContains("corp is a foreign issuer")
	}

	for _, resp := range []*resttest.Response{
		f.Anonymous().Get("/issuers/corp/jwks.json"),
		f.Anonymous().WithHeaders("Authorization", "Bearer "+f.token(nil)).Get("/issuers/corp/userinfo"),
		f.Anonymous().WithHeaders("Content-Type", resttest.FormContent).
			Post("/issuers/corp/token", "grant_type=refresh_token&client_id=shop&refresh_token=a"),
	} {
		if resp.Code < 400 {
			resp.Errorf("the status is %d, want an error", resp.Code)
		}
		resp.WantBodyOmits("foreign")
	}
}

// withOtherSignature returns an ES256 token with its other valid signature, (r, n − s).
func withOtherSignature(token string) string {
	t, _ := jose.Parse(token)
	s := new(big.Int).SetBytes(t.Signature[32:])
	s.Sub(elliptic.P256().Params().N, s).FillBytes(t.Signature[32:])
	return string(jose.AppendSignature(t.SigningInput, t.Signature))
}

func TestForeignRevocation(t *testing.T) {
	f := newForeignProvider(t)

	now := time.Now().Unix()
	f.write(fields{"issuer": []string{"first", f.idp.URL}}).WantOK()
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
		f.wantVerifyResult(withOtherSignature(token), "")
		if tc.request == nil {
			tc.request = fields{"token": token}
		}
		f.revoke(tc.request).WantOK().WantNoWarnings()
		revoked = append(revoked, token, withOtherSignature(token))
	}

	revoked = append(revoked, f.token(fields{"sub": "bob", "exp": now + 2*86400})) // too long until max_ttl is raised
	f.Delete("jwt/foreign/corp").WantOK()
	f.name = "renamed"
	f.write(fields{"max_ttl": "744h", "leeway": 60}).WantOK()

	for _, token := range revoked {
		f.wantVerifyResult(token, "revoked")
	}

	f.wantVerifyResult(f.token(nil), "")
	f.revoke(fields{"sub": "erin", "issued_before": now - 10}).WantOK()
	f.wantVerifyResult(f.token(fields{"sub": "erin"}), "")

	good := f.token(nil)
	f.revoke(fields{"token": f.token(fields{"exp": now - 3600})}).WantValue("data.expired", "true").WantNoWrite()
	f.revoke(fields{"token": "a.b"}).WantError(400, wire.BadRequest, "").WantMessage("not a well-formed")
	f.revoke(fields{"token": f.token(fields{"iss": "first"})}).
		WantError(400, wire.BadRequest, "").
		WantMessage("belongs to another issuer")
	f.revoke(fields{"token": good[:len(good)-86] + strings.Repeat("A", 86)}).
		WantError(400, wire.BadRequest, "").
		WantMessage("none of the issuer's current keys")

	for range 2 {
		f.WithHeaders("Idempotency-Key", "0123456789abcdef0123456789abcdef").
			Post("jwt/revoke/renamed", fields{"token": good}).
			WantValue("data.effective", "everywhere")
	}

	f.wantVerifyResult(good, "revoked")
}

// Invariant 11: the provider moves to Signet, with its key and its iss.
func TestForeignRevocationsOutliveAnImport(t *testing.T) {
	f := newForeignProvider(t)

	good, used := f.token(fields{"jti": "good"}), f.token(fields{"jti": "used"})
	revoked := []string{f.token(fields{"jti": "1"}), f.token(fields{"uti": "no jti"}), f.token(fields{"sub": "bob"})}
	f.revoke(fields{"batch_input": []fields{{"jti": "1"}, {"token": revoked[1]}, {"sub": "corp:bob"}}}).WantOK()
	kid := f.wantVerifyResult(used, "", fields{"single_use": true}).Value("data.header.kid")
	f.Delete("jwt/foreign/corp").WantOK()

	wrapped, err := sdk.WrapKey(f.WrappingKey(), f.idp.PrivateKey())
	if err != nil {
		t.Fatal(err)
	}

	ciphertext, _ := wrapped.Ciphertext.Value()
	f.Post("jwt/issuers/corp", fields{"issuer": f.idp.URL, "import": fields{"ciphertext": ciphertext, "kid": kid}}).
		WantOK()
	f.wantVerifyResult(good, "")
	f.wantVerifyResult(used, "replayed")

	for _, token := range revoked {
		f.wantVerifyResult(token, "revoked")
	}

	f.Post("jwt/status/corp", fields{"jti": "1"}).WantOK().WantValue("data.state", "revoked")
}

// The attack foreign_sub_collision: a foreign issuer names another issuer's user, or an application.
func TestForeignSubCollision(t *testing.T) {
	f := newForeignProvider(t)

	other := f.addForeign("partner")
	own, _ := f.login(loginRequest("user:1"))
	claims := fields{"sub": "user:1", "client_id": "shop", "jti": f.verify(own).Value("data.claims.jti")}
	token := f.token(claims)
	resp := f.wantVerifyResult(token, "").
		WantValue("data.subject", "corp:user:1").
		WantValue("data.client_id", "corp:shop").
		WantValue("data.claims.sub", "user:1")
	resp.WantEqual("the audited Issuer", resp.Record().Issuer, "corp")
	resp.WantEqual("the audited KID", resp.Record().KID, "")
	resp.WantAuditField("foreign_kid", resp.Value("data.header.kid"))
	resp.WantEqual("the audited Alg", resp.Record().Alg, "ES256")
	resp.WantEqual("the audited JTI", resp.Record().JTI, claims["jti"])
	f.Post("sys/audit-hash", fields{
		"key":       "corp",
		"operation": "jwt/verify",
		"input":     base64.StdEncoding.EncodeToString([]byte(token)),
	}).
		WantOK().
		WantBodyContains(resp.Record().Input)
	f.gateway("", "Bearer "+token).
		WantOK().
		WantHeader("X-Signet-Subject", "corp:user:1").
		WantHeader("X-Signet-Client-Id", "corp:shop")
	f.wantVerifyResult(f.token(fields{"sub": "partner:alice"}), "").
		WantValue("data.subject", "corp:partner:alice").
		WantValue("data.client_id", "")
	f.wantVerifyResult(f.token(fields{"sub": nil}), "").WantValue("data.subject", "")
	other.write(fields{"subject": "corp:eu:{{sub}}"}).
		WantError(400, wire.BadRequest, "").
		WantMessage("could not be told apart")

	other.revoke(fields{"batch_input": []fields{{"sub": "user:1"}, {"jti": claims["jti"]}}}).WantOK()
	other.wantVerifyResult(other.token(claims), "revoked")
	f.verify(own).WantValue("data.active", "true").WantValue("data.subject", "")
	f.Post("jwt/revoke/acme", fields{
		"batch_input": []fields{{"sub": "user:1"}, {"jti": claims["jti"]}, {"client_id": "shop"}},
	}).
		WantOK()
	f.Post("identity/applications/shop/block", fields{"reason": "a test"}).WantOK()
	f.wantVerifyResult(token, "")
	other.revoke(fields{"sub": "corp:user:1"}).WantOK().WantWarning("tokens weren't revoked")
	f.Post("jwt/revoke/acme", fields{"sub": "corp:user:1"}).WantOK().WantWarning("tokens weren't revoked")

	f.write(nil).WantOK().WantWarning("acme/access, acme/stock")

	for _, name := range []string{"access", "stock"} {
		f.Post("jwt/issuers/acme/profiles/"+name, resttest.OrdersProfile().With(fields{"subject": "^user:"})).WantOK()
	}

	f.write(nil).WantOK().WantNoWarnings()
	f.write(fields{"subject": "user:{{sub}}"}).WantOK().WantWarning("acme/access, acme/stock")
}

// The attack foreign_kid_collision: a foreign issuer publishes another issuer's kid, or its whole key.
func TestForeignKIDCollision(t *testing.T) {
	f := newForeignProvider(t)

	other := f.addForeign("partner")
	own, _ := f.login(loginRequest("user:1"))
	kidOf := func(token string) string { parsed, _ := jose.Parse(token); return parsed.Header.KID }
	keysOf := func(idp *mockissuer.Issuer) string {
		w := httptest.NewRecorder()
		idp.ServeHTTP(w, httptest.NewRequest("GET", mockissuer.JWKSPath, nil))
		return w.Body.String()
	}

	publish := func(keys string) {
		f.idp.Handle(mockissuer.JWKSPath, func(w http.ResponseWriter,
			_ *http.Request) {
			_, _ = io.WriteString(w, keys)
		})
		f.write(nil).WantOK()
	}

	for victim, keys := range map[string]string{
		own:              f.Anonymous().Get("/issuers/acme/jwks.json").Body.String(),
		other.token(nil): keysOf(other.idp),
	} {
		publish(strings.Replace(keysOf(f.idp), kidOf(f.token(nil)), kidOf(victim), 1))
		f.wantVerifyResult(victim, "bad_signature")
		f.verify(own).WantValue("data.active", "true")
		other.wantVerifyResult(other.token(nil), "")
		publish(keys)
		f.wantVerifyResult(victim, "wrong_issuer")
	}

	publish(keysOf(f.idp))
	other.wantVerifyResult(f.token(fields{"iss": other.idp.URL}), "unknown_key")
	f.verify(f.token(fields{"iss": "https://signet.example/issuers/acme"})).WantValue("data.reason", "unknown_key")
}

// The attack jwks_fetch_limits: tokens with unknown keys flood the issuer, or its answers harm the node.
func TestJWKSFetchLimits(t *testing.T) {
	f := newForeignProvider(t)

	known := f.token(nil)
	untrusted := &foreignProvider{idp: mockissuer.Start(t)}
	f.wantVerifyResult(known, "")
	before, began := f.idp.Requests(mockissuer.JWKSPath), time.Now()

	for range 20 {
		untrusted.idp.Rotate()
		f.wantVerifyResult(untrusted.token(nil), "unknown_key")
	}
	if got := f.idp.Requests(mockissuer.JWKSPath) - before; got > 1+int(time.Since(began)/(30*time.Second)) {
		t.Errorf("unknown keys caused %d fetches", got)
	}

	for cause, serve := range map[string]http.HandlerFunc{
		"redirect": func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, untrusted.idp.URL+mockissuer.JWKSPath, http.StatusFound)
		},
		"more than 256 KiB": func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(make([]byte, 2<<20)) },
		"more than 100 keys": func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, `{"keys":[{}`+strings.Repeat(",{}", 100)+`]}`)
		},
	} {
		f.idp.Handle(mockissuer.JWKSPath, serve)
		f.write(nil).WantOK().WantWarning(cause)
		resp := f.gateway("", "Bearer "+known).
			WantError(503, wire.IssuerUnavailable, "").
			WantMessage("can't verify the token")
		resp.WantEqual("the audited Outcome", resp.Record().Outcome, audit.OutcomeFailed)
		resp.WantBodyOmits("127.0.0.1")
		f.Get("jwt/foreign/corp").WantValueContains("data.keys_error", cause)
		if f.Server.KMS.JWT.ForeignKeys.KeyFailures()["jwt/foreign/corp"] == nil {
			t.Errorf("%s: the node has no key failure, want one for the alarm", cause)
		}
	}
	if got := untrusted.idp.Requests(mockissuer.JWKSPath); got != 0 {
		t.Errorf("a redirect was followed %d times", got)
	}

	f.revoke(fields{"token": known}).WantError(503, wire.IssuerUnavailable, "")
	batch := fields{"batch_input": []fields{{"token": known}, {"token": "a.b"}}}
	f.Post("jwt/verify/corp", batch).
		WantOK().
		WantValue("data.batch_results.0.code", "issuer_unavailable").
		WantValue("data.batch_results.0.reason", "").
		WantValue("data.batch_results.1.reason", "malformed")
	f.revoke(fields{"batch_input": []fields{{"token": known}, {"jti": "j"}}}).
		WantValue("data.batch_results.0.code", "issuer_unavailable").
		WantValue("data.batch_results.1.jti", "j")

	f.Delete("jwt/foreign/corp").WantOK()

	poll.Eventually(t, "the issuer's keys are dropped", func() bool { return f.Server.KMS.JWT.ForeignKeys.Len() == 0 })
}

// Invariant 7. A request that waits for keys delays no other, and what they change applies to it.
func TestForeignVerdictIsCheckedAgain(t *testing.T) {
	for name, change := range map[string]func(*foreignProvider) *resttest.Response{
		"revoked":  func(f *foreignProvider) *resttest.Response { return f.revoke(fields{"sub": "alice"}) },
		"deleted":  func(f *foreignProvider) *resttest.Response { return f.Delete("jwt/foreign/corp") },
		"narrowed": func(f *foreignProvider) *resttest.Response { return f.write(fields{"audience": "other"}) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newForeignProvider(t)
			known := f.token(nil)
			f.wantVerifyResult(known, "")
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
			waiting := make(chan *resttest.Response, 1)
			go func() {
				waiting <- f.Post("jwt/verify/corp", `{"token":"`+f.token(nil)+`"}`)
			}()
			<-asked
			f.Post("jwt/verify/corp", fields{"token": known}).WantOK().WantValue("data.active", "true")
			change(f).WantOK()
			release()
			resp := <-waiting
			resp.WantStatus(503)
		})
	}
}

// Invariant 5: a caller that is told to try again must not find its token used up.
func TestForeignSingleUseDuringAWrite(t *testing.T) {
	f := newForeignProvider(t)

	f.wantVerifyResult(f.token(nil), "")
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

	waiting := make(chan *resttest.Response, 1)
	go func() {
		waiting <- f.Post("jwt/verify/corp", `{"single_use":true,"token":"`+token+`"}`)
	}()
	<-asked
	f.write(nil).WantOK()
	release()
	if strings.Contains((<-waiting).Body.String(), string(wire.OutcomeUnknown)) {
		f.wantVerifyResult(token, "replayed")
	} else { // the write has ended the fetch
		f.wantVerifyResult(token, "")
	}
}

func TestDamagedPEMIsRejected(t *testing.T) {
	f := newForeignProvider(t)

	for mount, typ := range map[string]string{"github": "jwt", "sso": "oidc", "eu/k8s": "kubernetes", "tls": "cert"} {
		f.Post("sys/auth/"+mount, fields{"type": typ}).WantOK()
	}

	f.Post("transit/keys/signer", fields{"type": "ecdsa-p256"}).WantOK()

	damaged := func(block string) string { return block + block[1:] }
	ca := damaged(f.idp.CA)
	key := damaged(f.idp.PublicKey())
	jwks := fields{"jwks_url": f.idp.URL + mockissuer.JWKSPath, "jwks_ca_pem": ca, "bound_issuer": f.idp.URL}

	for _, c := range []struct {
		path, field string
		body        fields
	}{
		{"auth/github/config", "jwks_ca_pem", jwks},
		{"auth/github/config", "jwks_pairs", fields{"jwks_pairs": []fields{jwks}}},
		{"auth/github/config", "jwt_validation_pubkeys", fields{"jwt_validation_pubkeys": key, "bound_issuer": "a"}},
		{"auth/sso/config", "oidc_discovery_ca_pem", fields(f.idp.Config()).With(fields{"oidc_discovery_ca_pem": ca})},
		{"auth/eu/k8s/config", "kubernetes_ca_cert", fields{"kubernetes_host": f.idp.URL, "kubernetes_ca_cert": ca}},
		{"auth/eu/k8s/config", "pem_keys", fields{"kubernetes_host": f.idp.URL, "pem_keys": []string{key}}},
		{"auth/tls/certs/r", "certificate", fields{"certificate": ca}},
		{"auth/tls/crls/r", "crl", fields{"crl": damaged(testca.Root(t, "ca").CRL(t))}},
		{"transit/keys/signer/set-certificate", "certificate_chain", fields{"certificate_chain": ca}},
		{"transit/keys/public/import", "public_key", fields{"type": "ecdsa-p256", "public_key": key}},
		{"sys/storage/raft/join", "leader_ca_cert", fields{"leader_api_addr": f.idp.URL, "leader_ca_cert": ca}},
	} {
		f.Post(c.path, c.body).WantError(400, wire.BadRequest, c.field).WantMessage("block 2 is damaged")
	}

	f.write(fields{"jwks_ca_pem": ca}).WantError(400, wire.BadRequest, "jwks_ca_pem").WantMessage("block 2 is damaged")
}

func TestForeignIssuerWithAQueryAndEmptyKeyOps(t *testing.T) {
	f := newForeignProvider(t)

	f.idp.Handle("/app-keys", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "appid=42" {
			http.NotFound(w, r)
			return
		}
		keys := httptest.NewRecorder()
		f.idp.ServeHTTP(keys, httptest.NewRequest("GET", mockissuer.JWKSPath, nil))
		_, _ = w.Write([]byte(strings.Replace(keys.Body.String(), `"kty"`, `"key_ops":[],"kty"`, 1)))
	})

	f.write(fields{"jwks_url": f.idp.URL + "/app-keys?appid=42"}).WantOK()
	f.wantVerifyResult(f.token(nil), "")
}
