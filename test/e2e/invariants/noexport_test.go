//go:build slow

package invariants_test

import (
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/routetest"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// No endpoint returns a private key in any encoding. The test calls every route with every method,
// every kind of key and a valid body.
func TestNoEndpointAnswersAPrivateKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.RecordKeys(), apitest.Durability("os"))
	types := fixture.FastKeyTypes()
	made := map[string]object{} // key name → extra fields for requests that use the key
	for _, typ := range types {
		n.Must("transit/keys/"+typ, object{"type": typ})
		n.Must("sys/quotas/rate-limit/"+typ, object{"rate": 1e9})
		made[typ] = object{}
		switch {
		case encrypts(typ):
			made[typ]["ciphertext"] = n.Must("transit/encrypt/"+typ, object{"plaintext": "aGk="}).Text("data", "ciphertext")
			made[typ]["hmac"] = n.Must("transit/hmac/"+typ, object{"input": "aGk="}).Text("data", "hmac")
		case typ == "hmac":
			made[typ]["hmac"] = n.Must("transit/hmac/"+typ, object{"input": "aGk="}).Text("data", "hmac")
		default:
			made[typ]["signature"] = n.Must("transit/sign/"+typ, object{"input": "aGk="}).Text("data", "signature")
		}
	}
	scanMountRoutes(t, n) // before there is an issuer, which pins transit/
	n.Must("auth/token/roles/ci", object{"allowed_policies": "default"})
	n.Must("jwt/issuers/listed", object{"issuer": "https://listed.example"})
	scanner := fixture.KeyScanner(t, n)
	answered := map[string]bool{} // route → whether it succeeded at least once
	imports := 0
	share := n.Shares()[0] // replaced by every rekey
	call := func(route fixture.Route, method, path string, key string) {
		token := n.Root()
		if strings.HasSuffix(path, "self") || strings.HasPrefix(path, "auth/token/") {
			// Use a throwaway token, since the call may revoke it.
			token = n.Must("auth/token/create", object{"policies": "root", "ttl": "1h"}).Text("auth", "client_token")
		}
		if path == "sys/console/session/renew" {
			token = fixture.SessionToken(t, n)
		}
		body := genericBody(n, made[key])
		if path == "sys/verify-share" {
			body = object{"key": n.Shares()[0]} // Signet-specific routes reject unknown fields
		}
		if path == "sys/policies/access" {
			body = object{"issuer": "listed"}
		}
		if path == "sys/audit/history" {
			path += "?kind=policy&name=default"
		}
		if path == "sys/policies/check" {
			body = object{"path": "transit/keys/x"} // this route also rejects unknown fields
		}
		if below, ok := strings.CutPrefix(path, "sys/audit-log/"); ok && method != "GET" {
			body = auditLogBody(t, n, below)
		}
		if below, ok := strings.CutPrefix(path, "sys/audit-tiles/none/"); ok {
			path = fmt.Sprintf("sys/audit-tiles/%s/%s", auditLogBody(t, n, "consistency")["tree"], below)
		}
		if own := prepareAppRoleRoute(t, n, path); own != nil {
			body = own
		}
		switch path[strings.LastIndexByte(path, '/')+1:] {
		case "state": // rotate first, so that there is an active version to suspend
			latest := n.Must("transit/keys/"+key+"/rotate", nil).At("data", "latest_version")
			body = object{"version": latest, "state": "suspended"}
		case "import", "import_version":
			imports++
			name := fmt.Sprintf("imported-%d", imports)
			body = object{"type": "ed25519", "ciphertext": fixture.NewImporter(t, n).Wrapped(fixture.NewEd25519(t))}
			if strings.HasSuffix(path, "_version") {
				n.Must("transit/keys/"+name+"/import", body)
				body = object{"ciphertext": fixture.NewImporter(t, n).Wrapped(fixture.NewEd25519(t))}
			}
			path = strings.Replace(path, "/"+key+"/", "/"+name+"/", 1)
		case "set-certificate":
			imports++
			name := fmt.Sprintf("certified-%d", imports)
			body, path = object{"certificate_chain": fixture.CertifiedKey(t, n, name)}, "transit/keys/"+name+"/set-certificate"
		case "audit-hash":
			body = object{"key": key, "input": "aGk="}
		case "undelete":
			n.Must("transit/keys/"+key+"/config", object{"deletion_allowed": true})
			apitest.WantStatus(t, n.Do("DELETE", "transit/keys/"+key, n.Root(), nil), 204)
		case "trim":
			n.Must("transit/keys/"+key+"/config", object{"min_encryption_version": 1})
			body["min_available_version"] = 1
		}
		if strings.Contains(route.Pattern, "/openpgp") && method != "GET" {
			imports++
			name := fmt.Sprintf("openpgp-%d", imports)
			body, path = fixture.OpenPGPKey(t, n, name), route.Fill("{name}", name)
			if store, revokes := strings.CutSuffix(path, "/revoke"); revokes {
				n.Must(store, body)
				body = object{"version": 1}
			}
		}
		if strings.HasPrefix(route.Pattern, "{mount}/restore") {
			imports++
			name := fmt.Sprintf("restored-%d", imports)
			body, path = object{"backup": fixture.VaultKeyBackup(name)}, route.Fill("{name}", name)
		}
		if strings.Contains(route.Pattern, "{name}/approval") {
			if answered[route.Pattern+" "+method] {
				return // these routes bring their own key
			}
			imports++
			w := fixture.PrepareApproval(t, n, route, method, fmt.Sprintf("ruled-%d", imports))
			path, token = w.Path, w.Token
			body, _ = w.Body.(object)
		}
		var headers []string
		if path == "sys/wrapping/wrap" {
			headers = []string{fixture.WrapTTLHeader, "60"}
		} else if strings.HasPrefix(path, "sys/wrapping/") {
			body = object{"token": fixture.WrappingToken(t, n)}
		}
		var r apitest.Reply
		if route.Auth == routetest.ByShares {
			r, share = callWithinCeremony(t, n, method, path, share)
		} else {
			r = n.Do(method, path, token, body, headers...)
		}
		if r.Status < 300 {
			answered[route.Pattern+" "+method] = true
		}
		for _, what := range append(scanner.Find(r.Body), privateForms(r.Body)...) {
			t.Errorf("%s %s answers %s", method, path, what)
		}
		exports := strings.Contains(route.Pattern, "/export/") && !strings.Contains(path, "/public-key/")
		if exports || strings.Contains(route.Pattern, "/backup/") {
			apitest.WantError(t, r, 400, "export_refused")
		}
	}
	for _, route := range fixture.Routes() {
		if route.Pattern == "sys/seal" {
			continue // this route would seal the node; TestSealDropsTheKeys covers it
		}
		if regexp.MustCompile(`^sys/(mounts/|auth/|remount|deleted-mounts/)`).MatchString(route.Pattern) {
			continue // these routes take a mount instead of a key; see scanMountRoutes
		}
		if regexp.MustCompile(`^(auth/(cert|kubernetes|jwt|oidc)/|jwt/foreign)`).MatchString(route.Pattern) {
			continue // these routes open no key, and have no mount or issuer here
		}
		if strings.HasPrefix(route.Pattern, "sys/devices/") {
			continue // this node has no device, and a device's program never returns a private key
		}
		if strings.Contains(route.Pattern, "{issuer}") {
			continue // TestNoIssuerEndpointAnswersAPrivateKey covers the issuer routes
		}
		for _, method := range route.Methods {
			for _, key := range types {
				if strings.Contains(route.Pattern, "/datakey/") && !encrypts(key) && key != "hmac" {
					continue // datakey refuses all keys that cannot encrypt, so trying hmac is enough
				}
				for _, kind := range []string{"encryption-key", "signing-key", "hmac-key", "public-key"} {
					call(route, method, route.Fill("{name}", key, "{kind}", kind), key)
					if !strings.Contains(route.Pattern, "{kind}") {
						break
					}
				}
				if !strings.Contains(route.Pattern, "{name}") {
					break
				}
			}
			refused := regexp.MustCompile(`export|backup|^sys/(init|unseal|step-down)$|^sys/audit/\{|^sys/storage/raft/`).MatchString(route.Pattern)
			if deleting := method == "DELETE" || method == "TRACE"; !answered[route.Pattern+" "+method] && !refused && !deleting {
				t.Errorf("%s %s was never answered with success: the walk shows nothing there", method, route.Pattern)
			}
		}
	}
	for _, path := range []string{"export", "export/signing-key", "backup", "byok-export/a", "wrapping_key/a", "datakey/plaintext", "hmac", "keys/%s/export", "keys/%s/backup", "restore/%s"} {
		path = "transit/" + strings.ReplaceAll(path, "%s", "ecdsa-p256")
		for _, method := range []string{"GET", "POST", "LIST"} {
			r := n.Do(method, path, n.Root(), nil)
			if r.Status < 400 {
				t.Errorf("%s %s: %s", method, path, r)
			}
		}
	}
	for _, wanted := range []object{{"exportable": true}, {"allow_plaintext_backup": true}, {"exportable": "true", "allow_plaintext_backup": false}} {
		apitest.WantError(t, n.Post("transit/keys/wanted", n.Root(), wanted), 400, "export_refused")
		apitest.WantError(t, n.Post("transit/keys/ed25519/config", n.Root(), wanted), 400, "export_refused")
	}
}

