package jwtauthtest

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

const redirectURI = "http://localhost:8250/oidc/callback"

// personRole is a role that admits the provider's default person.
func personRole() object {
	return object{"role_type": "oidc", "user_claim": "sub", "bound_subject": "alice", "allowed_redirect_uris": []string{redirectURI, "https://signet.example/ui/"}}
}

func (m *method) authURL(body object) (string, *node.Call, error) {
	c := m.Begin("POST", m.path+"oidc/auth_url", "127.0.0.1")
	out, err := m.AuthURL(m.T.Context(), c, decode[wire.OIDCAuthURLRequest](object{"role": "person", "redirect_uri": redirectURI, "client_nonce": "mine"}, body))
	return out.AuthURL, c, err
}

// consent begins a login and consents at the provider. It returns the body of the callback.
func (m *method) consent() object {
	m.T.Helper()
	to, _, err := m.authURL(nil)
	m.Succeeds(err)
	q := m.issuer.Authorize(to).Query()
	return object{"state": q.Get("state"), "code": q.Get("code"), "client_nonce": "mine"}
}

func (m *method) callback(body ...object) outcome {
	return m.callbackIn(m.Begin("POST", m.path+"oidc/callback", "127.0.0.1"), body...)
}

func (m *method) callbackIn(c *node.Call, body ...object) outcome {
	token, info, err := m.Callback(m.T.Context(), c, decode[wire.OIDCCallbackRequest](body...))
	return outcome{c, token.Reveal(), info, err}
}

func TestAuthURL(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole(), object{"oidc_scopes": "email,openid", "max_age": "5m"})
	m.role("job", jobRole())
	for _, uri := range []string{redirectURI, "http://localhost:1/oidc/callback", "https://signet.example/ui/"} {
		text, _, err := m.authURL(object{"redirect_uri": uri})
		u, _ := url.Parse(text)
		if q := u.Query(); err != nil || q.Get("redirect_uri") != uri || q.Get("scope") != "openid email" || q.Get("max_age") != "300" || q.Get("nonce") == q.Get("code_challenge") {
			t.Errorf("%s: %q, %v", uri, text, err)
		}
	}
	refused := []object{{"role": "job"}}
	for uri := range strings.FieldsSeq("https://signet.example:1/ui/ https://signet.example/ui http://localhost:8250/oidc/callback?a http://localhost:8250/oidc/callback/.. " +
		"http://localhost:8250@other.example/oidc/callback http://localhost.example:8250/oidc/callback") {
		refused = append(refused, object{"redirect_uri": uri})
	}
	for _, body := range refused {
		if text, c, err := m.authURL(body); text != "" || err != nil || len(c.Warned(errs.Normal)) != 1 || c.RefusalFields["cause"] == "" {
			t.Errorf("%v: %q, %v, %q", body, text, err, c.Warned(errs.Normal))
		} else if got := c.WarnedSubcodes(); slices.Contains(got, wire.SubcodeRedirectURI) != (body["redirect_uri"] != nil) {
			t.Errorf("%v: the subcodes are %q", body, got)
		}
	}
	for _, field := range []string{"role", "redirect_uri", "client_nonce"} {
		_, c, err := m.authURL(object{field: ""})
		m.want(field, outcome{call: c, err: err}, field, "missing "+field)
	}
	m.configure(m.issuer.Config(), object{"oidc_client_id": "", "oidc_client_secret": ""})
	_, c, err := m.authURL(nil)
	m.want("without a client", outcome{call: c, err: err}, "oidc_client_id", "not configured")
}

