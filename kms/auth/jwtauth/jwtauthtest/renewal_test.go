package jwtauthtest

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/external"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// The table in kms/auth/authtest/withdrawal_test.go has the ways to withdraw access. These tests cover what is
// particular to the proof of a JWT.

func (m *method) renew(token string) error {
	_, err := m.Auth.RenewToken(m.T.Context(), m.Call(token, "POST", "auth/token/renew-self"), auth.TokenRef{Self: true}, 0)
	return err
}

// wantRenewal checks that a renewal is rejected with text, or succeeds if that is "".
func (m *method) wantRenewal(what any, token, text string) {
	m.T.Helper()
	err := m.renew(token)
	if (err == nil) != (text == "") || err != nil && (!errors.Is(err, errs.TokenNotRenewable) || !strings.Contains(err.Error(), text)) {
		m.T.Errorf("%.200v: got %v, want %q", what, err, text)
	}
}

// loginWithProof logs in to a role with the given proof. Without one, it does what releases before 0.6.0 did.
func (m *method) loginWithProof(role string, proof []byte) string {
	m.T.Helper()
	token, _, err := m.Method.Login(m.T.Context(), m.Begin("POST", m.path+"login", "127.0.0.1"), "login", func(a *external.Attempt) *external.Identity {
		a.UseRole(role, errs.LoginRefused)
		return &external.Identity{Name: "job", Proof: func() []byte { return proof }}
	})
	m.Succeeds(err)
	return token.Reveal()
}

func TestRenewalOutlastsTheJWTAndARestart(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole())
	jwt := m.issuer.Token(object{"team": "shop"})
	token := m.login("r", jwt).token
	proof := m.Core.Replica.View().Token(credential.TokenFrom(token).Hash()).Proof
	if signature := jwt[strings.LastIndex(jwt, ".")+1:]; strings.Contains(string(proof), signature) {
		t.Error("the token keeps a credential that could log in")
	}
	m.Restart()
	m.Service = m.JWTAuth["jwt"]
	m.AdvanceTime(2 * time.Hour)
	m.role("r", binds(object{"team": "shop"}))
	m.wantRenewal("after the JWT has expired", token, "")
	m.role("r", binds(object{"team": "bank"}))
	m.wantRenewal("another team", token, `"bound_claims.team"`)
	m.role("r", binds(object{"team": "shop"}))
	m.wantRenewal("admitted again", token, "")
	m.wantRenewal("a damaged proof", m.loginWithProof("r", []byte("{")), "cannot be checked")
	m.CloseRole(m.path, "r")
	m.wantRenewal("a closed role", token, `"closed"`)
}

func TestClaimThatIsTooLargeToKeepEndsRenewalsOnlyAfterAChange(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole(), binds(object{"groups": "ops"}))
	m.issuer.SetPerson(nil, object{"groups": append(slices.Repeat([]string{"another group"}, 2000), "ops"), "team": "shop"})
	token := m.callback(m.consent()).token
	if size := len(m.Core.Replica.View().Token(credential.TokenFrom(token).Hash()).Proof); size > 1<<10 {
		t.Errorf("the token keeps %d bytes", size)
	}
	m.role("person", object{"token_ttl": "1h"})
	m.wantRenewal("the same bindings", token, "")
	m.role("person", binds(object{"team": "shop"}))
	m.wantRenewal("a small claim", token, "")
	m.role("person", binds(object{"team": "shop", "groups": "ops"}))
	m.wantRenewal("the large claim", token, `"bound_claims.groups"`)
}

