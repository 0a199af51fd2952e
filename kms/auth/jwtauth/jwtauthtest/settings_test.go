package jwtauthtest

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/test/harness/mockissuer"
	"github.com/signet-kms/signet/test/harness/testtier"
)

func wantBadRequest(t *testing.T, body object, err error, text string) {
	t.Helper()
	if !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), text) {
		t.Errorf("%.200v: got %v, want %q", body, err, text)
	}
}

func wantMembers(t *testing.T, data any, members ...string) {
	t.Helper()
	text, err := json.Marshal(data, json.Deterministic(true))
	for _, member := range members {
		if !strings.Contains(string(text), member) {
			t.Errorf("%s lacks %s (%v)", text, member, err)
		}
	}
}

func TestConfigRefusals(t *testing.T) {
	m := newMethod(t)
	i, jwks := m.issuer, m.issuer.URL+mockissuer.JWKSPath
	pasted, pair := object{"jwt_validation_pubkeys": i.PublicKey(), "bound_issuer": i.URL}, object{"jwks_url": jwks}
	for _, c := range []struct {
		base, body object
		text       string
	}{
		{nil, object{"default_role": "r"}, "exactly one of"},
		{pasted, object{"jwks_url": jwks}, "exactly one of"},
		{pasted, object{"bound_issuer": " "}, "'bound_issuer' is required"},
		{nil, object{"jwks_url": jwks}, "'bound_issuer' is required"},
		{pasted, object{"bound_issuer": i.Token(nil)}, "looks like a token"},
		{pasted, object{"jwt_validation_pubkeys": "key.pem"}, "jwt_validation_pubkeys: item 1"},
		{pasted, object{"jwks_ca_pem": i.CA}, "'jwks_ca_pem' has no effect"},
		{pasted, object{"oidc_discovery_ca_pem": i.CA}, "'oidc_discovery_ca_pem' has no effect"},
		{pasted, object{"jwt_supported_algs": "RS256,HS256"}, "invalid jwt_supported_algs"}, // Vault's text, which must not change
		{pasted, object{"default_role": "a b"}, "'default_role'"},
		{pasted, object{"oidc_client_id": "a", "oidc_client_secret": "b"}, "'oidc_discovery_url' must be set"}, // Vault's text, which must not change
		{pasted, object{"provider_config": object{"provider": "azure"}}, "'provider_config' isn't supported"},
		{pasted, object{"oidc_response_mode": "form_post"}, "doesn't support form_post"},
		{pasted, object{"oidc_response_types": "id_token"}, "doesn't support the implicit flow"},
		{nil, object{"bound_issuer": "i", "jwks_pairs": []object{pair, pair, pair, pair, pair, pair, pair, pair, pair}}, "limited to 8"},
		{nil, object{"bound_issuer": "i", "jwks_url": strings.Replace(jwks, "https", "http", 1)}, "jwks_url: the URL must begin with https"},
		{nil, object{"bound_issuer": "i", "jwks_url": jwks, "jwks_ca_pem": "ca.pem"}, "jwks_url: its CA"},
		{i.Config(), object{"oidc_client_secret": ""}, "both 'oidc_client_id' and 'oidc_client_secret'"}, // Vault's text, which must not change
		{i.Config(), object{"oidc_discovery_ca_pem": ""}, "certificate"},
		{i.Config(), object{"oidc_discovery_url": i.URL + "/other"}, "status 404"},
	} {
		_, err := m.tryConfig(c.base, c.body)
		wantBadRequest(t, c.body, err, c.text)
	}
	m.configure(pasted) // at the stored URL, a failure would only be a warning
	for members, text := range map[string]string{
		`"issuer":"https://other.example"`:                                   "neither the discovery URL nor bound_issuer",
		`"issuer":"` + i.URL + `","authorization_endpoint":"javascript:a()"`: "authorization_endpoint",
		`"a":1`: "with issuer and jwks_uri",
	} {
		i.Handle(mockissuer.DiscoveryPath, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"jwks_uri":%q,%s}`, jwks, members) })
		_, err := m.tryConfig(i.Config())
		wantBadRequest(t, object{"discovery": members}, err, text)
	}
}

func TestConfigWriteDropsKeysDuringAnOutage(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	m.role("r", jobRole())
	withdrawn := i.Token(nil)
	m.want("before the outage", m.login("r", withdrawn), "", "")
	i.Rotate()
	i.Handle(mockissuer.DiscoveryPath, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })

	for _, change := range []object{{"oidc_discovery_url": i.URL + "/other"}, {"oidc_discovery_ca_pem": ""}, {"bound_issuer": "other"}} {
		_, err := m.tryConfig(i.Config(), change)
		wantBadRequest(t, change, err, "to clear the cached keys, write the current settings again")
	}
	m.want("after rejected writes", m.login("r", withdrawn), "", "")

	for _, change := range []object{nil, {"oidc_discovery_url": i.URL + "/", "oidc_client_secret": "new"}} {
		warnings, err := m.tryConfig(i.Config(), change)
		wantWarning(t, change, warnings, err, "every node has dropped the issuer's old keys")
		m.want("after the write", m.login("r", withdrawn), "keys", "could not be fetched")
	}

	i.Handle(mockissuer.DiscoveryPath, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"issuer":%q,"jwks_uri":%q}`, i.URL, i.URL+mockissuer.JWKSPath)
	})
	warnings, err := m.tryConfig(i.Config())
	wantWarning(t, nil, warnings, err, "logins in the browser fail")
	m.want("without endpoints", m.login("r", withdrawn), "signature", "no known key") // Vault's text, which must not change
}

