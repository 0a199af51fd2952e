package auth_test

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
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

func TestLoginGivesWhatRoleAndApplicationSay(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"App", "both"}})
	id := n.Role("role", wire.AppRoleRequest{
		Application: wire.StringOf("web"), TokenPolicies: []string{"role", "BOTH"}, TokenTTL: wire.DurationOf(time.Hour), TokenMaxTTL: wire.DurationOf(2 * time.Hour), TokenNumUses: wire.IntOf(7),
		TokenBoundCIDRs: []string{"127.0.0.0/8"}, TokenExplicitMaxTTL: wire.DurationOf(3 * time.Hour),
	})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{Metadata: map[string]string{"k": "v", "role_name": "another"}, TokenCIDRs: []string{"127.0.0.1"}})
	if n.Core.Replica.View().Application("web").State() != stored.ApplicationRegistered {
		t.Fatal("active before a login")
	}
	token, info, err := n.Login(" "+id+"\n", secret+"\n") // as Vault, which trims what files end with
	if err != nil {
		t.Fatal(err)
	}
	if fmt.Sprint(info.Policies) != "[app both default role]" || info.Application != "web" || info.Path != "auth/approle/login" || info.DisplayName != "approle" ||
		fmt.Sprint(info.Meta) != "map[k:v role_name:role]" || !info.Orphan || !info.Renewable || info.Left != time.Hour || info.Uses != 7 ||
		fmt.Sprint(info.BoundCIDRs) != "[127.0.0.1]" || info.ExplicitMax != 3*time.Hour {
		t.Errorf("%+v", info)
	}
	if n.Core.Replica.View().Application("web").State() != stored.ApplicationActive {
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
	if err != nil || len(info.Policies) != 0 || info.Application != "" || info.Left != auth.DefaultTTL {
		t.Errorf("%+v, %v", info, err)
	}
}

// Every cause has the same words and the same code, and none leaves a trace in the
// state: attack 52, and 18 for what is cut short.
func TestRefusedLoginsLookTheSame(t *testing.T) {
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})
	other := n.Role("other", wire.AppRoleRequest{})
	away := n.Role("away", wire.AppRoleRequest{SecretIDBoundCIDRs: []string{"192.0.2.0/24"}})
	open := n.Role("open", wire.AppRoleRequest{BindSecretID: wire.BoolOf(false), SecretIDBoundCIDRs: []string{"192.0.2.0/24"}})
	narrowed := n.Role("narrowed", wire.AppRoleRequest{})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{})
	custom := credential.SecretIDFrom("0123456789abcdef")
	n.SecretID("role", auth.SecretIDRequest{Custom: &custom})
	awaySecret, _ := n.SecretID("away", auth.SecretIDRequest{})
	bound, _ := n.SecretID("role", auth.SecretIDRequest{CIDRs: []string{"192.0.2.1"}})
	spent, _ := n.SecretID("role", auth.SecretIDRequest{Uses: kmstest.Ptr(int64(1))})
	destroyed, info := n.SecretID("role", auth.SecretIDRequest{})
	wide, _ := n.SecretID("narrowed", auth.SecretIDRequest{TokenCIDRs: []string{"192.0.2.0/24"}})
	_ = n.Role("narrowed", wire.AppRoleRequest{TokenBoundCIDRs: []string{"192.0.2.1"}})
	if _, _, err := n.Login(id, spent); err != nil {
		t.Fatal(err)
	}
	if err := n.Auth.DestroySecretID(t.Context(), n.RootCall(kmstest.RoleAt+"role/secret-id-accessor/destroy"), "role", auth.SecretIDRef{Accessor: info.Accessor}); err != nil {
		t.Fatal(err)
	}
	flipped := []byte(secret)
	flipped[len(flipped)-3] ^= 1
	for what, c := range map[string]struct{ id, secret, cause string }{
		"nothing": {"", "", "role_id"}, "no secret id": {id, "", "secret_id"}, "no role id": {"", secret, "role_id"},
		"role id that nobody has": {random.UUID(), secret, "role_id"}, "secret id that nobody has": {id, credential.NewSecretID(n.Core.Replica.View().Cluster.TokenKey).Reveal(), "secret_id"},
		"role id in upper case": {strings.ToUpper(id), secret, "role_id"}, "role id cut short": {id[:len(id)-1], secret, "role_id"}, "role's name": {"role", secret, "role_id"},
		"secret id cut short": {id, secret[:len(secret)-1], "secret_id"}, "secret id with more": {id, secret + "A", "secret_id"}, "secret id in upper case": {id, strings.ToUpper(secret), "secret_id"},
		"space inside": {id, secret[:9] + " " + secret[9:], "secret_id"}, "zero byte": {id, secret + "\x00", "secret_id"}, "forged": {id, string(flipped), "secret_id"},
		"custom cut short": {id, "0123456789abcde", "secret_id"}, "custom under another role": {other, "0123456789abcdef", "secret_id"},
		"another role's": {other, secret, "secret_id"}, "role's address": {away, awaySecret, "address"}, "secret id's address": {id, bound, "address"},
		"address without secret id": {open, "", "address"}, "spent": {id, spent, "secret_id"}, "destroyed": {id, destroyed, "secret_id"},
		"a token": {id, n.Root, "secret_id"}, "swapped": {secret, id, "role_id"}, "endless": {id, strings.Repeat("x", 1<<20), "form"}, "endless role id": {strings.Repeat("x", 1<<20), secret, "form"},
		"wider than its role is now": {narrowed, wide, "token_bound_cidrs"},
	} {
		before := n.Core.Replica.View().Index
		c1, c2 := n.Stranger("127.0.0.1"), n.Stranger("127.0.0.1")
		token, _, err := n.Auth.LoginAppRole(t.Context(), c1, c.id, c.secret)
		if !errors.Is(err, errs.InvalidCredentials) || err.Error() != "invalid role or secret ID" || token.Reveal() != "" {
			t.Errorf("%s: %v", what, err)
		}
		if c1.RefusalFields["cause"] != c.cause {
			t.Errorf("%s: recorded as %v, want %s", what, c1.RefusalFields, c.cause)
		}
		if err := n.Auth.AuthenticateApplication(c2, c.id, c.secret); !errors.Is(err, errs.InvalidCredentials) || err.Error() != "invalid role or secret ID" || c2.Caller.Policies != nil {
			t.Errorf("%s, Basic: %v", what, err)
		}
		if n.Core.Replica.View().Index != before {
			t.Errorf("%s: something was written", what)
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

// An unknown role id costs the same steps as a known one: nothing is looked up by
// how far a stranger got.
func TestAnUnknownRoleIDIsAsMuchWork(t *testing.T) {
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})
	secret := credential.NewSecretID(n.Core.Replica.View().Cluster.TokenKey).Reveal()
	steps := func(id string) float64 {
		c := n.Stranger("127.0.0.1")
		return testing.AllocsPerRun(20, func() { c.RefusalFields = nil; auth.CheckCredentials(c, id, secret) })
	}
	// The record of a known role has its name, in a map.
	if known, unknown := steps(id), steps(random.UUID()); known-unknown > 4 {
		t.Errorf("%v allocations for a role id that exists, %v for one that does not", known, unknown)
	}
}

