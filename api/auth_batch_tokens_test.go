package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

const (
	createPath = "auth/token/create"
	batchRules = `path "auth/*" { capabilities = ["create", "update"] }
path "sys/policies/acl/*" { capabilities = ["create", "update"] }
path "jwt/sign/*" { capabilities = ["update"] }`
)

// startWithPolicy starts a node that has the policy "p".
func startWithPolicy(t *testing.T) *resttest.Client {
	t.Helper()
	root := resttest.Start(t).RecordAudit()
	root.CreateSampleIssuer()
	root.WritePolicy("p", batchRules)
	return root
}

func batchFields(more fields) fields { return fields{"type": "batch", "policies": "p"}.With(more) }

func logIn(root *resttest.Client, roleID, secretID string) *resttest.Response {
	return root.Anonymous().Post("auth/approle/login", loginBody(roleID, secretID))
}

// countWrites counts the log entries of a node, apart from the checkpoints that it makes in the background.
func countWrites(root *resttest.Client) uint64 {
	t := root.T
	k := root.Server.KMS
	t.Helper()
	if _, err := k.Checkpoints.Checkpoint(t.Context()); err != nil { // so that the tree has begun
		t.Fatal(err)
	}
	v := k.Core.Replica.View()
	return v.Index - v.Trees.All()[0].Head.Number
}

func TestBatchTokenAsInVault(t *testing.T) {
	t.Parallel()
	root := startWithPolicy(t)

	parent, index := root.CreateToken(fields{"policies": "p"}), countWrites(root)
	made := root.As(parent).WithHeaders(wire.HeaderIdempotencyKey, "k").
		Post(createPath, batchFields(fields{
			"ttl":          "1h",
			"meta":         fields{"a": "b"},
			"display_name": "x",
			"renewable":    true,
		})).
		WantOK().
		WantValue("auth.token_type", "batch").
		WantValue("auth.accessor", "").
		WantValue("auth.renewable", "false").
		WantValue("auth.orphan", "false").
		WantValue("auth.policies", "[default p]").
		WantValue("auth.metadata.a", "b").
		WantAuditField("token_type", "batch").
		WantAuditField("ttl", "3600").
		WantAuditField("new_policies", "default, p")
	token, name := made.Value("auth.client_token"), made.Record().Fields["new_accessor"]
	used := root.As(token).Get("auth/token/lookup-self").
		WantValue("data.type", "batch").
		WantValue("data.accessor", "").
		WantValue("data.audit_id", name).
		WantValue("data.id", token).
		WantValue("data.creation_ttl", "3600").
		WantValue("data.display_name", "token-x").
		WantValue("data.meta.a", "b").
		WantValue("data.path", createPath).
		WantValue("data.orphan", "false")
	if !strings.HasPrefix(token, "sgb.") {
		t.Errorf("the token begins with %.4q, want sgb.", token)
	}
	if name == "" {
		t.Error("the record of the creation has no new_accessor")
	}
	resttest.WantEqual(t, "the audited accessor", used.Record().Accessor, name)
	resttest.WantEqual(t, "the number of log entries", countWrites(root), index)
	root.Post("auth/token/lookup", fields{"token": token}).WantOK().WantValue("data.type", "batch")
	root.Post("sys/capabilities", fields{"token": token, "path": "jwt/sign/a"}).
		WantOK().
		WantValue("data.capabilities", "[update]")
	root.As(token).Post("transit/keys/k", "{}").WantError(403, wire.PermissionDenied, "")

	root.Post("auth/token/create", fields{"type": "batch"}).
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot be root tokens")
	root.Post("auth/token/create", batchFields(fields{"num_uses": 1})).
		WantError(400, wire.BadRequest, "num_uses").
		WantMessage(`batch tokens cannot have "num_uses" set`)
	root.Post("auth/token/create", batchFields(fields{"period": "1h"})).
		WantError(400, wire.BadRequest, "period").
		WantMessage(`batch tokens cannot have "period" set`)
	root.Post("auth/token/create", batchFields(fields{"explicit_max_ttl": "1h"})).
		WantError(400, wire.BadRequest, "explicit_max_ttl").
		WantMessage(`batch tokens cannot have "explicit_max_ttl" set`)
	root.Post("auth/token/create", batchFields(fields{"meta": fields{"a": strings.Repeat("x ", 1500)}})).
		WantError(400, wire.BadRequest, "").
		WantMessage("the limit is 4096")
	root.Post("auth/token/create", fields{"type": "default-batch"}).
		WantError(400, wire.Unsupported, "").
		WantMessage("invalid 'token_type' value")
	root.Post("auth/token/create/none", batchFields(nil)).
		WantError(400, wire.BadRequest, "").
		WantMessage("unknown role")
	root.As(parent).Post("auth/token/create", batchFields(fields{"policies": "web"})).
		WantError(400, wire.BadRequest, "policies").
		WantMessage("child policies must be subset of parent")
	root.As(parent).Post("auth/token/create", batchFields(fields{"no_parent": true})).
		WantError(400, wire.BadRequest, "no_parent").
		WantMessage("root or sudo privileges required")
	root.As(root.CreateToken(fields{"policies": "p", "num_uses": 5})).Post("auth/token/create", batchFields(nil)).
		WantError(400, wire.BadRequest, "").
		WantMessage("restricted use token")
	root.As(token).Post("auth/token/create", "{}").
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot create more tokens")
	root.As(token).Post("auth/token/create-orphan", batchFields(nil)).
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot create more tokens")
	root.As(token).Post("auth/token/renew-self", "{}").
		WantError(400, wire.TokenNotRenewable, "").
		WantMessage("batch tokens cannot be renewed")
	root.Post("auth/token/renew", fields{"token": token}).
		WantError(400, wire.TokenNotRenewable, "").
		WantMessage("batch tokens cannot be renewed")
	root.As(token).Post("auth/token/revoke-self", "{}").
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot be revoked")
	root.Post("auth/token/revoke", fields{"token": "X-Vault-Token: " + token}).
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot be revoked")
	root.Post("auth/token/revoke-orphan", fields{"token": token}).
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot be revoked")
	root.Post("auth/token/revoke-accessor", fields{"accessor": name}).
		WantError(400, wire.BadRequest, "").
		WantMessage("batch tokens cannot be revoked")

	orphan := root.As(parent).Post("auth/token/create-orphan", batchFields(nil)).
		WantValue("auth.orphan", "true").
		Value("auth.client_token")
	root.Post("auth/token/revoke-orphan", fields{"token": parent}).WantOK()
	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")
	root.As(orphan).Get("auth/token/lookup-self").WantOK()
	root.Post("auth/token/revoke", fields{"token": token}).WantStatus(http.StatusNoContent)
	if strings.Contains(root.AuditLog(), token[4:40]) {
		t.Error("the audit log has the token")
	}
}

