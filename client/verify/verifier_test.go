package verify_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/verify"
)

func TestVerdicts(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		now := time.Now().Unix()
		least := object{"iss": issuerURL, "aud": audience, "exp": now + 1}
		plain, strict := i.verifier(), i.verifier(verify.Type("at+jwt"), verify.Leeway(0), verify.MaxAge(time.Minute))
		for _, c := range []struct {
			name, token   string
			plain, strict error
			hint          string
		}{
			{"good", i.token(), nil, nil, ""},
			{"empty", "", verify.Malformed, verify.Malformed, ""},
			{"no typ", i.sign(object{"alg": "EdDSA", "kid": i.kid}, least), nil, verify.WrongType, ""},
			{"no kid", i.sign(object{"alg": "EdDSA", "typ": "application/AT+JWT"}, least), nil, verify.Expired, ""},
			{"no kid, another key", newSigner().sign(object{"alg": "EdDSA"}, least), verify.UnknownKey, verify.UnknownKey, ""},
			{"another key", signer{i.kid, newSigner().private}.token(), verify.BadSignature, verify.BadSignature, ""},
			{"another name of the algorithm", i.sign(object{"alg": "Ed25519", "kid": i.kid}, least), verify.BadSignature, verify.BadSignature, ""},
			{"shared secret", i.sign(object{"alg": "HS256", "kid": "x"}, least), verify.UnknownKey, verify.UnknownKey, "jwt/verify"},
			{"id_token_as_access_token", i.token(object{"jti": jti(jose.IDToken)}), verify.WrongType, verify.WrongType, "ID token"},
			{"bound_sent_as_bearer", i.token(object{"jti": jti(jose.Bound), "cnf": object{"jkt": "k"}}), verify.BadProof, verify.BadProof, "DPoP or BehindGateway"},
			{"bound, without cnf", i.token(object{"jti": jti(jose.Bound)}), verify.BadProof, verify.BadProof, ""},
			{"cnf as an ordinary claim", i.token(object{"cnf": object{"jkt": "k"}}), nil, nil, ""},
			{"another issuer", i.token(object{"iss": issuerURL + "/"}), verify.WrongIssuer, verify.WrongIssuer, issuerURL},
			{"another audience", i.token(object{"aud": "api://other"}), verify.WrongAudience, verify.WrongAudience, audience},
			{"within the leeway", i.token(object{"exp": now - 29}), nil, verify.Expired, ""},
			{"expired", i.token(object{"exp": now - 30}), verify.Expired, verify.Expired, ""},
			{"old", i.token(object{"iat": now - 61}), nil, verify.Expired, ""},
			{"early", i.token(object{"nbf": now + 31}), verify.NotYetValid, verify.NotYetValid, ""},
			{"malformed claims", i.token(object{"exp": "never"}), verify.Malformed, verify.Malformed, "exp"},
			{"opaque", "sgo.AAAA", verify.Malformed, verify.Malformed, "jwt=1"},
			{"encrypted", "eyJh..AA.AA.AA", verify.Malformed, verify.Malformed, "jwt/decrypt"},
			{"refresh token", "sgr.AAAA", verify.WrongType, verify.WrongType, "token endpoint"},
			{"with its scheme", "Bearer " + i.token(), verify.Malformed, verify.Malformed, "in front"},
		} {
			t.Log(c.name)
			err := want(t, plain, c.token, c.plain)
			if want(t, strict, c.token, c.strict); c.hint != "" {
				mentions(t, err, c.hint)
			}
			if reason, _ := c.plain.(verify.Reason); verify.ReasonOf(err) != reason {
				t.Errorf("ReasonOf(%v) is %q", err, verify.ReasonOf(err))
			}
		}
		want(t, plain, i.token(), nil, "write", "read")
		for _, scope := range []string{"admin", "rea", "", "read write"} {
			want(t, plain, i.token(), verify.InsufficientScope, "read", scope)
		}
	})
}

func TestAnyAudience(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		v := must(verify.New(issuerURL, verify.AnyAudience(), verify.HTTPClient(&http.Client{Transport: i})))
		defer v.Close()
		want(t, v, i.token(object{"aud": "api://other"}), nil)
	})
}

func TestClaims(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		got := must(i.verifier().Verify(t.Context(), i.token(object{"jti": "1", "role": "clerk", "Role": "admin", "ORG": "x"})))
		now := time.Unix(time.Now().Unix(), 0)
		if want := (&verify.Claims{
			Issuer: issuerURL, Subject: "ann", Audience: []string{audience}, ClientID: "web", Scope: "read write", JTI: "1",
			IssuedAt: now, ExpiresAt: now.Add(time.Hour), Raw: got.Raw,
		}); !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
		var own struct {
			Role string `json:"role"`
			Org  string `json:"org"`
		}
		if err := got.Decode(&own); err != nil || own.Role != "clerk" || own.Org != "" {
			t.Errorf("%+v, %v", own, err)
		}
		if verify.FromContext(verify.NewContext(t.Context(), got)) != got {
			t.Error("the context lost the claims")
		}
	})
}

