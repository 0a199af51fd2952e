package api_test

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/jose"
	local "github.com/signet-kms/signet/client/verify"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// This file crosses every entry point that accepts a JWT with every reason to reject one. An entry point must
// reject every faulty token, unless its row lists an exception and says why. The tests in jwt_matrix_source_test.go
// fail if the product has an entry point or a reason that is missing here.

// tokenFault is one thing that is wrong with an otherwise valid token.
type tokenFault struct {
	name   string
	reason jose.Reason // what jwt/verify says

	header, claims fields                              // changes before the token is signed
	damage         func(token string) string           // a change after it is signed
	then           func(s *trustSetup, t *matrixToken) // a request that makes the token invalid

	ofKey           bool   // then affects every token of the key, so the fault needs its own issuer
	madeAt, checkAt string // if set, the kind of issuer that the fault needs before and after a move
}

func tokenFaults() []tokenFault {
	revoke := func(field string) func(*trustSetup, *matrixToken) {
		return func(s *trustSetup, t *matrixToken) {
			s.Post("jwt/revoke/"+s.name, fields{field: t.claims.With(fields{"token": t.text})[field]}).WantOK()
		}
	}
	compromise := func(s *trustSetup, _ *matrixToken) {
		s.Post("jwt/compromise/"+s.name, fields{"kid": s.kid}).WantOK()
	}
	now := time.Now().Unix()
	return []tokenFault{
		{
			name:   "four segments",
			reason: jose.ReasonMalformed,
			damage: func(token string) string { return token + ".AAAA" },
		},
		{name: "alg none", reason: jose.ReasonMalformed, header: fields{"alg": "none"}},
		{name: "crit header", reason: jose.ReasonMalformed, header: fields{"crit": []string{"x"}}},
		{name: "wrong signature", reason: jose.ReasonBadSignature, damage: func(token string) string {
			return token[:len(token)-86] + strings.Repeat("A", 86)
		}},
		{name: "unknown kid", reason: jose.ReasonUnknownKey, header: fields{"kid": "other"}},
		{name: "suspended key", reason: jose.ReasonUnknownKey, ofKey: true, madeAt: ownIssuer, checkAt: ownIssuer,
			then: func(s *trustSetup, _ *matrixToken) {
				s.Post("jwt/issuers/"+s.name+"/state", fields{"version": 1, "state": "suspended"}).WantOK()
			}},
		{
			name:   "ID token",
			reason: jose.ReasonWrongType,
			claims: fields{"jti": jose.NewJTI(jose.IDToken, &[16]byte{}), "typ": "ID"},
		},
		{name: "wrong iss", reason: jose.ReasonWrongIssuer, claims: fields{"iss": "https://other.example"}},
		{name: "wrong aud", reason: jose.ReasonWrongAudience, claims: fields{"aud": "other"}},
		{name: "expired", reason: jose.ReasonExpired, claims: fields{"iat": now - 7200, "exp": now - 3600}},
		{name: "nbf in the future", reason: jose.ReasonNotYetValid, claims: fields{"nbf": now + 3000}},
		{name: "revoked by token", reason: jose.ReasonRevoked, then: revoke("token")},
		{
			name:   "revoked by token, no jti",
			reason: jose.ReasonRevoked,
			claims: fields{"jti": nil},
			then:   revoke("token"),
		},
		{name: "revoked by jti", reason: jose.ReasonRevoked, then: revoke("jti")},
		{name: "revoked by sub", reason: jose.ReasonRevoked, then: revoke("sub")},
		{name: "revoked by client", reason: jose.ReasonRevoked, madeAt: ownIssuer, then: revoke("client_id")},
		{name: "blocked application", reason: jose.ReasonRevoked, madeAt: ownIssuer, checkAt: ownIssuer,
			then: func(s *trustSetup, t *matrixToken) {
				at := "identity/applications/" + t.claims["client_id"].(string)
				s.Post(at, fields{}).WantOK()
				s.Post(at+"/block", fields{"reason": "a test"}).WantOK()
			}},
		{name: "compromised key", reason: jose.ReasonKeyCompromised, ofKey: true, madeAt: ownIssuer, then: compromise},
		{name: "compromised key, no kid", reason: jose.ReasonKeyCompromised, ofKey: true, madeAt: ownIssuer,
			then:   compromise,
			header: fields{"kid": nil}},
		{name: "bound by DPoP", reason: jose.ReasonBadProof,
			claims: fields{"jti": jose.NewJTI(jose.Bound, &[16]byte{}), "cnf": fields{"jkt": pkceChallenge}}},
		// In Signet's tokens it is a custom claim.
		{name: "bound to a certificate", reason: jose.ReasonWrongType, checkAt: foreignIssuer,
			claims: fields{"cnf": fields{"x5t#S256": pkceChallenge}}},
		{name: "missing scope", reason: jose.ReasonInsufficientScope, claims: fields{"scope": "other"}},
		{name: "used up", reason: jose.ReasonReplayed, then: func(s *trustSetup, t *matrixToken) {
			s.Post("jwt/verify/"+s.name, fields{"token": t.text, "single_use": true}).
				WantOK().
				WantValue("data.active", "true")
		}},
	}
}