func TestEverySourceOfKeys(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	m.role("r", jobRole())
	pair := object{"jwks_url": i.URL + mockissuer.JWKSPath, "jwks_ca_pem": i.CA}
	for member, body := range map[string]object{
		`"jwks_url":"https`:                      pair,
		`"jwks_pairs":[{"jwks_url":"https`:       {"jwks_pairs": []object{pair}},
		`"jwt_validation_pubkeys":["-----BEGIN`:  {"jwt_validation_pubkeys": i.PublicKey()},
		`"oidc_discovery_url":"` + i.URL + `/"`:  {"oidc_discovery_url": i.URL + "/", "oidc_discovery_ca_pem": i.CA},
		`"oidc_discovery_url":"` + i.URL + `/.w`: {"oidc_discovery_url": i.URL + mockissuer.DiscoveryPath, "oidc_discovery_ca_pem": i.CA},
	} {
		m.configure(body, object{"bound_issuer": i.URL, "default_role": "r", "namespace_in_state": false, "oidc_response_mode": "query", "oidc_response_types": "code"})
		m.want(member, m.login("", i.Token(nil)), "", "")
		data, err := m.Service.ReadConfig(m.RootCall(m.path + "config"))
		m.Succeeds(err)
		wantMembers(t, data, member, `"namespace_in_state":false`, `"oidc_response_mode":"query"`, `"oidc_response_types":["code"]`, `"provider_config":{}`)
	}
}