func TestZeroValuesAcceptNothing(t *testing.T) {
	inBubble(t, func(t *testing.T, i *issuer) {
		closed := i.verifier()
		closed.Close()
		for _, v := range []*verify.Verifier{nil, {}, closed} {
			want(t, v, i.token(), verify.ErrUnavailable)
			w := httptest.NewRecorder()
			v.Require()(nil).ServeHTTP(w, request("GET", "/", "Authorization", "Bearer "+i.token()))
			if w.Code != 503 || v.Ready(t.Context()) == nil {
				t.Errorf("status %d, or ready", w.Code)
			}
			v.Close()
		}
		if c := verify.FromContext(t.Context()); c != nil || c.HasScope("read") || c.Decode(new(any)) == nil {
			t.Error("there are claims without a token")
		}
	})
}

func TestSettingsAreChecked(t *testing.T) {
	t.Parallel()
	type options = []verify.Option
	aud, revocation := verify.Audience(audience), verify.CheckRevocation
	for _, c := range []struct {
		issuer  string
		options options
		want    string
	}{
		{issuerURL, nil, "Audience and AnyAudience"},
		{issuerURL, options{aud, verify.AnyAudience()}, "Audience and AnyAudience"},
		{issuerURL, options{verify.Audience("")}, "empty"},
		{issuerURL, options{aud, aud}, "only one"},
		{issuerURL, options{aud, nil}, "nil"},
		{"", options{aud}, "empty"},
		{"acme", options{aud}, "without a JWKSURL"},
		{"http://signet.example", options{aud}, "loopback"},
		{"https://ann:hunter2@signet.example", options{aud}, "user info"},
		{issuerURL + "\n", options{aud}, "must be a URL"},
		{issuerURL, options{aud, verify.JWKSURL("")}, "JWKSURL"},
		{issuerURL, options{aud, verify.Type("")}, "empty"},
		{issuerURL, options{aud, verify.Leeway(30)}, "whole seconds"},
		{issuerURL, options{aud, verify.Leeway(61 * time.Second)}, "0 to 60"},
		{issuerURL, options{aud, verify.MaxAge(0)}, "positive"},
		{issuerURL + "/.well-known/openid-configuration?appid=42", options{aud}, "must not have a query"},
		{issuerURL, options{aud, verify.HTTPClient(nil)}, "nil"},
		{issuerURL, options{aud, verify.Logger(nil)}, "nil"},
		{issuerURL, options{aud, verify.DPoP("api.example")}, "must be a URL"},
		{issuerURL, options{aud, verify.DPoP(serviceAt + "?a")}, "query"},
		{issuerURL, options{aud, verify.DPoP(serviceAt), verify.NonceKey([]byte("short"))}, "32 bytes"},
		{issuerURL, options{aud, verify.NonceKey(make([]byte, 32))}, "requires the DPoP option"},
		{issuerURL, options{aud, verify.DPoP(serviceAt), verify.BehindGateway("Authorization")}, "not both"},
		{issuerURL, options{aud, verify.BehindGateway("")}, "name of a header"},
		{issuerURL, options{aud, revocation(verify.Revocation{RoleID: "r", SecretID: "s"})}, "WhenDown"},
		{issuerURL, options{aud, revocation(verify.Revocation{RoleID: "r", WhenDown: verify.Refuse})}, "SecretID"},
		{issuerURL, options{aud, revocation(verify.Revocation{RoleID: "r", SecretID: "s", WhenDown: verify.Accept, CacheFor: -1})}, "negative"},
		{issuerURL, options{aud, revocation(verify.Revocation{RoleID: "r", SecretID: "s", WhenDown: verify.Accept, URL: "http://signet.example"})}, "loopback"},
	} {
		v, err := verify.New(c.issuer, append(options{verify.HTTPClient(&http.Client{Transport: http.NewFileTransport(http.Dir(t.TempDir()))})}, c.options...)...)
		if mentions(t, err, c.want); v != nil || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("%v, %v", v, err)
		}
	}
}

func FuzzVerify(f *testing.F) {
	s := newSigner()
	i := &issuer{signer: s, keys: [][]byte{s.jwk()}, jwksURI: issuerURL + "/jwks.json", calls: map[string]int{}}
	v := must(verify.New(issuerURL, verify.Audience(audience), verify.DPoP(serviceAt), verify.HTTPClient(&http.Client{Transport: i})))
	defer v.Close()
	f.Add("Bearer "+newSigner().token(), "", "/")
	f.Add("DPoP "+s.token(object{"jti": jti(jose.Bound), "cnf": object{"jkt": "k"}}), s.token(), "/a%2Fb|#")
	f.Fuzz(func(t *testing.T, authorization, proof, uri string) {
		r, w := request("GET", "/", "Authorization", authorization, "DPoP", proof), httptest.NewRecorder()
		r.RequestURI = uri
		claims, err := v.VerifyRequest(w, r)
		if challenge := w.Header().Get("Www-Authenticate"); claims != nil || verify.Status(err)/100 != 4 || strings.Count(challenge, `"`)%2 != 0 || strings.ContainsAny(challenge, "\r\n\\") {
			t.Errorf("%+v, %v, %q", claims, err, challenge)
		}
	})
}
