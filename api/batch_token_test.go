package api

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
)

const (
	batchCreate = "auth/token/create"
	batchRights = `path "auth/*" { capabilities = ["create", "update"] }
path "sys/policies/acl/*" { capabilities = ["create", "update"] }
path "jwt/sign/*" { capabilities = ["update"] }`
)

// batchTester is a provider with the policy p.
type batchTester struct{ *provider }

func newBatchTester(t *testing.T) batchTester {
	p := batchTester{newProvider(t)}
	p.policy("p", batchRights)
	return p
}

func batchFields(more fields) fields { return fields{"type": "batch", "policies": "p"}.with(more) }

func (p batchTester) as(token, path string, body fields, headers ...string) answer {
	return p.send("POST", "/v1/"+path, string(mustMarshal(p.t, body)), append([]string{wire.HeaderToken, token}, headers...)...)
}

func (p batchTester) self(token string) answer {
	return p.send("GET", "/v1/auth/token/lookup-self", "", wire.HeaderToken, token)
}

func (p batchTester) create(parent string, body fields) string {
	p.t.Helper()
	return p.as(parent, batchCreate, body).ok().text("auth.client_token")
}

func (p batchTester) logIn(id, secret string) answer {
	return p.as("", "auth/approle/login", fields{"role_id": id, "secret_id": secret})
}

// meanwhile makes a change as root once the next request has written a record of the given type.
func (p batchTester) meanwhile(recordType, method, path string, body fields) {
	p.after(recordType, func() {
		if w := do(p.Server, method, "/v1/"+path, rootToken, string(mustMarshal(p.t, body))); w.Code > 299 {
			p.t.Errorf("%s: %s", path, w.Body)
		}
	})
}

func (p batchTester) index() uint64 { return writesOf(p.t, p.KMS) }

// writesOf counts the log entries of a node, apart from the checkpoints that it makes in the background.
func writesOf(t testing.TB, k *kms.Service) uint64 {
	t.Helper()
	if _, err := k.Checkpoints.Checkpoint(t.Context()); err != nil { // so that the tree has begun
		t.Fatal(err)
	}
	v := k.Core.Replica.View()
	return v.Index - v.Trees.All()[0].Head.Number
}

func TestBatchTokenAsInVault(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	parent, index := p.create(rootToken, fields{"policies": "p"}), p.index()
	made := p.as(parent, batchCreate, batchFields(fields{"ttl": "1h", "meta": fields{"a": "b"}, "display_name": "x", "renewable": true}), wire.HeaderIdempotencyKey, "k").ok().
		has("auth.token_type", "batch", "auth.accessor", "", "auth.renewable", "false", "auth.orphan", "false", "auth.policies", "[default p]", "auth.metadata.a", "b").
		notes("token_type", "batch", "ttl", "3600", "new_policies", "default, p")
	token, name := made.text("auth.client_token"), made.record().Fields["new_accessor"]
	used := p.self(token).has("data.type", "batch", "data.accessor", "", "data.audit_id", name, "data.id", token, "data.creation_ttl", "3600",
		"data.display_name", "token-x", "data.meta.a", "b", "data.path", batchCreate, "data.orphan", "false")
	if !strings.HasPrefix(token, "sgb.") || name == "" || used.record().Accessor != name || p.index() != index {
		t.Errorf("created as %q, used as %q, with %d log entries", name, used.record().Accessor, p.index()-index)
	}
	p.must("auth/token/lookup", fields{"token": token}).has("data.type", "batch")
	p.must("sys/capabilities", fields{"token": token, "path": "jwt/sign/a"}).has("data.capabilities", "[update]")
	p.as(token, "transit/keys/k", nil).refused(403, wire.PermissionDenied, "")

	for _, c := range []struct {
		token, path string
		body        fields
		text        string
	}{
		{rootToken, "create", fields{"type": "batch"}, "batch tokens cannot be root tokens"},
		{rootToken, "create", batchFields(fields{"num_uses": 1}), `batch tokens cannot have "num_uses" set`},
		{rootToken, "create", batchFields(fields{"period": "1h"}), `batch tokens cannot have "period" set`},
		{rootToken, "create", batchFields(fields{"explicit_max_ttl": "1h"}), `batch tokens cannot have "explicit_max_ttl" set`},
		{rootToken, "create", batchFields(fields{"meta": fields{"a": strings.Repeat("x ", 1500)}}), "bad_request | the limit is 4096"},
		{rootToken, "create", fields{"type": "default-batch"}, "invalid 'token_type' value"},
		{rootToken, "create/none", batchFields(nil), "bad_request | unknown role"},
		{parent, "create", batchFields(fields{"policies": "web"}), "child policies must be subset of parent"},
		{parent, "create", batchFields(fields{"no_parent": true}), "root or sudo privileges required"},
		{p.create(rootToken, fields{"policies": "p", "num_uses": 5}), "create", batchFields(nil), "restricted use token"},
		{token, "create", nil, "batch tokens cannot create more tokens"},
		{token, "create-orphan", batchFields(nil), "batch tokens cannot create more tokens"},
		{token, "renew-self", nil, "batch tokens cannot be renewed"},
		{rootToken, "renew", fields{"token": token}, "batch tokens cannot be renewed"},
		{token, "revoke-self", nil, "batch tokens cannot be revoked"},
		{rootToken, "revoke", fields{"token": "X-Vault-Token: " + token}, "batch tokens cannot be revoked"},
		{rootToken, "revoke-orphan", fields{"token": token}, "batch tokens cannot be revoked"},
		{rootToken, "revoke-accessor", fields{"accessor": name}, "batch tokens cannot be revoked"},
	} {
		if a := p.as(c.token, "auth/token/"+c.path, c.body); a.Code != 400 || !a.saysInErrors(c.text) {
			t.Errorf("%s: %d %s, want %q", c.path, a.Code, a.Body, c.text)
		}
	}

	orphan := p.as(parent, "auth/token/create-orphan", batchFields(nil)).has("auth.orphan", "true").text("auth.client_token")
	p.must("auth/token/revoke-orphan", fields{"token": parent})
	p.self(token).refused(403, wire.InvalidToken, "")
	p.self(orphan).ok()
	if a := p.root("POST", "auth/token/revoke", fields{"token": token}); a.Code != http.StatusNoContent {
		t.Errorf("revoking a token that has ended: %d %s", a.Code, a.Body)
	}
	if strings.Contains(p.auditLog(), token[4:40]) {
		t.Error("the audit log has the token")
	}
}

