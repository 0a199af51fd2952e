package apitest_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/mockissuer"
	"github.com/signet-kms/signet/audit"
)

const idempotencyHeader = "Idempotency-Key"

// write is a request that changes state.
type write struct {
	path, token string
	body        any
	headers     []string
	spends      bool // the request issues a credential, so a repeat fails with idempotency_spent
	ends        bool // the request revokes its own token, so a repeat fails with invalid_token
}

// prepareWrite creates the prerequisites of a write route and returns a valid request. The number
// argument makes the names of the created objects unique.
func prepareWrite(t *testing.T, n *apitest.Node, r tableRoute, method string, number int) write {
	t.Helper()
	name := fmt.Sprintf("once-%d", number)
	w := write{path: r.fill("{name}", name, "{policy}", name, "{role}", name, "{issuer}", name, "{profile}", name, "{client}", name), token: n.Root()}
	made := func() apitest.Reply { return newToken(t, n, n.Root(), object{"policies": "root", "ttl": "1h"}) }
	key := func(config object) {
		n.Must("transit/keys/"+name, object{"type": "ed25519"})
		n.Must("transit/keys/"+name+"/rotate", nil)
		n.Must("transit/keys/"+name+"/config", config)
	}
	deleting := method == "DELETE"
	switch pattern := strings.TrimPrefix(r.pattern, "{mount}/"); pattern {
	case "sys/policies/acl/{policy}", "sys/policy/{policy}":
		if w.body = (object{"policy": `path "a" { capabilities = ["read"] }`}); deleting {
			n.Must("sys/policies/acl/"+name, w.body)
		}
	case "auth/token/create", "auth/token/create-orphan", "auth/token/create/{role}":
		w.body, w.spends = object{"policies": "default", "ttl": "1h"}, true
		if strings.HasSuffix(pattern, "{role}") {
			n.Must("auth/token/roles/"+name, object{"allowed_policies": "default"})
		}
	case "sys/leases/revoke-prefix/{prefix}", "sys/leases/revoke-force/{prefix}", "sys/revoke-prefix/{prefix}", "sys/revoke-force/{prefix}":
		w.path = r.fill("{prefix}", "auth/token/create/"+name)
	case "sys/wrapping/wrap":
		w.body, w.headers, w.spends = object{"a": "b"}, []string{wrapHeader, "60"}, true
	case "sys/wrapping/rewrap":
		w.body, w.spends = object{"token": wrappingToken(t, n)}, true
	case "sys/wrapping/owners/{name}":
		wrappingToken(t, n)
		owners, err := n.Client(n.Root()).Wrapping().Owners(t.Context())
		must(t, err)
		w.path = r.fill("{name}", owners.Owners[0].ID)
	case "auth/token/roles/{role}":
		if w.body = (object{"allowed_policies": "default"}); deleting {
			n.Must(w.path, w.body)
		}
	case "sys/storage/raft/autopilot/configuration":
		w.body = object{"max_trailing_logs": number}
	case "sys/quotas/rate-limit/{name}":
		if w.body = (object{"path": "transit/keys/" + name, "rate": 1000}); deleting {
			n.Must(w.path, w.body)
		}
	case "identity/applications/{name}":
		if w.body = (object{"owner": "team"}); deleting {
			n.Must(w.path, w.body)
		}
	case "identity/applications/{name}/block", "identity/applications/{name}/unblock":
		n.Must("identity/applications/"+name, nil)
		if w.body = (object{"reason": "a test"}); strings.HasSuffix(pattern, "/unblock") {
			n.Must("identity/applications/"+name+"/block", w.body)
			w.body = nil
		}
	case "sys/mounts/{name}", "sys/auth/{name}", "sys/mounts/{name}/tune", "sys/auth/{name}/tune":
		w.body = object{"type": map[bool]string{true: "approle", false: "transit"}[strings.HasPrefix(pattern, "sys/auth")]}
		if mount, tune := strings.CutSuffix(w.path, "/tune"); tune || deleting {
			n.Must(mount, w.body)
			w.body = object{"description": "tuned"}
		}
	case "sys/remount":
		n.Must("sys/mounts/"+name, object{"type": "transit"})
		w.body = object{"from": name, "to": name + "-moved"}
	case "sys/deleted-mounts/{name}", "sys/deleted-mounts/{name}/undelete":
		n.Must("sys/mounts/"+name, object{"type": "transit"})
		n.Must(name+"/keys/k", nil)
		w.path = r.fill("{name}", n.Get("sys/mounts/"+name, n.Root()).Text("data", "accessor"))
		wantStatus(t, n.Do("DELETE", "sys/mounts/"+name, n.Root(), nil), 204)
	case "sys/audit-log/acknowledge":
		w.body = object{"findings": []uint64{newFinding(t, n)}, "reason": "a test"}
	case "auth/approle/tidy/secret-id":
	case "auth/jwt/config", "auth/jwt/role/{role}", "auth/oidc/config", "auth/oidc/role/{role}":
		w.path, w.body = prepareJWTLogin(t, n, name, w.path, deleting)
	case "jwt/foreign/{issuer}":
		idp := mockissuer.Start(t)
		w.body = object{"issuer": idp.URL, "jwks_url": idp.URL + mockissuer.JWKSPath, "jwks_ca_pem": idp.CA, "algs": []string{"ES256"}, "audience": "a", "subject": name + ":{{sub}}", "max_ttl": "1h"}
		if deleting {
			n.Must(w.path, w.body)
		}
	case "sys/rotate", "sys/rotate/keyring":
	case "sys/migrate-seal":
		w.body = object{"to": "exec"}
	case "sys/rotate/config":
		w.body = object{"max_operations": 1_000_000 + number}
	case "auth/token/renew-self":
		w.token, w.body = made().Text("auth", "client_token"), object{"increment": "10m"}
	case "sys/console/session":
		if w.spends = !deleting; deleting {
			w.token, w.ends = sessionToken(t, n), true
		}
	case "sys/console/session/renew":
		w.token = sessionToken(t, n)
	case "auth/token/revoke-self":
		w.token, w.ends = made().Text("auth", "client_token"), true
	case "auth/token/renew", "auth/token/revoke", "auth/token/revoke-orphan":
		w.body = object{"token": made().Text("auth", "client_token")}
	case "auth/token/renew-accessor", "auth/token/revoke-accessor":
		w.body = object{"accessor": made().Text("auth", "accessor")}
	case "config/keys":
		w.body = object{"deletion_grace_period": 3600 * number}
	case "keys/{name}":
		if w.body = (object{"type": "ed25519"}); deleting {
			key(object{"deletion_allowed": true})
		}
	case "keys/{name}/config":
		key(object{"min_decryption_version": 1})
		w.body = object{"deletion_allowed": true}
	case "keys/{name}/rotate":
		key(object{"min_decryption_version": 1})
	case "keys/{name}/state":
		key(object{"min_decryption_version": 1})
		w.body = object{"version": 1, "state": "suspended", "reason": "a test"}
	case "keys/{name}/undelete":
		key(object{"deletion_allowed": true})
		wantStatus(t, n.Do("DELETE", "transit/keys/"+name, n.Root(), nil), 204)
	case "keys/{name}/import":
		w.body = object{"type": "ed25519", "ciphertext": importer{t, n}.wrapped(newEd(t))}
	case "keys/{name}/import_version":
		n.Must("transit/keys/"+name+"/import", object{"type": "ed25519", "ciphertext": importer{t, n}.wrapped(newEd(t))})
		w.body = object{"ciphertext": importer{t, n}.wrapped(newEd(t))}
	case "restore", "restore/{name}":
		w.body = object{"backup": vaultKeyBackup(name)}
	case "keys/{name}/set-certificate":
		w.body = object{"certificate_chain": certifiedKey(t, n, name)}
	case "keys/{name}/trim":
		key(object{"min_decryption_version": 2, "min_encryption_version": 2})
		w.body = object{"min_available_version": 2}
	case "auth/cert/config", "auth/cert/certs/{role}", "auth/cert/crls/{name}", "auth/kubernetes/config", "auth/kubernetes/role/{role}":
		w.path, w.body = prepareLoginMethod(t, n, name, w.path, deleting)
	default:
		if body, known := prepareIssuer(t, n, r, name, deleting); known {
			w.body = body
			break
		}
		if !strings.HasPrefix(pattern, "auth/approle/role/{role}") {
			t.Fatalf("no request is known for %s %s: add one here", method, r.pattern)
		}
		w.prepareRole(t, n, name, strings.TrimPrefix(pattern, "auth/approle/role/{role}"), deleting)
	}
	if deleting {
		w.body = nil
	}
	return w
}

