package nodetest

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/transit"
)

// When many requests race on a token with n uses, exactly n succeed, including the one that
// exhausts the token.
func TestTokenUseLimitUnderConcurrency(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/signer"), "signer", `path "transit/sign/web" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	for _, uses := range []int64{1, 7} {
		text, info := n.Token(auth.TokenRequest{Policies: []string{"signer"}, Uses: uses})
		if info.Uses != uses {
			t.Fatalf("%+v", info)
		}
		var signed, refused atomic.Int64
		var wg sync.WaitGroup
		start := make(chan struct{})
		for range 64 {
			wg.Go(func() {
				<-start
				c, err := n.Core.Begin(node.Origin{RequestID: random.UUID(), Method: "POST", Path: "transit/sign/web", Remote: "127.0.0.1"})
				if err == nil {
					err = n.Core.Authenticate(c, text)
				}
				if errors.Is(err, errs.InvalidToken) {
					refused.Add(1)
					return
				}
				if err == nil {
					_, err = n.Transit.Sign(c, ref, transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello")}}, false)
				}
				if err != nil {
					t.Error(err)
					return
				}
				signed.Add(1)
			})
		}
		close(start)
		wg.Wait()
		if signed.Load() != uses || refused.Load() != 64-uses {
			t.Errorf("%d uses: %d signed, %d were refused", uses, signed.Load(), refused.Load())
		}
		if left := n.Core.Replica.View().TokenByAccessor(info.Accessor); left != nil && !left.Exhausted() {
			t.Error("the token is not exhausted")
		}
	}
}

// Each use of a limited-use token writes two audit records, intent and outcome. The use is consumed
// even if policy denies the request.
func TestTokenUseIsAuditedAndConsumedEvenIfDenied(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 3})
	c := n.Call(text, "GET", "sys/mounts")
	if _, err := n.Auth.ListAccessors(c); !errors.Is(err, errs.PermissionDenied) {
		t.Fatal(err)
	}
	c = n.Call(text, "POST", "auth/token/create")
	n.GrantRoot(c)                                                                                                                                                                                     // bypass policy, so that only the token's use limit can cause the refusal
	if _, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: []string{"default"}}); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "restricted use token") { // Vault's text, which must not change
		t.Errorf("CreateToken with a limited-use token: %v", err)
	}
	c = n.Call(text, "GET", "auth/token/lookup-self")
	looked, err := n.Auth.LookupToken(c, auth.TokenRef{Self: true})
	if err != nil || looked.Uses != -1 {
		t.Errorf("the last use: %+v, %v", looked, err)
	}
	if n.Authenticates(text) {
		t.Error("a three-use token was accepted a fourth time")
	}
	var seen []string
	for line := range bytes.Lines(n.AuditLog()) {
		var rec struct {
			Type, Operation, Outcome, Accessor, Proposal string
			Fields                                       map[string]string
		}
		if err := json.Unmarshal(line, &rec); err != nil {
			t.Fatal(err)
		}
		if rec.Operation == "auth/token/use" && rec.Accessor == info.Accessor {
			if rec.Proposal == "" {
				t.Error("the audit record has no proposal id")
			}
			seen = append(seen, rec.Type+rec.Outcome+rec.Fields["uses_left"])
		}
	}
	if got := strings.Join(seen, " "); got != "intent outcomeok2 intent outcomeok1 intent outcomeok0" {
		t.Errorf("records: %s", got)
	}
}

// A token with one use left can revoke itself, but cannot renew itself or create a child.
func TestSelfOperationsOnLastTokenUse(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	once := func(path string) *node.Call {
		text, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 1})
		c := n.Call(text, "POST", path)
		// The call took the token's only use. A limit of 0 means unlimited, and 0 remaining uses
		// must not be mistaken for that.
		if !c.UseConsumed || !c.LastUse() {
			t.Fatal("the call is not marked as the token's last use")
		}
		return c
	}
	if err := n.Auth.RevokeToken(t.Context(), once("auth/token/revoke-self"), auth.TokenRef{Self: true}, false); err != nil {
		t.Errorf("revoke: %v", err)
	}
	if _, err := n.Auth.RenewToken(t.Context(), once("auth/token/renew-self"), auth.TokenRef{Self: true}, time.Hour); !errors.Is(err, errs.TokenNotRenewable) {
		t.Errorf("renew: %v", err)
	}
	c := once("auth/token/create")
	n.GrantRoot(c)
	if _, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: []string{"default"}}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("create: %v", err)
	}
}

