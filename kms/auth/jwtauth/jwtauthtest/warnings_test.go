package jwtauthtest

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// wantWarning checks that there is one warning and that it has text, or none if text is "".
func wantWarning(t *testing.T, body object, warnings []string, err error, text string) {
	t.Helper()
	if got := strings.Join(warnings, "\n"); err != nil || len(warnings) > 1 || (got == "") != (text == "") || !strings.Contains(got, text) {
		t.Errorf("%v: got %v and %q, want %q", body, err, warnings, text)
	}
}

func binds(claims object) object { return object{"bound_claims": claims} }

func globs(claims object) object { return object{"bound_claims": claims, "bound_claims_type": "glob"} }

func TestUpdateThatWidensOrCannotMatchIsWarnedOf(t *testing.T) {
	m := newMethod(t)
	for i, c := range []struct {
		before, after object
		text          string
	}{
		{binds(object{"id": 1, "ref": "main"}), binds(object{"ref": "next"}), `bound_claims.id is no longer bound; bound_claims.ref now allows "next"`},
		{binds(object{"id": "1"}), binds(object{"id": 1}), `bound_claims.id now allows "1 (not a string)"`},
		{binds(object{"id": 1}), object{"bound_subject": ""}, "bound_subject is no longer bound"},
		{nil, object{"bound_audiences": "other"}, `bound_audiences now allows "other"`},
		{binds(object{"ref": "v*"}), object{"bound_claims_type": "glob"}, `ref now allows "v*"`},
		{globs(object{"ref": "v1*"}), globs(object{"ref": "v*"}), `ref now allows "v*"`},
		{object{"token_bound_cidrs": "10.0.0.0/8"}, object{"token_bound_cidrs": ""}, "token_bound_cidrs is no longer bound"},
		{globs(object{"ref": "v*"}), globs(object{"ref": "v1*", "id": 1}), ""},
		{binds(object{"ref": []string{"a", "b"}}), globs(object{"ref": "a"}), ""},
		{nil, binds(object{"id": ""}), "has an empty value"},
		{nil, binds(object{"ref": "main,next"}), "one value with a comma"},
		{nil, binds(object{"group": "CN=a,OU=b"}), ""},
	} {
		m.role("r"+strconv.Itoa(i), jobRole(), c.before)
		warnings, err := m.tryRole("r"+strconv.Itoa(i), c.after)
		wantWarning(t, c.after, warnings, err, c.text)
	}
}

func TestRoleForEverybodyAtAPublicIssuerIsWarnedOf(t *testing.T) {
	m := newMethod(t)
	const open = "isn't restricted to a repository"
	m.role("early", jobRole(), binds(object{"ref": "main"}), object{"bound_subject": ""})
	for _, issuer := range []string{"https://gitlab.com", "https://token.actions.githubusercontent.com"} {
		config := object{"bound_issuer": issuer, "jwt_validation_pubkeys": m.issuer.PublicKey()}
		warnings, err := m.tryConfig(config)
		wantWarning(t, config, warnings, err, "early "+open)
	}
	for i, c := range []struct {
		body object
		text string
	}{
		{binds(object{"ref": "main"}), open},
		{globs(object{"sub": "repo:*:ref:main"}), open},
		{globs(object{"sub": "repo:acme/*"}), ""},
		{binds(object{"repository_id": "1"}), ""},
		{object{"bound_subject": "s"}, ""},
	} {
		warnings, err := m.tryRole("r"+strconv.Itoa(i), jobRole(), object{"bound_subject": ""}, c.body)
		wantWarning(t, c.body, warnings, err, c.text)
	}
}

func TestConfigNamesTheWayOut(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	_, err := m.tryConfig(object{"oidc_discovery_url": i.URL})
	wantBadRequest(t, nil, err, "CA in 'oidc_discovery_ca_pem'")
	_, err = m.tryConfig(keysOf(i), object{"jwks_ca_pem": ""})
	wantBadRequest(t, nil, err, "CA in 'jwks_ca_pem'")
	warnings, err := m.tryConfig(i.Config(), object{"bound_issuer": i.URL + "/"})
	wantWarning(t, nil, warnings, err, "the discovery document names")
}

func TestOutageIsNoVerdict(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	m.role("r", jobRole())
	advised := func() bool {
		var advice interface{ Advice() string }
		err := m.login("r", i.Token(object{"sub": "other"})).err
		if errors.As(err, &advice) != (errs.Subcode(err) == wire.SubcodeNoVerdict) {
			t.Errorf("the advice and the subcode of %v disagree", err)
		}
		return advice != nil
	}
	if advised() {
		t.Error("a wrong subject is said to be an outage")
	}
	i.Handle(mockissuer.JWKSPath, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	m.configure(i.Config())
	if !advised() {
		t.Error("an outage is said to be a bad token")
	}
}
