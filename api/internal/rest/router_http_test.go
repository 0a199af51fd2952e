package rest_test

import (
	"context"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/authapi"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestPaths(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/web", `{"type":"ed25519"}`)

	for _, c := range []struct {
		target string
		want   int
	}{
		{"/v1/transit/keys/web", 200},
		{"/v1//transit///keys//web", 200},
		{"/v1/transit/keys/web/", 200},
		{"/v1/transit/keys/web?unknown=1", 200},
		{"/v1/transit/keys/../keys/web", 400},
		{"/v1/transit/./keys/web", 400},
		{"/v1/transit/keys%2fweb", 400},
		{"/v1/transit/keys/%77eb", 400},
		{"/v1/transit/keys/%2e%2e/web", 400},
		{"/v1/transit/keys/web%00", 400},
		{"/v1/transit/keys/we%20b", 400},
		{"/v1/transit/keys/.web", 400},
		{"/v1/transit/keys/wéb", 400},
		{"/v1/Transit/keys/web", 404},
		{"/V1/transit/keys/web", 404},
		{"/v1/transit/keys/" + strings.Repeat("a", 129), 400},
		{"/v1/", 404}, {"/", 404}, {"/v1/nothing/here", 404},
	} {
		resp := root.Get(c.target)
		resp.WantStatus(c.want)
		resp.WantNoHeader("Location")
		resp.WantHeader("Content-Type", "application/json")
		resp.WantHeader("Cache-Control", "no-store")
	}

	root.Do("PATCH", "transit/keys/web", nil).WantStatus(405).WantHeaderContains("Allow", "POST")
}

func TestUnsupportedHeadersAreRefused(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, c := range []struct {
		header, value string
		want          int
	}{
		{"X-Vault-Namespace", "", 200}, {"X-Vault-Namespace", "root", 200}, {"X-Vault-Namespace", "root/", 200},
		{"X-Vault-Namespace", "team-a", 400}, {"X-Vault-Wrap-TTL", "soon", 400},
	} {
		resp := root.Anonymous().WithHeaders("Authorization", "Bearer "+resttest.RootToken, c.header, c.value).
			Get("auth/token/lookup-self")
		resp.WantStatus(c.want)
		resp.WantNoHeader("X-Vault-Index")
	}
}

func listedProxies() api.Networks {
	return api.Networks{netip.MustParsePrefix("10.0.0.0/24"), netip.MustParsePrefix("fe80::/64")}
}

func TestRefusedForwardingReachesNoRoute(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Server.Config.Console, root.Server.Config.Proxies = http.NotFoundHandler(), api.Proxies{
		Authorized:       listedProxies(),
		RejectNotPresent: true,
	}

	for _, path := range []string{"/v1/sys/mounts", "/v1/sys/health", "/ui/", "/issuers/acme/token"} {
		root.Get(path).WantError(400, wire.BadRequest, "").WantMessage("x_forwarded_for_reject_not_present")
	}
}