// If a token revokes itself with its final use, its earlier requests that are still in flight fail.
func TestRevokeSelfOnLastUseStopsInFlightRequests(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	text, info := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: 2})
	earlier := n.Call(text, "POST", "transit/keys/web/rotate")
	if err := n.Auth.RevokeToken(t.Context(), n.Call(text, "POST", "auth/token/revoke-self"), auth.TokenRef{Self: true}, false); err != nil {
		t.Fatal(err)
	}
	if n.Core.Replica.View().TokenByAccessor(info.Accessor) != nil {
		t.Error("the revoked token still exists")
	}
	if _, err := n.Transit.RotateKey(t.Context(), earlier, ref); !errors.Is(err, errs.InvalidToken) || n.Latest("web").Number != 1 {
		t.Errorf("rotation begun before the revocation: %v", err)
	}
}

// A request fails when the node cannot tell whether the token's use was committed. If the use was
// committed, it stays consumed after a restart.
func TestRequestFailsIfTokenUseOutcomeIsUnknown(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 2})
	c := n.Begin("GET", "auth/token/lookup-self", "127.0.0.1")
	if err := n.Core.Identify(c, text); err != nil {
		t.Fatal(err)
	}
	// Seal only the state machine. The token use is then committed to the log, but its result is
	// unknown.
	opened, err := n.Core.Machine.Seal()
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Core.CountUse(c); !errors.Is(err, errs.OutcomeUnknown) || c.Token != nil {
		t.Fatalf("got %v", err)
	}
	if err := n.Core.Machine.Unseal(opened); err != nil {
		t.Fatal(err)
	}
	if left := n.Core.Replica.View().TokenByAccessor(info.Accessor).Uses; left != 1 {
		t.Fatalf("got %d uses left after unseal, want 1", left)
	}
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	if !n.Authenticates(text) || n.Authenticates(text) {
		t.Error("want exactly one use left after a restart")
	}
}

func TestTokenUseNeedsAuditRecord(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 2})
	c := n.Begin("GET", "auth/token/lookup-self", "127.0.0.1")
	log := filepath.Join(n.Dir, "audit")
	if err := os.Rename(log, log+".gone"); err != nil {
		t.Fatal(err)
	}
	if err := n.Core.Authenticate(c, text); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("got %v", err)
	}
	if err := os.Rename(log+".gone", log); err != nil {
		t.Fatal(err)
	}
	n.Eventually("the audit log recovers", func() bool { return n.Core.Audit.Err() == nil })
	if left := n.Core.Replica.View().TokenByAccessor(info.Accessor).Uses; left != 2 {
		t.Fatalf("%d uses left of 2", left)
	}
}

// A rate-limited request consumes no token use, because the client will retry it. Also, each
// request counts only once against the quota, although the quota is checked twice.
func TestRateLimitedRequestConsumesNoTokenUse(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.MustWriteQuota(kmstest.Quota{Name: "slow", Per: wire.QuotaPerToken, Path: "auth/token/lookup-self", Rate: 2, Interval: time.Hour})
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 5})
	for i := range 4 {
		c := n.Begin("GET", "auth/token/lookup-self", "127.0.0.1")
		err := n.Core.Authenticate(c, text)
		if err == nil {
			err = n.Core.LimitToken(c)
		}
		if (err == nil) != (i < 2) || err != nil && !errors.Is(err, errs.RateLimited) {
			t.Fatalf("request %d: %v", i+1, err)
		}
	}
	if left := n.Core.Replica.View().TokenByAccessor(info.Accessor).Uses; left != 3 {
		t.Errorf("%d uses left of 5 after two requests", left)
	}
}
