package jwttest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/jwt"
	"github.com/signet-kms/signet/kms/state/issuerstate"
)

func revoke(n *kmstest.Node, issuer string, items ...jwt.RevokeRequest) ([]jwt.RevokeResult, error) {
	return n.JWT.Revoke(n.T.Context(), n.RootCall("jwt/revoke/"+issuer), issuer, items, len(items) > 1)
}

func mustRevoke(n *kmstest.Node, issuer string, it jwt.RevokeRequest) jwt.RevokeResult {
	n.T.Helper()
	out, err := revoke(n, issuer, it)
	if err != nil {
		n.T.Fatal(err)
	}
	return out[0]
}

func reason(n *kmstest.Node, issuer, token string) string {
	n.T.Helper()
	v := verdict(n, issuer, token, jwt.VerifyOptions{})
	if v.Active != (v.Reason == "") {
		n.T.Fatalf("%+v", v)
	}
	return v.Reason
}

// A revocation rejects tokens issued before it, but not those issued immediately afterwards.
func TestRevocationRejectsOnlyEarlierTokens(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{"max_ttl":3600}`)
	n.Issuer("other", "", `{}`)
	mine, yours, elsewhere := n.MustIssue("acme", "user:1"), n.MustIssue("acme", "user:2"), n.MustIssue("other", "user:1")
	claims := payload(t, []byte(mine))
	client := claims["client_id"].(string)

	if out := mustRevoke(n, "acme", jwt.RevokeRequest{Token: mine}); out.JTI != claims["jti"] || out.IssuedBefore != 0 || out.Expired ||
		out.KeptUntil.Before(time.Now().Add(15*time.Minute)) || out.KeptUntil.After(time.Now().Add(30*time.Minute)) {
		t.Fatalf("%+v", out)
	}
	if reason(n, "acme", mine) != "revoked" || reason(n, "acme", yours) != "" || reason(n, "other", elsewhere) != "" {
		t.Fatal("by token: the wrong tokens are revoked")
	}
	third := n.MustIssue("acme", "user:1")
	jti := payload(t, []byte(third))["jti"].(string)
	if out := mustRevoke(n, "other", jwt.RevokeRequest{JTI: jti}); out.KeptUntil.IsZero() {
		t.Fatalf("%+v", out)
	}
	if reason(n, "acme", third) != "" {
		t.Fatal("a jti was revoked at one issuer, and another refuses it")
	}
	if out := mustRevoke(n, "acme", jwt.RevokeRequest{JTI: jti}); out.KeptUntil.Before(time.Now().Add(time.Hour)) {
		t.Fatalf("a jti alone is kept until %s, and a token may live for an hour", out.KeptUntil)
	}
	if reason(n, "acme", third) != "revoked" {
		t.Fatal("by jti: not revoked")
	}
	for name, it := range map[string]jwt.RevokeRequest{"sub": {Subject: "user:1"}, "client_id": {ClientID: client}} {
		before := n.MustIssue("acme", "user:1")
		mustRevoke(n, "acme", it)
		again := n.MustIssue("acme", "user:1")
		if reason(n, "acme", before) != "revoked" {
			t.Errorf("%s: a token issued before the revocation is accepted", name)
		}
		if r := reason(n, "acme", again); r != "" {
			t.Errorf("%s: a token issued after the revocation is %s", name, r)
		}
		mustRevoke(n, "acme", it)
		if reason(n, "acme", again) != "revoked" {
			t.Errorf("%s: revoked again within the second, and a token issued in between is accepted", name)
		}
		if reason(n, "other", elsewhere) != "" {
			t.Errorf("%s: another issuer's token is refused", name)
		}
	}
	// A revocation with IssuedBefore set to 100 s ago does not affect a token issued just now.
	n.Issuer("third", "", `{}`)
	early := n.MustIssue("third", "user:9")
	if out := mustRevoke(n, "third", jwt.RevokeRequest{Subject: "user:9", IssuedBefore: time.Now().Unix() - 100}); out.IssuedBefore > time.Now().Unix()-100 {
		t.Fatalf("%+v", out)
	}
	if reason(n, "third", early) != "" {
		t.Fatal("a token issued after the revoked-before time is refused")
	}
}

// A revocation succeeds even if the issuer was created after the request began.
func TestRevocationFindsIssuerCreatedMidRequest(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	c := n.RootCall("jwt/revoke/acme")
	n.Issuer("acme", "", `{}`)
	token := n.MustIssue("acme", "user:1")
	if _, err := n.JWT.Revoke(t.Context(), c, "acme", []jwt.RevokeRequest{{Token: token}}, false); err != nil {
		t.Fatal(err)
	}
	if got := reason(n, "acme", token); got != "revoked" {
		t.Errorf("after its revocation the token is %q", got)
	}
}

func TestRevocationsThatAreRefused(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.Issuer("other", "", `{}`)
	foreign, good := n.MustIssue("other", "user:1"), n.MustIssue("acme", "user:1")
	cut := good[:len(good)-4]
	now := time.Now().Unix()
	for name, c := range map[string]struct {
		it       jwt.RevokeRequest
		wantText string
	}{
		"nothing":                {jwt.RevokeRequest{}, "one of"},
		"two":                    {jwt.RevokeRequest{JTI: "a", Subject: "b"}, "one of"},
		"foreign":                {jwt.RevokeRequest{Token: foreign}, "not a token of the issuer"},
		"truncated":              {jwt.RevokeRequest{Token: cut}, "not a token of the issuer"},
		"garbage":                {jwt.RevokeRequest{Token: "x"}, "not a token of the issuer"},
		"jti with issued_before": {jwt.RevokeRequest{JTI: "a", IssuedBefore: 5}, "issued_before requires"},
		"sub with exp":           {jwt.RevokeRequest{Subject: "a", Expires: 5}, "exp requires"},
		"negative":               {jwt.RevokeRequest{Subject: "a", IssuedBefore: -1}, "seconds since 1970"},
		"ahead":                  {jwt.RevokeRequest{Subject: "a", IssuedBefore: now + 100}, "ahead"},
		"milliseconds":           {jwt.RevokeRequest{Subject: "a", IssuedBefore: now * 1000}, "ahead"},
		"long":                   {jwt.RevokeRequest{JTI: strings.Repeat("a", 1025)}, "at most"},
	} {
		if _, err := revoke(n, "acme", c.it); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), c.wantText) {
			t.Errorf("%s: %v", name, err)
		} else if strings.Contains(err.Error(), foreign) || strings.Contains(err.Error(), cut) {
			t.Errorf("%s: the error shows the token: %v", name, err)
		}
	}
	if _, err := revoke(n, "none", jwt.RevokeRequest{JTI: "a"}); !errors.Is(err, errs.IssuerNotFound) {
		t.Error(err)
	}
	if all := n.Core.Replica.View().CountIssued().All(); all != 0 {
		t.Errorf("%d entries were made by requests that were refused", all)
	}
	// Revoking an expired token succeeds, but no revocation is stored for it.
	if out := mustRevoke(n, "acme", jwt.RevokeRequest{JTI: "a", Expires: now - 1000}); !out.Expired || !out.KeptUntil.IsZero() {
		t.Errorf("%+v", out)
	}
	if all := n.Core.Replica.View().CountIssued().All(); all != 0 {
		t.Errorf("an expired token takes memory")
	}
	// In a batch, an invalid item does not stop the valid ones.
	out, err := revoke(n, "acme", jwt.RevokeRequest{Token: foreign}, jwt.RevokeRequest{Token: good}, jwt.RevokeRequest{JTI: "gone", Expires: 1}, jwt.RevokeRequest{Subject: "user:7"})
	if err != nil || !errors.Is(out[0].Err, errs.BadRequest) || out[1].Err != nil || !out[2].Expired || out[3].IssuedBefore == 0 {
		t.Fatalf("%+v %v", out, err)
	}
	if reason(n, "acme", good) != "revoked" || reason(n, "other", foreign) != "" {
		t.Error("the batch revoked the wrong ones")
	}
	if log := string(n.AuditLog()); strings.Contains(log, "user:7") || strings.Contains(log, good) || strings.Contains(log, strings.Split(good, ".")[2]) {
		t.Error("a subject or a token appears in the audit log")
	}
}

// A retry with the same idempotency key returns the original response and revokes nothing more.
func TestARevocationSentTwice(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	once := func(it jwt.RevokeRequest) jwt.RevokeResult {
		c := n.RootCall("jwt/revoke/acme")
		if err := c.Idempotent("key", []byte(fmt.Sprint(it))); err != nil {
			t.Fatal(err)
		}
		out, err := n.JWT.Revoke(t.Context(), c, "acme", []jwt.RevokeRequest{it}, false)
		if err != nil {
			t.Fatal(err)
		}
		return out[0]
	}
	first := once(jwt.RevokeRequest{Subject: "user:1"})
	token := n.MustIssue("acme", "user:1")
	if second := once(jwt.RevokeRequest{Subject: "user:1"}); second != first {
		t.Fatalf("%+v, and then %+v", first, second)
	}
	if r := reason(n, "acme", token); r != "" {
		t.Fatalf("the retry revoked a newer token: %s", r)
	}
}

// Revoked and used-up tokens stay inactive after a restart, whether the node replays its raft log
// or loads a snapshot.
func TestRevocationsSurvive(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	one, two, used := n.MustIssue("acme", "user:1"), n.MustIssue("acme", "user:2"), n.MustIssue("acme", "user:3")
	mustRevoke(n, "acme", jwt.RevokeRequest{Token: one})
	mustRevoke(n, "acme", jwt.RevokeRequest{Subject: "user:2"})
	if v := verdict(n, "acme", used, jwt.VerifyOptions{SingleUse: true}); !v.Active {
		t.Fatalf("%+v", v)
	}
	check := func(when string) {
		t.Helper()
		if reason(n, "acme", one) != "revoked" || reason(n, "acme", two) != "revoked" {
			t.Errorf("%s: a revoked token is accepted", when)
		}
		if v := verdict(n, "acme", used, jwt.VerifyOptions{SingleUse: true}); v.Active || v.Reason != "replayed" {
			t.Errorf("%s: a used token is used again: %+v", when, v)
		}
	}
	check("at once")
	n.Restart()
	check("after a restart")
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	check("from a snapshot")
}

// The scheduler removes a revocation entry once its tokens have expired, even without other writes.
func TestExpiredRevocationEntriesArePruned(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	n.StopBackgroundWork()

	view, err := jwt.FindIssuer(n.RootCall("x").View, "acme")
	n.Succeeds(err)
	id := entryOfJTI(n, "old")
	expired := issuerstate.Revocation{ID: id[:], Exp: time.Now().Add(-time.Hour).Unix()}
	cmd := &issuerstate.RevokeIssued{Issuer: "acme", UUID: view.UUID, Entries: []issuerstate.Revocation{expired}}
	_, err = n.Core.Proposer.Propose(t.Context(), random.ProposalID(), cmd)
	n.Succeeds(err)
	if got := n.Core.Replica.View().CountIssued().All(); got != 1 {
		t.Fatalf("got %d entries before pruning, want 1", got)
	}

	n.Scheduler.RemoveExpired(t.Context(), time.Now().UnixNano())
	if got := n.Core.Replica.View().CountIssued().All(); got != 0 {
		t.Fatalf("got %d entries after pruning, want 0", got)
	}
}

func TestRejectedItemIsNotReportedAsRevoked(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "", `{}`)
	items := []jwt.RevokeRequest{
		{ClientID: "rejected", IssuedBefore: time.Now().Add(24 * time.Hour).Unix()},
		{ClientID: "accepted"},
	}

	c := n.RootCall("jwt/revoke/acme")
	out, err := n.JWT.Revoke(t.Context(), c, "acme", items, true)
	if err != nil {
		t.Fatal(err)
	}
	if !errors.Is(out[0].Err, errs.BadRequest) {
		t.Errorf("the first item has the error %v, want %v", out[0].Err, errs.BadRequest)
	}

	warnings := strings.Join(c.Warned(errs.Normal), "\n")
	if !strings.Contains(warnings, "accepted") {
		t.Errorf("no warning names the unknown application that was revoked: %q", warnings)
	}
	if strings.Contains(warnings, "rejected") {
		t.Errorf("a warning says that the rejected item was revoked: %q", warnings)
	}
}
