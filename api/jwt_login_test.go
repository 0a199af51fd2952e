package api

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest/mockissuer"
	"github.com/signet-kms/signet/client/wire"
)

// trustPastedKeys mounts auth/ci with a copy of the JWKS of the issuer acme, and returns a function that logs in there.
func (p *provider) trustPastedKeys() (login func(token string) answer) {
	p.must("sys/auth/ci", fields{"type": "jwt"})
	p.must("auth/ci/config", fields{
		"bound_issuer": "https://signet.example/issuers/acme", "jwt_validation_pubkeys": []string{p.send("GET", "/issuers/acme/jwks.json", "").Body.String()},
	})
	p.must("auth/ci/role/r", fields{"role_type": "jwt", "user_claim": "sub", "bound_subject": "ann", "bound_audiences": "api://orders,shop"})
	return func(token string) answer { return p.root("POST", "auth/ci/login", fields{"role": "r", "jwt": token}) }
}

// The matrix in jwt_matrix_test.go has only imported keys and tokens that the test signs.
func TestLoginsWithTokensThatSignetIssued(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)
	login := p.trustPastedKeys()
	idToken := p.must(consentAt, openIDLoginOf("ann")).text("data.id_token")
	custom := p.signed("access", fields{"sub": "ann", "claims": fields{"cnf": fields{"jkt": pkceChallenge}}})
	login(idToken).ok()
	login(custom).ok() // as at jwt/verify, only the token endpoint binds a token

	p.must("jwt/revoke/acme", fields{"client_id": "shop"})
	login(idToken).refused(400, wire.InvalidCredentials, "has been revoked").notes("cause", "revoked")

	p.root("DELETE", "jwt/issuers/acme", nil).ok()
	login(custom).refused(400, wire.InvalidCredentials, "its issuer is deleted").notes("cause", "unknown_key")
	p.must("jwt/issuers/acme/undelete", nil)
	login(custom).ok()
}

func TestCallbackInAQueryChecksIss(t *testing.T) {
	t.Parallel()
	s := (&matrixNode{provider: newProvider(t)}).trust(noIssuer)
	query := url.Values{"state": {s.state}, "code": {"c"}, "client_nonce": {"mine"}, "iss": {"https://other.example"}}
	s.send("GET", "/v1/"+s.mount("oidc")+"/oidc/callback?"+query.Encode(), "").refused(400, wire.InvalidCredentials, "another provider")
}

func TestRejectionsNameTheLimitOfAJWT(t *testing.T) {
	f := newAbroad(t)
	login := f.trustPastedKeys()
	var deep any
	for range 40 {
		deep = []any{deep}
	}
	header := func(extra any) string {
		return base64.RawURLEncoding.EncodeToString(mustMarshal(t, fields{"alg": "ES256", "x": extra})) + ".e30.AAAA"
	}
	for limit, token := range map[string]string{
		"token is longer than 64 KiB":                     f.idp.Token(mockissuer.Claims{"x": strings.Repeat("a", 50<<10)}),
		"payload has objects or arrays more than 32 deep": f.idp.Token(mockissuer.Claims{"x": deep}),
		"payload has a name longer than 256 bytes":        f.idp.Token(mockissuer.Claims{strings.Repeat("a", 300): 1}),
		"header is longer than 16 KiB":                    header(strings.Repeat("a", 30<<10)),
		"header has objects or arrays more than 8 deep":   header(deep),
	} {
		login(token).refused(400, wire.InvalidCredentials, limit)
		f.revoke(fields{"token": token}).refused(400, wire.BadRequest, limit)
		f.judge(token, "malformed").warnedOf(limit)
	}
}