func TestRequestWithoutARouteIsExplained(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	for _, c := range []struct {
		request string
		status  int
		code    wire.Code
		words   string
	}{
		{"POST /v1/sys/tools/random/16", 404, wire.UnsupportedPath, "use transit/random"},
		{"POST /v1/auth/token/tidy", 404, wire.UnsupportedPath, "removed automatically"},
		{"POST /v1/sys/leases/lookup", 404, wire.UnsupportedPath, "lookup-accessor"},
		{"GET /v1/team/data/db", 404, wire.UnsupportedPath, "no KV engine"},
		{"POST /v1/pki/sign/web", 404, wire.UnsupportedPath, "no engine is mounted at pki/; Signet has no PKI engine"},
		{"POST /v1/auth/people/login/ann", 404, wire.UnsupportedPath, "no auth methods but"},
		{"GET /v1/team/eu/cache-config", 404, wire.UnsupportedPath, "no cache-config"},
		{"GET /.well-known/openid-configuration", 404, wire.UnsupportedPath, "/issuers/ISSUER/"},

		{"GET /sys/health", 404, wire.UnsupportedPath, "add that prefix"},
		{"POST /auth/approle/login", 404, wire.UnsupportedPath, "add that prefix"},
		{"GET /v1/v1/sys/health", 404, wire.UnsupportedPath, "/v1 twice"},
		{"LIST /v1/v1/transit/keys", 404, wire.UnsupportedPath, "/v1 twice"},
		{"GET /ui/v1/sys/health", 404, wire.UnsupportedPath, "remove what precedes it"},
		{"GET /v1/issuers/acme/jwks.json", 404, wire.UnsupportedPath, "remove /v1"},

		{"POST /v1/transit/sing/web", 404, wire.UnsupportedPath, "mean /v1/:mount/sign/:name?"},
		{"GET /v1/transit/key/web", 404, wire.UnsupportedPath, "mean /v1/:mount/keys/:name?"},
		{"GET /v1/sys/seal_status", 404, wire.UnsupportedPath, "mean /v1/sys/seal-status?"},
		{
			"POST /v1/auth/ci/role/web/secret_id", 404, wire.UnsupportedPath,
			"mean /v1/auth/approle/role/:role/secret-id?",
		},
		{"GET /v1/sys/policies/web", 404, wire.UnsupportedPath, "mean /v1/sys/policy/:policy?"},
		{"POST /v1/team/eu/sign/", 404, wire.UnsupportedPath, "/v1/:mount/sign/:name"},
		{"GET /v1/auth/approle", 404, wire.UnsupportedPath, "/v1/auth/approle/login or /v1/auth/approle/role"},
		{"POST /v1/transit/keys/rotate/web", 404, wire.UnsupportedPath, "/v1/:mount/keys/:name/rotate"},
		{"POST /v1/approle/login", 404, wire.UnsupportedPath, "/v1/auth/approle/login"},
		{"POST /v1/jwt/sign/acme", 404, wire.UnsupportedPath, "/v1/jwt/sign/:issuer/:profile"},
		{"GET /issuers/acme/jwks", 404, wire.UnsupportedPath, "/issuers/:issuer/jwks.json"},
		{"GET /v1/sys/nothing", 404, wire.UnsupportedPath, "no such endpoint; docs/api.md lists all"},
		{"GET /v1/auth/token/self", 404, wire.UnsupportedPath, "the auth methods are"},
		{"GET /issuers/acme", 404, wire.UnsupportedPath, "an issuer's endpoints are"},
		{"GET /v1/a/b", 404, wire.UnsupportedPath, "the only secrets engine is transit"},
		{"GET /", 404, wire.UnsupportedPath, "paths begin with /v1/"},

		{"GET /v1/transit/sign/web", 405, wire.MethodNotAllowed, "it supports POST, PUT"},
		{"GET /v1/transit/keys", 405, wire.MethodNotAllowed, "GET with ?list=true"},
		{
			"DELETE /v1/transit/keys/", 405, wire.MethodNotAllowed,
			"a name is missing at the end of the path: DELETE /v1/:mount/keys/:name",
		},
		{"GET /v1/transit/keys?help=1", 405, wire.MethodNotAllowed, "no help for paths"},
		{"GET /v1/transit?help=1", 404, wire.UnsupportedPath, "no help for paths"},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		root.Do(method, path, nil).WantError(c.status, c.code, "").WantMessage(c.words)
	}
}

// guestMethod is a second auth method with AppRole's words. Its only role is "web", whose name is
// enough to log in.
type guestMethod struct{ logins *auth.Service }

func (guestMethod) Type() string { return "guest" }

func (guestMethod) Role(_ *kms.Call, m *mounts.Mount, name string) (*auth.Role, stored.Basis) {
	if name != "web" {
		return nil, stored.Basis{}
	}
	return &auth.Role{Name: m.RoleName(name)}, stored.Basis{}
}

type guestLogin struct {
	Role string `json:"role"`
}

func (g guestMethod) login(ctx context.Context, c *kms.Call, in guestLogin) (kms.Token, auth.TokenInfo, error) {
	return g.logins.Login(ctx, c, g, strings.TrimSuffix(c.Path, "/login"), func(m *mounts.Mount) (*auth.Login, error) {
		r, _ := g.Role(c, m, in.Role)
		if r == nil {
			return nil, errs.InvalidCredentials
		}
		return &auth.Login{
			Role:    *r,
			Command: func(t authstate.Token, _ bool) state.Command { return &authstate.CreateToken{Token: t} },
		}, nil
	})
}

func startWithGuests(t *testing.T) *resttest.Client {
	t.Helper()
	root := resttest.Start(t)
	g := guestMethod{root.Server.KMS.Auth}
	root.Server.KMS.Auth.Register(g)
	describe := rest.Read(func(*kms.Call) (map[string]string, error) {
		return map[string]string{"method": "guest"}, nil
	})
	guests := rest.NewArea("guests", []*rest.Route{
		{
			Methods:   "POST",
			Path:      "auth/guest/login",
			Operation: "auth/guest/login",
			Auth:      rest.Public,
			Vault:     true,
			Wrapping:  rest.CanWrap,
			Handler:   authapi.Login(g.login),
		},
		{
			Methods:   "GET",
			Path:      "auth/guest/role/{role}",
			Operation: "auth/guest/role/read",
			Vault:     true,
			Handler:   describe,
		},
		{Methods: "GET", Path: "auth/guest/rules", Operation: "auth/guest/rules/read", Vault: true, Handler: describe},
		{
			Methods:   "GET",
			Path:      "auth/guest/config",
			Operation: "auth/guest/config/read",
			Vault:     true,
			Handler:   describe,
		},
	})
	root.Server = rest.NewServer(root.Server.Config, append(api.Areas(root.Server.KMS), guests))
	return root
}

const guestType, asGuest = `{"type":"guest"}`, `{"role":"web"}`