func TestBatchTokenRoles(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	batchRole := fields{"token_type": "batch", "orphan": true, "renewable": false}
	for typ, want := range map[string][3]string{ // for a request without a type, for service, and for batch
		"": {"service", "service", "batch"}, "default-service": {"service", "service", "batch"}, "default-batch": {"batch", "service", "batch"},
		"service": {"service", "service", "service"}, "batch": {"batch", "batch", "batch"},
	} {
		p.must("auth/token/roles/r", batchRole.with(fields{"token_type": typ}))
		for i, asked := range []string{"", "service", "batch"} {
			p.must(batchCreate+"/r", fields{"policies": "p", "type": asked}).has("auth.token_type", want[i])
		}
	}
	for text, change := range map[string]fields{
		"non-orphan tokens": {"orphan": false}, "renewable tokens": {"renewable": true}, "periodic tokens": {"token_period": 60},
		"tokens with an explicit max TTL": {"token_explicit_max_ttl": 60}, "tokens with limited use count": {"token_num_uses": 2},
	} {
		p.root("POST", "auth/token/roles/bad", batchRole.with(change)).refused(400, wire.BadRequest, "'token_type' cannot be 'batch' when role is set to generate "+text)
	}
	p.root("POST", "auth/token/roles/bad", fields{"token_type": "x"}).refused(400, wire.Unsupported, `invalid 'token_type' value "x"`)

	// No limit of a role is lost by asking for a batch token.
	for _, limit := range []string{"token_period", "token_explicit_max_ttl"} {
		p.must("auth/token/roles/"+limit, fields{limit: 600, "token_bound_cidrs": "127.0.0.1"})
		token := p.must(batchCreate+"/"+limit, batchFields(fields{"ttl": "10h"})).text("auth.client_token")
		p.self(token).has("data.creation_ttl", "600", "data.role", limit, "data.bound_cidrs", "[127.0.0.1]")
		wantReply(t, from(p.Server, elsewhere, "GET", "/v1/auth/token/lookup-self", "", wire.HeaderToken, token), 403, "invalid_token")
	}
	p.must("auth/token/roles/counted", fields{"token_type": "default-batch", "token_num_uses": 2}).says("warnings", "don't support token_num_uses")
	p.root("POST", batchCreate+"/counted", fields{"policies": "p"}).refused(400, wire.BadRequest, "sets token_num_uses")
}

