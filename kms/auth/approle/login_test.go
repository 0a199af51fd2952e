package approle_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestLoginTokenFollowsRoleAndApplication(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"App", "both"}})
	id := n.Role("role", wire.AppRoleRequest{
		Application: wire.StringOf("web"), TokenPolicies: []string{"role", "BOTH"}, TokenTTL: wire.DurationOf(time.Hour), TokenMaxTTL: wire.DurationOf(2 * time.Hour), TokenNumUses: wire.IntOf(7),
		TokenBoundCIDRs: []string{"127.0.0.0/8"}, TokenExplicitMaxTTL: wire.DurationOf(3 * time.Hour),
	})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{Metadata: map[string]string{"k": "v", "role_name": "another"}, TokenCIDRs: []string{"127.0.0.1"}})
	if n.Core.Replica.View().Application("web").State() != authstate.ApplicationRegistered {
		t.Fatal("active before a login")
	}
	token, info, err := n.Login(" "+id+"\n", secret+"\n") // white space is trimmed, as in Vault
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprint(info.Policies) != "[app both default role]" || info.Application != "web" || info.Path != "auth/approle/login" || info.DisplayName != "approle" ||
		fmt.Sprint(info.Meta) != "map[k:v role_name:role]" || !info.Orphan || !info.Renewable || info.TTL != time.Hour || info.Expires.Sub(info.Created) != time.Hour || info.Uses != 7 ||
		fmt.Sprint(info.BoundCIDRs) != "[127.0.0.1]" || info.ExplicitMax != 3*time.Hour {
		t.Errorf("%+v", info)
	}
	if n.Core.Replica.View().Application("web").State() != authstate.ApplicationActive {
		t.Error("not active after a login")
	}
	if c := n.Call(token, "GET", "x"); c.Caller.Application != "web" || c.Caller.Accessor != info.Accessor {
		t.Errorf("%+v", c.Caller)
	}
	n.Restart()
	if c := n.Call(token, "GET", "x"); c.Caller.Application != "web" {
		t.Error("the application is lost at a restart")
	}
	_ = n.Role("bare", wire.AppRoleRequest{TokenNoDefaultPolicy: wire.BoolOf(true), BindSecretID: wire.BoolOf(false), SecretIDBoundCIDRs: []string{"127.0.0.1"}})
	_, info, err = n.Login(n.Core.Replica.View().AppRole("bare").RoleID, "")
	if err != nil || len(info.Policies) != 0 || info.Application != "" || info.Expires.Sub(info.Created) != auth.DefaultTTL {
		t.Errorf("%+v, %v", info, err)
	}
}