// prepareRole sets up an AppRole write route and fills in a valid request for it. The route is
// auth/approle/role/<name><below>.
func (w *write) prepareRole(t *testing.T, n *apitest.Node, name, below string, deleting bool) {
	t.Helper()
	role := "auth/approle/role/" + name
	if below != "" || deleting {
		n.Must(role, object{"secret_id_bound_cidrs": "127.0.0.1"})
	}
	settings := map[string]any{
		"": "x", "/role-id": name, "/policies": "default", "/bind-secret-id": false, "/secret-id-bound-cidrs": "127.0.0.0/8", "/token-bound-cidrs": "127.0.0.1",
		"/secret-id-num-uses": 7, "/secret-id-ttl": "1h", "/token-ttl": "1h", "/token-max-ttl": "2h", "/token-num-uses": 7, "/period": "1h",
	}
	value, known := settings[below]
	made := func() apitest.Reply { return n.Must(role+"/secret-id", nil) }
	of := func(member, value string) {
		if w.body = (object{member: value}); deleting { // Vault clients put DELETE parameters in the query
			w.path += "?" + member + "=" + value
		}
	}
	switch below {
	case "/policies", "/period":
		w.body = object{"token_" + strings.TrimPrefix(below, "/"): value}
	case "/secret-id", "/custom-secret-id":
		w.body, w.spends = object{"metadata": `{"a":"b"}`}, true
		if below == "/custom-secret-id" {
			w.body = object{"secret_id": "a-secret-id-of-" + name}
		}
	case "/secret-id/destroy":
		of("secret_id", made().Text("data", "secret_id"))
	case "/secret-id-accessor/destroy":
		of("secret_id_accessor", made().Text("data", "secret_id_accessor"))
	default:
		if !known {
			t.Fatalf("no request is known for %s: add one here", below)
		}
		w.body = object{strings.ReplaceAll(strings.TrimPrefix(below, "/"), "-", "_"): value}
	}
}