func TestNUsesAreNLogins(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web"), SecretIDNumUses: wire.IntOf(5)})
	secret, info := n.SecretID("role", auth.SecretIDRequest{})
	if info.Uses != 5 {
		t.Fatalf("%+v", info)
	}
	var logins, refused atomic.Int64
	var tokens sync.Map
	var all sync.WaitGroup
	for i := range 64 {
		c := n.Stranger("127.0.0.1")
		all.Go(func() {
			var err error
			if i%4 == 0 {
				err = n.Auth.AuthenticateApplication(c, id, secret)
			} else {
				var token credential.Token
				if token, _, err = n.Auth.LoginAppRole(context.Background(), c, id, secret); err == nil {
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
		t.Error("a spent secret id is still there")
	}
}

// A login that looked at its role before somebody narrowed it gives nothing, spends
// nothing, and says that it may be tried again.
func TestALoginWhileItsRoleIsNarrowed(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"app"}})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web"), TokenPolicies: []string{"a", "b"}, SecretIDNumUses: wire.IntOf(2)})
	secret, info := n.SecretID("role", auth.SecretIDRequest{})
	for name, narrow := range map[string]func(){
		"policies":  func() { n.Role("role", wire.AppRoleRequest{TokenPolicies: []string{"a"}}) },
		"addresses": func() { n.Role("role", wire.AppRoleRequest{TokenBoundCIDRs: []string{"127.0.0.0/8"}}) },
		"lifetime":  func() { n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Minute)}) },
		"application": func() {
			n.Application("web", wire.ApplicationRequest{Policies: []string{}})
		},
	} {
		early := n.Stranger("127.0.0.1")
		narrow()
		_, _, tokens, _ := n.Core.Replica.View().Counts()
		_, _, err := n.Auth.LoginAppRole(t.Context(), early, id, secret)
		if !errs.IsStale(err) { // so the request is decided again
			t.Fatalf("%s: %v", name, err)
		}
		if _, _, now, _ := n.Core.Replica.View().Counts(); now != tokens || n.Core.Replica.View().SecretIDByAccessor("role", info.Accessor).Uses != 2 {
			t.Errorf("%s: a login that was refused did something", name)
		}
	}
	if _, got, err := n.Login(id, secret); err != nil || !slices.Equal(got.Policies, []string{"a", "default"}) {
		t.Errorf("logged in again: %+v, %v", got, err)
	}
}