// Every failed login returns the same message and code, and leaves the state unchanged.
func TestRefusedLoginsLookTheSame(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})
	other := n.Role("other", wire.AppRoleRequest{})
	away := n.Role("away", wire.AppRoleRequest{SecretIDBoundCIDRs: []string{"192.0.2.0/24"}})
	open := n.Role("open", wire.AppRoleRequest{BindSecretID: wire.BoolOf(false), SecretIDBoundCIDRs: []string{"192.0.2.0/24"}})
	narrowed := n.Role("narrowed", wire.AppRoleRequest{})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{})
	custom := credential.SecretIDFrom("0123456789abcdef")
	n.SecretID("role", approle.SecretIDRequest{Custom: &custom})
	awaySecret, _ := n.SecretID("away", approle.SecretIDRequest{})
	bound, _ := n.SecretID("role", approle.SecretIDRequest{CIDRs: []string{"192.0.2.1"}})
	spent, _ := n.SecretID("role", approle.SecretIDRequest{Uses: kmstest.Ptr(int64(1))})
	destroyed, info := n.SecretID("role", approle.SecretIDRequest{})
	wide, _ := n.SecretID("narrowed", approle.SecretIDRequest{TokenCIDRs: []string{"192.0.2.0/24"}})
	_ = n.Role("narrowed", wire.AppRoleRequest{TokenBoundCIDRs: []string{"192.0.2.1"}})
	if _, _, err := n.Login(id, spent); err != nil {
		t.Fatal(err)
	}
	if err := n.AppRole.DestroySecretID(t.Context(), n.RootCall(kmstest.RolePrefix+"role/secret-id-accessor/destroy"), "role", approle.SecretIDRef{Accessor: info.Accessor}); err != nil {
		t.Fatal(err)
	}
	flipped := []byte(secret)
	flipped[len(flipped)-3] ^= 1
	for label, c := range map[string]struct{ id, secret, cause string }{
		"nothing": {"", "", "role_id"}, "no secret id": {id, "", "secret_id"}, "no role id": {"", secret, "role_id"},
		"unknown role id": {random.UUID(), secret, "role_id"}, "unknown secret id": {id, credential.NewSecretID(n.Core.Replica.View().Cluster.TokenKey).Reveal(), "secret_id"},
		"role id in upper case": {strings.ToUpper(id), secret, "role_id"}, "role id cut short": {id[:len(id)-1], secret, "role_id"}, "role's name": {"role", secret, "role_id"},
		"secret id cut short": {id, secret[:len(secret)-1], "secret_id"}, "secret id with more": {id, secret + "A", "secret_id"}, "secret id in upper case": {id, strings.ToUpper(secret), "secret_id"},
		"space inside": {id, secret[:9] + " " + secret[9:], "secret_id"}, "zero byte": {id, secret + "\x00", "secret_id"}, "forged": {id, string(flipped), "secret_id"},
		"custom cut short": {id, "0123456789abcde", "secret_id"}, "custom under another role": {other, "0123456789abcdef", "secret_id"},
		"another role's": {other, secret, "secret_id"}, "role's address": {away, awaySecret, "address"}, "secret id's address": {id, bound, "address"},
		"address without secret id": {open, "", "address"}, "exhausted": {id, spent, "secret_id"}, "destroyed": {id, destroyed, "secret_id"},
		"a token": {id, n.Root, "secret_id"}, "swapped": {secret, id, "role_id"}, "oversized secret id": {id, strings.Repeat("x", 1<<20), "form"}, "oversized role id": {strings.Repeat("x", 1<<20), secret, "form"},
		"wider than its role is now": {narrowed, wide, "token_bound_cidrs"},
	} {
		before := n.LastChange()
		c1, c2 := n.LoginCall("127.0.0.1"), n.LoginCall("127.0.0.1")
		token, _, err := n.AppRole.Login(t.Context(), c1, kmstest.Credentials(c.id, c.secret))
		if !errors.Is(err, errs.InvalidCredentials) || !strings.HasPrefix(err.Error(), "invalid role or secret ID") || token.Reveal() != "" {
			t.Errorf("%s: %v", label, err)
		}
		if c1.RefusalFields["cause"] != c.cause {
			t.Errorf("%s: recorded as %v, want %s", label, c1.RefusalFields, c.cause)
		}
		if err := n.AuthenticateApplication(c2, c.id, c.secret); !errors.Is(err, errs.InvalidCredentials) || err.Error() != "invalid role or secret ID" || c2.Caller.Policies != nil {
			t.Errorf("%s, Basic: %v", label, err)
		}
		if n.LastChange() != before {
			t.Errorf("%s: something was written", label)
		}
	}
	for _, good := range []string{secret, "0123456789abcdef"} {
		if _, _, err := n.Login(id, good); err != nil {
			t.Error(err)
		}
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	log := string(n.AuditLog())
	if !strings.Contains(log, `"cause":"`) {
		t.Error("no cause is in the log")
	}
	for _, s := range []string{secret, spent, bound, wide, "0123456789abcdef", secret[4:30]} {
		if strings.Contains(log, s) {
			t.Error("a secret id is in the log")
		}
	}
	n.Open()
}

// Checking an unknown role id takes the same steps as checking a known one. This test counts
// allocations, so it cannot run in parallel.
func TestUnknownRoleIDCostsSameAsKnown(t *testing.T) {
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})
	secret := credential.NewSecretID(n.Core.Replica.View().Cluster.TokenKey).Reveal()
	steps := func(id string) float64 {
		c := n.LoginCall("127.0.0.1")
		return testing.AllocsPerRun(20, func() { c.RefusalFields = nil; approle.CheckCredentials(c, nil, id, secret) })
	}
	// Allow a small difference, because only a known role allocates a map for audit fields.
	if known, unknown := steps(id), steps(random.UUID()); known-unknown > 4 {
		t.Errorf("%v allocations for a role id that exists, %v for one that does not", known, unknown)
	}
}

func TestSecretIDNumUsesLimitsLogins(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web"), SecretIDNumUses: wire.IntOf(5)})
	secret, info := n.SecretID("role", approle.SecretIDRequest{})
	if info.Uses != 5 {
		t.Fatalf("%+v", info)
	}
	var logins, refused atomic.Int64
	var tokens sync.Map
	var all sync.WaitGroup
	for i := range 64 {
		c := n.LoginCall("127.0.0.1")
		all.Go(func() {
			var err error
			if i%4 == 0 {
				err = n.AuthenticateApplication(c, id, secret)
			} else {
				var token credential.Token
				if token, _, err = n.AppRole.Login(context.Background(), c, kmstest.Credentials(id, secret)); err == nil {
					tokens.Store(token.Reveal(), true)
				}
			}
			switch {
			case err == nil:
				logins.Add(1)
			case errors.Is(err, errs.InvalidCredentials) && err.Error() == "invalid role or secret ID":
				refused.Add(1)
			default:
				t.Error(err)
			}
		})
	}
	all.Wait()
	if logins.Load() != 5 || refused.Load() != 59 {
		t.Errorf("%d were let in and %d refused", logins.Load(), refused.Load())
	}
	tokens.Range(func(token, _ any) bool {
		n.Call(token.(string), "GET", "x")
		return true
	})
	if n.Core.Replica.View().SecretIDByAccessor("role", info.Accessor) != nil {
		t.Error("an exhausted secret id is still stored")
	}
}