func TestBatchTokenLogin(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	const at = "auth/approle/role/app"
	p.root("POST", at, fields{"token_type": "batch", "token_period": 60}).refused(400, wire.BadRequest, "token_type | periodic tokens")
	p.root("POST", at, fields{"token_type": "default-batch", "token_num_uses": 1}).refused(400, wire.BadRequest, "token_type | limited use count")
	p.must(at, fields{"token_type": "default-batch"}).says("warnings", "adjusting to batch")
	p.must("identity/applications/app", fields{"policies": "p"})
	id, secret := p.role("app", fields{"application": "app", "token_ttl": 600})

	index := p.index()
	p.logIn(id, secret).ok()
	p.root("GET", "identity/applications/app", nil).has("data.state", "active")
	login := p.logIn(id, secret).ok().has("auth.token_type", "batch", "auth.orphan", "true", "auth.renewable", "false", "auth.accessor", "").notes("role", "app", "ttl", "600")
	token := login.text("auth.client_token")
	if r := p.self(token).has("data.application", "app").record(); r.Accessor != login.record().Fields["new_accessor"] || r.Application != "app" || p.index() != index+1 {
		t.Errorf("%d log entries for two logins, and the record %+v", p.index()-index, r)
	}

	once := p.must(at+"/secret-id", fields{"num_uses": 1, "metadata": `{"tenant":"a"}`}).text("data.secret_id")
	tenant := p.logIn(id, once).ok().notes("uses_left", "0").text("auth.client_token")
	p.logIn(id, once).refused(400, wire.InvalidCredentials, "")
	long := p.must(at+"/secret-id", fields{"num_uses": 1, "metadata": fmt.Sprintf(`{"a":%q,"b":%[1]q,"c":%[1]q,"d":%[1]q,"e":%[1]q,"f":%[1]q}`, strings.Repeat("x ", 250))}).text("data.secret_id")
	p.logIn(id, long).refused(400, wire.BadRequest, "the limit is 4096").wroteNothing()

	// Only a login's metadata reaches a forced claim, and its holder cannot choose other metadata.
	p.must("jwt/issuers/acme/profiles/tenant", fields{"audience": []string{"api://a"}, "claims": fields{"forced": fields{"tenant": "{{token.metadata.tenant}}"}}})
	p.verify(p.as(tenant, "jwt/sign/acme/tenant", fields{"sub": "s"}).ok().text("data.token")).has("data.claims.tenant", "a")
	if a := p.as(p.create(rootToken, batchFields(fields{"meta": fields{"tenant": "b"}})), "jwt/sign/acme/tenant", fields{"sub": "s"}); !strings.Contains(a.text("errors"), "token.metadata.tenant") {
		t.Errorf("chosen metadata: %d %s", a.Code, a.Body)
	}
	next := p.as(tenant, at+"/secret-id", fields{"metadata": `{"tenant":"b"}`}).ok().text("data.secret_id")
	p.logIn(id, next).has("auth.metadata.tenant", "a")

	// A login that writes nothing is confirmed.
	p.meanwhile(audit.TypeRequest, "POST", at+"/secret-id/destroy", fields{"secret_id": next})
	p.logIn(id, next).refused(400, wire.InvalidCredentials, "")
	p.meanwhile(audit.TypeRequest, "POST", at, fields{"token_ttl": 300})
	p.logIn(id, secret).notes("ttl", "300")
	p.meanwhile(audit.TypeRequest, "POST", "identity/applications/app/block", fields{"reason": "a test"})
	p.logIn(id, secret).refused(403, wire.ApplicationBlocked, "")

	p.self(token).refused(403, wire.ApplicationBlocked, "")
	p.must("identity/applications/app/unblock", nil)
	p.root("DELETE", at, nil).ok()
	p.self(token).ok()
	p.root("DELETE", "identity/applications/app", nil).ok()
	p.self(token).refused(403, wire.InvalidToken, "")
	p.must("identity/applications/app", fields{"policies": "p"})
	p.self(token).refused(403, wire.InvalidToken, "")
}

// A batch token ends with its parent also for requests in flight, and a creation in flight obeys a
// change of its role or policies.
func TestBatchTokenInFlight(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	family := func() (parent, child string) {
		parent = p.create(rootToken, fields{"policies": "p"})
		return parent, p.create(parent, batchFields(nil))
	}
	text := fields{"policy": "# nothing"}

	parent, token := family()
	p.meanwhile(audit.TypeIntent, "POST", "auth/token/revoke", fields{"token": parent})
	p.as(token, "sys/policies/acl/late", text).refused(403, wire.InvalidToken, "")

	parent, token = family()
	p.meanwhile(audit.TypeRequest, "POST", "auth/token/revoke", fields{"token": parent})
	p.self(token).refused(403, wire.InvalidToken, "")

	parent, _ = family()
	p.meanwhile(audit.TypeRequest, "POST", "auth/token/revoke", fields{"token": parent})
	p.as(parent, "auth/token/create-orphan", batchFields(nil)).refused(403, wire.InvalidToken, "")

	parent, token = family()
	p.must("auth/token/roles/r", fields{"allowed_policies": "web"})
	p.meanwhile(audit.TypeRequest, "POST", "auth/token/roles/r", fields{"allowed_policies": "p"})
	p.as(parent, batchCreate+"/r", batchFields(fields{"policies": "web"})).refused(400, wire.BadRequest, "subset")

	p.policy("p", `path "auth/*" { capabilities = ["update", "sudo"] }`)
	p.meanwhile(audit.TypeRequest, "POST", "sys/policies/acl/p", fields{"policy": batchRights})
	p.as(parent, batchCreate, batchFields(fields{"policies": "web"})).refused(400, wire.BadRequest, "subset")

	p.meanwhile(audit.TypeIntent, "POST", "sys/policies/acl/p", text)
	p.as(token, "sys/policies/acl/late", text).refused(403, wire.PermissionDenied, "")
	p.root("GET", "sys/policies/acl/late", nil).refused(404, wire.NotFound, "")
}