// exceptions maps the name of a fault to the reason why an entry point accepts it.
type exceptions map[string]string

func except(why string, faults ...string) exceptions {
	e := exceptions{}
	for _, name := range faults {
		e[name] = why
	}
	return e
}

func (e exceptions) and(why string, faults ...string) exceptions {
	more := except(why, faults...)
	maps.Copy(more, e)
	return more
}

// entryPoint is one way to have a JWT accepted.
type entryPoint struct {
	name     string
	function string // the exported function behind it; see TestJWTMatrixHasEveryCallerOfTheParser
	route    string // its pattern in the route table, if it has one

	// try returns "" if the token is accepted. Otherwise it returns the reason, or rejected if that is not known.
	try func(s *trustSetup, token string) jose.Reason

	ownOnly bool // it does not work with foreign issuers
	login   bool // it needs no issuer in Signet
	accepts exceptions
}

const rejected jose.Reason = "rejected"

func jwtEntryPoints() []entryPoint {
	const (
		service     = "kms/jwt.Service."
		audience    = mockissuer.ClientID
		roleDecides = "a login checks the rules of its role, which can bind any claim"
		callerProof = "the response marks the token as bound, and the caller must check the proof"
		onlyJWKS    = "a JWKS does not show it; CheckRevocation does"
	)
	demands := fields{"audience": audience, "scope": "openid"}
	verifyWith := func(more fields) func(*trustSetup, string) jose.Reason {
		return func(s *trustSetup, token string) jose.Reason {
			return verifyResult(s.Post("jwt/verify/"+s.name, demands.With(more).With(fields{"token": token})).WantOK(),
				"data")
		}
	}
	gateway := func(query string) func(*trustSetup, string) jose.Reason {
		return func(s *trustSetup, token string) jose.Reason {
			resp := s.WithHeaders("Authorization", "Bearer "+token).
				Get("jwt/authorize/" + s.name + "?scope=openid&audience=" + audience + query)
			return auditedReason(resp, resp.Code == 200)
		}
	}
	introspect := func(path, accept string) func(*trustSetup, string) jose.Reason {
		return func(s *trustSetup, token string) jose.Reason {
			resp := s.WithHeaders("Content-Type", resttest.FormContent, "Accept", accept).
				Post(strings.Replace(path, "NAME", s.name, 1),
					url.Values{"token": {token}, "audience": {audience}}.Encode()).
				WantOK()
			return auditedReason(resp, resp.Value("active") == "true" || resp.Body.String() == token)
		}
	}
	login := func(mount, endpoint string) func(*trustSetup, string) jose.Reason {
		return func(s *trustSetup, token string) jose.Reason {
			return loginResult(s.Post(s.mount(mount)+"/"+endpoint, fields{"role": "r", "jwt": token}))
		}
	}
	jwtLogin := except(roleDecides, "missing scope").and("ID tokens are what most issuers provide for a login",
		"ID token")
	kubeLogin := except(roleDecides, "missing scope", "ID token").
		and("the API server checks nbf, and its stand-in here accepts every token", "nbf in the future").
		and("keys in PEM have no kid", "unknown kid")
	introspection := except("the caller reads the scope from the response", "missing scope")
	anyAudience := except("UserInfo serves the access tokens of every API (OpenID Connect Core 1.0, section 5.3)",
		"wrong aud")
	return []entryPoint{
		{name: "verify", function: service + "Verify", route: "jwt/verify/{issuer}", try: verifyWith(nil)},
		{name: "verify, batch", try: func(s *trustSetup, token string) jose.Reason {
			return verifyResult(
				s.Post("jwt/verify/"+s.name, demands.With(fields{"batch_input": []fields{{"token": token}}})).WantOK(),
				"data.batch_results.0")
		}},
		{
			name:    "verify, allow_bound",
			try:     verifyWith(fields{"allow_bound": true}),
			accepts: except(callerProof, "bound by DPoP"),
		},
		{name: "decrypt", function: service + "Decrypt", route: "jwt/decrypt/{issuer}", ownOnly: true,
			try: func(s *trustSetup, token string) jose.Reason {
				return verifyResult(
					s.Post("jwt/decrypt/"+s.name, demands.With(fields{"token": s.encrypt(token)})).WantOK(), "data")
			}},
		{name: "gateway", function: service + "Authorize", route: "jwt/authorize/{issuer}", try: gateway("")},
		{name: "gateway, unwrap", try: gateway("&jwt=1")},
		{name: "introspection", function: service + "Introspect", route: "jwt/introspect/{issuer}", ownOnly: true,
			try:     introspect("/v1/jwt/introspect/NAME", "*/*"),
			accepts: introspection.and(callerProof, "bound by DPoP")},
		{name: "introspection at the issuer", route: "/issuers/{issuer}/introspect", ownOnly: true,
			try:     introspect("/issuers/NAME/introspect", "*/*"),
			accepts: introspection.and(callerProof, "bound by DPoP")},
		{
			name:    "introspection, unwrap",
			ownOnly: true,
			try:     introspect("/issuers/NAME/introspect", mediaJWT),
			accepts: introspection,
		},
		{
			name:     "UserInfo",
			function: service + "UserInfo",
			route:    "/issuers/{issuer}/userinfo",
			ownOnly:  true,
			try:      (*trustSetup).userInfo,
			accepts:  anyAudience,
		},
		{name: "UserInfo, encrypted", ownOnly: true, accepts: anyAudience,
			try: func(s *trustSetup, token string) jose.Reason { return s.userInfo(s.encrypt(token)) }},
		{name: "status", function: service + "Examine", route: "jwt/status/{issuer}", ownOnly: true,
			try: (*trustSetup).status,
			accepts: except("it reports a token's state to an auditor, and grants no access", "wrong aud",
				"missing scope", "bound by DPoP")},

		{name: "jwt login", function: "kms/auth/jwtauth.Service.Login", route: "auth/jwt/login", login: true,
			try: login("jwt", "login"), accepts: jwtLogin},
		{name: "jwt explain", function: "kms/auth/jwtauth.Service.Explain", route: "auth/jwt/explain", login: true,
			try: login("jwt", "explain"), accepts: jwtLogin},
		{name: "OIDC callback", function: "kms/auth/jwtauth.Service.Callback", route: "auth/jwt/oidc/callback",
			login: true,
			try:   (*trustSetup).callback,
			accepts: jwtLogin.and("Signet gets the token from the provider, so no client presents it", "bound by DPoP",
				"bound to a certificate")},
		{name: "kubernetes login", function: "kms/auth/kubeauth.Service.Login", route: "auth/kubernetes/login",
			login: true,
			try:   login("kubernetes", "login"), accepts: kubeLogin},
		{name: "kubernetes explain", function: "kms/auth/kubeauth.Service.Explain", route: "auth/kubernetes/explain",
			login: true,
			try:   login("kubernetes", "explain"), accepts: kubeLogin},

		{name: "client/verify, Verify", function: "client/verify.Verifier.Verify", ownOnly: true,
			try: func(s *trustSetup, token string) jose.Reason {
				_, err := s.verifier(true).Verify(s.T.Context(), token, "openid")
				return verifierResult(err)
			}},
		{name: "client/verify, VerifyRequest", function: "client/verify.Verifier.VerifyRequest", ownOnly: true,
			try: func(s *trustSetup, token string) jose.Reason {
				_, err := s.verifier(true).VerifyRequest(httptest.NewRecorder(), bearerRequest(token), "openid")
				return verifierResult(err)
			}},
		{name: "client/verify, Require", function: "client/verify.Verifier.Require", ownOnly: true,
			try: func(s *trustSetup, token string) jose.Reason {
				w := httptest.NewRecorder()
				s.verifier(true).Require("openid")(http.NotFoundHandler()).ServeHTTP(w, bearerRequest(token))
				return map[int]jose.Reason{
					404: jose.ReasonNone,
					401: rejected,
					403: rejected,
					400: "status 400",
					503: "status 503",
				}[w.Code]
			}},
		{name: "client/verify, JWKS only", ownOnly: true,
			try: func(s *trustSetup, token string) jose.Reason {
				_, err := s.verifier(false).Verify(s.T.Context(), token, "openid")
				return verifierResult(err)
			},
			accepts: except(onlyJWKS, "revoked by token", "revoked by token, no jti", "revoked by jti",
				"revoked by sub", "revoked by client",
				"blocked application", "used up")},

		// last, because it uses the valid token up.
		{name: "verify, single_use", try: verifyWith(fields{"single_use": true})},
	}
}