// A login whose outcome is not known gives nothing, and whether it spent a use is
// not guessed: the log says unknown.
func TestALoginThatWasNotRecordedDoesNothing(t *testing.T) {
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{Uses: kmstest.Ptr(int64(2))})
	c := n.Stranger("127.0.0.1")
	if err := n.Core.Audit.Close(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.Auth.LoginAppRole(t.Context(), c, id, secret); !errors.Is(err, errs.AuditUnavailable) {
		t.Fatalf("a login without its intent: %v", err)
	}
	if err := n.Auth.AuthenticateApplication(c, id, secret); !errors.Is(err, errs.AuditUnavailable) || c.Caller.Accessor != "" {
		t.Fatalf("a use without its intent: %v", err)
	}
	n.Core.Replica.View().SecretIDs("role", func(s *stored.SecretID) {
		if s.Uses != 2 {
			t.Errorf("%d uses are left", s.Uses)
		}
	})
}

func TestBlockedApplication(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"maker"}})
	n.Application("neighbour", wire.ApplicationRequest{})
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/maker"), "maker", `path "auth/token/create*" { capabilities = ["update", "sudo"] }`); err != nil {
		t.Fatal(err)
	}
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	other := n.Role("other", wire.AppRoleRequest{Application: wire.StringOf("neighbour")})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{Uses: kmstest.Ptr(int64(9))})
	otherSecret, _ := n.SecretID("other", auth.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	tokens := map[string]string{"its own": token}
	for what, req := range map[string]auth.TokenRequest{"a child": {}, "an orphan": {Orphan: true, OrphanPath: true}, "of few uses": {Uses: 3}} {
		made, info, err := n.Auth.CreateToken(t.Context(), n.Call(token, "POST", "auth/token/create"), req)
		if err != nil || info.Application != "web" {
			t.Fatal(what, info, err)
		}
		tokens[what] = made.Reveal()
	}
	otherToken, _, err := n.Login(other, otherSecret)
	if err != nil {
		t.Fatal(err)
	}
	under := n.Call(token, "POST", "auth/token/create") // begun before the block
	n.Block("web", true)
	for what, text := range tokens {
		c, err := n.Core.Begin(node.Origin{Method: "GET", Path: "x", Remote: "127.0.0.1"})
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Core.Authenticate(c, text); !errors.Is(err, errs.ApplicationBlocked) || !strings.Contains(err.Error(), "a test") {
			t.Errorf("%s: %v", what, err)
		}
	}
	before := n.Core.Replica.View().Index
	if _, _, err := n.Login(id, secret); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("login: %v", err)
	}
	if err := n.Auth.AuthenticateApplication(n.Stranger("127.0.0.1"), id, secret); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("Basic: %v", err)
	}
	if _, _, err := n.Login(id, "x"); !errors.Is(err, errs.InvalidCredentials) {
		t.Errorf("a stranger hears of the block: %v", err)
	}
	if n.Core.Replica.View().Index != before {
		t.Error("a refused request spent a use")
	}
	if _, _, err := n.Auth.CreateToken(t.Context(), under, auth.TokenRequest{}); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("a write that was begun before: %v", err)
	}
	n.Call(otherToken, "GET", "x")
	n.Restart()
	c, _ := n.Core.Begin(node.Origin{Remote: "127.0.0.1"})
	if err := n.Core.Authenticate(c, token); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("after a restart: %v", err)
	}
	n.Block("web", false)
	for _, text := range tokens {
		n.Call(text, "GET", "x")
	}
	if _, _, err := n.Login(id, secret); err != nil {
		t.Error(err)
	}
}

