//go:build slow

package access_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestApplications(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	root := n.Root()
	apitest.WantError(t, n.Do("LIST", "identity/applications", root, nil), 404, "not_found")
	apitest.WantError(t, n.Get(fixture.ApplicationsPath+"web", root), 404, "not_found")
	apitest.WantStatus(t, n.Do("DELETE", fixture.ApplicationsPath+"web", root, nil), 204)
	// Writing an application normally returns no body. This request names a policy that does not
	// exist, so the response carries a warning. Vault gives a similar warning when it creates a
	// token.
	if r := apitest.WantStatus(t, n.Do("PUT", fixture.ApplicationsPath+"early", root, object{"policies": "b"}), 200); !strings.Contains(fmt.Sprint(r.At("warnings")), `no policy named "b"`) {
		t.Errorf("%s", r)
	}
	apitest.WantStatus(t, n.Do("DELETE", fixture.ApplicationsPath+"early", root, nil), 204)
	n.Policy("a", `path "transit/keys" { capabilities = ["list"] }`)
	n.Policy("b", `path "transit/keys" { capabilities = ["list"] }`)
	apitest.WantStatus(t, n.Do("PUT", fixture.ApplicationsPath+"web", root, object{"owner": "team-a", "policies": "b,A", "metadata": object{"tenant": "acme"}, "description": "the shop"}), 204)
	n.Must(fixture.ApplicationsPath+"web", object{"description": ""})
	read := apitest.WantStatus(t, n.Get(fixture.ApplicationsPath+"web", root), 200)
	apitest.WantData(t, "written", read, map[string]string{
		"name": "web", "state": "registered", "owner": "team-a", "policies": "[a b]", "metadata": "map[tenant:acme]", "description": "", "roles": "[]",
		"activation_time": "<nil>", "block_time": "<nil>", "block_reason": "",
	})
	n.Must(fixture.ApplicationsPath+"other", nil)
	if got := apitest.Strings(n.Get("identity/applications?list=true", root), "data", "keys"); fmt.Sprint(got) != "[other web]" {
		t.Errorf("list: %q", got)
	}
	for what, body := range map[string]object{"an unknown member": {"polices": "a"}, "a state": {"state": "active"}} {
		if r := apitest.WantError(t, n.Post(fixture.ApplicationsPath+"web", root, body), 400, "unknown_field"); r.Status != 400 {
			t.Error(what)
		}
	}
	apitest.WantError(t, n.Post(fixture.ApplicationsPath+"web/block", root, object{"reason": "x", "until": 1}), 400, "unknown_field")
	apitest.WantError(t, n.Post(fixture.ApplicationsPath+"web/unblock", root, object{"reason": "x"}), 400, "unknown_field")
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.ApplicationsPath+"web/block", root, nil), 400, "bad_request"), "'reason' is missing")
	apitest.WantError(t, n.Post(fixture.ApplicationsPath+"none/block", root, object{"reason": "x"}), 404, "not_found")
	apitest.WantError(t, n.Post(fixture.ApplicationsPath+"web/unblock", root, nil), 400, "bad_transition")
	apitest.WantError(t, n.Post(fixture.ApplicationsPath+"web", root, object{"metadata": object{"a": []string{}}}), 400, "bad_request")

	m := fixture.NewMachine(t, n, "web", object{"application": "web", "token_policies": "c"})
	auth := apitest.WantStatus(t, m.Login(n), 200)
	if fmt.Sprint(apitest.Strings(auth, "auth", "policies")) != "[a b c default]" {
		t.Errorf("login: %s", auth)
	}
	token := auth.Text("auth", "client_token")
	apitest.WantData(t, "the token", n.Get("auth/token/lookup-self", token), map[string]string{"application": "web"})
	apitest.WantData(t, "after a login", n.Get(fixture.ApplicationsPath+"web", root), map[string]string{"state": "active", "roles": "[web]"})
	apitest.WantText(t, apitest.WantError(t, n.Do("DELETE", fixture.ApplicationsPath+"web", root, nil), 400, "bad_request"), "still has roles")
	n.Restart()
	n.Unseal()
	apitest.WantData(t, "after a restart", n.Get("auth/token/lookup-self", token), map[string]string{"application": "web"})
	apitest.WantStatus(t, n.Do("DELETE", fixture.RolesPath+"web", root, nil), 204)
	apitest.WantStatus(t, n.Do("DELETE", fixture.ApplicationsPath+"web", root, nil), 204)
	apitest.WantError(t, n.Get("auth/token/lookup-self", token), 403, "invalid_token")
}