// writeRoutes returns the state-changing routes that work on a single node. It omits the
// ceremonies, which ignore idempotency keys.
func writeRoutes(t *testing.T) []tableRoute {
	t.Helper()
	return slices.DeleteFunc(routeTable(t), func(r tableRoute) bool {
		switch {
		case r.auth != "token" || r.timeout == "quick" || r.timeout == "streaming":
			return true
		// This route is a read, although its first call creates the wrapping key.
		// TestThereIsOneWrappingKey covers it.
		case r.pattern == "{mount}/wrapping_key":
			return true
		case strings.HasPrefix(r.pattern, "sys/audit-tiles/"), r.pattern == "jwt/status/{issuer}": // reads that wait for another node
			return true
		case r.pattern == "auth/jwt/explain", r.pattern == "auth/oidc/explain": // reads that wait for an issuer
			return true
		case strings.HasPrefix(r.pattern, "sys/audit-log/"): // the others are reads that wait for all nodes
			return r.pattern != "sys/audit-log/acknowledge"
		case strings.HasPrefix(r.pattern, "sys/storage/raft/"):
			return !strings.Contains(r.pattern, "autopilot")
		}
		return r.pattern == "sys/step-down" || r.pattern == "sys/audit-rotate" || r.pattern == "sys/audit/{name}" // these routes change no stored state
	})
}