// callWithinCeremony starts a ceremony on a node with one share, advances it until the given request
// is valid, and sends that request. It returns the response and the node's share afterwards.
func callWithinCeremony(t *testing.T, n *apitest.Node, method, path, share string) (apitest.Reply, string) {
	t.Helper()
	base, start := "sys/rekey/", "init"
	body := object{"secret_shares": 1, "secret_threshold": 1, "require_verification": true}
	if strings.HasPrefix(path, "sys/generate-root") {
		base, start, body = "sys/generate-root/", "attempt", object{}
	}
	apitest.WantStatus(t, n.Do("DELETE", base+start, n.Root(), nil), 204)
	submits := method == "POST" || method == "PUT"
	if !submits || !strings.HasSuffix(path, start) {
		body = object{"key": share, "nonce": n.Must(base+start, body).Text("nonce")}
	}
	if strings.HasSuffix(path, "/verify") {
		dealt := n.Must(base+"update", body)
		body = object{"key": apitest.Strings(dealt, "keys")[0], "nonce": dealt.Text("verification_nonce")}
		if submits {
			share = apitest.Strings(dealt, "keys")[0]
			n.TrackSecret("a new share", share)
		}
	}
	return n.Do(method, path, n.Root(), body), share
}

// genericBody returns a request body with the fields that most routes require.
func genericBody(n *apitest.Node, key object) object {
	throwaway := n.Must("auth/token/create", object{"ttl": "1h", "policies": "default"})
	body := object{
		"input": "aGk=", "plaintext": "aGk=", "policy": `path "a" { capabilities = ["read"] }`, "path": "transit/keys/x", "paths": []string{"a"},
		"token": throwaway.Text("auth", "client_token"), "accessor": throwaway.Text("auth", "accessor"), "increment": "1h", "policies": []string{"default"},
		"deletion_allowed": false, "marshaling_algorithm": "asn1", "key": n.Shares()[0], "rate": 1e9,
	}
	for k, v := range key {
		body[k] = v
	}
	return body
}

