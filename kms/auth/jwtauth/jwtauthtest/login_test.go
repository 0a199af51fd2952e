package jwtauthtest

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func TestRulesOfARole(t *testing.T) {
	m := newMethod(t)
	now := time.Now().Unix()
	bind := func(claim string, value any) object { return object{"bound_claims": object{claim: value}} }
	glob := object{"bound_claims_type": "glob", "bound_claims": object{"ref": "refs/heads/*"}}
	nested := object{"k8s.io": object{"a/b": []any{"x", object{"name": "web"}}}}
	for i, c := range []struct {
		role, claims object
		cause, told  string
	}{
		{nil, object{"sub": "other"}, "bound_subject", "error validating token: invalid subject (sub) claim"}, // Vault's text, which must not change
		{nil, object{"sub": []string{mockissuer.Subject}}, "bound_subject", "invalid subject"},                // Vault's text, which must not change
		{nil, object{"exp": now - 61}, "exp", "token is expired"},                                             // Vault's text, which must not change
		{object{"clock_skew_leeway": "1h"}, object{"exp": now - 61}, "", ""},
		{object{"clock_skew_leeway": -1}, object{"exp": now - 1}, "exp", "token is expired"}, // Vault's text, which must not change
		{nil, object{"exp": float64(now) + 600.5, "nbf": 0}, "", ""},
		{nil, object{"exp": strconv.FormatInt(now+600, 10)}, "exp", "not a number"},
		{nil, object{"exp": 0}, "exp", "not a number"},
		{nil, object{"nbf": now + 3000}, "nbf", "token not yet valid"},              // Vault's text, which must not change
		{nil, object{"nbf": now, "iat": now + 3000}, "nbf", "issued in the future"}, // Vault's text, which must not change
		{nil, object{"exp": nil}, "", ""},
		{nil, object{"exp": nil, "iat": now - 211}, "exp", "token is expired"}, // Vault's text, which must not change
		{object{"expiration_leeway": "1h"}, object{"exp": nil, "iat": now - 211}, "", ""},
		{nil, object{"iat": nil}, "nbf", "token not yet valid"}, // Vault's text, which must not change
		{object{"not_before_leeway": "2h"}, object{"iat": nil}, "", ""},
		{nil, object{"exp": nil, "iat": nil}, "exp", "no issued at (iat)"},                                                               // Vault's text, which must not change
		{bind("ref", "main"), nil, "bound_claims.ref", `error validating claims: claim "ref" is missing`},                                // Vault's text, which must not change
		{bind("ref", "main"), object{"ref": "Main"}, "bound_claims.ref", `claim "ref" does not match any associated bound claim values`}, // Vault's text, which must not change
		{bind("ref", "*"), object{"ref": "main"}, "bound_claims.ref", "does not match"},
		{bind("groups", []string{"a", "b"}), object{"groups": []string{"c", "b"}}, "", ""},
		{bind("groups", "a"), object{"groups": []string{}}, "bound_claims.groups", "does not match"},
		{bind("ok", true), object{"ok": true}, "", ""},
		{bind("ok", "true"), object{"ok": true}, "bound_claims.ok", "does not match"},
		{bind("id", 5), object{"id": "5"}, "bound_claims.id", "does not match"},
		{bind("id", 9007199254740993), object{"id": 9007199254740993}, "", ""},
		{bind("id", 9007199254740993), object{"id": 9007199254740992}, "bound_claims.id", "does not match"},
		{glob, object{"ref": "refs/heads/a/b"}, "", ""},
		{glob, object{"ref": "refs/tags/refs/heads/a"}, "bound_claims.ref", "does not match"},
		{bind("/k8s.io/a~1b/1/name", "web"), nested, "", ""},
		{bind("/k8s.io/a~1b/2", "x"), nested, "bound_claims./k8s.io/a~1b/2", "is missing"},
		{bind("/none/ref", "main"), object{"ref": "main"}, "bound_claims./none/ref", "is missing"},
		{bind("/ref/0", "main"), object{"ref": "main"}, "bound_claims./ref/0", "is missing"},
		{object{"user_claim": "email"}, nil, "user_claim", `claim "email" not found in token`},     // Vault's text, which must not change
		{object{"user_claim": "k8s.io"}, nested, "user_claim", "could not be converted to string"}, // Vault's text, which must not change
		{object{"user_claim": "/k8s.io/a~1b/0", "user_claim_json_pointer": true}, nested, "", ""},
		{object{"claim_mappings": "k8s.io=k"}, nested, "claim_mappings.k8s.io", "error converting claim 'k8s.io' to string"}, // Vault's text, which must not change
		{personRole(), nil, "role_type", "role with oidc role_type is not allowed"},                                          // Vault's text, which must not change
	} {
		name := "r" + strconv.Itoa(i)
		m.role(name, jobRole(), c.role)
		m.want(fmt.Sprint(c.role, c.claims), m.login(name, m.issuer.Token(c.claims)), c.cause, c.told)
	}
}