// Every write is sent twice with the same idempotency key. The second request has no effect and
// normally gets a replay of the first response. There is no replay if the write issued a credential
// or revoked the caller's token.
func TestEveryWriteSentTwiceHasOneEffect(t *testing.T) {
	skipIfShort(t, needsRSA)
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"), apitest.SealedBy(rot13()), allowLoopback())
	effects := func() int {
		return len(records(t, n, func(r audit.Parsed) bool { return r.Type == audit.TypeIntent }))
	}
	number := 0
	for _, route := range writeRoutes(t) {
		for _, method := range route.methods {
			number++
			what, key := method+" "+route.pattern, fmt.Sprintf("key %d", number)
			w := prepareWrite(t, n, route, method, number)
			send := func(method, path string) apitest.Reply {
				return n.Do(method, path, w.token, w.body, append(w.headers, idempotencyHeader, key)...)
			}
			before := effects()
			first := send(method, w.path)
			if first.Status > 299 {
				t.Errorf("%s: %s", what, first)
				continue
			}
			other := map[string]string{"POST": "PUT", "PUT": "POST", "DELETE": "DELETE"}[method] // POST and PUT are equivalent
			again := send(other, w.path)
			switch {
			case w.ends:
				wantError(t, again, 403, "invalid_token")
			case route.action == "jwt/grant": // it issues credentials too, but they have no accessor
				if again.Status != 409 || again.Code() != "idempotency_spent" || again.At("data") != nil {
					t.Errorf("%s a second time: %s", what, again)
				}
			case w.spends:
				wantError(t, again, 409, "idempotency_spent")
				if got := again.Text("accessor"); got != first.Text("auth", "accessor")+first.Text("data", "secret_id_accessor")+first.Text("wrap_info", "accessor")+first.Text("data", "accessor") {
					t.Errorf("%s: accessor %q of %s", what, got, first)
				}
				if strings.Contains(string(again.Body), "client_token") || strings.Contains(string(again.Body), `"secret_id"`) {
					t.Errorf("%s: a token is shown twice", what)
				}
			case again.Status != first.Status || !reflect.DeepEqual(withoutTimes(again), withoutTimes(first)) || !reflect.DeepEqual(again.At("warnings"), first.At("warnings")) ||
				again.Text("auth", "client_token") != first.Text("auth", "client_token"):
				t.Errorf("%s was answered with %s and then with %s", what, first, again)
			}
			if !w.ends {
				if r := send(method, w.path+"?x=1"); r.Status != 409 || r.Code() != "idempotency_mismatch" {
					t.Errorf("%s with a query, under the same key: %s", what, r)
				}
			}
			if got := effects() - before; got != 1 {
				t.Errorf("%s: %d effects of one request sent twice", what, got)
			}
		}
	}
	if number < 20 {
		t.Errorf("%d writes were sent twice", number)
	}
}

// withoutTimes returns a response's data without the fields "barrier_ms" and "effective". They
// describe the wait for the change to reach all nodes, and a replayed response omits them.
func withoutTimes(r apitest.Reply) any {
	data, is := r.At("data").(map[string]any)
	if !is {
		return r.At("data")
	}
	data = maps.Clone(data)
	delete(data, "barrier_ms")
	delete(data, "effective")
	return data
}

func TestAnIdempotencyKeyBelongsToOneRequestOfOneCaller(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	rotate := func(token string, body any, headers ...string) apitest.Reply {
		return n.Do("POST", "transit/keys/web/rotate", token, body, headers...)
	}
	latest := func() int64 { return number(t, n.Get("transit/keys/web", n.Root()), "data", "latest_version") }
	for what, headers := range map[string][]string{
		"two":         {idempotencyHeader, "a", idempotencyHeader, "a"},
		"two names":   {idempotencyHeader, "a", "idempotency-key", "b"},
		"empty":       {idempotencyHeader, ""},
		"long":        {idempotencyHeader, strings.Repeat("k", 256)},
		"not ASCII":   {idempotencyHeader, "käse"},
		"a tab in it": {idempotencyHeader, "a\tb"},
	} {
		r := wantError(t, rotate(n.Root(), nil, headers...), 400, "bad_request")
		if got := records(t, n, ofRequest(r)); len(got) != 1 || got[0].Accessor == "" || got[0].Outcome != audit.OutcomeRefused {
			t.Errorf("%s: records %+v", what, got)
		}
	}
	if got := latest(); got != 1 {
		t.Fatalf("a refused request rotated the key: version %d", got)
	}
	wantStatus(t, rotate(n.Root(), nil, idempotencyHeader, strings.Repeat("k", 255)), 200)
	wantStatus(t, rotate(n.Root(), nil, idempotencyHeader, "k"), 200)
	wantError(t, rotate(n.Root(), object{"x": 1}, idempotencyHeader, "k"), 409, "idempotency_mismatch")
	wantError(t, n.Do("POST", "transit/keys/other", n.Root(), nil, idempotencyHeader, "k"), 409, "idempotency_mismatch")
	wantError(t, n.Do("DELETE", "transit/keys/web", n.Root(), nil, idempotencyHeader, "k"), 409, "idempotency_mismatch")
	if got := latest(); got != 3 {
		t.Fatalf("version %d, want 3", got)
	}

	// Idempotency keys are scoped to the caller.
	other := n.Allow("rotator", "transit/keys/web/rotate", "update")
	r := wantStatus(t, rotate(other, nil, idempotencyHeader, "k"), 200)
	if got := number(t, r, "data", "latest_version"); got != 4 {
		t.Errorf("another caller was answered with version %d", got)
	}
	// A response is not replayed to a caller that has since lost permission.
	n.Policy("rotator", `path "transit/keys/web/rotate" { capabilities = ["read"] }`)
	wantError(t, rotate(other, nil, idempotencyHeader, "k"), 403, "permission_denied")

	// Requests that change no state ignore the idempotency key.
	sign := func() string {
		return wantStatus(t, n.Do("POST", "transit/sign/web", n.Root(), object{"input": "aGk="}, idempotencyHeader, "s"), 200).Text("data", "signature")
	}
	if one, other := sign(), sign(); one == other {
		t.Error("a signature was told again; ECDSA makes another one each time")
	}
	wantStatus(t, n.Do("POST", "transit/verify/web", n.Root(), object{"input": "aGk=", "signature": sign()}, idempotencyHeader, "s"), 200)
	wantStatus(t, n.Do("GET", "transit/keys/web", n.Root(), nil, idempotencyHeader, "s"), 200)
	wantStatus(t, rotate(n.Root(), nil, idempotencyHeader, "s"), 200)

	// A refused request does not use up its idempotency key, so a retry succeeds once the cause is
	// fixed.
	early := func() apitest.Reply {
		return n.Do("POST", "transit/keys/late/rotate", n.Root(), nil, idempotencyHeader, "e")
	}
	wantError(t, early(), 400, "key_not_found")
	n.Must("transit/keys/late", object{"type": "ed25519"})
	wantStatus(t, early(), 200)
}