func TestApplicationVerbs(t *testing.T) {
	n := kmstest.NewNode(t)
	list := func() ([]string, error) {
		return n.Auth.ListApplications(n.Call(n.Root, "LIST", "identity/applications"))
	}
	if _, err := list(); !errors.Is(err, errs.NotFound) {
		t.Fatal(err)
	}
	n.Application("web", wire.ApplicationRequest{Owner: wire.StringOf("team"), Description: wire.StringOf("d"), Policies: []string{"b", "A"}, Metadata: map[string]string{"tenant": "acme"}})
	n.Application("web", wire.ApplicationRequest{Description: wire.StringOf("")})
	n.Role("r2", wire.AppRoleRequest{Application: wire.StringOf("web")})
	n.Role("r1", wire.AppRoleRequest{Application: wire.StringOf("web")})
	a, err := n.Auth.ReadApplication(n.Call(n.Root, "GET", "identity/applications/web"), "web")
	if err != nil || a.Owner != "team" || a.Description != "" || fmt.Sprint(a.Policies) != "[a b]" || a.Metadata["tenant"] != "acme" || fmt.Sprint(a.Roles) != "[r1 r2]" {
		t.Fatalf("%+v, %v", a, err)
	}
	n.Application("web", wire.ApplicationRequest{Metadata: map[string]string{}, Policies: []string{}})
	if a := n.Core.Replica.View().Application("web"); len(a.Metadata)+len(a.Policies) != 0 || a.Owner != "team" {
		t.Errorf("%+v", a)
	}
	many := map[string]string{}
	for i := range auth.MaxMeta + 1 {
		many[fmt.Sprint(i)] = ""
	}
	secret := credential.NewSecretID(n.Core.Replica.View().Cluster.TokenKey).Reveal()
	for what, change := range map[string]wire.ApplicationRequest{
		"root": {Policies: []string{"root"}}, "root in disguise": {Policies: []string{" ROOT\t"}}, "no policy's name": {Policies: []string{"a b"}},
		"long owner": {Owner: wire.StringOf(strings.Repeat("x", auth.MaxOwner+1))}, "long description": {Description: wire.StringOf(strings.Repeat("x", auth.MaxDescription+1))},
		"secret owner": {Owner: wire.StringOf(n.Root)}, "secret metadata": {Metadata: map[string]string{"a": secret}}, "secret policy": {Policies: []string{secret}},
		"metadata that no template can name": {Metadata: map[string]string{"a b": "c"}}, "metadata without a name": {Metadata: map[string]string{"": "c"}},
		"much metadata": {Metadata: map[string]string{"a": strings.Repeat("x", auth.MaxMetaBytes)}}, "many metadata": {Metadata: many},
	} {
		if err := n.Auth.WriteApplication(t.Context(), n.RootCall("identity/applications/web"), "web", change); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if err := n.Auth.WriteApplication(t.Context(), n.RootCall("identity/applications/x"), secret, wire.ApplicationRequest{}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a secret as a name: %v", err)
	}
	if err := n.Auth.UnblockApplication(t.Context(), n.RootCall("x"), "web"); !errors.Is(err, errs.BadTransition) {
		t.Error(err)
	}
	if err := n.Auth.BlockApplication(t.Context(), n.RootCall("x"), "none", wire.BlockRequest{Reason: "r"}); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
	for _, reason := range []string{"", " ", strings.Repeat("x", auth.MaxReason+1), secret} {
		if err := n.Auth.BlockApplication(t.Context(), n.RootCall("x"), "web", wire.BlockRequest{Reason: reason}); !errors.Is(err, errs.BadRequest) {
			t.Errorf("reason %q: %v", reason, err)
		}
	}
	remove := func() error {
		return n.Auth.DeleteApplication(t.Context(), n.Call(n.Root, "DELETE", "identity/applications/web"), "web")
	}
	if err := remove(); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "roles name") {
		t.Errorf("deleted while roles name it: %v", err)
	}
	text, _ := n.SecretID("r1", auth.SecretIDRequest{})
	token, _, err := n.Login(n.Core.Replica.View().AppRole("r1").RoleID, text)
	if err != nil {
		t.Fatal(err)
	}
	for _, role := range []string{"r1", "r2"} {
		if err := n.Auth.DeleteAppRole(t.Context(), n.Call(n.Root, "DELETE", kmstest.RoleAt+role), role); err != nil {
			t.Fatal(err)
		}
	}
	n.Call(token, "GET", "x") // a role leaves the tokens of its logins alone
	for range 2 {
		if err := remove(); err != nil {
			t.Fatal(err)
		}
	}
	c, _ := n.Core.Begin(node.Origin{Remote: "127.0.0.1"})
	if err := n.Core.Authenticate(c, token); !errors.Is(err, errs.InvalidToken) {
		t.Errorf("a token outlived its application: %v", err)
	}
	n.Application("web", wire.ApplicationRequest{})
	if c, _ := n.Core.Begin(node.Origin{Remote: "127.0.0.1"}); !errors.Is(n.Core.Authenticate(c, token), errs.InvalidToken) {
		t.Error("a new application of the name found it alive")
	}
}

