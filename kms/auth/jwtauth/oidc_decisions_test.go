package jwtauth

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/keysource"
)

const allowedURI = "https://signet.example/callback"

func TestCheckAuthRequest(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ uri, nonce, rule string }{
		"complete":        {allowedURI, "n", ""},
		"no client_nonce": {allowedURI, "", "client_nonce"},
		"empty":           {"", "", "redirect_uri"},
	} {
		req := wire.OIDCAuthURLRequest{RedirectURI: wire.StringOf(tc.uri), ClientNonce: wire.SecretOf(tc.nonce)}
		wantFailure(t, name, checkAuthRequest(&req), tc.rule, "missing "+tc.rule)
	}
}

func TestCheckRedirect(t *testing.T) {
	t.Parallel()
	const denied = "allowed_redirect_uris"
	role := jwtRule{OIDC: true, RedirectURIs: []string{
		allowedURI,
		"http://localhost:8250/cb",
		"http://[::1]/cb",
		"https://localhost:8250/tls",
		"http://intranet.example:8250/cb",
	}}

	for uri, rule := range map[string]string{
		allowedURI:                               "",
		allowedURI + "/":                         denied,
		allowedURI + "?next=x":                   denied,
		"http://localhost:1234/cb":               "",
		"http://localhost/cb":                    "",
		"http://[::1]:1234/cb":                   "",
		"http://127.0.0.1:8250/cb":               denied,
		"http://localhost:1234/other":            denied,
		"http://localhost:123456/cb":             denied,
		"http://localhost:8250@other.example/cb": denied,
		"http://ann@localhost:1234/cb":           denied,
		"https://localhost:1234/tls":             denied,
		"http://intranet.example:1234/cb":        denied,
	} {
		wantFailure(t, uri, checkRedirect(&role, uri), rule, "is not among")
	}

	role.OIDC = false
	wantFailure(t, "jwt role", checkRedirect(&role, allowedURI), "role_type", "not of the type oidc")
}

func TestCheckCurrent(t *testing.T) {
	t.Parallel()
	f := flow{Mount: "m", Config: 7, Began: 1000}
	for name, tc := range map[string]struct {
		mount    string
		revision uint64
		age      time.Duration
		rule     string
	}{
		"just in time":   {"m", 7, stateLifetime, ""},
		"too late":       {"m", 7, stateLifetime + time.Nanosecond, "state"},
		"another mount":  {"other", 7, 0, "state"},
		"newer settings": {"m", 8, 0, "state"},
		"no settings":    {"m", 0, 0, "state"},
	} {
		check := f.checkCurrent(tc.mount, tc.revision, time.Unix(f.Began, 0).Add(tc.age))
		wantFailure(t, name, check, tc.rule, "Expired or missing OAuth state")
	}
}

func TestCheckCallback(t *testing.T) {
	t.Parallel()
	f := flow{RedirectURI: allowedURI, ClientNonce: digest("mine")}
	unchanged := jwtRule{OIDC: true, RedirectURIs: []string{allowedURI}}
	withoutURI := jwtRule{OIDC: true}
	becameJWT := jwtRule{RedirectURIs: []string{allowedURI}}

	for name, tc := range map[string]struct {
		role        jwtRule
		nonce, code string
		rule, told  string
	}{
		"the initiator":          {unchanged, "mine", "c", "", ""},
		"another client":         {unchanged, "theirs", "c", "client_nonce", "invalid client_nonce"},
		"the digest as nonce":    {unchanged, f.ClientNonce, "c", "client_nonce", "invalid client_nonce"},
		"the nonce comes first":  {withoutURI, "", "", "client_nonce", "invalid client_nonce"},
		"the URI was removed":    {withoutURI, "mine", "", "allowed_redirect_uris", "OAuth state"},
		"the role's type is jwt": {becameJWT, "mine", "c", "allowed_redirect_uris", "OAuth state"},
		"no code":                {unchanged, "mine", "", "code", "No code"},
	} {
		req := wire.OIDCCallbackRequest{ClientNonce: wire.SecretOf(tc.nonce), Code: wire.SecretOf(tc.code)}
		wantFailure(t, name, f.checkCallback(&tc.role, &req), tc.rule, tc.told)
	}
}

func TestCheckSameProvider(t *testing.T) {
	t.Parallel()
	provider := &keysource.Provider{Issuer: "https://a"}
	wantFailure(t, "same", checkSameProvider("https://a", provider, nil), "", "")
	wantFailure(t, "another", checkSameProvider("https://b", provider, nil), "iss", "another provider")

	outage := checkSameProvider("https://a", nil, keysource.ErrUnavailable)
	wantFailure(t, "outage", outage, "code", "Error exchanging oidc code")
	if !isNoVerdict(outage) {
		t.Error("an outage is reported as a verdict")
	}
}

