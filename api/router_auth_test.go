package api

import (
	"context"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/authapi"
	"github.com/signet-kms/signet/api/internal/rest"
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
		return &auth.Login{Role: *r, Command: func(t authstate.Token, _ bool) state.Command { return &authstate.CreateToken{Token: t} }}, nil
	})
}

func newServerWithGuests(t *testing.T) *Server {
	t.Helper()
	s := newServer(t)
	g := guestMethod{s.KMS.Auth}
	s.KMS.Auth.Register(g)
	describe := rest.Read(func(*kms.Call) (map[string]string, error) { return map[string]string{"method": "guest"}, nil })
	guests := rest.NewArea("guests", []*rest.Route{
		{Methods: "POST", Path: "auth/guest/login", Operation: "auth/guest/login", Auth: rest.Public, Vault: true, Wrapping: rest.CanWrap,
			Handler: authapi.Login(g.login)},
		{Methods: "GET", Path: "auth/guest/role/{role}", Operation: "auth/guest/role/read", Vault: true, Handler: describe},
		{Methods: "GET", Path: "auth/guest/rules", Operation: "auth/guest/rules/read", Vault: true, Handler: describe},
		{Methods: "GET", Path: "auth/guest/config", Operation: "auth/guest/config/read", Vault: true, Handler: describe},
	})
	return rest.NewServer(s.Config, append(Areas(s.KMS), guests))
}

const guestType, asGuest = `{"type":"guest"}`, `{"role":"web"}`

func TestTypeOfTheMountChoosesTheRoutes(t *testing.T) {
	t.Parallel()
	s := newServerWithGuests(t)
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "sys/auth/team/lobby", guestType, 204, ""},
		{"POST", "sys/auth/guest", appRoleType, 204, ""},        // named like the other type
		{"POST", "sys/auth/team/config", appRoleType, 204, ""},  // ends in a word of the other type
		{"POST", "sys/auth/approle/guests", guestType, 204, ""}, // below the built-in mount
		{"POST", "auth/guest/role/web", "{}", 204, ""},
		{"GET", "auth/guest/role/web", "", 200, "bind_secret_id"},
		{"GET", "auth/guest/config", "", 404, "unsupported_path"},
		{"POST", "auth/guest/login", asGuest, 400, "invalid_credentials"},
		{"POST", "auth/team/config/role/web", "{}", 204, ""},
		{"GET", "auth/team/lobby/role/web", "", 200, `"method":"guest"`},
		{"GET", "auth/team/lobby/config", "", 200, `"method":"guest"`},
		{"POST", "auth/team/lobby/role/web", "{}", 405, ""},
		{"GET", "auth/team/lobby/role/web/role-id", "", 404, "unsupported_path"},
		{"POST", "auth/team/lobby/login", asGuest, 200, `"client_token":"sgt.`},
		{"POST", "auth/approle/guests/login", asGuest, 200, `"client_token":"sgt.`},
		{"POST", "sys/policies/check", `{"policy":"path \"auth/team/lobby/config\" { capabilities = [\"read\"] }"}`, 200, `"warnings":null`},
		{"POST", "sys/policies/check", `{"policy":"path \"auth/team/lobby/tidy/*\" { capabilities = [\"read\"] }"}`, 200, "nothing is served"},

		{"POST", "sys/remount", `{"from":"auth/team/lobby","to":"auth/hall"}`, 200, ""},
		{"POST", "auth/team/lobby/login", asGuest, 404, "unsupported_path | no auth method is enabled at auth/team/lobby/"},
		{"POST", "auth/hall/login", asGuest, 200, `"client_token":"sgt.`},
		{"DELETE", "sys/auth/hall", "", 204, ""},
		{"POST", "auth/hall/login", asGuest, 404, "unsupported_path | no auth method is enabled at auth/hall/"},
		{"POST", "sys/auth/hall", appRoleType, 204, ""},
		{"POST", "auth/hall/login", asGuest, 400, "invalid_credentials"},
	}...)
}

func TestPathsOfAuthMethodsWithoutAKnownMount(t *testing.T) {
	t.Parallel()
	s := newServerWithGuests(t)
	ask(t, s, "POST", "sys/auth/lobby", guestType, 204)
	var denied, sealed []mountStep
	for _, path := range []string{"lobby/role/web", "lobby/config", "none/role/web", "none/config", "approle/none/role/web", "lobby/none/role/web"} {
		denied = append(denied, mountStep{"GET", "auth/" + path, "", 403, "permission denied"})
		sealed = append(sealed, mountStep{"GET", "auth/" + path, "", 503, `"sealed"`})
	}
	unknown := mountStep{"GET", "auth/none/users", "", 404, "unsupported_path"}
	runSteps(t, s, "", append(denied, unknown)...)
	ask(t, s, "POST", "sys/seal", "", 204)
	runSteps(t, s, rootToken, append(sealed, unknown, mountStep{"POST", "auth/lobby/login", asGuest, 503, `"sealed"`})...)
}

func TestLoginOfASecondMethodIsWrapped(t *testing.T) {
	t.Parallel()
	s := newServerWithGuests(t)
	ask(t, s, "POST", "sys/auth/lobby", guestType, 204)
	wantReply(t, from(s, loopback, "POST", "/v1/auth/lobby/login", asGuest, wire.HeaderWrapTTL, "60"), 200, `"creation_path":"auth/lobby/login"`)
}

// AppRole's refusals have no operation, so those of another method must.
func TestRefusalsAreAuditedUnderTheirMethod(t *testing.T) {
	t.Parallel()
	s := newServerWithGuests(t)
	ask(t, s, "POST", "sys/auth/lobby", guestType, 204)
	ask(t, s, "POST", "sys/auth/ci", appRoleType, 204)
	refused := make(chan [2]string, 2)
	s.KMS.Core.Audit.Observe(func(r *audit.Record) {
		if r.Outcome == audit.OutcomeRefused {
			refused <- [2]string{r.Operation, r.OperationName()}
		}
	})
	for mount, want := range map[string][2]string{"lobby": {"auth/guest/login", "auth/guest/login"}, "ci": {"", "auth/approle/login"}} {
		wantReply(t, do(s, "POST", "/v1/auth/"+mount+"/login", "", "{}"), 400, "invalid_credentials")
		if got := <-refused; got != want {
			t.Errorf("%s: %q, want %q", mount, got, want)
		}
	}
}