func TestRenewalFindsTheKeyAtItsNewSource(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	m.role("r", jobRole())
	token := m.login("r", i.Token(nil)).token
	jwks := object{"jwks_url": i.URL + mockissuer.JWKSPath, "jwks_ca_pem": i.CA, "bound_issuer": i.URL}
	for _, config := range []object{
		jwks,
		{"jwt_validation_pubkeys": []string{mockissuer.Start(t).PublicKey(), i.PublicKey()}, "bound_issuer": i.URL, "jwt_supported_algs": "ES256"},
	} {
		m.configure(config)
		m.wantRenewal(config, token, "")
	}
	m.configure(jwks)
	i.Handle(mockissuer.JWKSPath, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	if m.configure(jwks); !errors.Is(m.renew(token), errs.Busy) {
		t.Errorf("a new source that is down: %v", m.renew(token))
	}
}

func TestRenewalOfAPersonFindsTheKeyAtItsNewSource(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	token := m.callback(m.consent()).token
	mirror := mockissuer.Start(t)
	mirror.Handle(mockissuer.JWKSPath, m.issuer.ServeHTTP)
	m.configure(mirror.Config(), object{"bound_issuer": m.issuer.URL})
	m.wantRenewal("the same key", token, "")
	m.configure(mockissuer.Start(t).Config(), object{"bound_issuer": m.issuer.URL})
	m.wantRenewal("another key", token, `"signature"`)
}

func TestListingTheAlgorithmEndsNoRenewalAfterARotation(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole())
	token := m.login("r", m.issuer.Token(nil)).token
	m.issuer.Rotate()
	m.configure(m.issuer.Config(), object{"jwt_supported_algs": "ES256"})
	m.wantRenewal("its algorithm", token, "")
}

func TestCompromisedKeyEndsRenewals(t *testing.T) {
	m := newMethod(t)
	m.Issuer("acme", "", `{"audience": ["api://orders"]}`)
	version := m.Latest("acme")
	public := pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: version.Public})
	m.configure(object{"jwt_validation_pubkeys": string(public), "bound_issuer": "https://acme.example"})
	m.role("r", jobRole(), object{"bound_audiences": "api://orders"})
	token := m.login("r", m.MustIssue("acme", mockissuer.Subject)).token
	m.wantRenewal("a sound key", token, "")
	_, err := m.JWT.CompromiseVersion(t.Context(), m.RootCall("jwt/compromise/acme"), "acme", wire.CompromiseRequest{KID: wire.StringOf(version.KID)})
	m.Succeeds(err)
	m.wantRenewal("a compromised key", token, "compromised")
}

func TestUserinfoCannotHideTheRevocationOfAnIDToken(t *testing.T) {
	for name, c := range map[string]struct {
		userinfo   object
		revocation jwt.RevokeRequest
	}{
		"another jti": {object{"jti": "response"}, jwt.RevokeRequest{JTI: "id-token"}},
		"a later iat": {object{"iat": time.Now().Add(time.Hour).Unix()}, jwt.RevokeRequest{Subject: "alice"}},
		"another iss": {object{"iss": "https://other.example"}, jwt.RevokeRequest{Subject: "alice"}},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMethod(t)
			m.role("person", personRole())
			m.registerForeignIssuer("provider")
			m.issuer.SetPerson(object{"jti": "id-token"}, c.userinfo)
			token := m.callback(m.consent()).token
			m.wantRenewal("before the revocation", token, "")

			m.revoke("provider", c.revocation)
			m.wantRenewal("after the revocation", token, `"revoked"`)
		})
	}
}

func TestRevokingAnIDTokenWithoutAJTIEndsRenewals(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	m.registerForeignIssuer("provider")
	m.issuer.SetPerson(object{"jti": nil}, object{"team": "shop"})
	other := m.callback(m.consent()).token

	idTokens := make(chan string, 1)
	m.issuer.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, r *http.Request) {
		response := httptest.NewRecorder()
		m.issuer.ServeHTTP(response, r)
		var tokens struct {
			IDToken string `json:"id_token"`
		}
		if err := json.Unmarshal(response.Body.Bytes(), &tokens); err != nil {
			t.Error(err)
		}
		idTokens <- tokens.IDToken
		serveText(response.Body.String())(w, r)
	})
	token := m.callback(m.consent()).token
	m.wantRenewal("before the revocation", token, "")

	m.revoke("provider", jwt.RevokeRequest{Token: <-idTokens})
	m.wantRenewal("after the revocation", token, `"revoked"`)
	m.wantRenewal("another login of the person", other, "")
}

func TestRevokingALargeJWTWithoutAJTIEndsRenewals(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole())
	m.registerForeignIssuer("provider")
	large := m.issuer.Token(object{"jti": nil, "padding": strings.Repeat("p", 17<<10)})
	token := m.login("r", large).token
	m.wantRenewal("before the revocation", token, "")

	m.revoke("provider", jwt.RevokeRequest{Token: large})
	m.wantRenewal("after the revocation", token, `"revoked"`)
}

func (m *method) revoke(issuer string, request jwt.RevokeRequest) {
	m.T.Helper()
	_, err := m.JWT.Revoke(m.T.Context(), m.RootCall("jwt/revoke/"+issuer), issuer, []jwt.RevokeRequest{request}, false)
	m.Succeeds(err)
}