func bearerRequest(token string) *http.Request {
	r := httptest.NewRequest(http.MethodGet, "/", nil)
	r.Header.Set("Authorization", "Bearer "+token)
	return r
}

// verifyResult returns the reason in a verdict of jwt/verify or jwt/decrypt.
func verifyResult(resp *resttest.Response, at string) jose.Reason {
	if resp.Value(at+".active") == "true" {
		return jose.ReasonNone
	}
	return jose.Reason(cmp.Or(resp.Value(at+".reason"), resp.Body.String()))
}

// auditedReason returns the reason of an endpoint that tells it only to the audit log.
func auditedReason(resp *resttest.Response, accepted bool) jose.Reason {
	if accepted {
		return jose.ReasonNone
	}
	return jose.Reason(cmp.Or(resp.Record().Fields["reason"], resp.Body.String()))
}

func loginResult(resp *resttest.Response) jose.Reason {
	switch {
	case resp.Value("auth.client_token") != "", resp.Value("data.accepted") == "true":
		return jose.ReasonNone
	case resp.Value("data.accepted") == "false", resp.Code < 500 && resp.Record().Fields["cause"] != "":
		return rejected
	}
	return jose.Reason(resp.Body.String())
}

func verifierResult(err error) jose.Reason {
	switch {
	case err == nil:
		return jose.ReasonNone
	case local.ReasonOf(err) != "":
		return rejected // test/e2e/verifier compares the reasons, which differ in documented ways
	}
	return jose.Reason(err.Error())
}