func TestRolesAreChecked(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{})
	n.Role("other", wire.AppRoleRequest{RoleID: wire.StringOf("chosen")})
	for what, change := range map[string]wire.AppRoleRequest{
		"root": {TokenPolicies: []string{"root"}}, "root in disguise": {TokenPolicies: []string{"ROOT "}}, "no name": {TokenPolicies: []string{""}},
		"no application": {Application: wire.StringOf("none")}, "a taken role id": {RoleID: wire.StringOf("chosen")}, "an empty role id": {RoleID: wire.StringOf("")}, "a role id with a space": {RoleID: wire.StringOf("a b")},
		"a long role id": {RoleID: wire.StringOf(strings.Repeat("x", credential.MaxRoleID+1))}, "a secret role id": {RoleID: wire.StringOf(n.Root)},
		"no address": {SecretIDBoundCIDRs: []string{"x"}}, "IPv4 in IPv6": {TokenBoundCIDRs: []string{"::ffff:10.0.0.1"}}, "no constraint": {BindSecretID: wire.BoolOf(false)},
		"negative uses": {SecretIDNumUses: wire.IntOf(-1)}, "many uses": {TokenNumUses: wire.Int{Value: auth.MaxUses + 1, Set: true}}, "negative ttl": {TokenTTL: wire.DurationOf(-time.Second)}, "long ttl": {SecretIDTTL: wire.DurationOf(auth.MaxExplicit + time.Second)},
		"ttl over max": {TokenTTL: wire.DurationOf(2 * time.Hour), TokenMaxTTL: wire.DurationOf(time.Hour)}, "long period": {TokenPeriod: wire.DurationOf(auth.MaxTTL + time.Second)},
	} {
		if err := n.WriteRole("role", change); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if got := n.Core.Replica.View().AppRole("role"); got.RoleID != id || got.Policies != nil {
		t.Errorf("a refusal changed the role: %+v", got)
	}
	set := func(role, setting string, change wire.AppRoleRequest) error {
		return n.Auth.SetAppRoleSetting(t.Context(), n.RootCall(kmstest.RoleAt+role+"/x"), role, setting, change)
	}
	clear := func(role, setting string) error {
		return n.Auth.ClearAppRoleSetting(t.Context(), n.Call(n.Root, "DELETE", kmstest.RoleAt+role+"/x"), role, setting)
	}
	if err := set("none", "token_ttl", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Hour)}); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
	if err := clear("none", "token_ttl"); err != nil || n.Core.Replica.View().AppRole("none") != nil {
		t.Error(err)
	}
	n.Succeeds(set("role", "secret_id_bound_cidrs", wire.AppRoleRequest{SecretIDBoundCIDRs: []string{"127.0.0.1"}}))
	if err := set("role", "token_ttl", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Hour)}); err != nil || n.Core.Replica.View().AppRole("role").TTL != 3600 {
		t.Error(err)
	}
	if err := clear("role", "token_ttl"); err != nil || n.Core.Replica.View().AppRole("role").TTL != 0 {
		t.Error(err)
	}
	if err := set("role", "bind_secret_id", wire.AppRoleRequest{BindSecretID: wire.BoolOf(false)}); err != nil {
		t.Error(err)
	}
	if err := clear("role", "secret_id_bound_cidrs"); !errors.Is(err, errs.BadRequest) {
		t.Errorf("a role that everybody may use: %v", err)
	}
	if _, _, err := n.Auth.CreateSecretID(t.Context(), n.RootCall("x"), "role", auth.SecretIDRequest{}); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "bind_secret_id") {
		t.Errorf("a secret id of a role that wants none: %v", err)
	}
}