func TestBatchTokenRoles(t *testing.T) {
	t.Parallel()
	root := startWithPolicy(t)

	batchRole := fields{"token_type": "batch", "orphan": true, "renewable": false}

	for typ, want := range map[string][3]string{ // for a request without a type, for service, and for batch
		"":                {"service", "service", "batch"},
		"default-service": {"service", "service", "batch"},
		"default-batch":   {"batch", "service", "batch"},
		"service":         {"service", "service", "service"}, "batch": {"batch", "batch", "batch"},
	} {
		root.Post("auth/token/roles/r", batchRole.With(fields{"token_type": typ})).WantOK()
		for i, asked := range []string{"", "service", "batch"} {
			root.Post(createPath+"/r", fields{"policies": "p", "type": asked}).
				WantOK().
				WantValue("auth.token_type", want[i])
		}
	}

	for text, change := range map[string]fields{
		"non-orphan tokens":               {"orphan": false},
		"renewable tokens":                {"renewable": true},
		"periodic tokens":                 {"token_period": 60},
		"tokens with an explicit max TTL": {"token_explicit_max_ttl": 60},
		"tokens with limited use count":   {"token_num_uses": 2},
	} {
		root.Post("auth/token/roles/bad", batchRole.With(change)).
			WantError(400, wire.BadRequest, "token_type").
			WantMessage("'token_type' cannot be 'batch' when role is set to generate " + text)
	}

	root.Post("auth/token/roles/bad", fields{"token_type": "x"}).
		WantError(400, wire.Unsupported, "token_type").
		WantMessage(`invalid 'token_type' value "x"`)

	// No limit of a role is lost by asking for a batch token.
	for _, limit := range []string{"token_period", "token_explicit_max_ttl"} {
		root.Post("auth/token/roles/"+limit, fields{limit: 600, "token_bound_cidrs": "127.0.0.1"}).WantOK()
		token := root.Post(createPath+"/"+limit, batchFields(fields{"ttl": "10h"})).Token()
		root.As(token).Get("auth/token/lookup-self").
			WantValue("data.creation_ttl", "600").
			WantValue("data.role", limit).
			WantValue("data.bound_cidrs", "[127.0.0.1]")
		root.As(token).From(resttest.RemoteAddr).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")
	}

	root.Post("auth/token/roles/counted", fields{"token_type": "default-batch", "token_num_uses": 2}).
		WantOK().
		WantWarning("don't support token_num_uses")
	root.Post(createPath+"/counted", fields{"policies": "p"}).
		WantError(400, wire.BadRequest, "").
		WantMessage("sets token_num_uses")
}