func TestTypeOfTheMountChoosesTheRoutes(t *testing.T) {
	t.Parallel()
	root := startWithGuests(t)

	root.Post("sys/auth/team/lobby", guestType).WantStatus(204)
	root.Post("sys/auth/guest", `{"type":"approle"}`).WantStatus(204)       // named like the other type
	root.Post("sys/auth/team/config", `{"type":"approle"}`).WantStatus(204) // ends in a word of the other type
	root.Post("sys/auth/approle/guests", guestType).WantStatus(204)         // below the built-in mount
	root.Post("auth/guest/role/web", "{}").WantStatus(204)
	root.Get("auth/guest/role/web").WantStatus(200).WantBodyContains("bind_secret_id")
	root.Get("auth/guest/config").WantError(404, wire.UnsupportedPath, "")
	root.Post("auth/guest/login", asGuest).WantError(400, wire.InvalidCredentials, "role_id")
	root.Post("auth/team/config/role/web", "{}").WantStatus(204)
	root.Get("auth/team/lobby/role/web").WantStatus(200).WantBodyContains(`"method":"guest"`)
	root.Get("auth/team/lobby/config").WantStatus(200).WantBodyContains(`"method":"guest"`)
	root.Post("auth/team/lobby/role/web", "{}").WantError(405, wire.MethodNotAllowed, "")
	root.Get("auth/team/lobby/role/web/role-id").WantError(404, wire.UnsupportedPath, "")
	root.Post("auth/team/lobby/login", asGuest).WantStatus(200).WantBodyContains(`"client_token":"sgt.`)
	root.Post("auth/approle/guests/login", asGuest).WantStatus(200).WantBodyContains(`"client_token":"sgt.`)
	root.Post("sys/policies/check", `{"policy":"path \"auth/team/lobby/config\" { capabilities = [\"read\"] }"}`).
		WantStatus(200).
		WantBodyContains(`"warnings":null`)
	root.Post("sys/policies/check", `{"policy":"path \"auth/team/lobby/tidy/*\" { capabilities = [\"read\"] }"}`).
		WantStatus(200).
		WantWarning("nothing is served")

	root.Post("sys/remount", `{"from":"auth/team/lobby","to":"auth/hall"}`).WantStatus(200)
	root.Post("auth/team/lobby/login", asGuest).
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("no auth method is enabled at auth/team/lobby/")
	root.Post("auth/hall/login", asGuest).WantStatus(200).WantBodyContains(`"client_token":"sgt.`)
	root.Delete("sys/auth/hall").WantStatus(204)
	root.Post("auth/hall/login", asGuest).
		WantError(404, wire.UnsupportedPath, "").
		WantMessage("no auth method is enabled at auth/hall/")
	root.Post("sys/auth/hall", `{"type":"approle"}`).WantStatus(204)
	root.Post("auth/hall/login", asGuest).WantError(400, wire.InvalidCredentials, "role_id")
}

func TestPathsOfAuthMethodsWithoutAKnownMount(t *testing.T) {
	t.Parallel()
	root := startWithGuests(t)

	root.Post("sys/auth/lobby", guestType).WantStatus(204)
	paths := []string{
		"lobby/role/web", "lobby/config", "none/role/web", "none/config", "approle/none/role/web",
		"lobby/none/role/web",
	}

	for _, path := range paths {
		root.Anonymous().Get("auth/"+path).WantError(403, wire.InvalidToken, "").WantMessage("permission denied")
	}

	root.Anonymous().Get("auth/none/users").WantError(404, wire.UnsupportedPath, "")

	root.Post("sys/seal", nil).WantStatus(204)

	for _, path := range paths {
		root.Get("auth/"+path).WantError(503, wire.Sealed, "")
	}

	root.Get("auth/none/users").WantError(404, wire.UnsupportedPath, "")
	root.Post("auth/lobby/login", asGuest).WantError(503, wire.Sealed, "")
}

func TestLoginOfASecondMethodIsWrapped(t *testing.T) {
	t.Parallel()
	root := startWithGuests(t)

	root.Post("sys/auth/lobby", guestType).WantStatus(204)
	root.Anonymous().WithWrapTTL("60").Post("auth/lobby/login", asGuest).
		WantStatus(200).
		WantBodyContains(`"creation_path":"auth/lobby/login"`)
}

// AppRole's refusals have no operation, so those of another method must.
func TestRefusalsAreAuditedUnderTheirMethod(t *testing.T) {
	t.Parallel()
	root := startWithGuests(t)

	root.Post("sys/auth/lobby", guestType).WantStatus(204)
	root.Post("sys/auth/ci", `{"type":"approle"}`).WantStatus(204)
	refused := make(chan [2]string, 2)
	root.Server.KMS.Core.Audit.Observe(func(r *audit.Record) {
		if r.Outcome == audit.OutcomeRefused {
			refused <- [2]string{r.Operation, r.OperationName()}
		}
	})

	for mount, want := range map[string][2]string{
		"lobby": {"auth/guest/login", "auth/guest/login"},
		"ci":    {"", "auth/approle/login"},
	} {
		root.Anonymous().Post("auth/"+mount+"/login", "{}").
			WantStatus(400).
			WantValue("code", string(wire.InvalidCredentials))
		if got := <-refused; got != want {
			t.Errorf("%s: %q, want %q", mount, got, want)
		}
	}
}