func TestRoleRefusals(t *testing.T) {
	m := newMethod(t)
	many := object{}
	for i := range 64 {
		many[strconv.Itoa(i)] = "k" + strconv.Itoa(i)
	}
	for _, c := range []struct {
		body object
		text string
	}{
		{object{"role_type": nil}, "set role_type=jwt"},
		{object{"role_type": "JWT"}, "invalid 'role_type'"},                    // Vault's text, which must not change
		{object{"bound_claims_type": "regexp"}, "invalid 'bound_claims_type'"}, // Vault's text, which must not change
		{object{"user_claim": ""}, "a user claim must be defined"},             // Vault's text, which must not change
		{object{"user_claim_json_pointer": true}, "begin with a slash"},
		{object{"bound_audiences": ""}, "'bound_audiences' is required"},
		{object{"bound_audiences": []string{""}}, "empty item"},
		{object{"bound_subject": ""}, "not every token matches"},
		{object{"bound_subject": "", "bound_claims": object{"iss": "i", "/aud/0": "a"}}, "not every token matches"},
		{object{"bound_subject": "", "bound_claims_type": "glob", "bound_claims": object{"sub": "*", "ref": []string{"main", "**"}}}, "not every token matches"},
		{object{"bound_claims": object{"a": object{"b": "c"}}}, "JSON pointer"},
		{object{"bound_claims": object{"a": []string{}}}, "must be a string"},
		{object{"bound_claims": object{"a": nil}}, "must be a string"},
		{object{"bound_claims": object{"a": strings.Repeat("a", 64<<10)}}, "limited to 64 KiB"},
		{object{"claim_mappings": "a=role"}, "reserved"},
		{object{"claim_mappings": "a=role_name"}, "reserved"},
		{object{"claim_mappings": "a="}, "empty"},
		{object{"claim_mappings": "a=k,b=k"}, "multiple keys"},
		{object{"claim_mappings": many}, "limited to 63"},
		{object{"verbose_oidc_logging": true}, "would log tokens"},
		{object{"allowed_redirect_uris": "localhost:8250/oidc/callback"}, "whole URL"},
		{object{"allowed_redirect_uris": "https://*.example/"}, "wildcard"},
	} {
		_, err := m.tryRole("r", jobRole(), c.body)
		wantBadRequest(t, c.body, err, c.text)
	}
}

func TestRoleWarnings(t *testing.T) {
	m := newMethod(t)
	for i, c := range []struct {
		base, body object
		text       string
	}{
		{jobRole(), nil, ""},
		{jobRole(), object{"groups_claim": "groups"}, "no groups"},
		{jobRole(), object{"oidc_scopes": "email"}, "no effect on a role of the type jwt"},
		{jobRole(), object{"bound_claims": object{"ref": "refs/*"}}, "unless 'bound_claims_type' is glob"},
		{jobRole(), object{"bound_subject": "repo:*"}, "bind sub in 'bound_claims'"},
		{jobRole(), object{"user_claim": "/a/b"}, "not a JSON pointer"},
		{personRole(), object{"bound_subject": ""}, "accepts everybody"},
		{personRole(), object{"expiration_leeway": 5}, "no effect on a role of the type oidc"},
	} {
		warnings, err := m.tryRole("r"+strconv.Itoa(i), c.base, c.body)
		if got := strings.Join(warnings, "\n"); err != nil || len(warnings) > 1 || (got == "") != (c.text == "") || !strings.Contains(got, c.text) {
			t.Errorf("%v: got %v and %q, want %q", c.body, err, warnings, c.text)
		}
	}
}

func TestUpdateChangesOnlyWhatItNames(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole(), object{
		"bound_claims": `{"id": 9007199254740993, "ref": ["a*", true]}`, "bound_claims_type": "glob", "clock_skew_leeway": -1, "expiration_leeway": "-2m", "not_before_leeway": "5",
	})
	m.role("r", object{"token_ttl": 60})
	data, err := m.Service.ReadRole(m.RootCall(m.path+"role/r"), "r")
	m.Succeeds(err)
	wantMembers(t, data, `"role_type":"jwt"`, `"bound_claims_type":"glob"`, `"bound_claims":{"id":9007199254740993,"ref":["a*",true]}`, `"token_ttl":60`,
		`"clock_skew_leeway":-1`, `"expiration_leeway":-120`, `"not_before_leeway":5`, `"groups_claim":""`)
	_, err = m.tryRole("r", object{"bound_subject": "", "bound_claims": ""})
	wantBadRequest(t, nil, err, "not every token matches")
}

func TestKeysGoWithTheirMount(t *testing.T) {
	m := newMethod(t)
	testtier.SkipIfQuick(t, "waits for the background loop")
	m.Eventually("the node fetches keys before any login", func() bool { return m.issuer.Requests(mockissuer.JWKSPath) == 2 })
	m.Succeeds(m.Mounts.Disable(t.Context(), m.RootCall("sys/auth/ci"), mount.Ref{Kind: mount.AuthMethods, Path: "ci"}, nil))
	m.Eventually("the node drops them", func() bool { return m.Issuers.Len() == 0 })
}
