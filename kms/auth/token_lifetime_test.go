package auth_test

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
)

const day = 24 * time.Hour

// Token creation and expiry use the node's clock or the time in the replicated state, whichever is
// later. Setting the clock back therefore neither restores an expired token nor extends a new
// token's life.
func TestTokenTTLUsesLaterOfLocalAndReplicatedTime(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	hour, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, TTL: time.Hour})
	week, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}, TTL: 7 * day})
	if info.Expires.Sub(info.Created) != time.Hour || !n.Authenticates(hour) {
		t.Fatalf("an hour: %+v", info)
	}
	n.AdvanceTime(2 * time.Hour)
	if n.Authenticates(hour) {
		t.Error("a token that expired by replicated time is still valid")
	}
	if !n.Authenticates(week) {
		t.Error("a token expired early")
	}
	renewed, err := n.Auth.RenewToken(t.Context(), n.RootCall("auth/token/renew"), auth.TokenRef{Token: credential.TokenFrom(week)}, time.Hour)
	if err != nil || renewed.Left > time.Hour || renewed.Left < time.Hour-time.Minute {
		t.Errorf("renewed by an hour: %s, %v", renewed.Left, err)
	}
	if _, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, TTL: time.Hour}); info.Left > time.Hour {
		t.Errorf("a new token of an hour has %s", info.Left)
	}
	looked, err := n.Auth.LookupToken(n.RootCall("auth/token/lookup"), auth.TokenRef{Token: credential.TokenFrom(week)})
	if err != nil || looked.Left > time.Hour {
		t.Errorf("looked up: %s left, %v", looked.Left, err)
	}
	if _, err := n.Auth.LookupToken(n.RootCall("auth/token/lookup"), auth.TokenRef{Token: credential.TokenFrom(hour)}); !errors.Is(err, errs.TokenNotFound) {
		t.Errorf("looked up after its end: %v", err)
	}
}

// In Vault's CVE-2021-32923, a lease renewed within a second of its max TTL never expired. No
// renewal, however late, may extend a token beyond its max TTL.
func TestLateRenewalRespectsMaxTTL(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for _, c := range []struct {
		name  string
		req   auth.TokenRequest
		limit time.Duration
	}{
		{"the longest lifetime", auth.TokenRequest{TTL: auth.MaxTTL}, auth.MaxTTL},
		{"explicit max TTL", auth.TokenRequest{TTL: time.Hour, ExplicitMax: 2 * time.Hour}, 2 * time.Hour},
		{"period and explicit max TTL", auth.TokenRequest{Period: time.Hour, ExplicitMax: 3 * time.Hour}, 3 * time.Hour},
	} {
		c.req.Policies = []string{"default"}
		text, _ := n.Token(c.req)
		record := n.Core.Replica.View().Token(credential.TokenFrom(text).Hash())
		end := record.Created + int64(c.limit)
		for _, before := range []time.Duration{time.Second + 1, time.Second, time.Second - 1, time.Millisecond, 1} {
			call := &node.Call{View: &replica.View{State: stateAt(end - int64(before))}, Token: record}
			cmd, err := auth.Renewal(n.Auth, t.Context(), call, record, 1000*time.Hour)
			if err != nil {
				t.Fatalf("%s, %s before: %v", c.name, before, err)
			}
			if got := cmd.(*authstate.RenewToken).Expire; got != end {
				t.Errorf("%s, %s before its end: renewed to %d, want %d", c.name, before, got, end)
			}
		}
		for _, after := range []time.Duration{0, 1, time.Second, 90 * day} {
			call := &node.Call{View: &replica.View{State: stateAt(end + int64(after))}, Token: record}
			if cmd, err := auth.Renewal(n.Auth, t.Context(), call, record, time.Hour); !errors.Is(err, errs.TokenNotRenewable) {
				t.Errorf("%s, %s after its end: %+v, %v", c.name, after, cmd, err)
			}
		}
	}
}