func TestAudienceAsStringOrListIsBound(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole(), object{"bound_audiences": "a,b"})
	for _, aud := range []any{"b", []string{"c", "a"}} {
		m.want(fmt.Sprint(aud), m.login("r", m.issuer.Token(object{"aud": aud})), "", "")
	}
	for _, aud := range []any{"c", "a,b", "", []string{"c"}, []string{}, []any{[]string{"a"}}, object{"a": "a"}, nil} {
		m.want(fmt.Sprint(aud), m.login("r", m.issuer.Token(object{"aud": aud})), "bound_audiences", "invalid audience (aud) claim") // Vault's text, which must not change
	}
	_, err := m.tryRole("r", object{"bound_audiences": []string{}})
	wantBadRequest(t, nil, err, "'bound_audiences' is required")
}

func TestDiscoveryBindsTheIssuer(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole())
	for _, iss := range []any{"https://other.example", m.issuer.URL + "/", []string{m.issuer.URL}, nil} {
		m.want(fmt.Sprint(iss), m.login("r", m.issuer.Token(object{"iss": iss})), "bound_issuer", "invalid issuer (iss) claim") // Vault's text, which must not change
	}
	m.configure(m.issuer.Config(), object{"bound_issuer": "https://other.example"})
	m.want("bound_issuer", m.login("r", m.issuer.Token(object{"iss": "https://other.example"})), "", "")
	m.want("the name in discovery", m.login("r", m.issuer.Token(nil)), "bound_issuer", "invalid issuer") // Vault's text, which must not change
}

// withHeader replaces a token's header.
func withHeader(token, header string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(header)) + token[strings.IndexByte(token, '.'):]
}

func TestUnknownKidsFetchOnce(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole())
	token := m.issuer.Token(nil)
	m.want("a known kid", m.login("r", token), "", "")
	before := m.issuer.Requests(mockissuer.JWKSPath)
	for i := range 5 {
		m.want("an unknown kid", m.login("r", withHeader(token, fmt.Sprintf(`{"alg":"ES256","kid":"%d"}`, i))), "signature", "no known key") // Vault's text, which must not change
	}
	if got := m.issuer.Requests(mockissuer.JWKSPath) - before; got != 1 {
		t.Errorf("%d fetches", got)
	}
	m.issuer.Rotate()
	m.configure(m.issuer.Config())
	m.want("a withdrawn key, after the settings were written again", m.login("r", token), "signature", "no known key") // Vault's text, which must not change
}

func TestFailedLoginMakesNoToken(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole(), object{"claim_mappings": "copy=copy"})
	token := m.issuer.Token(nil)
	unsigned := token[:strings.LastIndexByte(token, '.')+1]
	before := m.LastChange()
	var last outcome
	for _, c := range []struct{ role, jwt, cause, told string }{
		{"", token, "role", "missing role"},                         // Vault's text, which must not change
		{"other", token, "role", `role "other" could not be found`}, // Vault's text, which must not change
		{token, token, "role", "role (not a name) could not be found"},
		{"r", " \n", "jwt", "missing token"},                                                        // Vault's text, which must not change
		{"r", "abc", "jwt", "error validating token"},                                               // Vault's text, which must not change
		{"r", withHeader(unsigned, `{"alg":"none"}`), "jwt", "error validating token"},              // Vault's text, which must not change
		{"r", withHeader(token, `{"alg":"ES256","crit":["b64"]}`), "jwt", "error validating token"}, // Vault's text, which must not change
		{"r", withHeader(token, `{"alg":"HS256"}`), "jwt_supported_algs", "no known key"},           // Vault's text, which must not change
		{"r", unsigned + strings.Repeat("A", 86), "signature", "no known key"},                      // Vault's text, which must not change
		{"r", m.issuer.Token(object{"copy": token}), "metadata", "looks like a token"},
		{"r", m.issuer.Token(object{"sub": token}), "bound_subject", "invalid subject"}, // Vault's text, which must not change
	} {
		last = m.login(c.role, c.jwt)
		m.want(c.told, last, c.cause, c.told)
		if said := fmt.Sprint(last.err, last.call.RefusalFields); strings.Contains(said, "eyJ") {
			t.Errorf("a token is quoted: %s", said)
		}
	}
	if m.LastChange() != before {
		t.Error("a failed login wrote to the raft log")
	}
	m.Succeeds(m.Mounts.Enable(t.Context(), m.RootCall("sys/auth/bare"), mount.Ref{Kind: mount.AuthMethods, Path: "bare"}, decode[wire.EnableMountRequest](object{"type": "jwt"})))
	m.path = "auth/bare/"
	m.want("without settings", m.login("r", token), "config", "could not load configuration") // Vault's text, which must not change
}