func TestCheckRedemption(t *testing.T) {
	t.Parallel()
	cause := errors.New("no route to 192.0.2.1")
	for name, tc := range map[string]struct {
		redemption redemption
		rule       string
	}{
		"accepted": {redemption{}, ""},
		"rejected": {redemption{err: cause}, "code"},
		"outage":   {redemption{err: cause, outage: true}, "code"},
	} {
		check := tc.redemption.check()
		wantFailure(t, name, check, tc.rule, "the audit log has the cause")
		if got := isNoVerdict(check); got != tc.redemption.outage {
			t.Errorf("%s: no verdict = %t, want %t", name, got, tc.redemption.outage)
		}
	}
}

func TestRejectsClient(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		status int
		code   string
		want   bool
	}{
		{400, "invalid_client", true},
		{401, "", true},
		{401, "access_denied", true},
		{401, "invalid_grant", false},
		{400, "invalid_request", false},
		{200, "", false},
	} {
		if got := rejectsClient(tc.status, tc.code); got != tc.want {
			t.Errorf("rejectsClient(%d, %q) = %t, want %t", tc.status, tc.code, got, tc.want)
		}
	}
}

func TestCheckIDToken(t *testing.T) {
	t.Parallel()
	f := &flow{Verifier: "v"}
	nonce := `,"nonce":"` + f.nonce() + `"`
	otherNonce := `,"nonce":"` + (&flow{Verifier: "other"}).nonce() + `"`

	for name, tc := range map[string]struct{ fields, rule, told string }{
		"valid":             {`"aud":"signet","sub":"ann"` + nonce, "", ""},
		"several audiences": {`"aud":["x","signet"],"azp":"signet","sub":"ann"` + nonce, "", ""},
		"another audience":  {`"aud":"x","azp":"signet"`, "oidc_client_id", "(aud)"},
		"another party":     {`"aud":["x","signet"],"azp":"x","sub":"ann"` + nonce, "oidc_client_id", "(aud)"},
		"empty party":       {`"aud":"signet","azp":"","sub":"ann"` + nonce, "oidc_client_id", "(aud)"},
		"another flow":      {`"aud":"signet","sub":"ann"` + otherNonce, "nonce", "nonce"},
		"no nonce":          {`"aud":"signet"`, "nonce", "nonce"},
		"no subject":        {`"aud":"signet"` + nonce, "bound_subject", "(sub)"},
	} {
		check := applicantFor(t, jwtRule{OIDC: true}, tc.fields).checkIDToken("signet", f)
		wantFailure(t, name, check, tc.rule, tc.told)
	}
}

func TestCheckAuthTime(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		role         jwtRule
		fields, want string
	}{
		"no max_age":      {jwtRule{}, ``, ""},
		"within the skew": {jwtRule{MaxAge: 100}, `"auth_time":840`, "max_age"},
		"beyond the skew": {jwtRule{MaxAge: 100}, `"auth_time":839`, "!max_age"},
		"no skew":         {jwtRule{MaxAge: 100, ClockSkew: -1}, `"auth_time":899`, "!max_age"},
		"missing":         {jwtRule{MaxAge: 100}, ``, "!max_age"},
		"too large":       {jwtRule{MaxAge: 100}, `"auth_time":1e99`, "!max_age"},
	} {
		wantChecks(t, name, applicantFor(t, tc.role, tc.fields).checkAuthTime(1000), tc.want)
	}
}

func TestCheckSignedUserinfo(t *testing.T) {
	t.Parallel()
	idToken := applicantFor(t, jwtRule{OIDC: true}, `"iss":"a"`)
	for fields, want := range map[string]string{
		`"iss":"a","aud":"signet"`:                 "",
		`"iss":"a","aud":["x","signet"],"exp":940`: "",
		`"iss":"b","aud":"signet"`:                 "the iss",
		`"aud":"signet"`:                           "the iss",
		`"iss":"a","aud":"x"`:                      "the aud",
		`"iss":"a"`:                                "the aud",
		`"iss":"a","aud":"signet","exp":939`:       "the exp",
		`"iss":"a","aud":"signet","exp":"2000"`:    "the exp",
	} {
		err := idToken.checkSignedUserinfo(claimsOf(t, fields), "signet", time.Unix(1000, 0))
		switch {
		case err == nil && want != "":
			t.Errorf("%s: accepted, want an error about %s", fields, want)
		case err == nil:
		case want == "":
			t.Errorf("%s: rejected because %v", fields, err)
		case !strings.Contains(err.Error(), want):
			t.Errorf("%s: got %q, want an error about %s", fields, err, want)
		}
	}
}