// Blocking an application disables all its credentials at once. The block is checked before any
// policy, so allowed and forbidden paths return the same error.
func TestABlockedApplicationIsRefusedEverything(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Policy("signer", `path "transit/sign/web" { capabilities = ["update"] }
path "auth/token/create" { capabilities = ["update"] }`)
	n.Must(fixture.ApplicationsPath+"web", object{"policies": "signer"})
	n.Must(fixture.ApplicationsPath+"other", object{"policies": "signer"})
	m, other := fixture.NewMachine(t, n, "web", object{"application": "web"}), fixture.NewMachine(t, n, "other", object{"application": "other"})
	token, neighbour := m.Token(t, n), other.Token(t, n)
	child := apitest.WantStatus(t, n.Post("auth/token/create", token, object{"ttl": "1h"}), 200).Text("auth", "client_token")
	sign := func(token string) apitest.Reply { return n.Post("transit/sign/web", token, object{"input": "aGk="}) }
	ok := apitest.WantStatus(t, sign(child), 200)
	if recs := fixture.Records(t, n, fixture.OfRequest(ok)); len(recs) != 1 || recs[0].Application != "web" {
		t.Errorf("the application is not in the record: %+v", recs)
	}
	apitest.WantStatus(t, n.Post(fixture.ApplicationsPath+"web/block", n.Root(), object{"reason": "leaked"}), 204)
	for _, text := range []string{token, child} {
		for _, r := range []apitest.Reply{sign(text), n.Get("sys/mounts", text), n.Get("auth/token/lookup-self", text), n.Do("PUT", "auth/token/revoke-self", text, nil)} {
			apitest.WantText(t, apitest.WantError(t, r, 403, "application_blocked"), "the application web is blocked: leaked")
			if r.At("auth") != nil || r.At("data") != nil {
				t.Errorf("an error with an answer: %s", r)
			}
		}
	}
	apitest.WantError(t, m.Login(n), 403, "application_blocked")
	apitest.WantError(t, n.Do("PUT", "auth/approle/login", "", object{"role_id": m.RoleID, "secret_id": "wrong"}), 400, "invalid_credentials")
	apitest.WantStatus(t, sign(neighbour), 200)
	blocked := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Code == "application_blocked" && r.Application == "web" })
	if len(blocked) == 0 {
		t.Error("no refusal of a blocked token is in the log")
	}
	apitest.WantData(t, "blocked", n.Get(fixture.ApplicationsPath+"web", n.Root()), map[string]string{"state": "blocked", "block_reason": "leaked"})
	n.Kill()
	n.Start()
	n.Unseal()
	apitest.WantError(t, sign(token), 403, "application_blocked")
	apitest.WantStatus(t, n.Post(fixture.ApplicationsPath+"web/unblock", n.Root(), nil), 204)
	apitest.WantStatus(t, sign(token), 200)
	apitest.WantStatus(t, m.Login(n), 200)
	if got := fixture.Records(t, n, func(r audit.Parsed) bool {
		return r.Operation == "identity/applications/block" && r.Outcome == audit.OutcomeOK
	}); len(got) != 1 || got[0].Fields["reason"] != "leaked" {
		t.Errorf("the block's record: %+v", got)
	}
}

// A per-application rate limit is shared by that application's tokens and affects no other token.
func TestRateLimitsByApplication(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must(fixture.ApplicationsPath+"web", nil)
	m := fixture.NewMachine(t, n, "web", object{"application": "web"})
	plain := fixture.NewMachine(t, n, "plain", nil)
	n.Must("sys/quotas/rate-limit/app", object{"per": "application", "rate": 3, "interval": "1h", "path": "auth/token/lookup-self"})
	apitest.WantData(t, "the quota", n.Get("sys/quotas/rate-limit/app", n.Root()), map[string]string{"per": "application"})
	apitest.WantError(t, n.Post("sys/quotas/rate-limit/bad", n.Root(), object{"per": "applications", "rate": 3}), 400, "bad_request")
	apitest.WantError(t, n.Post("sys/quotas/rate-limit/bad", n.Root(), object{"per": "application", "rate": 3, "group_by": "ip"}), 400, "unsupported")
	tokens := []string{m.Token(t, n), m.Token(t, n)}
	served := 0
	for i := range 8 {
		r := n.Get("auth/token/lookup-self", tokens[i%2])
		if r.Status == 200 {
			served++
			continue
		}
		apitest.WantText(t, apitest.WantError(t, r, 429, "rate_limited"), "of this application")
		if r.Header.Get("Retry-After") == "" {
			t.Error("no Retry-After")
		}
	}
	if served != 3 {
		t.Errorf("%d were served", served)
	}
	token := plain.Token(t, n)
	for range 8 {
		apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
		apitest.WantStatus(t, n.Get("auth/token/lookup-self", n.Root()), 200)
	}
	apitest.WantStatus(t, n.Get("auth/token/lookup-self?x", n.Root()), 200)
}