func TestSecretIDsKeepWithinTheirRole(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Role("role", wire.AppRoleRequest{SecretIDNumUses: wire.IntOf(3), SecretIDTTL: wire.DurationOf(time.Hour), SecretIDBoundCIDRs: []string{"10.0.0.0/8", "::1"}, TokenBoundCIDRs: []string{"10.1.0.0/16"}})
	n.Role("free", wire.AppRoleRequest{})
	custom := func(text string) *credential.SecretIDText { return kmstest.Ptr(credential.SecretIDFrom(text)) }
	for what, req := range map[string]auth.SecretIDRequest{
		"more uses": {Uses: kmstest.Ptr(int64(4))}, "no limit": {Uses: kmstest.Ptr(int64(0))}, "negative": {Uses: kmstest.Ptr(int64(-1))},
		"longer": {TTL: kmstest.Ptr(2 * time.Hour)}, "for ever": {TTL: kmstest.Ptr(time.Duration(0))}, "negative ttl": {TTL: kmstest.Ptr(-time.Hour)},
		"other address": {CIDRs: []string{"11.0.0.1"}}, "wider": {CIDRs: []string{"10.0.0.0/7"}}, "no address": {CIDRs: []string{"x"}}, "one inside and one not": {CIDRs: []string{"10.0.0.1", "::2"}},
		"wider token": {TokenCIDRs: []string{"10.0.0.0/8"}},
		"empty":       {Custom: custom("")}, "short": {Custom: custom("0123456789abcde")}, "with a space": {Custom: custom("0123456789 abcdef")}, "no ASCII": {Custom: custom("0123456789abcdé")},
		"long": {Custom: custom(strings.Repeat("x", credential.MaxCustomSecret+1))}, "a token": {Custom: custom(n.Root)}, "like ours": {Custom: custom("sgs.0123456789abc")},
		"secret metadata": {Metadata: map[string]string{"a": n.Root}}, "much metadata": {Metadata: map[string]string{"a": strings.Repeat("x", auth.MaxMetaBytes)}},
	} {
		if _, _, err := n.Auth.CreateSecretID(t.Context(), n.RootCall("x"), "role", req); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", what, err)
		}
	}
	_, info := n.SecretID("role", auth.SecretIDRequest{})
	if info.Uses != 3 || info.TTL != time.Hour || info.Expires.Sub(info.Created) != time.Hour {
		t.Errorf("%+v", info)
	}
	_, info = n.SecretID("role", auth.SecretIDRequest{Uses: kmstest.Ptr(int64(2)), TTL: kmstest.Ptr(time.Minute), CIDRs: []string{"10.9.0.0/16", "::1"}, TokenCIDRs: []string{"10.1.2.3"}})
	if info.Uses != 2 || info.TTL != time.Minute || len(info.CIDRs) != 2 {
		t.Errorf("%+v", info)
	}
	if _, info = n.SecretID("free", auth.SecretIDRequest{TTL: kmstest.Ptr(2 * auth.MaxTTL)}); info.TTL != auth.MaxTTL {
		t.Errorf("%+v", info)
	}
	n.SecretID("free", auth.SecretIDRequest{Custom: custom("0123456789abcdef")})
	if _, _, err := n.Auth.CreateSecretID(t.Context(), n.RootCall("x"), "free", auth.SecretIDRequest{Custom: custom("0123456789abcdef")}); !errors.Is(err, errs.BadRequest) {
		t.Errorf("registered twice: %v", err)
	}
	n.SecretID("role", auth.SecretIDRequest{Custom: custom("0123456789abcdef")}) // another role's is another one
	if _, _, err := n.Auth.CreateSecretID(t.Context(), n.RootCall("x"), "none", auth.SecretIDRequest{}); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
}