func TestBatchTokenLogin(t *testing.T) {
	t.Parallel()
	root := startWithPolicy(t)
	const at = "auth/approle/role/app"
	root.Post(at, fields{"token_type": "batch", "token_period": 60}).
		WantError(400, wire.BadRequest, "token_type").
		WantMessage("periodic tokens")
	root.Post(at, fields{"token_type": "default-batch", "token_num_uses": 1}).
		WantError(400, wire.BadRequest, "token_type").
		WantMessage("limited use count")
	root.Post(at, fields{"token_type": "default-batch"}).WantOK().WantWarning("adjusting to batch")
	root.Post("identity/applications/app", fields{"policies": "p"}).WantOK()
	id, secret := root.CreateAppRole("app", fields{"application": "app", "token_ttl": 600})

	index := countWrites(root)
	logIn(root, id, secret).WantOK()
	root.Get("identity/applications/app").WantValue("data.state", "active")
	login := logIn(root, id, secret).
		WantOK().
		WantValue("auth.token_type", "batch").
		WantValue("auth.orphan", "true").
		WantValue("auth.renewable", "false").
		WantValue("auth.accessor", "").
		WantAuditField("role", "app").
		WantAuditField("ttl", "600")
	token := login.Value("auth.client_token")
	r := root.As(token).Get("auth/token/lookup-self").WantValue("data.application", "app").Record()
	resttest.WantEqual(t, "the audited accessor", r.Accessor, login.Record().Fields["new_accessor"])
	resttest.WantEqual(t, "the audited application", r.Application, "app")
	resttest.WantEqual(t, "the number of log entries after two logins", countWrites(root), index+1)

	once := root.Post(at+"/secret-id", fields{"num_uses": 1, "metadata": `{"tenant":"a"}`}).
		WantOK().
		Value("data.secret_id")
	tenant := logIn(root, id, once).WantOK().WantAuditField("uses_left", "0").Value("auth.client_token")
	logIn(root, id, once).WantError(400, wire.InvalidCredentials, "")
	long := root.Post(at+"/secret-id", fields{
		"num_uses": 1,
		"metadata": fmt.Sprintf(`{"a":%q,"b":%[1]q,"c":%[1]q,"d":%[1]q,"e":%[1]q,"f":%[1]q}`,
			strings.Repeat("x ", 250)),
	}).
		WantOK().
		Value("data.secret_id")
	logIn(root, id, long).WantError(400, wire.BadRequest, "").WantMessage("the limit is 4096").WantNoWrite()

	// Only a login's metadata reaches a forced claim, and its holder cannot choose other metadata.
	root.Post("jwt/issuers/acme/profiles/tenant", fields{
		"audience": []string{"api://a"},
		"claims":   fields{"forced": fields{"tenant": "{{token.metadata.tenant}}"}},
	}).
		WantOK()
	jwt := root.As(tenant).Post("jwt/sign/acme/tenant", fields{"sub": "s"}).WantOK().Value("data.token")
	root.Post("jwt/verify/acme", fields{"token": jwt}).WantOK().WantValue("data.claims.tenant", "a")
	root.As(root.CreateToken(batchFields(fields{"meta": fields{"tenant": "b"}}))).
		Post("jwt/sign/acme/tenant", fields{"sub": "s"}).
		WantValueContains("errors", "token.metadata.tenant")
	next := root.As(tenant).Post(at+"/secret-id", fields{"metadata": `{"tenant":"b"}`}).WantOK().Value("data.secret_id")
	logIn(root, id, next).WantValue("auth.metadata.tenant", "a")

	// A login that writes nothing is confirmed.
	root.DoAfterRecord(audit.TypeRequest, "POST", at+"/secret-id/destroy", fields{"secret_id": next})
	logIn(root, id, next).WantError(400, wire.InvalidCredentials, "")
	root.DoAfterRecord(audit.TypeRequest, "POST", at, fields{"token_ttl": 300})
	logIn(root, id, secret).WantAuditField("ttl", "300")
	root.DoAfterRecord(audit.TypeRequest, "POST", "identity/applications/app/block", fields{"reason": "a test"})
	logIn(root, id, secret).WantError(403, wire.ApplicationBlocked, "")

	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.ApplicationBlocked, "")
	root.Post("identity/applications/app/unblock", "{}").WantOK()
	root.Delete(at).WantOK()
	root.As(token).Get("auth/token/lookup-self").WantOK()
	root.Delete("identity/applications/app").WantOK()
	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")
	root.Post("identity/applications/app", fields{"policies": "p"}).WantOK()
	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")
}

