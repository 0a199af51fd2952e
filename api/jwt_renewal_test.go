package api

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/signet-kms/signet/api/apitest/mockissuer"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/scripts/support/testtier"
)

// Using a JWT up after its login ends no renewal. It must not hide a revocation or a compromise that follows.
func TestRevocationAndCompromiseEndRenewalsOfJobsAndPeople(t *testing.T) {
	testtier.SkipIfQuick(t, "imports a key")
	t.Parallel()
	s := newMatrixNode(t).trust(ownIssuer)
	for _, typ := range []string{"jwt", "oidc"} {
		s.must(s.mount(typ)+"/role/r", fields{"token_type": "service"})
	}
	renew := func(token string) answer {
		return s.send("POST", "/v1/auth/token/renew-self", "{}", wire.HeaderToken, token)
	}
	logIn := func() (subject any, tokens []string) {
		jwt := s.faultyToken(tokenFault{})
		s.idp.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"id_token":%q}`, jwt.text) })
		tokens = []string{
			s.must(s.mount("jwt")+"/login", fields{"role": "r", "jwt": jwt.text}).text("auth.client_token"),
			s.must(s.mount("oidc")+"/oidc/callback", fields{"state": s.state, "code": "c", "client_nonce": "mine"}).text("auth.client_token"),
		}
		s.must("jwt/verify/"+s.name, fields{"token": jwt.text, "single_use": true}).has("data.active", "true")
		return jwt.claims["sub"], tokens
	}
	subject, revoked := logIn()
	_, others := logIn()
	s.must("jwt/revoke/"+s.name, fields{"sub": subject})
	for i := range revoked {
		renew(revoked[i]).refused(http.StatusBadRequest, wire.TokenNotRenewable, `revoked`)
		renew(others[i]).ok()
	}
	s.must("jwt/compromise/"+s.name, fields{"kid": s.kid})
	for _, token := range others {
		renew(token).refused(http.StatusBadRequest, wire.TokenNotRenewable, `key_compromised`)
	}
}