func TestLoginNamesTheCaller(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole(), object{"claim_mappings": "ref=branch,run=run,protected=protected,absent=absent", "token_type": "batch"})
	token := m.issuer.Token(object{"ref": "main", "run": json.Number("12345678901234567890"), "protected": true, "role": "admin"})
	before := m.LastChange()
	for _, text := range []string{token, token + "\r\n", "\ufeff" + token, `"` + token + `"`, "Bearer " + token} {
		o := m.login(" R", text)
		m.want(text[:8], o, "", "")
		want := map[string]string{"branch": "main", "run": "12345678901234567890", "protected": "true", "role": "r", "role_name": "r"}
		if !maps.Equal(o.info.Meta, want) || o.info.DisplayName != "ci-"+mockissuer.Subject {
			t.Errorf("the token has %v and the name %q", o.info.Meta, o.info.DisplayName)
		}
	}
	if m.LastChange() != before {
		t.Error("a login with a batch token wrote to the raft log")
	}
	if log := m.AuditLog(); !bytes.Contains(log, []byte(`"metadata.branch":"main"`)) || bytes.Contains(log, []byte("eyJ")) {
		t.Errorf("the audit log lacks the branch, or has a JWT:\n%s", log)
	}
}

func TestLoginLimitsIgnoreSpelling(t *testing.T) {
	m := newMethod(t)
	m.Application("shop", wire.ApplicationRequest{})
	m.role("web", jobRole(), object{"application": "shop"})
	m.configure(m.issuer.Config(), object{"default_role": "Web"})
	m.MustWriteQuota(kmstest.Quota{Name: "logins", Path: m.path + "login", Per: "application", Rate: 1, Interval: time.Hour})
	token := m.issuer.Token(nil)
	m.want("the first login", m.login("web", token), "", "")
	for _, role := range []string{"web", "WEB", " web\t", ""} {
		if o := m.login(role, token); !errors.Is(o.err, errs.RateLimited) {
			t.Errorf("%q: %v", role, o.err)
		}
	}
}

func TestMetadataIsNoPattern(t *testing.T) {
	m := newMethod(t)
	m.Issuer("acme", "", `{"claims":{"forced":{"branch":"{{token.metadata.branch}}"}}}`)
	m.Grant(`path "jwt/sign/acme/access" { capabilities = ["update"] }`)
	m.role("r", jobRole(), object{"claim_mappings": "ref=branch", "token_policies": "p"})
	const ref = `*/+","admin":"{{application.name}}`
	o := m.login("r", m.issuer.Token(object{"ref": ref}))
	m.Succeeds(o.err)
	signed, err := m.JWT.Sign(m.Call(o.token, "POST", "jwt/sign/acme/access"), "acme", "access", []jwt.SignRequest{kmstest.Subject("s")}, nil, false)
	m.Succeeds(err)
	var claims object
	payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(string(signed[0].Token), ".")[1])
	if err := json.Unmarshal(payload, &claims); err != nil || claims["branch"] != ref || claims["admin"] != nil {
		t.Errorf("the claims are %s (%v)", payload, err)
	}
}

func TestExplanationGoesOnAfterAFailure(t *testing.T) {
	m := newMethod(t)
	m.role("r", jobRole(), object{"bound_claims": object{"ok": "true", "ref": "main"}})
	token := m.issuer.Token(object{"exp": 1000, "iat": 900, "aud": "other", "ok": true, "ref": "main"})
	explain := func(body object) (*wire.LoginExplanation, []string) {
		c := m.RootCall(m.path + "explain")
		out, err := m.Service.Explain(t.Context(), c, decode[wire.ExplainLoginRequest](object{"role": "r"}, body))
		m.Succeeds(err)
		return out, c.Warned(errs.Normal)
	}
	out, _ := explain(object{"jwt": withHeader(token, `{"alg":"ES256"}`)})
	var got []string
	for _, check := range out.Checks {
		got = append(got, fmt.Sprint(check.Rule, " ", check.Passed))
	}
	const want = "signature false, bound_issuer true, bound_subject true, bound_audiences false, nbf true, exp false, bound_claims.ok false, bound_claims.ref true, user_claim true"
	if out.Accepted || strings.Join(got, ", ") != want {
		t.Errorf("the checks are %v", got)
	}
	wantMembers(t, out, `the token has \"other\"`, "valid until 1970-01-01T00:16:40Z", "a string does not match a number or boolean")
	if out, warnings := explain(object{"jwt": m.issuer.Token(object{"ok": "true", "ref": "main"}), "certificate": "a"}); !out.Accepted || len(warnings) != 1 {
		t.Errorf("a good token: %+v, %q", out, warnings)
	}
}
