package authtest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/auth/approle"
	"github.com/signet-kms/signet/kms/auth/internal/field"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestBlockedApplication(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Application("web", wire.ApplicationRequest{Policies: []string{"maker"}})
	n.Application("neighbour", wire.ApplicationRequest{})
	if err := n.Auth.WritePolicy(t.Context(), n.RootCall("sys/policies/acl/maker"), "maker", `path "auth/token/create*" { capabilities = ["update", "sudo"] }`); err != nil {
		t.Fatal(err)
	}
	id := n.Role("role", wire.AppRoleRequest{Application: wire.StringOf("web")})
	other := n.Role("other", wire.AppRoleRequest{Application: wire.StringOf("neighbour")})
	secret, _ := n.SecretID("role", approle.SecretIDRequest{Uses: kmstest.Ptr(int64(9))})
	otherSecret, _ := n.SecretID("other", approle.SecretIDRequest{})
	token, _, err := n.Login(id, secret)
	if err != nil {
		t.Fatal(err)
	}
	tokens := map[string]string{"its own": token}
	for label, req := range map[string]auth.TokenRequest{"a child": {}, "an orphan": {Orphan: true, OrphanPath: true}, "limited uses": {Uses: 3}} {
		made, info, err := n.Auth.CreateToken(t.Context(), n.Call(token, "POST", "auth/token/create"), req)
		if err != nil || info.Application != "web" {
			t.Fatal(label, info, err)
		}
		tokens[label] = made.Reveal()
	}
	otherToken, _, err := n.Login(other, otherSecret)
	if err != nil {
		t.Fatal(err)
	}
	inFlight := n.Call(token, "POST", "auth/token/create") // this request starts before the application is blocked
	n.Block("web", true)
	for label, text := range tokens {
		c, err := n.Core.Begin(node.Origin{Method: "GET", Path: "x", Remote: "127.0.0.1"})
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Core.Authenticate(c, text); !errors.Is(err, errs.ApplicationBlocked) || !strings.Contains(err.Error(), "a test") {
			t.Errorf("%s: %v", label, err)
		}
	}
	before := n.LastChange()
	if _, _, err := n.Login(id, secret); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("login: %v", err)
	}
	if err := n.AuthenticateApplication(n.LoginCall("127.0.0.1"), id, secret); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("Basic: %v", err)
	}
	if _, _, err := n.Login(id, "x"); !errors.Is(err, errs.InvalidCredentials) {
		t.Errorf("the block was revealed to an unauthenticated client: %v", err)
	}
	if n.LastChange() != before {
		t.Error("a refused request consumed a use")
	}
	if _, _, err := n.Auth.CreateToken(t.Context(), inFlight, auth.TokenRequest{}); !errors.Is(err, errs.ApplicationBlocked) {
		t.Errorf("a write started before the block: %v", err)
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

func TestApplicationOperations(t *testing.T) {
	t.Parallel()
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
	for i := range field.MaxMeta + 1 {
		many[fmt.Sprint(i)] = ""
	}
	secret := credential.NewSecretID(n.Core.Replica.View().Cluster.TokenKey).Reveal()
	for label, change := range map[string]wire.ApplicationRequest{
		"root": {Policies: []string{"root"}}, "root in disguise": {Policies: []string{" ROOT\t"}}, "invalid policy name": {Policies: []string{"a b"}},
		"long owner": {Owner: wire.StringOf(strings.Repeat("x", maxOwner+1))}, "long description": {Description: wire.StringOf(strings.Repeat("x", maxDescription+1))},
		"secret owner": {Owner: wire.StringOf(n.Root)}, "secret metadata": {Metadata: map[string]string{"a": secret}}, "secret policy": {Policies: []string{secret}},
		"metadata that no template can name": {Metadata: map[string]string{"a b": "c"}}, "metadata without a name": {Metadata: map[string]string{"": "c"}},
		"oversized metadata": {Metadata: map[string]string{"a": strings.Repeat("x", field.MaxMetaBytes)}}, "too many metadata entries": {Metadata: many},
	} {
		if err := n.Auth.WriteApplication(t.Context(), n.RootCall("identity/applications/web"), "web", change); !errors.Is(err, errs.BadRequest) {
			t.Errorf("%s: %v", label, err)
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
	for _, reason := range []string{"", " ", strings.Repeat("x", maxReason+1), secret} {
		if err := n.Auth.BlockApplication(t.Context(), n.RootCall("x"), "web", wire.BlockRequest{Reason: reason}); !errors.Is(err, errs.BadRequest) {
			t.Errorf("reason %q: %v", reason, err)
		}
	}
	remove := func() error {
		return n.Auth.DeleteApplication(t.Context(), n.Call(n.Root, "DELETE", "identity/applications/web"), "web")
	}
	if err := remove(); !errors.Is(err, errs.BadRequest) || !strings.Contains(err.Error(), "still has roles") {
		t.Errorf("deleted while roles name it: %v", err)
	}
	text, _ := n.SecretID("r1", approle.SecretIDRequest{})
	token, _, err := n.Login(n.Core.Replica.View().AppRole("r1").RoleID, text)
	if err != nil {
		t.Fatal(err)
	}
	for _, role := range []string{"r1", "r2"} {
		if err := n.AppRole.DeleteRole(t.Context(), n.Call(n.Root, "DELETE", kmstest.RolePrefix+role), role); err != nil {
			t.Fatal(err)
		}
	}
	n.Call(token, "GET", "x") // the token must still authenticate: deleting a role does not revoke its tokens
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
		t.Error("recreating the application made its old token valid")
	}
}

func TestQuotasByApplication(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.MustWriteQuota(kmstest.Quota{Name: "app", Per: wire.QuotaPerApplication, Path: "transit", Rate: 2, Interval: time.Hour})
	n.MustWriteQuota(kmstest.Quota{Name: "logins", Per: wire.QuotaPerApplication, Path: "auth/approle/login", Rate: 3, Interval: time.Hour})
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
		secrets[app], _ = n.SecretID(app, approle.SecretIDRequest{})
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
		t.Error("the first two requests should be allowed")
	}
	for _, token := range tokens["a"] {
		if err := ask(token); !errors.Is(err, errs.RateLimited) || !strings.Contains(err.Error(), "of this application") {
			t.Errorf("a third request of one application: %v", err)
		}
	}
	if ask(tokens["b"][0]) != nil {
		t.Error("two applications share one limit")
	}
	for range 20 {
		if err := ask(n.Root); err != nil {
			t.Fatalf("a caller without application: %v", err)
		}
	}
	// Requests rejected by the per-application limit do not count against the per-token limit.
	n.MustWriteQuota(kmstest.Quota{Name: "token", Per: wire.QuotaPerToken, Path: "transit", Rate: 1, Interval: time.Hour})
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
	// Successful logins count against the application's limit; failed ones do not.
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
	// A request with Basic authentication counts once against the application's limit.
	basic := func() error {
		c := n.LoginCall("127.0.0.1")
		c.Path = authstate.LoginPath
		err := n.AuthenticateApplication(c, ids["b"], secrets["b"])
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