// The SDK manages applications and AppRoles.
func TestApplicationsThroughTheSDK(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	c, ctx := n.Client(n.Root()), t.Context()
	apitest.NoError(t, c.Application().Write(ctx, "web", wire.ApplicationRequest{Owner: wire.StringOf("team")}))
	apitest.NoError(t, c.AppRole().WriteRole(ctx, "web", wire.AppRoleRequest{Application: wire.StringOf("web"), TokenPolicies: wire.StringList{"p"}}))
	id, err := c.AppRole().RoleID(ctx, "web")
	apitest.NoError(t, err)
	made, err := c.AppRole().CreateSecretID(ctx, "web", wire.SecretIDRequest{Metadata: wire.KeyValues{"a": "b"}, NumUses: wire.IntOf(1)})
	apitest.NoError(t, err)
	n.TrackSecret("a secret id", made.SecretID.Reveal())
	accessors, err := c.AppRole().ListSecretIDs(ctx, "web")
	if err != nil || len(accessors) != 1 || accessors[0] != made.Accessor {
		t.Fatal(accessors, err)
	}
	looked, err := c.AppRole().LookupSecretID(ctx, "web", made.Accessor)
	if err != nil || looked.NumUses != 1 || looked.Metadata["a"] != "b" || !looked.ExpirationTime.IsZero() {
		t.Fatalf("%+v, %v", looked, err)
	}
	auth, err := n.Client("").AppRole().Login(ctx, id, made.SecretID)
	apitest.NoError(t, err)
	n.TrackSecret("a token", auth.ClientToken.Reveal())
	if auth.Metadata["a"] != "b" || len(auth.Policies) != 2 {
		t.Errorf("%+v", auth)
	}
	a, err := c.Application().Read(ctx, "web")
	if err != nil || a.State != wire.ApplicationStateActive || a.Activated == nil || len(a.Roles) != 1 {
		t.Errorf("%+v, %v", a, err)
	}
	_, err = n.Client("").AppRole().Login(ctx, id, made.SecretID)
	if refused := (*client.Error)(nil); !errors.As(err, &refused) || refused.Code != wire.InvalidCredentials {
		t.Errorf("spent: %v", err)
	}
	apitest.NoError(t, c.Application().Block(ctx, "web", "a test"))
	_, err = n.Client(auth.ClientToken.Reveal()).Token().LookupSelf(ctx)
	if refused := (*client.Error)(nil); !errors.As(err, &refused) || refused.Code != wire.ApplicationBlocked {
		t.Errorf("blocked: %v", err)
	}
	apitest.NoError(t, c.Application().Unblock(ctx, "web"))
	apitest.NoError(t, c.AppRole().WriteRoleID(ctx, "web", "chosen"))
	apitest.NoError(t, c.AppRole().DestroySecretID(ctx, "web", newSecretIDAccessor(t, n)))
	apitest.NoError(t, c.AppRole().DeleteRole(ctx, "web"))
	apitest.NoError(t, c.Application().Delete(ctx, "web"))
	if names, err := c.Application().List(ctx); err != nil || len(names) != 0 {
		t.Error(names, err)
	}
	if names, err := c.AppRole().ListRoles(ctx); err != nil || len(names) != 0 {
		t.Error(names, err)
	}
}

// newSecretIDAccessor creates a secret ID for the role "web" and returns its accessor.
func newSecretIDAccessor(t *testing.T, n *apitest.Node) string {
	t.Helper()
	return n.Must(fixture.RolesPath+"web/secret-id", nil).Text("data", "secret_id_accessor")
}