// registerForeignIssuer makes it possible to revoke the tokens of the mount's provider.
func (m *method) registerForeignIssuer(name string) {
	m.T.Helper()
	request := decode[wire.ForeignIssuer](object{
		"issuer": m.issuer.URL, "jwks_url": m.issuer.URL + mockissuer.JWKSPath, "jwks_ca_pem": m.issuer.CA,
		"algs": []string{"ES256"}, "audience": []string{mockissuer.ClientID, mockissuer.Audience},
		"subject": name + ":{{sub}}", "max_ttl": "1h",
	})
	_, err := m.JWT.WriteForeign(m.T.Context(), m.RootCall("jwt/foreign/"+name), name, request)
	m.Succeeds(err)
}

func TestTokenOfAnEarlierReleaseRenewsUntilAccessIsNarrowed(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	both := binds(object{"repository": []string{"shop", "old"}})
	for _, c := range []struct {
		role, config object
		ends         bool
	}{
		{role: both},
		{role: object{"token_ttl": "1h", "token_policies": "other"}},
		{role: binds(object{"repository": []string{"shop", "old", "new"}})},
		{role: globs(object{"repository": "*"})},
		{role: binds(object{"repository": "shop"}), ends: true},
		{role: binds(object{"repository": []string{"shop", "old"}, "ref": "main"}), ends: true},
		{role: object{"bound_subject": "other"}, ends: true},
		{role: object{"bound_audiences": "other"}, ends: true},
		{role: object{"role_type": "oidc", "allowed_redirect_uris": redirectURI}, ends: true},
		{config: object{}},
		{config: object{"default_role": "r", "oidc_client_secret": "new", "oidc_discovery_url": i.URL + "/", "bound_issuer": i.URL}},
		{config: object{"bound_issuer": "https://other.example"}, ends: true},
		{config: object{"oidc_client_id": "other"}, ends: true},
		{config: object{"jwt_supported_algs": "RS256"}, ends: true},
		{config: object{"oidc_discovery_url": mockissuer.Start(t).URL + mockissuer.DiscoveryPath}, ends: true},
	} {
		m.configure(i.Config())
		m.role("r", jobRole(), both, object{"bound_claims_type": "string"})
		m.role("other", jobRole())
		token, ofOtherRole := m.loginWithProof("r", nil), m.loginWithProof("other", nil)
		if c.config != nil {
			m.configure(i.Config(), c.config)
		} else {
			m.role("r", c.role)
			m.wantRenewal("another role's token", ofOtherRole, "")
		}
		m.wantRenewal(c, token, map[bool]string{true: "was restricted"}[c.ends])
	}
}

func TestNarrowingWarnsOfTokensOfAnEarlierRelease(t *testing.T) {
	m := newMethod(t)
	narrow := func(issuer string, level uint64) string {
		c := m.RootCall(m.path + "config")
		st := *c.View.State
		st.Membership.Level = level
		c.View = c.View.WithState(&st)
		m.Succeeds(m.WriteConfig(t.Context(), c, decode[wire.JWTAuthConfigRequest](m.issuer.Config(), object{"bound_issuer": issuer})))
		if (c.Warned(errs.NeedsAction) != nil) != (len(c.Warned(errs.Minor, errs.NeedsAction)) != 0) {
			t.Errorf("NeedsAction is %t, with the warnings %q", c.Warned(errs.NeedsAction) != nil, c.Warned(errs.Minor, errs.NeedsAction))
		}
		return strings.Join(c.Warned(errs.Minor, errs.NeedsAction), "\n")
	}
	m.role("r", jobRole())
	m.login("r", m.issuer.Token(nil))
	if got := narrow("a", feature.UnprovenRenewals-1); got != "" {
		t.Errorf("without such tokens: %q", got)
	}
	token := m.loginWithProof("r", nil)
	if got := narrow("b", feature.UnprovenRenewals-1); !strings.Contains(got, "signet token revoke --path auth/ci/login") {
		t.Errorf("during an upgrade: %q", got)
	}
	m.wantRenewal("during an upgrade", token, "")
	if got := narrow("c", feature.UnprovenRenewals); !strings.Contains(got, "(1 found) can no longer be renewed") {
		t.Errorf("after the upgrade: %q", got)
	}
}
