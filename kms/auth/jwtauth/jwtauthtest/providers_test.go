package jwtauthtest

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

func serveText(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, text) }
}

// keysOf returns the settings that trust an issuer by its JWKS URL, for a mount or for an item of jwks_pairs.
func keysOf(i *mockissuer.Issuer) object {
	return object{"jwks_url": i.URL + mockissuer.JWKSPath, "jwks_ca_pem": i.CA, "bound_issuer": i.URL}
}

func pairs(items ...object) object { return object{"jwks_pairs": items} }

// wantDetail checks that a login was rejected by a rule, and what the audit record says about it.
func (m *method) wantDetail(o outcome, cause, detail string) {
	m.T.Helper()
	if m.want(detail, o, cause, ""); !strings.Contains(o.call.RefusalFields["detail"], detail) {
		m.T.Errorf("got %v, want %s", o.call.RefusalFields, detail)
	}
}

func (m *method) wantRejected(err error, field, text string) {
	m.T.Helper()
	if !errors.Is(err, errs.BadRequest) || errs.Field(err) != field || !strings.Contains(err.Error(), text) {
		m.T.Errorf("got %v in %q, want %s in %q", err, errs.Field(err), text, field)
	}
}

func TestNewKeyURLMustYieldKeys(t *testing.T) {
	m := newMethod(t)
	i := m.issuer
	m.role("r", jobRole())
	m.configure(keysOf(i))
	i.Handle("/moved", http.RedirectHandler(i.URL+mockissuer.JWKSPath, http.StatusFound).ServeHTTP)
	i.Handle("/empty", serveText(`{"keys":[]}`))
	i.Handle("/unusable", serveText(`{"keys":[{"kty":"NEW"}]}`))
	for text, change := range map[string]object{
		"status 404":                      {"jwks_url": i.URL + "/typo"},
		"'jwks_ca_pem'":                   {"jwks_ca_pem": ""},
		"redirect":                        {"jwks_url": i.URL + "/moved"},
		"it has no keys":                  {"jwks_url": i.URL + "/empty"},
		"no key that verifies signatures": {"jwks_url": i.URL + "/unusable"},
		"it is a discovery document":      {"jwks_url": i.URL + mockissuer.DiscoveryPath},
	} {
		_, err := m.tryConfig(keysOf(i), change)
		m.wantRejected(err, "jwks_url", text)
		m.want(text, m.login("r", i.Token(nil)), "", "")
	}
	empty := keysOf(i)
	empty["jwks_url"] = i.URL + "/empty"
	_, err := m.tryConfig(pairs(keysOf(i), empty))
	m.wantRejected(err, "jwks_pairs", "item 2")

	// An outage at a stored URL doesn't prevent a write, even one that adds a working URL.
	i.Handle(mockissuer.JWKSPath, http.NotFound)
	m.role("r", binds(object{"iss": i.URL}))
	warnings, err := m.tryConfig(pairs(keysOf(i), keysOf(mockissuer.Start(t))))
	wantWarning(t, nil, warnings, err, "status 404")
	m.want("without keys", m.login("r", i.Token(nil)), "keys", "could not be fetched")
}

func TestSeveralIssuers(t *testing.T) {
	m := newMethod(t)
	east, west := m.issuer, mockissuer.Start(t)
	both := pairs(keysOf(east), keysOf(west))
	m.role("r", jobRole())
	m.configure(keysOf(east))
	before := m.login("r", east.Token(nil))
	warnings, err := m.tryConfig(both)
	wantWarning(t, both, warnings, err, "accepts tokens from all 2 of the mount")
	data, err := m.Service.ReadConfig(m.RootCall(m.path + "config"))
	m.Succeeds(err)
	wantMembers(t, data, `"bound_issuer":""`, `"bound_issuer":"`+west.URL+`"}]`)

	fromEast, fromWest := m.login("r", east.Token(nil)), m.login("r", west.Token(nil))
	for iss, o := range map[string]outcome{east.URL: fromEast, west.URL: fromWest} {
		if m.want(iss, o, "", ""); o.info.Meta["bound_issuer"] != iss || o.info.DisplayName != "ci-"+iss+"#"+mockissuer.Subject {
			t.Errorf("%s: %+v", iss, o.info)
		}
	}
	m.want("the other issuer's key", m.login("r", east.Token(object{"iss": west.URL})), "signature", "")
	for _, iss := range []any{nil, "", "https://north.example", east.URL + "/", []string{east.URL}} {
		m.want("an unknown issuer", m.login("r", east.Token(object{"iss": iss})), "bound_issuer", "")
	}
	out, err := m.Service.Explain(t.Context(), m.RootCall(m.path+"explain"),
		decode[wire.ExplainLoginRequest](object{"role": "r", "jwt": east.Token(object{"iss": "other"})}))
	if err != nil || out.Accepted || len(out.Checks) < 3 {
		t.Errorf("the explanation is %+v, %v", out, err)
	}
	warnings, err = m.tryRole("eastern", jobRole(), binds(object{"iss": east.URL}))
	wantWarning(t, nil, warnings, err, "")
	m.want("a role of the other issuer", m.login("eastern", west.Token(nil)), "bound_claims.iss", "")

	east.Rotate() // neither a rotation nor another issuer's outage affects an issuer's callers
	west.Handle(mockissuer.JWKSPath, http.NotFound)
	m.configure(both)
	m.want("during the other's outage", m.login("r", east.Token(nil)), "", "")
	for _, o := range []outcome{before, fromEast, fromWest} {
		m.wantRenewal(o.info.DisplayName, o.token, "")
	}
	west.Handle(mockissuer.JWKSPath, nil)
	swapped := []object{keysOf(east), keysOf(west)}
	swapped[0]["bound_issuer"], swapped[1]["bound_issuer"] = west.URL, east.URL
	m.configure(pairs(swapped...))
	m.wantRenewal("its key belongs to another issuer", fromWest.token, `"signature"`)
	m.configure(pairs(keysOf(east)))
	m.wantRenewal("a removed issuer", fromWest.token, `"bound_issuer"`)
	m.wantRenewal("the remaining issuer", fromEast.token, "")
}