// TestEveryEntryPointRejectsEveryBadJWT runs the matrix for each kind of issuer, and for each move of an iss
// from one kind to another. The faults are introduced before the move, and must still count after it.
func TestEveryEntryPointRejectsEveryBadJWT(t *testing.T) {
	testtier.SkipIfQuick(t, "sets up a dozen issuers and sends over a thousand requests")
	t.Parallel()
	node := newMatrixNode(t)

	for _, kinds := range [][2]string{
		{ownIssuer, ownIssuer}, {foreignIssuer, foreignIssuer},
		{ownIssuer, foreignIssuer}, {foreignIssuer, ownIssuer},
		{ownIssuer, noIssuer}, {foreignIssuer, noIssuer},
	} {
		shared := []tokenFault{{name: "valid"}}
		for _, f := range tokenFaults() {
			switch {
			case cmp.Or(f.madeAt, kinds[0]) != kinds[0], cmp.Or(f.checkAt, kinds[1]) != kinds[1]:
			case f.ofKey:
				node.cross(kinds[0], kinds[1], f)
			default:
				shared = append(shared, f)
			}
		}
		node.cross(kinds[0], kinds[1], shared...)
	}
}

// cross tries a token with each of the faults at every entry point.
func (n *matrixNode) cross(before, after string, faults ...tokenFault) {
	s := n.trust(before)
	var tokens []*matrixToken
	for _, f := range faults {
		tokens = append(tokens, s.faultyToken(f))
	}
	s.move(before, after)
	entries := slices.DeleteFunc(jwtEntryPoints(), func(e entryPoint) bool {
		lacksOwnIssuer := e.ownOnly && after != ownIssuer
		lacksIssuer := !e.login && after == noIssuer
		return lacksOwnIssuer || lacksIssuer
	})
	for i, f := range faults {
		for _, e := range entries {
			want := f.reason
			if e.accepts[f.name] != "" {
				want = jose.ReasonNone
			}

			got := e.try(s, tokens[i].text)
			rejectedWithoutReason := got == rejected && want != jose.ReasonNone
			if got != want && !rejectedWithoutReason {
				n.T.Errorf("%s, then %s: %s: %s: got %q, want %q", before, after, e.name, f.name,
					cmp.Or(got, "accepted"), cmp.Or(want, "accepted"))
			}
		}
	}
}