// If a role's settings are tightened while a login is in progress, the login fails with a retryable
// error. It creates no token and does not consume a use of the secret id.
func TestALoginWhileItsRoleIsNarrowed(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"app"}})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web"), TokenPolicies: []string{"a", "b"}, SecretIDNumUses: wire.IntOf(2)})
	secret, info := n.SecretID("role", approle.SecretIDRequest{})
	for name, narrow := range map[string]func(){
		"policies":  func() { n.Role("role", wire.AppRoleRequest{TokenPolicies: []string{"a"}}) },
		"addresses": func() { n.Role("role", wire.AppRoleRequest{TokenBoundCIDRs: []string{"127.0.0.0/8"}}) },
		"lifetime":  func() { n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Minute)}) },
		"application": func() {
			n.Application("web", wire.ApplicationRequest{Policies: []string{}})
		},
	} {
		early := n.LoginCall("127.0.0.1")
		narrow()
		_, _, tokens, _ := n.Core.Replica.View().Counts()
		_, _, err := n.AppRole.Login(t.Context(), early, kmstest.Credentials(id, secret))
		if !errs.IsStale(err) { // the server retries the request only if the error is marked stale
			t.Fatalf("%s: %v", name, err)
		}
		if _, _, now, _ := n.Core.Replica.View().Counts(); now != tokens || n.Core.Replica.View().SecretIDByAccessor("role", info.Accessor).Uses != 2 {
			t.Errorf("%s: a refused login changed the state", name)
		}
	}
	if _, got, err := n.Login(id, secret); err != nil || !slices.Equal(got.Policies, []string{"a", "default"}) {
		t.Errorf("logged in again: %+v, %v", got, err)
	}
}

// If the intent record cannot be written to the audit log, the login fails without consuming a use
// of the secret id.
func TestLoginFailsWithoutAuditIntent(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{Uses: kmstest.Ptr(int64(2))})
	c := n.LoginCall("127.0.0.1")
	if err := n.Core.Audit.Close(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.AppRole.Login(t.Context(), c, kmstest.Credentials(id, secret)); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("a login without its intent: %v", err)
	}
	if err := n.AuthenticateApplication(c, id, secret); !errors.Is(err, errs.AuditUnavailable) || c.Caller.Accessor != "" {
		t.Fatalf("a use without its intent: %v", err)
	}
	n.Core.Replica.View().SecretIDs("role", func(s *authstate.SecretID) {
		if s.Uses != 2 {
			t.Errorf("%d uses are left", s.Uses)
		}
	})
}

// The audit rate limit for unauthenticated clients also applies to failed logins.
func TestRefusedLoginsAreBoundedInTheLog(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	n.Block("web", true)
	for label, ask := range map[string]func(){
		"wrong":         func() { _, _, _ = n.Login(id, "wrong") },
		"blocked login": func() { _, _, _ = n.Login(id, secret) },
		"blocked token": func() {
			c := n.LoginCall("127.0.0.1")
			n.Core.Reject(c.Origin, c, n.Core.Authenticate(c, token))
		},
	} {
		before, began := strings.Count(string(n.AuditLog()), "\n"), time.Now()
		for range 500 {
			ask()
		}
		most := 30 + 24*int(time.Since(began).Seconds()+2)
		time.Sleep(50 * time.Millisecond) // give the audit log time to flush its records
		if grown := strings.Count(string(n.AuditLog()), "\n") - before; grown > most {
			t.Errorf("%s: 500 refusals made %d records, want at most %d", label, grown, most)
		}
	}
}

func TestLoginAuditsIntentAndOutcome(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	secret, info := n.SecretID("role", approle.SecretIDRequest{Uses: kmstest.Ptr(int64(2))})
	c := n.LoginCall("127.0.0.1")
	token, made, err := n.AppRole.Login(t.Context(), c, kmstest.Credentials(id, secret))
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	for line := range strings.Lines(string(n.AuditLog())) {
		if strings.Contains(line, token.Reveal()) || strings.Contains(line, secret) {
			t.Error("a secret is in the log")
		}
		var rec struct {
			Type, Outcome, Operation, Application, Proposal string
			RequestID                                       string `json:"request_id"`
			Fields                                          map[string]string
		}
		if err := json.Unmarshal([]byte(line), &rec); err != nil {
			t.Fatal(err)
		}
		if rec.RequestID != c.RequestID {
			continue
		}
		kinds = append(kinds, rec.Type+rec.Outcome)
		if rec.Operation != "auth/approle/login" || rec.Application != "web" || rec.Proposal == "" || rec.Fields["role"] != "role" ||
			rec.Fields["secret_id_accessor"] != info.Accessor || rec.Fields["new_accessor"] != made.Accessor {
			t.Errorf("%s", line)
		}
	}
	if !slices.Equal(kinds, []string{audit.TypeIntent, audit.TypeOutcome + audit.OutcomeOK}) {
		t.Errorf("records: %q", kinds)
	}
}