func TestBatchTokensAreCountedSeparately(t *testing.T) {
	t.Parallel()
	p := newBatchTester(t)
	a, b := p.create(rootToken, batchFields(nil)), p.create(rootToken, batchFields(nil))
	write := func(token, text string) answer {
		return p.as(token, "sys/policies/acl/q", fields{"policy": text}, wire.HeaderIdempotencyKey, "k")
	}
	write(a, "# a").ok().notes("idempotent", "first")
	write(b, "# b").ok().notes("idempotent", "first")
	write(a, "# a").ok().notes("idempotent", "repeated").wroteNothing()
	p.root("POST", "sys/policies/acl/q", fields{"policy": "# c"}, wire.HeaderIdempotencyKey, "k").ok()
	p.root("POST", batchCreate, batchFields(nil), wire.HeaderIdempotencyKey, "k").has("code", string(wire.IdempotencyMismatch))

	p.must("sys/quotas/rate-limit/one", fields{"rate": 1, "interval": "24h", "per": "token", "path": "auth/token/lookup-self"})
	p.self(a).ok()
	p.self(a).refused(429, wire.RateLimited, "")
	p.self(b).ok()
}

func TestRekeyAndRestoreEndBatchTokens(t *testing.T) {
	t.Parallel()
	s := newUninitializedServer(t, t.TempDir())
	made := decoded[wire.InitResponse](t, do(s, "PUT", "/v1/sys/init", "", `{"secret_shares":1,"secret_threshold":1}`))
	root, share := made.RootToken.Reveal(), made.Keys[0].Reveal()
	wantReply(t, do(s, "PUT", "/v1/sys/unseal", "", fmt.Sprintf(`{"key":%q}`, share)), 200, `"sealed":false`)
	p := batchTester{&provider{Server: s, t: t}}
	p.as(root, "sys/policies/acl/p", fields{"policy": `path "sys/*" { capabilities = ["update", "sudo"] }`}).ok()

	token := p.create(root, batchFields(nil))
	p.as(token, "sys/rotate", nil).ok()
	p.self(token).ok()
	nonce := p.as(root, "sys/rekey/init", fields{"secret_shares": 1, "secret_threshold": 1}).ok().text("nonce")
	p.as(token, "sys/rekey/update", fields{"key": share, "nonce": nonce}).ok().has("complete", "true")
	p.self(token).refused(403, wire.InvalidToken, "")

	const snapshot = "/v1/sys/storage/raft/snapshot"
	backup := do(s, "GET", snapshot, root, "").Body.String()
	token = p.create(root, batchFields(nil))
	wantReply(t, do(s, "POST", snapshot, token, backup), 400, "bad_request | use a service token")
	p.send("POST", snapshot, backup, wire.HeaderToken, root).ok()
	p.self(token).refused(403, wire.InvalidToken, "")
	p.self(p.create(root, batchFields(nil))).ok()
}

// BenchmarkTokenTypes measures the cheapest request with each type of token, and their creation.
func BenchmarkTokenTypes(b *testing.B) {
	s := newServer(b)
	do(s, "POST", "/v1/transit/keys/mac", rootToken, `{"type":"hmac"}`)
	do(s, "POST", "/v1/sys/policies/acl/p", rootToken, `{"policy":"path \"transit/*\" { capabilities = [\"update\"] }"}`)
	for _, typ := range []string{wire.ServiceToken, wire.BatchToken} {
		body := `{"policies":"p","type":"` + typ + `"}`
		token := answer{ResponseRecorder: do(s, "POST", "/v1/"+batchCreate, rootToken, body)}.text("auth.client_token")
		withToken := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header[wire.HeaderToken][0] = token
			s.ServeHTTP(w, r)
		})
		b.Run("hmac/"+typ, func(b *testing.B) { serve(b, withToken, "/v1/transit/hmac/mac", `{"input":"aGk="}`) })
		b.Run("create/"+typ, func(b *testing.B) { serve(b, s, "/v1/"+batchCreate, body) })
	}
}