// An accessor leads to a secret id of its own role alone: attack 50.
func TestSecretIDsOfAnotherRoleAreOutOfReach(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Role("mine", wire.AppRoleRequest{})
	id := n.Role("theirs", wire.AppRoleRequest{})
	secret, info := n.SecretID("theirs", auth.SecretIDRequest{})
	for what, ref := range map[string]auth.SecretIDRef{"by itself": {Text: credential.SecretIDFrom(secret)}, "by its accessor": {Accessor: info.Accessor}} {
		if found, err := n.Auth.LookupSecretID(n.RootCall("x"), "mine", ref); found != nil || err != nil && !errors.Is(err, errs.NotFound) {
			t.Errorf("%s: %+v, %v", what, found, err)
		}
		if err := n.Auth.DestroySecretID(t.Context(), n.RootCall("x"), "mine", ref); err != nil && !errors.Is(err, errs.NotFound) {
			t.Errorf("%s: %v", what, err)
		}
		if found, err := n.Auth.LookupSecretID(n.RootCall("x"), "theirs", ref); err != nil || found.Accessor != info.Accessor {
			t.Errorf("%s: %+v, %v", what, found, err)
		}
		if _, err := n.Auth.LookupSecretID(n.RootCall("x"), "none", ref); !errors.Is(err, errs.NotFound) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, _, err := n.Login(id, secret); err != nil {
		t.Errorf("it was destroyed from elsewhere: %v", err)
	}
	if _, err := n.Auth.ListSecretIDs(n.Call(n.Root, "LIST", "x"), "mine"); !errors.Is(err, errs.NotFound) {
		t.Error(err)
	}
	if err := n.Auth.DestroySecretID(t.Context(), n.RootCall("x"), "theirs", auth.SecretIDRef{Text: credential.SecretIDFrom(secret)}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.Login(id, secret); !errors.Is(err, errs.InvalidCredentials) {
		t.Error("a destroyed secret id logs in")
	}
	// The token accessor of a login is no accessor of a secret id, nor the other way
	// round.
	if n.Core.Replica.View().TokenByAccessor(info.Accessor) != nil {
		t.Error("the accessor of a secret id leads to a token")
	}
}

// A login's token is renewed by what its role gives now, never past its limits and
// not without the role: attack 55.
func TestRenewalOfALogin(t *testing.T) {
	n := kmstest.NewNode(t)
	id := n.Role("role", wire.AppRoleRequest{TokenTTL: wire.DurationOf(time.Hour), TokenMaxTTL: wire.DurationOf(2 * time.Hour)})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	renew := func(by time.Duration) (auth.TokenInfo, error) {
		return n.Auth.RenewToken(t.Context(), n.Call(n.Root, "POST", "auth/token/renew"), auth.TokenRef{Token: credential.TokenFrom(token)}, by)
	}
	within := func(info auth.TokenInfo, err error, least, most time.Duration) {
		t.Helper()
		if err != nil || info.Left < least-5*time.Second || info.Left > most {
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
	if err := n.Auth.DeleteAppRole(t.Context(), n.Call(n.Root, "DELETE", kmstest.RoleAt+"role"), "role"); err != nil {
		t.Fatal(err)
	}
	if _, err := renew(0); !errors.Is(err, errs.TokenNotRenewable) {
		t.Errorf("without its role: %v", err)
	}
	// A role of the name with another application is another role.
	n.Application("web", wire.ApplicationRequest{})
	n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	if _, err := renew(0); !errors.Is(err, errs.TokenNotRenewable) {
		t.Errorf("with another's role: %v", err)
	}
	// What a login's token says of a role cannot be chosen by who makes a token.
	made, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{Meta: map[string]string{"role_name": "gone"}, TTL: time.Hour, Policies: []string{"p"}})
	if err != nil {
		t.Fatal(err)
	}
	token = made.Reveal()
	info, err = renew(0)
	within(info, err, time.Hour, time.Hour)
}

func TestAuthenticateApplication(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"signer"}})
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("x"), "signer", `path "jwt/introspect/*" { capabilities = ["update"] }`); err != nil {
		t.Fatal(err)
	}
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web"), TokenPolicies: []string{"more"}})
	unlimited, info := n.SecretID("role", auth.SecretIDRequest{})
	limited, limitedInfo := n.SecretID("role", auth.SecretIDRequest{Uses: kmstest.Ptr(int64(2))})
	before := n.Core.Replica.View().Index
	c := n.Stranger("127.0.0.1")
	if err := n.Auth.AuthenticateApplication(c, id, unlimited); err != nil {
		t.Fatal(err)
	}
	if c.Caller.Application != "web" || fmt.Sprint(c.Caller.Policies) != "[default more signer]" || c.Caller.Accessor != info.Accessor || c.Caller.Root || c.Caller.TokenID != "" {
		t.Errorf("%+v", c.Caller)
	}
	if !c.Caller.Allow("jwt/introspect/acme", policy.Update) || c.Caller.Allow("transit/keys/x", policy.Update) {
		t.Error("the policies are not what they say")
	}
	tokens := func() (count int) { _, _, count, _ = n.Core.Replica.View().Counts(); return count }
	if n.Core.Replica.View().Index != before || n.Core.Replica.View().Application("web").State() != stored.ApplicationRegistered {
		t.Error("something was written")
	}
	made := tokens()
	for left := 1; left >= 0; left-- {
		if err := n.Auth.AuthenticateApplication(n.Stranger("127.0.0.1"), id, limited); err != nil {
			t.Fatal(err)
		}
		got := n.Core.Replica.View().SecretIDByAccessor("role", limitedInfo.Accessor)
		if left == 1 && (got == nil || got.Uses != 1) || left == 0 && got != nil {
			t.Errorf("left: %+v", got)
		}
	}
	if err := n.Auth.AuthenticateApplication(n.Stranger("127.0.0.1"), id, limited); !errors.Is(err, errs.InvalidCredentials) {
		t.Errorf("one use too many: %v", err)
	}
	if tokens() != made {
		t.Error("a token was made")
	}
	// Such a caller has no token: it can make none, and renew and look up none of
	// its own.
	c.Path = "auth/token/create"
	n.GrantRoot(c) // even if policy let it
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

