package auth_test

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

const day = 24 * time.Hour

// Both ends of a lifetime go by the later of the two clocks: a clock that was set
// back neither wakes a token nor makes one that lives longer than was said.
func TestLifetimesGoByTheLaterClock(t *testing.T) {
	n := kmstest.NewNode(t)
	hour, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, TTL: time.Hour})
	week, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}, TTL: 7 * day})
	if info.Left != time.Hour || !n.Authenticates(hour) {
		t.Fatalf("an hour: %+v", info)
	}
	n.PushTime(2 * time.Hour)
	if n.Authenticates(hour) {
		t.Error("a token lives on that the cluster takes for expired")
	}
	if !n.Authenticates(week) {
		t.Error("a token is gone before its time")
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

// CVE-2021-32923: a lease renewed within a second of its limit became one without
// an end. And no renewal, however late, moves the end past the limit.
func TestExpiringTokensDoNotBecomeImmortal(t *testing.T) {
	n := kmstest.NewNode(t)
	for _, c := range []struct {
		name  string
		req   auth.TokenRequest
		limit time.Duration
	}{
		{"the longest lifetime", auth.TokenRequest{TTL: auth.MaxTTL}, auth.MaxTTL},
		{"explicit end", auth.TokenRequest{TTL: time.Hour, ExplicitMax: 2 * time.Hour}, 2 * time.Hour},
		{"period and explicit end", auth.TokenRequest{Period: time.Hour, ExplicitMax: 3 * time.Hour}, 3 * time.Hour},
	} {
		c.req.Policies = []string{"default"}
		text, _ := n.Token(c.req)
		record := n.Core.Replica.View().Token(credential.TokenFrom(text).Hash())
		end := record.Created + int64(c.limit)
		for _, before := range []time.Duration{time.Second + 1, time.Second, time.Second - 1, time.Millisecond, 1} {
			call := &node.Call{View: &replica.View{State: &state.State{Time: end - int64(before)}}, Token: record}
			cmd, err := auth.Renewal(call, record, 1000*time.Hour)
			if err != nil {
				t.Fatalf("%s, %s before: %v", c.name, before, err)
			}
			if got := cmd.(*state.RenewToken).Expire; got != end {
				t.Errorf("%s, %s before its end: renewed to %d, want %d", c.name, before, got, end)
			}
		}
		for _, after := range []time.Duration{0, 1, time.Second, 90 * day} {
			call := &node.Call{View: &replica.View{State: &state.State{Time: end + int64(after)}}, Token: record}
			if cmd, err := auth.Renewal(call, record, time.Hour); !errors.Is(err, errs.TokenNotRenewable) {
				t.Errorf("%s, %s after its end: %+v, %v", c.name, after, cmd, err)
			}
		}
	}
}

func TestPeriodicTokensLiveAsLongAsTheyAreRenewed(t *testing.T) {
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Period: 10 * day, TTL: 10 * time.Minute})
	if info.TTL != 10*day || info.Period != 10*day {
		t.Fatalf("%+v", info)
	}
	at := time.Duration(0)
	for at < 3*auth.MaxTTL {
		at += 9 * day
		n.PushTime(at)
		got, err := n.Auth.RenewToken(t.Context(), n.Call(text, "POST", "auth/token/renew-self"), auth.TokenRef{Self: true}, time.Minute)
		if err != nil || got.Left != 10*day {
			t.Fatalf("after %s: %s, %v", at, got.Left, err)
		}
	}
	n.PushTime(at + 10*day)
	if n.Authenticates(text) {
		t.Error("a periodic token that nobody renewed lives on")
	}
}