func TestPeriodicTokensLiveAsLongAsTheyAreRenewed(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Period: 10 * day, TTL: 10 * time.Minute})
	if info.TTL != 10*day || info.Period != 10*day {
		t.Fatalf("%+v", info)
	}
	at := time.Duration(0)
	for at < 3*auth.MaxTTL {
		at += 9 * day
		n.AdvanceTime(at)
		got, err := n.Auth.RenewToken(t.Context(), n.Call(text, "POST", "auth/token/renew-self"), auth.TokenRef{Self: true}, time.Minute)
		if err != nil || got.Left != 10*day {
			t.Fatalf("after %s: %s, %v", at, got.Left, err)
		}
	}
	n.AdvanceTime(at + 10*day)
	if n.Authenticates(text) {
		t.Error("a periodic token outlived its period without renewal")
	}
}

// A login token is renewed under its role's current limits, and only while the role exists.
func TestRenewalOfALogin(t *testing.T) {
	t.Parallel()
	began := time.Now()
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Hour), TokenMaxTTL: wire.DurationOf(2 * time.Hour)})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	renew := func(by time.Duration) (auth.TokenInfo, error) {
		return n.Auth.RenewToken(t.Context(), n.Call(n.Root, "POST", "auth/token/renew"), auth.TokenRef{Token: credential.TokenFrom(token)}, by)
	}
	within := func(info auth.TokenInfo, err error, least, most time.Duration) {
		t.Helper()
		if err != nil || info.Left < least-time.Since(began)-time.Second || info.Left > most {
			t.Errorf("left %s, %v", info.Left, err)
		}
	}
	info, err := renew(0)
	within(info, err, time.Hour, time.Hour)
	info, err = renew(50 * time.Hour)
	within(info, err, 2*time.Hour, 2*time.Hour)
	n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Minute), TokenMaxTTL: wire.DurationOf(30 * time.Minute)})
	info, err = renew(50 * time.Hour)
	within(info, err, 30*time.Minute, 30*time.Minute)
	info, err = renew(0)
	within(info, err, time.Minute, time.Minute)
	n.Role("role", wire.AppRoleRequest{TokenPeriod: wire.DurationOf(10 * time.Minute)})
	info, err = renew(0)
	within(info, err, 10*time.Minute, 10*time.Minute)
	if err := n.AppRole.DeleteRole(t.Context(), n.Call(n.Root, "DELETE", kmstest.RolePrefix+"role"), "role"); err != nil {
		t.Fatal(err)
	}
	if _, err := renew(0); !errors.Is(err, errs.TokenNotRenewable) {
		t.Errorf("without its role: %v", err)
	}
	// The token still cannot be renewed if its role is recreated for a different application.
	n.Application("web", wire.ApplicationRequest{})
	n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	if _, err := renew(0); !errors.Is(err, errs.TokenNotRenewable) {
		t.Errorf("with another application's role: %v", err)
	}
	// A role_name in an ordinary token's metadata does not tie the token to that AppRole, so it can
	// be renewed although the role "gone" does not exist.
	made, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Meta: map[string]string{"role_name": "gone"}, TTL: time.Hour, Policies: []string{"p"}})
	if err != nil {
		t.Fatal(err)
	}
	token = made.Reveal()
	info, err = renew(0)
	within(info, err, time.Hour, time.Hour)
}

// If a role's max TTL is lowered while a renewal is in progress, the renewal must not grant the old
// lifetime. It has to be retried under the new limit.
func TestARenewalWhileItsRoleIsNarrowed(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Minute)})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	c := n.Call(token, "POST", "auth/token/renew-self")
	before := c.Token
	_, err = n.Core.Write(t.Context(), c, node.Operation{Name: "test", Need: policy.Update}, func(*gate.Admission) (state.Command, error) {
		cmd, err := auth.Renewal(n.Auth, t.Context(), c, before, time.Hour)
		n.Role("role", wire.AppRoleRequest{TokenMaxTTL: wire.DurationOf(time.Minute)})
		return cmd, err
	})
	if gained := time.Duration(n.Core.Replica.View().Token(before.Hash).Expire - before.Expire); !errs.IsStale(err) || gained != 0 {
		t.Errorf("the token gained %v: %v", gained, err)
	}
}

// stateAt returns an empty state with the given replicated time.
func stateAt(now int64) *state.State {
	s := state.New()
	s.Time = now
	return s
}
