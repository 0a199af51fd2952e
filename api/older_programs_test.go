package api

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest/testca"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

func sdkFor(t *testing.T, s *Server, token string) *sdk.Client {
	t.Helper()
	web := httptest.NewServer(s)
	t.Cleanup(web.Close)
	c, err := sdk.New(sdk.Config{Addresses: []string{web.URL}, Token: sdk.StaticToken(wire.SecretOf(token))})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRefusalsThatWere403StillMatchPermissionDenied(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	writeRules(t, s, "auth/token/*", "update")
	c := sdkFor(t, s, createdToken(t, s, `{"policies":["p"]}`))
	_, period := c.Token().Create(t.Context(), wire.TokenCreateRequest{Period: wire.Duration{Value: 3600e9, Set: true}})
	_, orphan := c.Token().Create(t.Context(), wire.TokenCreateRequest{NoParent: wire.Bool{Value: true, Set: true}})
	gone := c.Token().RevokeAccessor(t.Context(), strings.Repeat("a", 24))
	for _, err := range []error{period, orphan, gone} {
		if !errors.Is(err, sdk.ErrPermissionDenied) || !errors.Is(err, sdk.ErrInvalidRequest) || errors.Is(err, sdk.ErrNotFound) != (err == gone) {
			t.Errorf("%v matches the wrong sentinels", err)
		}
	}
	_, policies := c.Token().Create(t.Context(), wire.TokenCreateRequest{Policies: []string{"other"}})
	_, wrapped := c.Wrapping().Lookup(t.Context(), wire.SecretOf("sgw.gone"))
	for _, err := range []error{policies, wrapped} {
		if !errors.Is(err, sdk.ErrInvalidRequest) || errors.Is(err, sdk.ErrPermissionDenied) {
			t.Errorf("%v matches the wrong sentinels", err)
		}
	}
}

// The SDK of 0.4.0 reads warnings only from the body, and hvac needs a 204.
func TestTheSDKGetsMinorWarningsInTheBody(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for path, body := range map[string]string{"auth/token/roles/r": `{"allowed_policies":"typo"}`, "auth/approle/role/r": `{"token_policies":"typo"}`} {
		w := from(s, loopback, "POST", "/v1/"+path, body, wire.HeaderToken, rootToken, "User-Agent", "signet-client")
		if wantReply(t, w, 200, "typo"); w.Header().Get(wire.HeaderWarning) != "" {
			t.Errorf("%s: the SDK would warn twice", path)
		}
		if w = do(s, "POST", "/v1/"+path, rootToken, body); w.Code != 204 || !strings.Contains(w.Header().Get(wire.HeaderWarning), "typo") {
			t.Errorf("%s: %d %v", path, w.Code, w.Header())
		}
	}
}

// Vault's CLI shows only the warnings in a body. Other programs may require the 204.
func TestOnlyVaultsGoClientGetsABodyForAWarningThatNeedsAction(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	wantReply(t, do(s, "POST", "/v1/sys/auth/cert", rootToken, `{"type":"cert"}`), 204, "")
	ca := testca.Root(t, "CA").PEM()
	const emptyConstraint = `,"allowed_uri_sans":""`
	for _, c := range []struct {
		agent, vaultRequest, more string
		status                    int
	}{
		{"Go-http-client/2.0", "true", emptyConstraint, 200},
		{"Go-http-client/2.0", "true", "", 204},
		{"Go-http-client/1.1", "", emptyConstraint, 204},
		{"python-requests/2.32.3", "true", emptyConstraint, 204},
		{"curl/8.14.1", "", emptyConstraint, 204},
	} {
		w := from(s, loopback, "POST", "/v1/auth/cert/certs/web", fmt.Sprintf(`{"certificate":%q%s}`, ca, c.more),
			wire.HeaderToken, rootToken, "User-Agent", c.agent, wire.HeaderRequest, c.vaultRequest)
		if got := w.Body.String() + fmt.Sprint(w.Header()); w.Code != c.status || strings.Count(got, "accepts every client certificate") != 1 {
			t.Errorf("%v: %d %s", c, w.Code, got)
		}
	}
}

func TestRewrapWarnsOfItemsThatItsStatusHides(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "transit/keys/k", "", 200)
	good := fmt.Sprintf(`{"ciphertext":%q}`, ask(t, s, "POST", "transit/encrypt/k", `{"plaintext":"aGk="}`, 200)["ciphertext"])
	wantReply(t, do(s, "POST", "/v1/transit/rewrap/k", rootToken, `{"batch_input":[`+good+`]}`), 200, `"warnings":null`)
	wantReply(t, do(s, "POST", "/v1/transit/rewrap/k", rootToken, `{"batch_input":[`+good+`,{}]}`), 200, "some items were not rewrapped")
	wantReply(t, do(s, "POST", "/v1/transit/rewrap/k", rootToken, `{"batch_input":[{}],"partial_failure_response_code":400}`), 400, `"warnings":null`)
}

func TestRevokingAnAccessorThatIsGone(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	const path = "auth/token/revoke-accessor"
	accessor := authFrom(t, s, rootToken, "auth/token/create", `{}`).Accessor
	body := func(text string) string { return fmt.Sprintf(`{"accessor":%q}`, text) }
	for _, damaged := range []string{"", accessor[1:], accessor + "-"} {
		wantReply(t, do(s, "POST", "/v1/"+path, rootToken, body(damaged)), 400, "invalid accessor")
	}
	wantReply(t, do(s, "POST", "/v1/"+path, rootToken, body(accessor)), 204, "")
	wantReply(t, do(s, "POST", "/v1/"+path, rootToken, body(accessor)), 200, "nothing was revoked")
	wantReply(t, do(s, "POST", "/v1/"+path, createdToken(t, s, `{"policies":"default"}`), body(accessor)), 403, "permission_denied")
	console := openTestSession(t, s, rootToken)
	console.body = body(accessor)
	console.want(t, 400, "POST", path)
}

// The vault command and hvac send these fields whatever their user has asked for.
func TestDefaultsOfVaultsClientsGetNoWarning(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "auth/token/roles/r", `{"renewable":false,"token_type":"batch","orphan":true,"allowed_policies":"default"}`, 204)
	const path = "/v1/auth/token/create/r"
	wantReply(t, do(s, "POST", path, rootToken, `{"ttl":"0s","display_name":"","num_uses":0,"renewable":true,"type":"service"}`), 200, `"warnings":null`)
	wantReply(t, do(s, "POST", path, rootToken, `{"renewable":true}`), 200, "renewable is ignored")
	wantReply(t, do(s, "POST", path, rootToken, `{"type":"service"}`), 200, "type is ignored")
}

func TestRevokingAnyTextAtADevelopmentNodeKeepsItsStatus(t *testing.T) {
	t.Parallel()
	w := do(newServer(t), "POST", "/v1/auth/token/revoke", rootToken, `{"token":"made-up"}`)
	if w.Code != 204 || !says(t, w.Header().Get(wire.HeaderWarning), "nothing was revoked") {
		t.Errorf("%d %v", w.Code, w.Header())
	}
}