// A batch token ends with its parent also for requests in flight, and a creation in flight obeys a
// change of its role or policies.
func TestBatchTokenInFlight(t *testing.T) {
	t.Parallel()
	root := startWithPolicy(t)

	family := func() (parent, child string) {
		parent = root.CreateToken(fields{"policies": "p"})
		return parent, root.As(parent).CreateToken(batchFields(nil))
	}

	text := fields{"policy": "# nothing"}

	parent, token := family()
	root.DoAfterRecord(audit.TypeIntent, "POST", "auth/token/revoke", fields{"token": parent})
	root.As(token).Post("sys/policies/acl/late", text).WantError(403, wire.InvalidToken, "")

	parent, token = family()
	root.DoAfterRecord(audit.TypeRequest, "POST", "auth/token/revoke", fields{"token": parent})
	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")

	parent, _ = family()
	root.DoAfterRecord(audit.TypeRequest, "POST", "auth/token/revoke", fields{"token": parent})
	root.As(parent).Post("auth/token/create-orphan", batchFields(nil)).WantError(403, wire.InvalidToken, "")

	parent, token = family()
	root.Post("auth/token/roles/r", fields{"allowed_policies": "web"}).WantOK()
	root.DoAfterRecord(audit.TypeRequest, "POST", "auth/token/roles/r", fields{"allowed_policies": "p"})
	root.As(parent).Post(createPath+"/r", batchFields(fields{"policies": "web"})).
		WantError(400, wire.BadRequest, "policies").
		WantMessage("subset")

	root.WritePolicy("p", `path "auth/*" { capabilities = ["update", "sudo"] }`)
	root.DoAfterRecord(audit.TypeRequest, "POST", "sys/policies/acl/p", fields{"policy": batchRules})
	root.As(parent).Post(createPath, batchFields(fields{"policies": "web"})).
		WantError(400, wire.BadRequest, "policies").
		WantMessage("subset")

	root.DoAfterRecord(audit.TypeIntent, "POST", "sys/policies/acl/p", text)
	root.As(token).Post("sys/policies/acl/late", text).WantError(403, wire.PermissionDenied, "")
	root.Get("sys/policies/acl/late").WantError(404, wire.NotFound, "")
}