func TestQuotasByApplication(t *testing.T) {
	n := kmstest.NewNode(t)
	n.WantQuota(kmstest.Quota{Name: "app", Per: wire.QuotaPerApplication, Path: "transit", Rate: 2, Interval: time.Hour})
	n.WantQuota(kmstest.Quota{Name: "logins", Per: wire.QuotaPerApplication, Path: "auth/approle/login", Rate: 3, Interval: time.Hour})
	if q, err := n.Quota.Read(n.RootCall("x"), "app"); err != nil || q.Per != wire.QuotaPerApplication {
		t.Fatalf("%+v, %v", q, err)
	}
	if err := n.WriteQuota(kmstest.Quota{Name: "both", Per: "token,application", Rate: 1, Interval: time.Hour}); !errors.Is(err, errs.BadRequest) {
		t.Error(err)
	}
	secrets, ids, tokens := map[string]string{}, map[string]string{}, map[string][]string{}
	for _, app := range []string{"a", "b"} {
		n.Application(app, wire.ApplicationRequest{})
		ids[app] = n.Role(app, wire.AppRoleRequest{Application: wire.StringOf(app)})
		secrets[app], _ = n.SecretID(app, auth.SecretIDRequest{})
		for range 2 {
			token, _, err := n.Login(ids[app], secrets[app])
			if err != nil {
				t.Fatal(err)
			}
			tokens[app] = append(tokens[app], token)
		}
	}
	ask := func(token string) error { return n.Core.LimitToken(n.Call(token, "POST", "transit/sign/web")) }
	if ask(tokens["a"][0]) != nil || ask(tokens["a"][1]) != nil {
		t.Error("there was room for two")
	}
	for _, token := range tokens["a"] {
		if err := ask(token); !errors.Is(err, errs.RateLimited) || !strings.Contains(err.Error(), "of this application") {
			t.Errorf("a third request of one application: %v", err)
		}
	}
	if ask(tokens["b"][0]) != nil {
		t.Error("another application is counted with it")
	}
	for range 20 {
		if err := ask(n.Root); err != nil {
			t.Fatalf("a caller without application: %v", err)
		}
	}
	// What the limit by application refuses does not use up the one by token.
	n.WantQuota(kmstest.Quota{Name: "token", Per: wire.QuotaPerToken, Path: "transit", Rate: 1, Interval: time.Hour})
	for range 3 {
		if err := ask(tokens["a"][0]); !errors.Is(err, errs.RateLimited) {
			t.Fatal(err)
		}
	}
	if err := n.Quota.Delete(t.Context(), n.RootCall("x"), "app"); err != nil {
		t.Fatal(err)
	}
	if err := ask(tokens["a"][0]); err != nil {
		t.Errorf("refused requests were counted: %v", err)
	}
	if err := ask(tokens["a"][0]); !errors.Is(err, errs.RateLimited) {
		t.Errorf("the limit by token: %v", err)
	}
	// Logins count for the application, wrong ones for nobody.
	for range 5 {
		if _, _, err := n.Login(ids["a"], "wrong"); !errors.Is(err, errs.InvalidCredentials) {
			t.Fatal(err)
		}
	}
	if _, _, err := n.Login(ids["a"], secrets["a"]); err != nil {
		t.Errorf("the third login: %v", err)
	}
	if _, _, err := n.Login(ids["a"], secrets["a"]); !errors.Is(err, errs.RateLimited) {
		t.Errorf("the fourth login: %v", err)
	}
	// So does Basic authentication, and only once a request.
	basic := func() error {
		c := n.Stranger("127.0.0.1")
		c.Path = stored.LoginPath
		err := n.Auth.AuthenticateApplication(c, ids["b"], secrets["b"])
		if err == nil {
			err = n.Core.LimitToken(c)
		}
		return err
	}
	if err := basic(); err != nil {
		t.Error(err)
	}
	if err := basic(); !errors.Is(err, errs.RateLimited) {
		t.Error(err)
	}
}

// The bounds on records of strangers hold for logins.
func TestRefusedLoginsAreBoundedInTheLog(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	secret, _ := n.SecretID("role", auth.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	n.Block("web", true)
	for what, ask := range map[string]func(){
		"wrong":         func() { _, _, _ = n.Login(id, "wrong") },
		"blocked login": func() { _, _, _ = n.Login(id, secret) },
		"blocked token": func() {
			c := n.Stranger("127.0.0.1")
			n.Core.Reject(c.Origin, c, n.Core.Authenticate(c, token))
		},
	} {
		before, began := strings.Count(string(n.AuditLog()), "\n"), time.Now()
		for range 500 {
			ask()
		}
		most := 30 + 24*int(time.Since(began).Seconds()+2)
		time.Sleep(50 * time.Millisecond) // a bound: later there is not less
		if grown := strings.Count(string(n.AuditLog()), "\n") - before; grown > most {
			t.Errorf("%s: 500 refusals made %d records, want at most %d", what, grown, most)
		}
	}
}

func TestLoginIsRecordedBeforeAndAfter(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{})
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	secret, info := n.SecretID("role", auth.SecretIDRequest{Uses: kmstest.Ptr(int64(2))})
	c := n.Stranger("127.0.0.1")
	token, made, err := n.Auth.LoginAppRole(t.Context(), c, id, secret)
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