// privateForms detects private keys by their format: PEM, JWK or base64-encoded DER. Unlike
// fixture.KeyScanner, it does not need to know the keys.
func privateForms(body []byte) []string {
	var found []string
	if strings.Contains(string(body), "PRIVATE KEY") {
		found = append(found, "PEM of a private key")
	}
	var v any
	if json.Unmarshal(body, &v) != nil {
		return found
	}
	var walk func(v any)
	walk = func(v any) {
		switch v := v.(type) {
		case map[string]any:
			_, jwk := v["kty"]
			for name, member := range v {
				if jwk && slices.Contains(privateMembers(), name) {
					found = append(found, fmt.Sprintf("a JWK with %q", name))
				}
				if name == "d" || name == "private_key" || name == "k" || name == "seed" {
					found = append(found, fmt.Sprintf("a member %q", name))
				}
				walk(member)
			}
		case []any:
			for _, member := range v {
				walk(member)
			}
		case string:
			text := v[strings.LastIndex(v, ":")+1:]
			for _, enc := range []*base64.Encoding{base64.StdEncoding, base64.RawURLEncoding} {
				if der, err := enc.DecodeString(text); err == nil && privateDER(der) {
					found = append(found, "DER of a private key")
				}
			}
			if block, _ := pem.Decode([]byte(v)); block != nil && privateDER(block.Bytes) {
				found = append(found, "PEM of a private key")
			}
		}
	}
	walk(v)
	return found
}

// privateMembers returns the JWK members that hold private or symmetric key material (RFC 7518,
// section 6; RFC 8037, section 2; RFC 9964, section 3).
func privateMembers() []string {
	return []string{"d", "p", "q", "dp", "dq", "qi", "oth", "k", "priv", "seed"}
}

func privateDER(der []byte) bool {
	if _, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return true
	}
	if _, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return true
	}
	_, err := x509.ParseECPrivateKey(der)
	return err == nil
}