func TestBatchTokensAreCountedSeparately(t *testing.T) {
	t.Parallel()
	root := startWithPolicy(t)

	a, b := root.CreateToken(batchFields(nil)), root.CreateToken(batchFields(nil))
	write := func(token, text string) *resttest.Response {
		return root.As(token).WithHeaders(wire.HeaderIdempotencyKey, "k").
			Post("sys/policies/acl/q", fields{"policy": text})
	}

	write(a, "# a").WantOK().WantAuditField("idempotent", "first")
	write(b, "# b").WantOK().WantAuditField("idempotent", "first")
	write(a, "# a").WantOK().WantAuditField("idempotent", "repeated").WantNoWrite()
	root.WithHeaders(wire.HeaderIdempotencyKey, "k").Post("sys/policies/acl/q", fields{"policy": "# c"}).WantOK()
	root.WithHeaders(wire.HeaderIdempotencyKey, "k").Post(createPath, batchFields(nil)).
		WantValue("code", string(wire.IdempotencyMismatch))

	root.Post("sys/quotas/rate-limit/one", fields{
		"rate":     1,
		"interval": "24h",
		"per":      "token",
		"path":     "auth/token/lookup-self",
	}).
		WantOK()
	root.As(a).Get("auth/token/lookup-self").WantOK()
	root.As(a).Get("auth/token/lookup-self").WantError(429, wire.RateLimited, "")
	root.As(b).Get("auth/token/lookup-self").WantOK()
}

// startWithOneShare starts an unsealed node, and also returns the share that a rekey needs.
func startWithOneShare(t *testing.T) (*resttest.Client, string) {
	t.Helper()
	node := resttest.StartUninitialized(t)
	made := resttest.Decode[wire.InitResponse](node.Put("sys/init", `{"secret_shares":1,"secret_threshold":1}`))
	root := node.As(made.RootToken.Reveal())
	share := made.Keys[0].Reveal()
	root.Anonymous().Put("sys/unseal", fmt.Sprintf(`{"key":%q}`, share)).
		WantStatus(200).
		WantBodyContains(`"sealed":false`)
	return root, share
}

func TestRekeyAndRestoreEndBatchTokens(t *testing.T) {
	t.Parallel()
	root, share := startWithOneShare(t)

	root.Post("sys/policies/acl/p", fields{"policy": `path "sys/*" { capabilities = ["update", "sudo"] }`}).WantOK()

	token := root.CreateToken(batchFields(nil))
	root.As(token).Post("sys/rotate", "{}").WantOK()
	root.As(token).Get("auth/token/lookup-self").WantOK()
	nonce := root.Post("sys/rekey/init", fields{"secret_shares": 1, "secret_threshold": 1}).WantOK().Value("nonce")
	root.As(token).Post("sys/rekey/update", fields{"key": share, "nonce": nonce}).WantOK().WantValue("complete", "true")
	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")

	const snapshot = "/v1/sys/storage/raft/snapshot"
	backup := root.Get(snapshot).Body.String()
	token = root.CreateToken(batchFields(nil))
	root.As(token).Post(snapshot, backup).WantError(400, wire.BadRequest, "").WantMessage("use a service token")
	root.Post(snapshot, backup).WantOK()
	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")
	root.As(root.CreateToken(batchFields(nil))).Get("auth/token/lookup-self").WantOK()
}

func TestBatchTokenObeysALimitSetMeanwhile(t *testing.T) {
	t.Parallel()
	root := startWithPolicy(t)

	root.DoAfterRecord(audit.TypeRequest, "POST", "sys/auth/token/tune", fields{"max_lease_ttl": "1m"})
	root.Post(createPath, batchFields(fields{"ttl": "1h"})).WantOK().WantValue("auth.lease_duration", "60")
}

func TestRekeyEndsBatchTokenInFlight(t *testing.T) {
	t.Parallel()
	root, share := startWithOneShare(t)

	root.RecordAudit()
	token := root.CreateToken(batchFields(nil))
	nonce := root.Post("sys/rekey/init", fields{"secret_shares": 1, "secret_threshold": 1}).WantOK().Value("nonce")
	root.AfterRecord(audit.TypeRequest, func() {
		root.Put("sys/rekey/update", fmt.Sprintf(`{"key":%q,"nonce":%q}`, share, nonce)).
			WantStatus(200).
			WantBodyContains(`"complete":true`)
	})

	root.As(token).Get("auth/token/lookup-self").WantError(403, wire.InvalidToken, "")
}