// The idempotency key of a write is stored even if the write changed nothing. Otherwise a retry
// could undo a change that another client made in the meantime.
func TestNoOpWriteStoresIdempotencyKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "leeway": 30})
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Must("transit/keys/web/config", object{"deletion_allowed": true})
	wantStatus(t, n.Do("DELETE", "transit/keys/web", n.Root(), nil), 204)
	for i, c := range []struct {
		method, path string
		body         any
		since        func() // makes another client's change between the request and its retry
		read         string
		member, want string
	}{
		{"POST", "jwt/issuers/acme", object{"leeway": 30}, func() { n.Must("jwt/issuers/acme", object{"leeway": 45}) }, "jwt/issuers/acme", "leeway", "45"},
		{"POST", "sys/rotate/config", object{"interval": "2160h"}, func() { n.Must("sys/rotate/config", object{"interval": "48h"}) }, "sys/rotate/config", "interval", "172800"},
		{"DELETE", "jwt/issuers/acme/profiles/p", nil, func() { n.Must("jwt/issuers/acme/profiles/p", object{}) }, "jwt/issuers/acme/profiles/p", "name", "p"},
		{"DELETE", "transit/keys/web", nil, func() { n.Must("transit/keys/web/undelete", nil) }, "transit/keys/web", "name", "web"},
	} {
		send := func() {
			t.Helper()
			if r := n.Do(c.method, c.path, n.Root(), c.body, idempotencyHeader, fmt.Sprint(i)); r.Status > 299 {
				t.Errorf("%s %s: %s", c.method, c.path, r)
			}
		}
		send()
		c.since()
		send()
		if got := fmt.Sprint(n.Get(c.read, n.Root()).At("data", c.member)); got != c.want {
			t.Errorf("after %s %s was repeated, %s is %s, and somebody had made it %s", c.method, c.path, c.member, got, c.want)
		}
	}
}

func TestAnIdempotencyKeyIsKnownAfterARestartAndAKill(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	token := n.NewToken("root")
	send := func() (rotated, made apitest.Reply) {
		return n.Do("POST", "transit/keys/web/rotate", token, nil, idempotencyHeader, "r"), n.Do("POST", "auth/token/create", token, object{"policies": "default"}, idempotencyHeader, "c")
	}
	rotated, made := send()
	wantStatus(t, rotated, 200)
	wantStatus(t, made, 200)
	for _, ending := range []func(){n.Restart, func() { n.Kill(); n.Start() }} {
		ending()
		n.Unseal()
		r, m := send()
		if wantStatus(t, r, 200); !reflect.DeepEqual(r.At("data"), rotated.At("data")) {
			t.Errorf("answered with %s and then with %s", rotated, r)
		}
		if wantError(t, m, 409, "idempotency_spent"); m.Text("accessor") != made.Text("auth", "accessor") {
			t.Errorf("%s, and then %s", made, m)
		}
	}
}