// fixture.KeyScanner and privateForms both detect a planted private key.
func TestScannersDetectPlantedPrivateKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.RecordKeys())
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	content, err := os.ReadFile(n.KeyRecord())
	if err != nil {
		t.Fatal(err)
	}
	scanner := fixture.KeyScanner(t, n)
	forms := 0
	for line := range strings.Lines(string(content)) {
		fields := strings.Fields(line)
		raw, _ := hex.DecodeString(fields[2])
		for _, text := range []string{string(raw), fields[2], strings.ToUpper(fields[2]), base64.StdEncoding.EncodeToString(raw), base64.RawURLEncoding.EncodeToString(raw)} {
			if len(scanner.Find([]byte(`{"data":"`+text+`"}`))) == 0 {
				t.Errorf("%s is not found", fields[1])
			}
		}
		if fields[1] == "pkcs8" || fields[1] == "sec1" {
			forms++
			for _, answer := range []string{
				`{"data":{"keys":{"1":"` + base64.StdEncoding.EncodeToString(raw) + `"}}}`,
				string(fixture.JSON(t, object{"data": string(pem.EncodeToMemory(&pem.Block{Type: "KEY", Bytes: raw}))})),
			} {
				if len(privateForms([]byte(answer))) == 0 {
					t.Errorf("%s is not recognised in %s", fields[1], "an answer")
				}
			}
		}
	}
	if forms != 2 || len(privateForms([]byte(`{"kty":"EC","d":"AAAA"}`))) == 0 {
		t.Errorf("%d forms were tried", forms)
	}
}

// scanMountRoutes moves, deletes and undeletes the mount that has all the keys.
func scanMountRoutes(t *testing.T, n *apitest.Node) {
	scanner := fixture.KeyScanner(t, n)
	scanned := func(method, path string, body any) apitest.Reply {
		r := n.Do(method, path, n.Root(), body)
		if found := append(scanner.Find(r.Body), privateForms(r.Body)...); r.Status > 299 || len(found) != 0 {
			t.Errorf("%s %s: %d %s, with %v", method, path, r.Status, r.Errors(), found)
		}
		return r
	}
	scanned("GET", "sys/remount/status/"+scanned("POST", "sys/remount", object{"from": "transit", "to": "moved"}).Text("data", "migration_id"), nil)
	scanned("GET", "sys/mounts/moved/tune", nil)
	accessor := scanned("GET", "sys/mounts/moved", nil).Text("data", "accessor")
	scanned("DELETE", "sys/mounts/moved", nil)
	scanned("GET", "sys/deleted-mounts", nil)
	scanned("POST", "sys/deleted-mounts/"+accessor+"/undelete", object{"path": "transit"})
}

// auditLogBody returns a valid request for a route below sys/audit-log/.
func auditLogBody(t *testing.T, n *apitest.Node, route string) object {
	t.Helper()
	logs, err := n.Client(n.Root()).Sys().CheckpointAudit(t.Context())
	apitest.NoError(t, err)
	switch l := logs.Logs[0]; route {
	case "consistency":
		return object{"tree": l.ID, "from": 1, "to": l.Size}
	case "receipt":
		return object{"node": l.NodeID, "seq": l.LastSeq()}
	case "acknowledge":
		return object{"findings": []uint64{fixture.NewFinding(t, n)}, "reason": "a test"}
	}
	return object{}
}

// prepareAppRoleRoute creates the prerequisites of an application, AppRole or seal migration route and
// returns a valid request body. It returns nil for other routes.
func prepareAppRoleRoute(t *testing.T, n *apitest.Node, path string) object {
	t.Helper()
	switch last := path[strings.LastIndexByte(path, '/')+1:]; {
	case path == "sys/migrate-seal":
		return object{"to": "shamir"}
	case path == "identity/applications":
		n.Must(path+"/ci", nil)
	case strings.HasPrefix(path, "identity/applications/"):
		name := strings.Split(path, "/")[2]
		n.Must("identity/applications/"+name, object{"owner": "team"})
		switch last {
		case "block":
			return object{"reason": "a test"}
		case "unblock":
			n.Must("identity/applications/"+name+"/block", object{"reason": "a test"})
			return object{}
		}
		return object{"owner": "team"}
	case strings.HasPrefix(path, "auth/approle/"):
		m := fixture.NewMachine(t, n, "ci", object{"secret_id_bound_cidrs": "127.0.0.1", "bind_secret_id": true})
		body := m.Body()
		for name, value := range map[string]any{
			"secret_id_accessor": m.Accessor, "policies": "a", "token_policies": "a", "bind_secret_id": true, "secret_id_bound_cidrs": "127.0.0.1", "token_bound_cidrs": "127.0.0.1",
			"secret_id_num_uses": 0, "secret_id_ttl": 0, "token_ttl": 0, "token_max_ttl": 0, "token_num_uses": 0, "token_period": 0,
		} {
			body[name] = value
		}
		if last == "custom-secret-id" {
			body["secret_id"] = "chosen by who is here, the number " + m.Accessor
			body["secret_id"] = strings.ReplaceAll(body["secret_id"].(string), " ", "-")
		}
		return body
	}
	return nil
}
