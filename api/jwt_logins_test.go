package api_test

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// trustPastedKeys mounts auth/ci with a copy of the JWKS of the issuer acme, and returns a function that logs in there.
func (p *provider) trustPastedKeys() (login func(token string) *resttest.Response) {
	p.Post("sys/auth/ci", fields{"type": "jwt"}).WantOK()
	p.Post("auth/ci/config", fields{
		"bound_issuer":           "https://signet.example/issuers/acme",
		"jwt_validation_pubkeys": []string{p.Anonymous().Get("/issuers/acme/jwks.json").Body.String()},
	}).WantOK()
	p.Post("auth/ci/role/r", fields{
		"role_type":       "jwt",
		"user_claim":      "sub",
		"bound_subject":   "ann",
		"bound_audiences": "api://orders,shop",
	}).
		WantOK()
	return func(token string) *resttest.Response {
		return p.Post("auth/ci/login", fields{"role": "r", "jwt": token})
	}
}

// The matrix in jwt_matrix_test.go has only imported keys and tokens that the test signs.
func TestLoginsWithTokensThatSignetIssued(t *testing.T) {
	t.Parallel()
	p := newOpenIDProvider(t)

	login := p.trustPastedKeys()
	idToken := p.Post(consentPath, openIDLoginRequest("ann")).WantOK().Value("data.id_token")
	custom := p.sign("access", fields{"sub": "ann", "claims": fields{"cnf": fields{"jkt": pkceChallenge}}})
	login(idToken).WantOK()
	login(custom).WantOK() // as at jwt/verify, only the token endpoint binds a token

	p.Post("jwt/revoke/acme", fields{"client_id": "shop"}).WantOK()
	login(idToken).
		WantError(400, wire.InvalidCredentials, "").
		WantMessage("has been revoked").
		WantAuditField("cause", "revoked")

	p.Delete("jwt/issuers/acme").WantOK()
	login(custom).
		WantError(400, wire.InvalidCredentials, "").
		WantMessage("its issuer is deleted").
		WantAuditField("cause", "unknown_key")
	p.Post("jwt/issuers/acme/undelete", "{}").WantOK()
	login(custom).WantOK()
}

func TestCallbackInAQueryChecksIss(t *testing.T) {
	t.Parallel()
	s := (&matrixNode{provider: newProvider(t)}).trust(noIssuer)
	query := url.Values{"state": {s.state}, "code": {"c"}, "client_nonce": {"mine"}, "iss": {"https://other.example"}}
	s.Anonymous().Get(s.mount("oidc")+"/oidc/callback?"+query.Encode()).
		WantError(400, wire.InvalidCredentials, "").
		WantMessage("another provider")
}

func TestRejectionsNameTheLimitOfAJWT(t *testing.T) {
	f := newForeignProvider(t)

	login := f.trustPastedKeys()
	var deep any
	for range 40 {
		deep = []any{deep}
	}

	header := func(extra any) string {
		return base64.RawURLEncoding.EncodeToString(resttest.Marshal(t, fields{"alg": "ES256", "x": extra})) +
			".e30.AAAA"
	}

	for limit, token := range map[string]string{
		"token is longer than 64 KiB": f.idp.Token(mockissuer.Claims{
			"x": strings.Repeat("a", 50<<10),
		}),
		"payload has objects or arrays more than 32 deep": f.idp.Token(mockissuer.Claims{"x": deep}),
		"payload has a name longer than 256 bytes":        f.idp.Token(mockissuer.Claims{strings.Repeat("a", 300): 1}),
		"header is longer than 16 KiB":                    header(strings.Repeat("a", 30<<10)),
		"header has objects or arrays more than 8 deep":   header(deep),
	} {
		login(token).WantError(400, wire.InvalidCredentials, "").WantMessage(limit)
		f.revoke(fields{"token": token}).WantError(400, wire.BadRequest, "").WantMessage(limit)
		f.wantVerifyResult(token, "malformed").WantWarning(limit)
	}
}

// Using a JWT up after its login ends no renewal. It must not hide a revocation or a compromise that follows.
func TestRevocationAndCompromiseEndRenewalsOfJobsAndPeople(t *testing.T) {
	testtier.SkipIfQuick(t, "imports a key")
	t.Parallel()
	s := newMatrixNode(t).trust(ownIssuer)

	for _, typ := range []string{"jwt", "oidc"} {
		s.Post(s.mount(typ)+"/role/r", fields{"token_type": "service"}).WantOK()
	}

	renew := func(token string) *resttest.Response {
		return s.As(token).Post("auth/token/renew-self", "{}")
	}

	logIn := func() (subject any, tokens []string) {
		jwt := s.faultyToken(tokenFault{})
		s.idp.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"id_token":%q}`, jwt.text)
		})
		tokens = []string{
			s.Post(s.mount("jwt")+"/login", fields{"role": "r", "jwt": jwt.text}).Token(),
			s.Post(s.mount("oidc")+"/oidc/callback", fields{
				"state":        s.state,
				"code":         "c",
				"client_nonce": "mine",
			}).Token(),
		}
		s.Post("jwt/verify/"+s.name, fields{"token": jwt.text, "single_use": true}).
			WantOK().
			WantValue("data.active", "true")
		return jwt.claims["sub"], tokens
	}

	subject, revoked := logIn()
	_, others := logIn()
	s.Post("jwt/revoke/"+s.name, fields{"sub": subject}).WantOK()

	for i := range revoked {
		renew(revoked[i]).WantError(http.StatusBadRequest, wire.TokenNotRenewable, "").WantMessage(`revoked`)
		renew(others[i]).WantOK()
	}

	s.Post("jwt/compromise/"+s.name, fields{"kid": s.kid}).WantOK()

	for _, token := range others {
		renew(token).WantError(http.StatusBadRequest, wire.TokenNotRenewable, "").WantMessage(`key_compromised`)
	}
}
