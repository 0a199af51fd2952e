package api_test

import (
	"errors"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testca"
)

func sdkFor(t *testing.T, root *resttest.Client, token string) *sdk.Client {
	t.Helper()
	web := httptest.NewServer(root.Server)
	t.Cleanup(web.Close)
	c, err := sdk.New(sdk.Config{Addresses: []string{web.URL}, Token: sdk.StaticToken(wire.SecretOf(token))})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestRefusalsThatWere403StillMatchPermissionDenied(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	writeRules(t, root, "auth/token/*", "update")
	c := sdkFor(t, root, root.CreateToken(`{"policies":["p"]}`))
	wantMatch := func(err, sentinel error, want bool) {
		t.Helper()
		if got := errors.Is(err, sentinel); got != want {
			t.Errorf("errors.Is(%v, %v) = %t, want %t", err, sentinel, got, want)
		}
	}

	_, period := c.Token().Create(t.Context(), wire.TokenCreateRequest{Period: wire.Duration{Value: 3600e9, Set: true}})
	_, orphan := c.Token().Create(t.Context(), wire.TokenCreateRequest{NoParent: wire.Bool{Value: true, Set: true}})
	gone := c.Token().RevokeAccessor(t.Context(), strings.Repeat("a", 24))

	for _, err := range []error{period, orphan, gone} {
		wantMatch(err, sdk.ErrPermissionDenied, true)
		wantMatch(err, sdk.ErrInvalidRequest, true)
	}

	wantMatch(period, sdk.ErrNotFound, false)
	wantMatch(orphan, sdk.ErrNotFound, false)
	wantMatch(gone, sdk.ErrNotFound, true)

	_, policies := c.Token().Create(t.Context(), wire.TokenCreateRequest{Policies: []string{"other"}})
	_, wrapped := c.Wrapping().Lookup(t.Context(), wire.SecretOf("sgw.gone"))

	for _, err := range []error{policies, wrapped} {
		wantMatch(err, sdk.ErrInvalidRequest, true)
		wantMatch(err, sdk.ErrPermissionDenied, false)
	}
}

// The SDK of 0.4.0 reads warnings only from the body, and hvac needs a 204.
func TestTheSDKGetsMinorWarningsInTheBody(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for path, body := range map[string]string{
		"auth/token/roles/r":  `{"allowed_policies":"typo"}`,
		"auth/approle/role/r": `{"token_policies":"typo"}`,
	} {
		resp := root.WithHeaders("User-Agent", "signet-client").Post(path, body)
		resp.WantStatus(200).WantWarning("typo")
		resp.WantNoHeader(wire.HeaderWarning)
		root.Post(path, body).WantStatus(204).WantHeaderContains(wire.HeaderWarning, "typo")
	}
}

// Vault's CLI shows only the warnings in a body. Other programs may require the 204.
func TestOnlyVaultsGoClientGetsABodyForAWarningThatNeedsAction(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("sys/auth/cert", `{"type":"cert"}`).WantStatus(204)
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
		resp := root.WithHeaders("User-Agent", c.agent, wire.HeaderRequest, c.vaultRequest).
			Post("auth/cert/certs/web", fmt.Sprintf(`{"certificate":%q%s}`, ca, c.more))
		resp.WantStatus(c.status)
		got := resp.Body.String() + fmt.Sprint(resp.Header())
		resp.WantEqual("the number of warnings", strings.Count(got, "accepts every client certificate"), 1)
	}
}

func TestRevokingAnAccessorThatIsGone(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)
	const path = "auth/token/revoke-accessor"
	accessor := resttest.Decode[*wire.Auth](root.Post("auth/token/create", `{}`)).Accessor
	body := func(text string) string { return fmt.Sprintf(`{"accessor":%q}`, text) }

	for _, damaged := range []string{"", accessor[1:], accessor + "-"} {
		root.Post(path, body(damaged)).WantError(400, wire.TokenNotFound, "accessor").WantMessage("invalid accessor")
	}

	root.Post(path, body(accessor)).WantStatus(204)
	root.Post(path, body(accessor)).WantStatus(200).WantWarning("nothing was revoked")
	root.As(root.CreateToken(`{"policies":"default"}`)).Post(path, body(accessor)).
		WantError(403, wire.PermissionDenied, "")
	console := openTestSession(t, root, resttest.RootToken)
	console.Post(path, body(accessor)).WantStatus(400)
}

// The vault command and hvac send these fields whatever their user has asked for.
func TestDefaultsOfVaultsClientsGetNoWarning(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("auth/token/roles/r",
		`{"renewable":false,"token_type":"batch","orphan":true,"allowed_policies":"default"}`).
		WantStatus(204)
	const path = "/v1/auth/token/create/r"
	root.Post(path, `{"ttl":"0s","display_name":"","num_uses":0,"renewable":true,"type":"service"}`).
		WantStatus(200).
		WantBodyContains(`"warnings":null`)
	root.Post(path, `{"renewable":true}`).WantStatus(200).WantWarning("renewable is ignored")
	root.Post(path, `{"type":"service"}`).WantStatus(200).WantWarning("type is ignored")
}

func TestRevokingAnyTextAtADevelopmentNodeKeepsItsStatus(t *testing.T) {
	t.Parallel()
	resp := resttest.Start(t).Post("auth/token/revoke", `{"token":"made-up"}`)
	resp.WantStatus(204)
	resp.WantHeaderContains(wire.HeaderWarning, "nothing was revoked")
}