func TestChecksOfTheIDToken(t *testing.T) {
	m := newMethod(t)
	admins := object{"bound_claims": object{"groups": "admins"}}
	for i, c := range []struct {
		role, idToken, userinfo object
		cause                   string
	}{
		{nil, nil, nil, ""},
		{nil, object{"aud": []string{"other", mockissuer.ClientID}, "azp": mockissuer.ClientID}, nil, ""},
		{nil, object{"aud": []string{"other", mockissuer.ClientID}, "azp": "other"}, nil, "oidc_client_id"},
		{object{"bound_audiences": "other"}, object{"aud": "other"}, nil, "oidc_client_id"},
		{object{"bound_audiences": "other"}, nil, object{"aud": "other"}, "bound_audiences"},
		{nil, object{"iss": "https://other.example"}, nil, "bound_issuer"},
		{nil, object{"nonce": "other"}, nil, "nonce"},
		{nil, object{"nonce": nil}, nil, "nonce"},
		{nil, object{"exp": nil}, nil, "exp"},
		{nil, object{"exp": 1000}, nil, "exp"},
		{nil, object{"sub": "bob"}, nil, "bound_subject"},
		{object{"bound_subject": ""}, object{"sub": nil}, nil, "bound_subject"},
		{object{"max_age": "1h"}, nil, nil, ""},
		{object{"max_age": "1h"}, object{"auth_time": 1000}, nil, "max_age"},
		{object{"max_age": "1h"}, object{"auth_time": nil}, nil, "max_age"},
		{admins, nil, object{"groups": []string{"admins"}}, ""},
		{admins, nil, object{"groups": []string{"admins"}, "sub": "bob"}, "bound_claims.groups"},
		{admins, object{"groups": "admins"}, object{"sub": "bob"}, ""},
	} {
		m.Succeeds(m.DeleteRole(t.Context(), m.RootCall(m.path+"role/person"), "person"))
		m.role("person", personRole(), c.role)
		m.issuer.SetPerson(c.idToken, c.userinfo)
		o := m.callback(m.consent())
		if m.want(fmt.Sprint(i, c), o, c.cause, ""); (c.userinfo["sub"] != nil) != strings.Contains(fmt.Sprint(o.call.Warned(errs.Normal)), "userinfo") {
			t.Errorf("%d: the warnings are %q", i, o.call.Warned(errs.Normal))
		}
	}
}

func TestMaxAgeWhileTimeIsAhead(t *testing.T) {
	m := newMethod(t)
	m.AdvanceTime(365 * 24 * time.Hour)
	m.role("person", personRole(), object{"max_age": "1h"})

	m.want("a new login", m.callback(m.consent()), "", "")

	m.issuer.SetPerson(object{"auth_time": time.Now().Add(-2 * time.Hour).Unix()}, nil)
	m.want("an old login", m.callback(m.consent()), "max_age", "")
}

func TestCallbackNeedsItsInitiator(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	mine, theirs := m.consent(), m.consent()
	m.want("another client_nonce", m.callback(mine, object{"client_nonce": "theirs"}), "client_nonce", "invalid client_nonce") // Vault's text, which must not change
	m.want("no client_nonce", m.callback(mine, object{"client_nonce": nil}), "client_nonce", "invalid client_nonce")           // Vault's text, which must not change
	if got := m.issuer.Requests(mockissuer.TokenPath); got != 0 {
		t.Errorf("%d codes were redeemed", got)
	}
	m.want("the code of another login", m.callback(mine, object{"code": theirs["code"]}), "code", "Error exchanging oidc code") // Vault's text, which must not change
	m.want("the initiator", m.callback(mine), "", "")
	m.want("a second time", m.callback(mine), "code", "Error exchanging oidc code") // Vault's text, which must not change
}

func TestStateIsBound(t *testing.T) {
	m := newMethod(t)
	other := enable(m.Node, "other")
	m.role("person", personRole())
	other.role("person", personRole())
	const told = "Expired or missing OAuth state" // Vault's text, which must not change
	body := m.consent()
	state := body["state"].(string)
	sealed, _ := base64.RawURLEncoding.DecodeString(state)
	if _, err := m.Core.Proposer.OpenBatchToken(sealed); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("a state as a batch token: %v", err)
	}
	content, err := m.Core.Proposer.OpenLoginState(sealed)
	m.Succeeds(err)
	asBatchToken, err := m.Core.Proposer.SealBatchToken(content)
	m.Succeeds(err)
	for _, bad := range []string{"", "st_abc", state[:len(state)-4], base64.RawURLEncoding.EncodeToString(asBatchToken)} {
		m.want("the state "+bad, m.callback(body, object{"state": bad}), "state", told)
	}
	m.want("another mount", other.callback(body), "state", told)
	m.want("no code", m.callback(body, object{"code": ""}), "code", "No code") // Vault's text, which must not change
	m.role("person", object{"allowed_redirect_uris": "https://signet.example/ui/"})
	m.want("a withdrawn redirect URI", m.callback(body), "allowed_redirect_uris", told)
	m.role("person", personRole())
	m.configure(m.issuer.Config())
	m.want("new settings", m.callback(body), "state", told)
	body = m.consent()
	m.AdvanceTime(10*time.Minute + time.Second)
	m.want("too late", m.callback(body), "state", told)
	if got := m.issuer.Requests(mockissuer.TokenPath) + other.issuer.Requests(mockissuer.TokenPath); got != 0 {
		t.Errorf("%d codes were redeemed", got)
	}
}

