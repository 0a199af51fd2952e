package node_test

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
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/transit"
)

// N requests at once on a token of n uses: n succeed, all of them with what they
// came for, the last one too.
func TestAsManyRequestsAsUses(t *testing.T) {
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
			t.Error("a token without uses is still there")
		}
	}
}

// Every use has an intent before and an outcome after, and is spent whether the
// request is allowed or not.
func TestAUseIsRecordedAndSpentOnWhateverIsAsked(t *testing.T) {
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 3})
	c := n.Call(text, "GET", "sys/mounts")
	if _, err := n.Auth.ListAccessors(c); !errors.Is(err, errs.PermissionDenied) {
		t.Fatal(err)
	}
	c = n.Call(text, "POST", "auth/token/create")
	n.GrantRoot(c) // as far as policy goes it might
	if _, _, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: []string{"default"}}); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "restricted use token") {
		t.Errorf("a token with counted uses made another: %v", err)
	}
	c = n.Call(text, "GET", "auth/token/lookup-self")
	looked, err := n.Auth.LookupToken(c, auth.TokenRef{Self: true})
	if err != nil || looked.Uses != -1 {
		t.Errorf("the last use: %+v, %v", looked, err)
	}
	if n.Authenticates(text) {
		t.Error("a fourth use of three")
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
				t.Error("a record of a use without the proposal's id")
			}
			seen = append(seen, rec.Type+rec.Outcome+rec.Fields["uses_left"])
		}
	}
	if got := strings.Join(seen, " "); got != "intent outcomeok2 intent outcomeok1 intent outcomeok0" {
		t.Errorf("records: %s", got)
	}
}

// With its last use a token is gone, and what it may do with itself says so.
func TestTheLastUseOnItself(t *testing.T) {
	n := kmstest.NewNode(t)
	once := func(path string) *node.Call {
		text, _ := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 1})
		c := n.Call(text, "POST", path)
		// A limit of uses must not read as none anywhere after the last is spent.
		if !c.UseConsumed || !c.LastUse() {
			t.Fatal("the call does not know that its token is spent")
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

// A token that revokes itself with its last use takes its earlier requests under way along.
func TestTheLastUseRevokesItsToken(t *testing.T) {
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	text, info := n.Token(auth.TokenRequest{Policies: []string{"root"}, Uses: 2})
	earlier := n.Call(text, "POST", "transit/keys/web/rotate")
	if err := n.Auth.RevokeToken(t.Context(), n.Call(text, "POST", "auth/token/revoke-self"), auth.TokenRef{Self: true}, false); err != nil {
		t.Fatal(err)
	}
	if n.Core.Replica.View().TokenByAccessor(info.Accessor) != nil {
		t.Error("the token is there still")
	}
	if _, err := n.Transit.RotateKey(t.Context(), earlier, ref); !errors.Is(err, errs.InvalidToken) || n.Latest("web").Number != 1 {
		t.Errorf("a rotation that began before: %v", err)
	}
}

// What is not known to be spent is not served, and what was spent stays spent.
func TestAUseWhoseOutcomeIsUnknownServesNothing(t *testing.T) {
	n := kmstest.NewNode(t)
	text, info := n.Token(auth.TokenRequest{Policies: []string{"default"}, Uses: 2})
	c := n.Begin("GET", "auth/token/lookup-self", "127.0.0.1")
	if err := n.Core.Identify(c, text); err != nil {
		t.Fatal(err)
	}
	opened, err := n.Core.Machine.Seal() // the machine alone: the use is under way
	if err != nil {
		t.Fatal(err)
	}
	if err := node.CountUse(n.Core, c); !errors.Is(err, errs.OutcomeUnknown) || c.Token != nil {
		t.Fatalf("got %v", err)
	}
	if err := n.Core.Machine.Unseal(opened); err != nil {
		t.Fatal(err)
	}
	if left := n.Core.Replica.View().TokenByAccessor(info.Accessor).Uses; left != 1 {
		t.Fatalf("%d uses left: the unknown one was not applied", left)
	}
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	if !n.Authenticates(text) || n.Authenticates(text) {
		t.Error("after a restart there is not one use left")
	}
}

func TestNoUseWithoutItsRecord(t *testing.T) {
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
	for deadline := time.Now().Add(10 * time.Second); n.Core.Audit.Err() != nil && time.Now().Before(deadline); {
		time.Sleep(20 * time.Millisecond)
	}
	if left := n.Core.Replica.View().TokenByAccessor(info.Accessor).Uses; left != 2 {
		t.Fatalf("%d uses left of 2", left)
	}
}

// A token is refused from where it may not be used, like any bad token, and the
// record says whose it was.
func TestTokensAreBoundToAddresses(t *testing.T) {
	n := kmstest.NewNode(t)
	err := n.Auth.WriteTokenRole(t.Context(), n.RootCall("auth/token/roles/near"), "near", wire.TokenRoleRequest{
		AllowedPolicies: []string{"default", "p"}, TokenBoundCIDRs: []string{"10.1.2.3/8", "192.0.2.7", "2001:db8::/32"},
	})
	if err != nil {
		t.Fatal(err)
	}
	tok, info, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create/near"), auth.TokenRequest{Role: "near"})
	if err != nil || strings.Join(info.BoundCIDRs, " ") != "10.1.2.3/8 192.0.2.7 2001:db8::/32" {
		t.Fatalf("%q, %v", info.BoundCIDRs, err)
	}
	for remote, good := range map[string]bool{
		"10.255.0.1": true, "192.0.2.7": true, "2001:db8::1": true, "2001:db8::1%eth0": true, "::ffff:10.0.0.1": true,
		"11.0.0.1": false, "192.0.2.8": false, "2001:db9::1": false, "127.0.0.1": false, "": false, "10.0.0.1:99": false, "::a00:1": false,
	} {
		if err := n.Core.Authenticate(n.Begin("GET", "auth/token/lookup-self", remote), tok.Reveal()); (err == nil) != good || !good && !errors.Is(err, errs.InvalidToken) {
			t.Errorf("from %q: %v", remote, err)
		}
	}
	c := n.Begin("POST", "auth/token/create-orphan", "10.0.0.1")
	if err := n.Core.Authenticate(c, tok.Reveal()); err != nil {
		t.Fatal(err)
	}
	n.Grant(`path "auth/token/create-orphan" { capabilities = ["update"] }`)
	// Otherwise whoever holds it for a moment inside makes one for outside.
	if _, child, err := n.Auth.CreateToken(t.Context(), c, auth.TokenRequest{Policies: []string{"default"}, Orphan: true, OrphanPath: true}); err != nil || len(child.BoundCIDRs) != 3 {
		t.Errorf("a child without its parent's bounds: %+v, %v", child, err)
	}
	refused := n.Begin("GET", "auth/token/lookup-self", "11.0.0.1")
	if err := n.Core.Authenticate(refused, tok.Reveal()); err == nil {
		t.Fatal("accepted")
	}
	n.Core.Reject(refused.Origin, refused, errs.InvalidToken)
	said := func() bool {
		for line := range bytes.Lines(n.AuditLog()) {
			if bytes.Contains(line, []byte(`"code":"invalid_token"`)) && bytes.Contains(line, []byte(`"accessor":"`+info.Accessor+`"`)) {
				return true
			}
		}
		return false
	}
	for deadline := time.Now().Add(10 * time.Second); !said(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the record of the refusal does not say whose token it was")
		}
	}
}