func TestEveryPairNeedsOneIssuer(t *testing.T) {
	m := newMethod(t)
	bound, unbound, secret := keysOf(m.issuer), keysOf(m.issuer), keysOf(m.issuer)
	unbound["bound_issuer"], secret["bound_issuer"] = " ", m.issuer.Token(nil)
	_, err := m.tryConfig(pairs(unbound, unbound))
	m.wantRejected(err, "jwks_pairs", "item 1")
	_, err = m.tryConfig(pairs(bound, unbound))
	m.wantRejected(err, "jwks_pairs", "item 2")
	_, err = m.tryConfig(pairs(secret))
	m.wantRejected(err, "jwks_pairs", "looks like a token")
	_, err = m.tryConfig(pairs(bound), object{"bound_issuer": "other"})
	m.wantRejected(err, "bound_issuer", "either for the mount or in each item")
}

func TestAudienceClaimOfARole(t *testing.T) {
	m := newMethod(t)
	access := m.issuer.Token(object{"aud": nil, "client_id": mockissuer.Audience})
	m.role("r", jobRole())
	m.wantDetail(m.login("r", access), "bound_audiences", "audience_claim")
	before := m.login("r", m.issuer.Token(nil))
	for _, name := range []string{"client_id", "/client_id"} {
		warnings, err := m.tryRole("r", object{"audience_claim": name})
		wantWarning(t, nil, warnings, err, "audience_claim")
		m.want("an access token", m.login("r", access), "", "")
		m.want("an ID token", m.login("r", m.issuer.Token(nil)), "bound_audiences", "")
		m.want("another client", m.login("r", m.issuer.Token(object{"client_id": "other"})), "bound_audiences", "")
	}
	m.wantRenewal("a login by aud", before.token, `"bound_audiences"`)
	_, err := m.tryRole("r", object{"bound_subject": ""}, binds(object{"client_id": mockissuer.Audience}))
	m.wantRejected(err, "bound_claims", "not every token matches")
	for _, body := range []object{personRole(), {"audience_claim": "iss"}, {"audience_claim": "/a~b"}} {
		_, err := m.tryRole("r", body)
		m.wantRejected(err, "audience_claim", "")
	}
}

func TestMissingClaimIsExplained(t *testing.T) {
	m := newMethod(t)
	for _, c := range []struct {
		claim  string
		token  object
		detail string
	}{
		{"groups", object{"_claim_names": object{"groups": "src1"}}, "too many groups"},
		{"/groups/0", object{"hasgroups": true}, "too many groups"},
		{"https://a.example/roles", object{"_claim_names": object{"https://a.example/roles": "src1"}}, "_claim_names"},
		{"realm_access.roles", object{"realm_access": object{"roles": []string{"ops"}}}, "/realm_access/roles"},
	} {
		m.role("r", jobRole(), binds(object{c.claim: "ops"}))
		m.wantDetail(m.login("r", m.issuer.Token(c.token)), "bound_claims."+c.claim, c.detail)
	}
}

func TestSignedUserinfo(t *testing.T) {
	m := newMethod(t)
	m.role("person", personRole(), binds(object{"groups": "ops"}))
	signed := func(by *mockissuer.Issuer, name string, value any) string {
		claims := object{"iss": m.issuer.URL, "aud": mockissuer.ClientID, "sub": "alice", "groups": []string{"ops"}}
		claims[name] = value
		return by.Token(claims)
	}
	for _, text := range []string{signed(m.issuer, "exp", nil) + "\r\n", signed(m.issuer, "aud", []string{"a", mockissuer.ClientID})} {
		m.issuer.Handle(mockissuer.UserinfoPath, serveText(text))
		m.want("a good response", m.callback(m.consent()), "", "")
	}
	good := signed(m.issuer, "name", "Alice")
	for text, detail := range map[string]string{
		signed(mockissuer.Start(t), "name", "Alice"):  "kid",
		good[:len(good)-86] + strings.Repeat("A", 86): "signature",
		withHeader(good, `{"alg":"none"}`):            "alg",
		withHeader(good, `{"alg":"HS256"}`):           "HS256",
		signed(m.issuer, "iss", "https://a.example"):  "the iss",
		signed(m.issuer, "iss", nil):                  "the iss",
		signed(m.issuer, "aud", "other"):              "the aud",
		signed(m.issuer, "aud", nil):                  "the aud",
		signed(m.issuer, "sub", "bob"):                "subject",
		signed(m.issuer, "exp", 1000):                 "the exp",
		good + ".AAAA.AAAA":                           "encrypted",
	} {
		m.issuer.Handle(mockissuer.UserinfoPath, serveText(text))
		m.wantDetail(m.callback(m.consent()), "bound_claims.groups", detail)
	}
}