func TestCodeIsRedeemedOnceIfTheRoleChanges(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	body, first := m.consent(), m.Begin("POST", m.path+"oidc/callback", "127.0.0.1")
	m.role("person", object{"token_policies": "later"})
	if o := m.callbackIn(first, body); !errs.IsStale(o.err) {
		t.Fatalf("the first attempt: %v", o.err)
	}
	second, err := m.Core.BeginAt(t.Context(), first.Origin, node.BeginOptions{Latest: true, Previous: first})
	m.Succeeds(err)
	o := m.callbackIn(second, body)
	if m.want("the second attempt", o, "", ""); m.issuer.Requests(mockissuer.TokenPath) != 1 || !strings.Contains(fmt.Sprint(o.info.Policies), "later") {
		t.Errorf("%d token requests, and the policies %v", m.issuer.Requests(mockissuer.TokenPath), o.info.Policies)
	}
}

func TestCallbackEscapesProviderErrors(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	for code, detail := range map[string]string{"invalid_grant": "the error invalid_grant", "invalid_client": "check oidc_client_id", "<script>": "status 400 and no id_token"} {
		m.issuer.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(http.StatusBadRequest)
			fmt.Fprintf(w, `{"error":%q,"error_description":"<script>%s"}`, code, r.PostFormValue("code"))
		})
		body := m.consent()
		o := m.callback(body)
		m.want(code, o, "code", "Error exchanging oidc code") // Vault's text, which must not change
		if said := fmt.Sprint(o.err, o.call.RefusalFields); !strings.Contains(said, detail) || strings.Contains(said, "<") || strings.Contains(said, body["code"].(string)) {
			t.Errorf("%s: %s", code, said)
		}
	}
}

func TestClientSecretGoesIntoTheFormIfTheHeaderIsRefused(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	m.issuer.Handle(mockissuer.TokenPath, func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("Authorization")
		m.issuer.ServeHTTP(w, r)
	})
	m.want("client_secret_post", m.callback(m.consent()), "", "")
}

// The mix-up attack of RFC 9700, section 4.4: the mount's provider has sent the browser on to another one.
func TestACodeOfAnotherProviderIsNotSent(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole())
	response := m.consent()
	m.want("another iss", m.callback(response, object{"iss": "https://other.example"}), "iss", "another provider")
	if n := m.issuer.Requests(mockissuer.TokenPath); n != 0 {
		t.Errorf("the provider got %d token requests", n)
	}
	m.want("its own iss", m.callback(response, object{"iss": m.issuer.URL}), "", "")
}

func TestARedirectURIOfTwoProvidersGetsAWarning(t *testing.T) {
	corp := newMethod(t)
	corp.role("person", personRole())
	partner := enable(corp.Node, "partner")
	warns := func(uri string) bool {
		c := partner.RootCall(partner.path + "role/person")
		partner.Succeeds(partner.Service.WriteRole(t.Context(), c, "person", decode[wire.JWTRoleRequest](personRole(), object{"allowed_redirect_uris": uri})))
		return (c.Warned(errs.NeedsAction) != nil) && strings.Contains(fmt.Sprint(c.Warned(errs.Minor, errs.NeedsAction)), "the role person at auth/ci uses another provider")
	}
	if !warns("http://localhost:1/oidc/callback") || warns("https://signet.example/partner") {
		t.Error("want a warning for the shared URI, and for no other")
	}
	if partner.configure(corp.issuer.Config()); warns(redirectURI) {
		t.Error("two mounts of one provider get a warning")
	}
}
