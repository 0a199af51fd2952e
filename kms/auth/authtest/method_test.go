package authtest

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/mount"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
	"github.com/signet-kms/signet/kms/state/stored"
)

// guestMethod is a second auth method, at which the name of a role is enough to log in. It has no
// stored format of its own, so it borrows AppRole's records and commands.
type guestMethod struct{ n *kmstest.Node }

func (guestMethod) Type() string { return "guest" }

func (guestMethod) Role(c *node.Call, m *mounts.Mount, name string) (*auth.Role, stored.Basis) {
	r := c.View.AppRole(m.RoleName(name))
	if r == nil {
		return nil, stored.Basis{}
	}
	return &auth.Role{Name: r.Name, TokenSettings: r.TokenSettings}, stored.BasedOn(r)
}

func (g guestMethod) writeRole(path, name string, req wire.TokenSettings) error {
	ctx, c := g.n.T.Context(), g.n.RootCall(path+"/role/"+name)
	_, err := g.n.Core.Write(ctx, c, node.Operation{Name: "auth/guest/role/write", Need: policy.Update}, func(a *gate.Admission) (state.Command, error) {
		a.Note("role", name)
		m, err := g.n.Auth.Mount(c, g, path)
		if err != nil {
			return nil, err
		}
		r := authstate.AppRole{Name: m.RoleName(name), RoleID: m.RoleName(name), NoSecretID: true}
		err = g.n.Auth.ChangeRole(ctx, c, a, m, &r.TokenSettings, req)
		return &authstate.PutAppRole{Role: r}, err
	})
	return err
}

func (g guestMethod) login(path, name string) (*node.Call, string, auth.TokenInfo, error) {
	c := g.n.Begin("POST", path+"/login", "127.0.0.1")
	token, info, err := g.n.Auth.Login(g.n.T.Context(), c, g, path, func(m *mounts.Mount) (*auth.Login, error) {
		r, _ := g.Role(c, m, name)
		if r == nil {
			return nil, errs.InvalidCredentials
		}
		return &auth.Login{
			Role: *r, Meta: map[string]string{"door": "front"}, Fields: map[string]string{"door": "front"},
			Command: func(t authstate.Token, batch bool) state.Command {
				if batch {
					return &authstate.LoginBatch{Role: r.Name, RoleID: r.Name, Token: t}
				}
				return &authstate.LoginAppRole{Role: r.Name, RoleID: r.Name, Token: t}
			},
			Unchanged: func(*state.State) error { return nil },
		}, nil
	})
	return c, token.Reveal(), info, err
}

// newGuestMethod enables the method at auth/lobby, with the role "web" of the application "shop".
func newGuestMethod(t *testing.T) (*kmstest.Node, guestMethod) {
	t.Helper()
	n := kmstest.NewNode(t)
	g := guestMethod{n}
	enable := func() error {
		return n.Mounts.Enable(t.Context(), n.RootCall("sys/auth/lobby"), methodAt("lobby"), wire.EnableMountRequest{Type: wire.StringOf("guest")})
	}
	if err := enable(); !errors.Is(err, errs.Unsupported) {
		t.Fatalf("a type that is not registered: %v", err)
	}
	n.Auth.Register(g)
	n.Succeeds(enable())
	n.Application("shop", wire.ApplicationRequest{Policies: []string{"a"}})
	n.Succeeds(g.writeRole("auth/lobby", "web", wire.TokenSettings{Application: wire.StringOf("shop"), TokenPolicies: []string{"B"}, TokenTTL: wire.DurationOf(time.Hour)}))
	return n, g
}

func methodAt(path string) mount.Ref { return mount.Ref{Kind: mount.AuthMethods, Path: path} }

func TestSecondMethodSharesTheLogin(t *testing.T) {
	t.Parallel()
	n, g := newGuestMethod(t)
	if err := g.writeRole("auth/lobby", "admin", wire.TokenSettings{TokenPolicies: []string{"root"}}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a role with the root policy: %v", err)
	}
	c, token, info, err := g.login("auth/lobby", "web")
	n.Succeeds(err)
	if !slices.Equal(info.Policies, []string{"a", "b", "default"}) || info.TTL != time.Hour || info.Path != "auth/lobby/login" || info.Meta["door"] != "front" {
		t.Errorf("token: %+v", info)
	}
	if r := n.RecordsOf(c); len(r) != 2 || r[1].Operation != "auth/guest/login" || r[1].Application != "shop" || r[1].Fields["role"] != "lobby/web" || r[1].Fields["door"] != "front" {
		t.Errorf("records: %+v", r)
	}

	n.Succeeds(g.writeRole("auth/lobby", "web", wire.TokenSettings{Application: wire.StringOf("shop"), TokenTTL: wire.DurationOf(time.Minute)}))
	if info, err := n.Auth.RenewToken(t.Context(), n.Call(token, "POST", "auth/token/renew-self"), auth.TokenRef{Self: true}, 0); err != nil || info.Left > time.Minute {
		t.Errorf("renewal under the role's new TTL: %s, %v", info.Left, err)
	}

	n.Block("shop", true)
	if _, _, _, err := g.login("auth/lobby", "web"); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("blocked: %v", err)
	}
}

func TestMethodServesOnlyMountsOfItsType(t *testing.T) {
	t.Parallel()
	n, g := newGuestMethod(t)
	n.Role("web", wire.AppRoleRequest{})
	if _, _, _, err := g.login("auth/approle", "web"); !errors.Is(err, errs.NoMount) {
		t.Errorf("at AppRole's mount: %v", err)
	}
	if _, err := n.AppRole.ReadRole(n.Call(n.Root, "GET", "auth/lobby/role/web"), "web"); !errors.Is(err, errs.NoMount) || !strings.Contains(err.Error(), "guest") {
		t.Errorf("AppRole at the other mount: %v", err)
	}
}

func TestSecondMethodIsTunedMovedAndDisabled(t *testing.T) {
	t.Parallel()
	for _, tokenType := range []string{"service", "batch"} {
		t.Run(tokenType, func(t *testing.T) {
			t.Parallel()
			n, g := newGuestMethod(t)
			n.Succeeds(n.Mounts.Tune(t.Context(), n.RootCall("sys/auth/lobby/tune"), methodAt("lobby"), wire.MountSettings{TokenType: wire.StringOf(tokenType)}))
			for _, step := range []struct {
				path   string
				remove func() error
			}{
				{"auth/lobby", func() error {
					_, err := n.Mounts.Move(t.Context(), n.RootCall("sys/remount"), wire.RemountRequest{From: wire.StringOf("auth/lobby"), To: wire.StringOf("auth/hall")})
					return err
				}},
				{"auth/hall", func() error { return n.Mounts.Disable(t.Context(), n.RootCall("sys/auth/hall"), methodAt("hall"), nil) }},
			} {
				_, token, info, err := g.login(step.path, "web")
				if err != nil || info.Batch != (tokenType == "batch") || !n.Authenticates(token) {
					t.Fatalf("%s: %+v, %v", step.path, info, err)
				}
				n.Succeeds(step.remove())
				if _, _, _, err := g.login(step.path, "web"); !errors.Is(err, errs.NoMount) || n.Authenticates(token) {
					t.Errorf("%s still serves, or its token does: %v", step.path, err)
				}
			}
		})
	}
}
