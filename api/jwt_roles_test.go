package api_test

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
)

func TestListedClaimsReachIDTokensAndUserInfo(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	hiding := opaqueProfile().With(fields{"claims": fields{"forced": fields{"tenant": "t", "risk": "high"}}})
	p.Post(accessProfilePath, hiding.With(fields{"id_token_claims": []string{"role", "tenant"}})).WantOK()
	p.Post("jwt/issuers/acme/profiles/hiding", hiding.With(fields{"id_token_claims": []string{"role"}})).WantOK()

	login := p.Post(consentPath, openIDLoginRequest("ann")).WantOK()
	access := login.Value("data.token")
	refreshed := p.refresh(login.Value("data.refresh_token")).WantOK()
	for _, claims := range []*resttest.Response{
		login.Claims("data.id_token"), refreshed.Claims("id_token"), p.userInfo(access),
	} {
		claims.WantValue("role", "clerk").WantValue("tenant", "t").WantValue("risk", "").WantValue("name", "")
	}

	// The token now fits two of its client's profiles, and only one of them reveals the tenant.
	p.Post(clientsPath+"shop", resttest.PublicClient().With(fields{"profiles": []string{"access", "hiding"}})).WantOK()
	p.userInfo(access).WantOK().WantValue("role", "clerk").WantValue("tenant", "")
}

func TestGatewayRequiresClaims(t *testing.T) {
	t.Parallel()
	p := newProvider(t)
	p.Post(accessProfilePath, fields{"audience": []string{"a"}}).WantOK()
	token := p.sign("access", fields{"claims": fields{
		"roles":       []string{"admin", "cn=x;y"},
		"words":       "admin clerk",
		"verified":    true,
		"realm":       fields{"roles": []string{"owner"}},
		"https://a/b": 7,
	}})
	gateway := p.WithHeaders("Authorization", "Bearer "+token)

	for requirement, want := range map[string]int{
		"claim=roles=admin":                      200,
		"claim=roles%3Dadmin&claim=roles=cn=x;y": 200,
		"claim=sub=ann&claim=verified=true":      200,
		"claim=/realm/roles=owner":               200,
		"claim=https://a/b=7":                    200,

		"claim=roles=admin&claim=roles=owner":   403,
		"claim=roles=owner&claim=roles=admin":   403,
		"claim=roles=admin&%63laim=roles=owner": 403,
		"claim=role=admin":                      403,
		"claim=roles=Admin":                     403,
		"claim=words=admin":                     403,
		"claim=realm=roles":                     403,
		"claim=absent=null":                     403,

		"claims=roles=admin":       400,
		"claim=roles":              400,
		"claim=roles=":             400,
		"claim==admin":             400,
		"claim=/a~=b":              400,
		"claim=&claim=roles=admin": 400,

		strings.Repeat("claim=sub=ann&", 17): 400,
	} {
		query := "audience=a&" + requirement
		gateway.Get("jwt/authorize/acme?" + query).WantStatus(want)
		gateway.WithHeaders("X-Signet-Require", query).Get("jwt/authorize/acme/orders").WantStatus(want)
	}

	gateway.Get("jwt/authorize/acme?claim=roles=owner").
		WantChallenge(403, "insufficient_scope").
		WantNoHeader("X-Signet-Claims").
		WantAuditField("claim", "roles")
	gateway.Get("jwt/authorize/acme?audience=b&claim=roles=admin").WantStatus(401)
	gateway.WithHeaders("X-Signet-Require", "audience=a").Get("jwt/authorize/acme").WantStatus(400)

	for _, headers := range [][]string{
		{"X-Signet-Require", "claim=roles=admin"},
		{"X-Singet-Require", "audience=a"},
		{"X-Signet-Require", "audience=a", "X-Signet-Scope", "b"},
		{demandAudience, "a", "X-Signet-Require", "audience=a"},
		{demandAudience, "a", "X-Signet-Scopes", "b"},
		{demandAudience, "a", "X-Signet-Profile", "other"},
		{demandAudience, "a", "X-Signet-Max-Age", "1"},
		{demandAudience, "a", "x-signet-max_age", "1"},
		{demandAudience, "a", "X-Signet-Claims", "roles=owner"},
		{demandAudience, "a", "X-Signet-Claim", "roles=owner"},
		{demandAudience, "a", "X-Signet-Reqiure", "claim=roles=owner"},
		{"X-Signet-Require", "audience=a", "X-Signet-Tenant", "t"},
	} {
		gateway.WithHeaders(headers...).Get("jwt/authorize/acme/orders").WantStatus(400)
	}
	gateway.WithHeaders(demandAudience, "a", "X-Signet-Tenant", "t").Get("jwt/authorize/acme/orders").WantStatus(200)
}