// A request over a rate limit is to come again, so it spends no use, and it counts
// once, though it is asked about before the use and after.
func TestARateLimitSpendsNoUse(t *testing.T) {
	n := kmstest.NewNode(t)
	n.WantQuota(kmstest.Quota{Name: "slow", Per: wire.QuotaPerToken, Path: "auth/token/lookup-self", Rate: 2, Interval: time.Hour})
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

// What has expired by this node's clock, and is there still, is revoked all the same:
// the clock of another node may be behind this one's.
func TestAnExpiredTokenIsRevoked(t *testing.T) {
	n := kmstest.NewNode(t)
	second := time.Second
	token, info, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{TTL: second})
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(second + 100*time.Millisecond)
	if n.Core.Replica.View().TokenByAccessor(info.Accessor) == nil {
		t.Fatal("it is gone: nothing is shown")
	}
	if err := n.Auth.RevokeToken(t.Context(), n.RootCall("auth/token/revoke"), auth.TokenRef{Token: token}, false); err != nil {
		t.Fatal(err)
	}
	if n.Core.Replica.View().TokenByAccessor(info.Accessor) != nil {
		t.Error("it is there still")
	}
}

// A token is revoked as a file has it. That a text is no token, or a part of one, is no
// error, as in Vault, and is said: whoever sent it thinks that the token is gone.
func TestWhatIsRevokedIsAToken(t *testing.T) {
	n := kmstest.NewNode(t)
	for what, send := range map[string]func(string) string{
		"itself": func(s string) string { return s }, "a line": func(s string) string { return s + "\r\n" },
		"a part": func(s string) string { return s[:len(s)-1] }, "a header": func(s string) string { return "Bearer " + s },
	} {
		token, info, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // a repeated request is no error
			c := n.RootCall("auth/token/revoke")
			if err := n.Auth.RevokeToken(t.Context(), c, auth.TokenRef{Token: credential.TokenFrom(send(token.Reveal()))}, false); err != nil {
				t.Fatal(err)
			}
			if there := n.Core.Replica.View().TokenByAccessor(info.Accessor) != nil; there != (len(c.Warnings) == 1) {
				t.Errorf("%s was sent: the token is there: %t, warnings %q", what, there, c.Warnings)
			}
		}
	}
}
