package authtest

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/mounts"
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
	n.Auth.Register(interruptedRenewals{n.AppRole, func() {
		n.Role("role", wire.AppRoleRequest{TokenMaxTTL: wire.DurationOf(time.Minute)})
	}})
	_, err = n.Auth.RenewToken(t.Context(), c, auth.TokenRef{Self: true}, time.Hour)
	if gained := time.Duration(n.Core.Replica.View().Token(before.Hash).Expire - before.Expire); !errs.IsStale(err) || gained != 0 {
		t.Errorf("the token gained %v: %v", gained, err)
	}
}

// interruptedRenewals is AppRole with a callback, which runs after a renewal has chosen its lifetime and before it is
// committed.
type interruptedRenewals struct {
	*approle.Service
	meanwhile func()
}

func (m interruptedRenewals) CheckRenewal(context.Context, *node.Call, *mounts.Mount, *authstate.Token) error {
	m.meanwhile()
	return nil
}
