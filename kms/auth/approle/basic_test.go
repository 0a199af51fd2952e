package approle_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestAuthenticateApplication(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"signer"}})
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("x"), "signer", `path "jwt/introspect/*" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web"), TokenPolicies: []string{"more"}})
	unlimited, info := n.SecretID("role", approle.SecretIDRequest{})
	limited, limitedInfo := n.SecretID("role", approle.SecretIDRequest{Uses: kmstest.Ptr(int64(2))})
	before := n.LastChange()
	c := n.LoginCall("127.0.0.1")
	if err := n.AuthenticateApplication(c, id, unlimited); err != nil {
		t.Fatal(err)
	}
	if c.Caller.Application != "web" || fmt.Sprint(c.Caller.Policies) != "[default more signer]" || c.Caller.Accessor != info.Accessor || c.Caller.Root || c.Caller.HasToken {
		t.Errorf("%+v", c.Caller)
	}
	if !c.Caller.Allow("jwt/introspect/acme", policy.Update) || c.Caller.Allow("transit/keys/x", policy.Update) {
		t.Error("the caller's ACL does not match its policies")
	}
	tokens := func() (count int) { _, _, count, _ = n.Core.Replica.View().Counts(); return count }
	if n.LastChange() != before || n.Core.Replica.View().Application("web").State() != authstate.ApplicationRegistered {
		t.Error("something was written")
	}
	made := tokens()
	for left := 1; left >= 0; left-- {
		if err := n.AuthenticateApplication(n.LoginCall("127.0.0.1"), id, limited); err != nil {
			t.Fatal(err)
		}
		got := n.Core.Replica.View().SecretIDByAccessor("role", limitedInfo.Accessor)
		if left == 1 && (got == nil || got.Uses != 1) || left == 0 && got != nil {
			t.Errorf("left: %+v", got)
		}
	}
	if err := n.AuthenticateApplication(n.LoginCall("127.0.0.1"), id, limited); !errors.Is(err, errs.InvalidCredentials) {
		t.Errorf("one use too many: %v", err)
	}
	if tokens() != made {
		t.Error("a token was made")
	}
	// A caller that authenticated with HTTP Basic has no token, so it can neither create nor renew
	// one.
	c.Path = "auth/token/create"
	n.GrantRoot(c) // token creation must fail even with the root policy
	if _, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("it made a token: %v", err)
	}
	if _, err := n.Auth.RenewToken(t.Context(), c, auth.TokenRef{Self: true}, 0); err == nil {
		t.Error("it renewed a token")
	}
	n.Core.Reject(c.Origin, c, errs.BadRequest)
	log := string(n.AuditLog())
	if !strings.Contains(log, `"uses_left":"1"`) || !strings.Contains(log, `"operation":"auth/approle/use"`) || !strings.Contains(log, `"application":"web"`) {
		t.Error("the uses are not in the log")
	}
}

// The last use removes the secret ID, so the rest of the request finds the role by its ID alone.
func TestLastUseWithAPastedRoleID(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})

	for _, pasted := range []string{id + "\n", `"` + id + `"`} {
		secret, _ := n.SecretID("role", approle.SecretIDRequest{Uses: new(int64(1))})
		c := n.LoginCall("127.0.0.1")
		n.Succeeds(n.AuthenticateApplication(c, pasted, secret))

		if _, _, err := c.Login.CallerIn(n.Core.Replica.View(), c); err != nil {
			t.Errorf("the role ID %q was accepted, but fails after the last use: %v", pasted, err)
		}
	}
}
