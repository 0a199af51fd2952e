//go:build slow

package invariants_test

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// tokensOfIssuers signs and verifies JWTs with a symmetric and an asymmetric issuer.
func (w *watcher) tokensOfIssuers(ok func(apitest.Reply) apitest.Reply) {
	root := w.n.Root()
	for _, alg := range []string{"HS256", "ES256"} {
		name := "i-" + strings.ToLower(alg)
		ok(w.do("POST", "jwt/issuers/"+name, root, object{"issuer": "https://" + name + ".example", "alg": alg}))
		ok(w.do("POST", "jwt/issuers/"+name+"/profiles/access", root, object{"audit_claims": []string{"sub"}}))
		ok(w.do("GET", "/issuers/"+name+"/jwks.json", "", nil))
		w.jwt = ok(w.do("POST", "jwt/sign/"+name+"/access", root, object{"sub": "user:1", "aud": "a"})).Text("data", "token")
		ok(w.do("POST", "jwt/verify/"+name, root, object{"token": w.jwt}))
		ok(w.do("POST", "jwt/verify/"+name, root, object{"batch_input": []object{{"token": w.jwt}, {"token": w.jwt + "A"}}}))
	}
}

func encrypts(typ string) bool { return keystate.KeyType(typ).AEAD() }

// The test exercises most of the API and also sends each kind of secret in places where it does not
// belong. No share, token or key may then appear in a file, in the server log, or in any response
// except the one that issued it.
func TestNoSecretLeaks(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Shares(3, 2), apitest.RecordKeys(), apitest.Durability("os"))
	w := &watcher{n: n, t: t}
	w.everydayWork()
	strangers := apitest.New(t, apitest.Shares(3, 2), apitest.Sealed())
	for what, secret := range map[string]string{
		"root token": n.Root(), "token": w.token, "token of an issuer": w.jwt, "share": n.Shares()[1], "share in base64": fixture.ShareInBase64(t, n.Shares()[1]),
		"another cluster's token": strangers.Root(), "another cluster's share": strangers.Shares()[0],
	} {
		n.TrackSecret("the "+what, secret)
		w.misplace(what, secret)
	}
	w.grants()
	w.badTokens()
	w.wrongShares()
	n.Stop() // also scan files that only a clean stop writes
	n.Start()
	n.Unseal()

	keys := fixture.KeyScanner(t, n)
	tokens := n.Scanner()
	for _, s := range []*apitest.Scanner{keys, tokens} {
		found, files, err := s.Files(n.DataDir(), n.AuditDir())
		if err != nil {
			t.Fatal(err)
		}
		if files < 5 {
			t.Errorf("%d files were looked at", files)
		}
		for _, what := range append(found, s.Find([]byte(n.Log()))...) {
			t.Errorf("leaked: %s", what)
		}
	}
	if len(w.answers) < 300 {
		t.Errorf("%d answers were looked at", len(w.answers))
	}
	told := map[string]bool{} // set of leak locations that were already reported
	for _, a := range w.answers {
		for _, what := range append(keys.Find(a.body), privateForms(a.body)...) {
			t.Errorf("%s answers %s", a.what, what)
		}
		if a.issues {
			continue
		}
		for _, what := range tokens.Find(a.body) {
			if place, _, _ := strings.Cut(a.what, " with the "); !told[place] {
				told[place] = true
				t.Errorf("%s answers %s: %.200s", a.what, what, a.body)
			}
		}
	}
	checkPlantedSecrets(t, n, keys, tokens)
}

// checkPlantedSecrets plants each kind of secret in a file and checks that the scanners find
// it.
func checkPlantedSecrets(t *testing.T, n *apitest.Node, keys, tokens *apitest.Scanner) {
	record, err := os.ReadFile(n.KeyRecord())
	if err != nil {
		t.Fatal(err)
	}
	key, err := hex.DecodeString(strings.Fields(string(record))[2])
	if err != nil {
		t.Fatal(err)
	}
	share, err := hex.DecodeString(n.Shares()[2])
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for what, c := range map[string]struct {
		secret  []byte
		scanner *apitest.Scanner
	}{"key": {key, keys}, "token": {[]byte(n.Root()), tokens}, "share": {share, tokens}} {
		for form, text := range map[string]string{
			"raw": string(c.secret), "hex": hex.EncodeToString(c.secret), "HEX": strings.ToUpper(hex.EncodeToString(c.secret)),
			"base64": base64.StdEncoding.EncodeToString(c.secret), "base64url": base64.RawURLEncoding.EncodeToString(c.secret),
		} {
			planted := fixture.WriteFile(t, filepath.Join(dir, "planted"), []byte("{\"x\":\""+text+"\"}\n"))
			found, _, err := c.scanner.Files(dir)
			if err != nil || len(found) == 0 {
				t.Errorf("a planted %s in %s is not found (%v)", what, form, err)
			}
			if err := os.Remove(planted); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// watcher is a client that keeps every response for scanning.
type watcher struct {
	n       *apitest.Node
	t       *testing.T
	token   string // an API token with only the default policy
	jwt     string // a JWT signed by an issuer
	answers []watched
}

type watched struct {
	what   string
	issues bool // true if the response issues a token, and so may contain it
	body   []byte
}

func (w *watcher) do(method, path, token string, body any, headers ...string) apitest.Reply {
	w.t.Helper()
	r, err := w.n.Send(method, path, token, body, headers...)
	if err != nil {
		return r // net/http refuses to send some malformed requests
	}
	w.keep(method+" "+path, r)
	return r
}

func (w *watcher) keep(what string, r apitest.Reply) {
	issues := r.Text("auth", "client_token") != "" || r.Text("data", "secret_id") != "" || r.Text("data", "token") != "" ||
		r.Text("data", "code") != "" || r.Text("access_token") != "" || r.Status == 200 && strings.Contains(what, "auth/token/lookup")
	w.answers = append(w.answers, watched{what, issues, r.Body})
	for name, values := range r.Header {
		w.answers = append(w.answers, watched{what + " header " + name, false, []byte(strings.Join(values, "\n"))})
	}
}

// lastBody returns the most recent JSON response body.
func (w *watcher) lastBody() []byte {
	for i := len(w.answers) - 1; i >= 0; i-- {
		if !strings.Contains(w.answers[i].what, " header ") && len(w.answers[i].body) > 0 && w.answers[i].body[0] == '{' {
			return w.answers[i].body
		}
	}
	return nil
}

// everydayWork uses every kind of key and every route.
func (w *watcher) everydayWork() {
	w.t.Helper()
	ok := func(r apitest.Reply) apitest.Reply {
		w.t.Helper()
		if r.Status >= 300 {
			w.t.Fatalf("everyday work: %s", r)
		}
		return r
	}
	root := w.n.Root()
	types := fixture.FastKeyTypes()
	if apitest.Long() {
		types = append(types, "rsa-3072", "rsa-4096")
	}
	for _, typ := range types {
		ok(w.do("POST", "transit/keys/"+typ, root, object{"type": typ}))
		ok(w.do("POST", "transit/keys/"+typ+"/config", root, object{"deletion_allowed": true}))
		ok(w.do("GET", "transit/keys/"+typ, root, nil))
		mac := ok(w.do("POST", "transit/hmac/"+typ, root, object{"input": "aGk="})).Text("data", "hmac")
		ok(w.do("POST", "transit/verify/"+typ, root, object{"input": "aGk=", "hmac": mac}))
		ok(w.do("POST", "transit/hmac/"+typ, root, object{"batch_input": []object{{"input": "aGk="}, {"input": "!"}}}))
		if typ == "hmac" {
			ok(w.do("POST", "transit/keys/"+typ+"/rotate", root, nil))
			continue
		}
		if encrypts(typ) {
			box := ok(w.do("POST", "transit/encrypt/"+typ, root, object{"plaintext": "aGk=", "associated_data": "YQ=="})).Text("data", "ciphertext")
			ok(w.do("POST", "transit/decrypt/"+typ, root, object{"ciphertext": box, "associated_data": "YQ=="}))
			ok(w.do("POST", "transit/keys/"+typ+"/rotate", root, nil))
			ok(w.do("POST", "transit/rewrap/"+typ, root, object{"ciphertext": box, "associated_data": "YQ=="}))
			ok(w.do("POST", "transit/datakey/plaintext/"+typ, root, nil))
			ok(w.do("POST", "transit/datakey/wrapped/"+typ, root, object{"bits": 512}))
			continue
		}
		for _, batch := range []object{{"input": "aGk="}, {"batch_input": []object{{"input": "aGk="}, {"input": "!"}}}} {
			ok(w.do("POST", "transit/sign/"+typ, root, batch))
		}
		signature := ok(w.do("POST", "transit/sign/"+typ, root, object{"input": "aGk="})).Text("data", "signature")
		ok(w.do("POST", "transit/verify/"+typ, root, object{"input": "aGk=", "signature": signature}))
		if !strings.HasPrefix(typ, "rsa-3") && !strings.HasPrefix(typ, "rsa-4") {
			// Rotate all but the large RSA keys, which are slow to generate.
			ok(w.do("POST", "transit/keys/"+typ+"/rotate", root, nil))
		}
	}
	o := fixture.NewImporter(w.t, w.n)
	for name, key := range map[string]any{"imported-ed": fixture.NewEd25519(w.t), "imported-mac": fixture.RandomBytes(64), "imported-rsa": fixture.NewRSA(w.t, 2048)} {
		typ := map[string]string{"imported-ed": "ed25519", "imported-mac": "hmac", "imported-rsa": "rsa-2048"}[name]
		ok(w.do("POST", "transit/keys/"+name+"/import", root, object{"type": typ, "ciphertext": o.Wrapped(key)}))
		ok(w.do("GET", "transit/wrapping_key", root, nil))
		w.do("POST", "transit/keys/"+name+"/import_version", root, object{"ciphertext": o.Wrapped(fixture.RandomBytes(40))})
		w.do("POST", "transit/keys/wrong/import", root, object{"type": "ecdsa-p521", "ciphertext": o.Wrapped(key)})
	}
	ok(w.do("DELETE", "transit/keys/ecdsa-p384", root, nil))
	w.tokensOfIssuers(ok)
	w.token = ok(w.do("POST", "auth/token/create", root, object{"policies": "default", "meta": object{"a": "b"}})).Text("auth", "client_token")
	child := ok(w.do("POST", "auth/token/create-orphan", root, object{"ttl": "1h"})).Text("auth", "client_token")
	for _, path := range []string{"lookup", "renew", "revoke-orphan"} {
		ok(w.do("POST", "auth/token/"+path, root, object{"token": child}))
	}
	ok(w.do("GET", "auth/token/lookup-self", w.token, nil))
	ok(w.do("POST", "auth/token/renew-self", w.token, nil))
	ok(w.do("GET", "sys/metrics", root, nil))
	w.logins(ok)
	for _, route := range fixture.Routes() {
		if route.Pattern == "sys/seal" || strings.HasPrefix(route.Pattern, "auth/") {
			continue
		}
		for _, method := range route.Methods {
			w.do(method, route.Fill("{name}", "ed25519", "{kind}", "signing-key"), w.token, object{"input": "aGk="}, route.TokenRequired()...)
		}
	}
}

// logins exercises applications and roles, and sends their credentials in the wrong places.
func (w *watcher) logins(ok func(apitest.Reply) apitest.Reply) {
	w.t.Helper()
	root := w.n.Root()
	ok(w.do("POST", "identity/applications/web", root, object{"owner": "team", "policies": "default"}))
	ok(w.do("POST", fixture.RolesPath+"web", root, object{"application": "web", "token_policies": "default", "secret_id_num_uses": 3}))
	id := ok(w.do("GET", fixture.RolesPath+"web/role-id", root, nil)).Text("data", "role_id")
	made := ok(w.do("POST", fixture.RolesPath+"web/secret-id", root, object{"metadata": `{"a":"b"}`}))
	secret, accessor := made.Text("data", "secret_id"), made.Text("data", "secret_id_accessor")
	const custom = "a-secret-id-that-somebody-chose"
	w.n.TrackSecret("a chosen secret id", custom)
	ok(w.do("POST", fixture.RolesPath+"web/custom-secret-id", root, object{"secret_id": custom}))
	for _, s := range []string{secret, custom} {
		ok(w.do("POST", fixture.RolesPath+"web/secret-id/lookup", root, object{"secret_id": s}))
		ok(w.do("PUT", "auth/approle/login", "", object{"role_id": id, "secret_id": s}))
		for _, body := range []any{
			object{"role_id": s, "secret_id": id}, object{"role_id": id, "secret_id": s + "x"}, object{"role_id": id, "secret_id": s[:len(s)-1]}, object{"role_id": "x", "secret_id": s},
			object{"secret_id": s}, object{"role_id": []string{s}}, object{s: s}, s, `{"role_id":"` + s,
		} {
			w.do("PUT", "auth/approle/login", "", body)
			w.do("POST", fixture.RolesPath+"web/secret-id/lookup", root, body)
			w.do("POST", fixture.RolesPath+"web/secret-id-accessor/lookup", root, object{"secret_id_accessor": s})
		}
		w.do("DELETE", fixture.RolesPath+"web/secret-id/destroy?secret_id="+s+"x", root, nil)
		if s == custom {
			continue // the server cannot tell a custom secret ID from a name, so it cannot redact it
		}
		w.do("GET", fixture.RolesPath+s, root, nil)
		w.do("POST", fixture.RolesPath+s, root, object{"role_id": s, "token_policies": s, "application": s})
		w.do("POST", fixture.RolesPath+"web", root, object{"role_id": s})
		w.do("POST", fixture.RolesPath+"web/secret-id", root, object{"metadata": object{"a": s}, "cidr_list": s})
		w.do("POST", "identity/applications/"+s, root, object{"owner": s})
		w.do("POST", "identity/applications/web", root, object{"owner": s, "metadata": object{s: s}})
		w.do("POST", "identity/applications/web/block", root, object{"reason": s})
		w.do("POST", "identity/applications/web", root, object{s: s})
		w.do("GET", "auth/token/lookup-self", s, nil)
	}
	ok(w.do("LIST", fixture.RolesPath+"web/secret-id", root, nil))
	ok(w.do("POST", fixture.RolesPath+"web/secret-id-accessor/lookup", root, object{"secret_id_accessor": accessor}))
	ok(w.do("POST", "identity/applications/web/block", root, object{"reason": "a test"}))
	w.do("PUT", "auth/approle/login", "", object{"role_id": id, "secret_id": secret})
	ok(w.do("POST", "identity/applications/web/unblock", root, nil))
	ok(w.do("DELETE", fixture.RolesPath+"web/secret-id/destroy?secret_id="+secret, root, nil))
}

// misplace sends a secret in paths, unrelated fields, malformed bodies and headers.
func (w *watcher) misplace(what, secret string) {
	root := w.n.Root()
	as := func(where string) string { return where + " with the " + what }
	send := func(where, method, path string, body any, headers ...string) {
		w.t.Helper()
		before := len(w.answers)
		w.do(method, path, root, body, headers...)
		for i := range w.answers[before:] {
			w.answers[before+i].what = as(where)
		}
	}
	escaped := url.PathEscape(secret)
	for _, path := range []string{"", "transit/keys/", "transit/sign/", "transit/sign/ed25519/", "transit/export/signing-key/", "transit/", "sys/policies/acl/", "sys/", "auth/token/", "auth/token/revoke/", "transit/keys/ed25519/"} {
		for _, method := range []string{"GET", "POST", "DELETE", "LIST", "PATCH"} {
			send(method+" "+path+"…", method, path+escaped, object{"type": "ed25519"})
			send(method+" "+path+"…/x", method, path+escaped+"/x", nil)
		}
	}
	send("in the query", "GET", "transit/keys?list="+escaped, nil)
	send("as a parameter", "GET", "sys/health?"+escaped+"="+escaped, nil)
	send("outside of /v1", "GET", "/"+escaped, nil)
	send("as the method", strings.Map(letters, secret), "sys/health", nil)
	for _, header := range []string{"X-Vault-Namespace", "X-Vault-Wrap-TTL", "Authorization", "Content-Type", "User-Agent", "X-Request-Id", "X-Forwarded-For", "Idempotency-Key"} {
		send("in the header "+header, "POST", "transit/sign/ed25519", object{"input": "aGk="}, header, secret)
	}
	for _, body := range []string{secret, `"` + secret + `"`, `["` + secret + `"]`, `{"` + secret + `"`, `{"input":"` + secret, `{"input":` + secret + `}`} {
		send("as a body", "POST", "transit/sign/ed25519", body)
		send("as a share's body", "PUT", "sys/unseal", body)
	}
	send("as an unknown field", "PUT", "sys/verify-share", object{secret: "x"})
	send("as an unknown field of sign", "POST", "transit/sign/ed25519", object{secret: object{secret: 1}, "input": "aGk="})
	for _, path := range []string{"sys/generate-root-token/attempt", "sys/generate-root-token/update", "sys/rekey/init", "sys/rekey/update", "sys/rekey/verify"} {
		for _, field := range []string{"key", "nonce", "otp", "pgp_key", "pgp_keys", "verification", "secret_shares"} {
			for _, method := range []string{"PUT", "DELETE"} {
				body := object{"secret_shares": 1, "secret_threshold": 1}
				body[field] = secret
				send(fmt.Sprintf("field %s of %s %s", field, method, path), method, path, body)
			}
			w.do("DELETE", path, root, nil)
		}
	}
	w.misplaceInFields(secret, send)
}

func (w *watcher) misplaceInFields(secret string, send func(where, method, path string, body any, headers ...string)) {
	base := map[string]object{
		"transit/sign/ed25519":                              {"input": "aGk="},
		"transit/sign/rsa-2048":                             {"input": "aGk="},
		"transit/verify/ecdsa-p256":                         {"input": "aGk=", "signature": "vault:v1:AAAA"},
		"transit/encrypt/aes256-gcm96":                      {"plaintext": "aGk="},
		"transit/decrypt/aes256-gcm96":                      {"ciphertext": "vault:v1:AAAA"},
		"transit/keys/fresh":                                {},
		"transit/keys/ed25519/config":                       {},
		"sys/policies/acl/web":                              {"policy": "x"},
		"sys/policy/web":                                    {"rules": "x"},
		"sys/capabilities-self":                             {},
		"sys/capabilities":                                  {"paths": "a"},
		"sys/capabilities-accessor":                         {"paths": "a"},
		"sys/policies/access":                               {"key": "ed25519"},
		"sys/policies/check":                                {"path": "a"},
		"auth/token/create":                                 {},
		"auth/token/lookup":                                 {},
		"auth/token/lookup-accessor":                        {},
		"auth/token/renew-accessor":                         {},
		"auth/token/revoke-accessor":                        {},
		"transit/rewrap/aes256-gcm96":                       {"ciphertext": "vault:v1:AAAA"},
		"transit/hmac/hmac":                                 {"input": "aGk="},
		"transit/verify/hmac":                               {"input": "aGk=", "hmac": "vault:v1:AAAA"},
		"transit/datakey/plaintext/aes256-gcm96":            {},
		"transit/random":                                    {},
		"transit/random/8":                                  {},
		"transit/hash":                                      {"input": "aGk="},
		"auth/approle/login":                                {},
		fixture.RolesPath + "misplaced":                     {},
		fixture.RolesPath + "web/secret-id":                 {},
		fixture.RolesPath + "web/secret-id/lookup":          {},
		fixture.RolesPath + "web/secret-id-accessor/lookup": {},
		"identity/applications/misplaced":                   {},
		"identity/applications/web/block":                   {},
	}
	fields := []string{
		"input", "hash_algorithm", "algorithm", "signature_algorithm", "marshaling_algorithm", "salt_length", "key_version", "prehashed", "context", "nonce",
		"signature", "hmac", "plaintext", "associated_data", "ciphertext", "partial_failure_response_code", "batch_input",
		"bits", "bytes", "source", "format", "cmac",
		"type", "derived", "exportable", "auto_rotate_period", "key_size", "min_decryption_version", "deletion_allowed",
		"policy", "policies", "display_name", "ttl", "period", "num_uses", "id", "entity_alias", "no_parent", "renewable", "accessor", "increment",
		"role_id", "secret_id", "secret_id_accessor", "metadata", "application", "token_policies", "cidr_list", "token_bound_cidrs", "owner", "description", "reason",
	}
	for _, path := range slices.Sorted(maps.Keys(base)) {
		for _, field := range fields {
			body := maps.Clone(base[path])
			body[field] = secret
			send(fmt.Sprintf("field %s of %s", field, path), "POST", path, body)
			last := apitest.Reply{Body: w.lastBody()}
			if token := last.Text("auth", "client_token"); token != "" {
				// Use the new token, so that its attributes reach the audit log.
				w.do("GET", "auth/token/lookup-self", token, nil)
			}
		}
	}
	for _, item := range []string{"input", "context", "signature", "hmac", "plaintext", "ciphertext", "bytes", "format", "key_version"} {
		for path := range base {
			if strings.HasPrefix(path, "transit/") && !strings.Contains(path, "keys") {
				send("field "+item+" of an item of "+path, "POST", path, object{"batch_input": []object{{item: secret}}})
			}
		}
	}
	send("as a path asked about", "POST", "sys/policies/check", object{"path": "transit/sign/" + secret})
	send("as a pattern", "POST", "sys/policies/check", object{"path": "a", "policy": `path "a/` + strings.Map(letters, secret) + `" { policy = "read" } path "*" { policy = "read" }`})
	send("as the name of a policy", "POST", "sys/policies/check", object{"path": "a", "policies": []string{secret}})
	send("as a capability", "POST", "sys/policies/check", object{"path": "a", "capability": secret})
	send("inside a policy", "POST", "sys/policies/acl/broken", object{"policy": `path "a" { capabilities = ["` + secret + `"] }`})
	send("as a word of a policy", "POST", "sys/policies/acl/broken", object{"policy": secret})
}

// letters is a strings.Map function that keeps only characters valid in an HTTP method.
func letters(r rune) rune {
	if r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || r == '.' || r == '-' || r == '_' {
		return r
	}
	return -1
}

func (w *watcher) badTokens() {
	valid := w.token
	for _, bad := range []string{"", "x", valid + "x", valid[:len(valid)-1], strings.ToUpper(valid), "Bearer " + valid, strings.Repeat("a", 5000)} {
		w.n.TrackSecret("a bad token", bad)
		for _, path := range []string{"transit/keys/ed25519", "auth/token/lookup-self", "sys/mounts", "sys/metrics"} {
			w.do("GET", path, bad, nil)
		}
		w.do("GET", "transit/keys/ed25519", "", nil, "Authorization", "Bearer "+bad)
		w.do("POST", "auth/token/lookup", w.n.Root(), object{"token": bad})
		w.do("POST", "auth/token/revoke", w.n.Root(), object{"token": bad})
	}
	w.do("POST", "auth/token/revoke", w.n.Root(), object{"token": valid})
	w.do("GET", "auth/token/lookup-self", valid, nil)
}

func (w *watcher) wrongShares() {
	seal := w.do("PUT", "sys/seal", w.n.Root(), nil)
	if seal.Status != 204 {
		w.t.Fatalf("seal: %s", seal)
	}
	good := w.n.Shares()[0]
	for _, share := range []string{fixture.MistypedShare(good), good[:95], good + "0", "!" + good, w.token, w.n.Root()} {
		w.n.TrackSecret("a wrong share", share)
		w.do("PUT", "sys/unseal", "", object{"key": share})
	}
	w.do("PUT", "sys/unseal", "", object{"key": good})
	w.do("PUT", "sys/unseal", "", object{"key": good})
	w.do("PUT", "sys/unseal", "", object{"keys": good, "share": good})
	w.do("PUT", "sys/unseal", "", object{"key": fixture.ShareInBase64(w.t, w.n.Shares()[1])})
}

// Audit records of unauthenticated requests contain no secrets. Such records are rate limited per
// address, so each request comes from its own address to make sure that it is recorded.
func TestUnauthenticatedAuditRecordsHoldNoSecret(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Shares(3, 2))
	n.TrackSecret("a share in base64", fixture.ShareInBase64(t, n.Shares()[1]))
	from := 1
	send := func(method, path, body string, headers ...string) {
		t.Helper()
		from++
		dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(from))}}
		client := &http.Client{Transport: &http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}}
		req, err := http.NewRequest(method, n.URL()+path, strings.NewReader(body))
		if err != nil {
			return // some secrets do not form a valid request
		}
		for i := 0; i+1 < len(headers); i += 2 {
			req.Header.Set(headers[i], headers[i+1])
		}
		resp, err := client.Do(req)
		apitest.NoError(t, err)
		defer resp.Body.Close()
		answer, err := io.ReadAll(resp.Body)
		apitest.NoError(t, err)
		r := apitest.Reply{Status: resp.StatusCode, Body: answer}
		poll.Eventually(t, "the refusal of "+r.RequestID()+" is recorded", func() bool { return len(fixture.Records(t, n, fixture.OfRequest(r))) > 0 })
	}
	for _, secret := range []string{n.Root(), n.Shares()[1], strings.ToUpper(n.Shares()[1]), fixture.ShareInBase64(t, n.Shares()[1])} {
		escaped := url.PathEscape(secret)
		send("GET", "/"+escaped, "")
		send("GET", "/v1/"+escaped, "")
		send("POST", "/v1/transit/keys/"+escaped, "{}")
		send("GET", "/v1/transit/keys/x"+escaped+"/x", "")
		send("PATCH", "/v1/sys/policies/acl/"+escaped, "{}")
		send(strings.Map(letters, secret), "/v1/sys/health", "")
		send("x"+strings.Map(letters, secret), "/v1/transit/keys/web", "")
		send("GET", "/v1/transit/keys/web", "", "X-Vault-Token", secret+"x")
		send("GET", "/v1/transit/keys/web?token="+url.QueryEscape(secret), "", "Authorization", "Bearer x"+secret)
		send("GET", "/v1/sys/mounts", "", "X-Vault-Namespace", secret)
		send("PUT", "/v1/sys/unseal", `{"migrate":true,"key":"`+secret+`"}`, "User-Agent", secret, "X-Forwarded-For", secret, "Referer", secret)
		send("PUT", "/v1/sys/verify-share", `{"`+secret+`":1}`)
		time.Sleep(200 * time.Millisecond) // stay below the global limit of 100 records per second
	}
	n.CheckAll(t)
}

// grants logs a user in, and sends the code, the refresh token and a client's secret in every field
// of the requests that concern grants.
func (w *watcher) grants() {
	w.t.Helper()
	const issuer, verifier = "i-es256", "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	n, root, client := w.n, w.n.Root(), "jwt/issuers/"+issuer+"/clients/"
	n.TrackSecret("a PKCE verifier", verifier)
	refresh := apitest.WantStatus(w.t, fixture.SampleGrant(n, issuer, "access", "shop"), 200).Text("data", "refresh_token")
	login := fixture.SampleLogin("shop")
	login["redirect_uri"], login["code_challenge"] = "https://shop.example/cb", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
	code := apitest.WantStatus(w.t, w.do("POST", "jwt/grant/"+issuer+"/access", root, login), 200).Text("data", "code")
	n.Must("identity/applications/backend", nil)
	secretID := fixture.NewMachine(w.t, n, "backend", object{"application": "backend"}).SecretID
	backend := fixture.SampleClient("access")
	backend["token_endpoint_auth_method"], backend["grant_types"] = "client_secret_post", []string{"client_credentials", "refresh_token"}
	n.Must(client+"backend", backend)
	exchange := url.Values{"grant_type": {"authorization_code"}, "client_id": {"shop"}, "code": {code}, "redirect_uri": {"https://shop.example/cb"}, "code_verifier": {verifier}}
	own := url.Values{"grant_type": {"client_credentials"}, "client_id": {"backend"}, "client_secret": {secretID}}
	post := func(endpoint string, form url.Values, headers ...string) int {
		return w.do("POST", "/issuers/"+issuer+"/"+endpoint, "", form.Encode(), append(headers, "Content-Type", fixture.FormType)...).Status
	}
	if post("token", exchange) != 200 || post("token", fixture.SampleRefresh("shop", refresh)) != 200 {
		w.t.Fatalf("the code or the refresh token was refused: %s", w.lastBody())
	}
	for _, secret := range []string{code, refresh, secretID} {
		if len(n.Scanner().Find([]byte(secret))) == 0 {
			w.t.Errorf("the scanner does not know %.4s", secret)
		}
		for path, valid := range map[string]object{
			client + "backend": backend, "jwt/grant/" + issuer + "/access": login, "jwt/grant/" + issuer: {"client_id": "shop", "sub": "user:2", "scope": "", "claims": nil},
			"jwt/grants/" + issuer: {"sub": ""}, "jwt/revoke/" + issuer: {"sub": "user:3", "client_id": "shop"}, "jwt/verify/" + issuer: {"token": ""},
		} {
			for _, field := range []string{"approle", "scope", "code_challenge_method", "jti"} {
				body := maps.Clone(valid)
				body[field] = secret
				w.do("POST", path, root, body)
			}
			for field := range valid {
				for _, value := range []any{secret, []string{secret}} {
					body := maps.Clone(valid)
					body[field] = value
					w.do("POST", path, root, body)
				}
			}
		}
		for _, valid := range []url.Values{exchange, fixture.SampleRefresh("shop", refresh), own} {
			for field := range strings.FieldsSeq("grant_type client_id client_secret code redirect_uri code_verifier refresh_token scope resource " + secret) {
				form := maps.Clone(valid)
				form.Set(field, secret)
				post("token", form)
			}
		}
		post("token", nil, fixture.BasicAuth(secret, secret)...)
		post("token?refresh_token="+secret, own)
		post(secret, own)
		w.do("POST", "/issuers/"+secret+"/token", "", own.Encode(), "Content-Type", fixture.FormType)
		for _, method := range []string{"GET", "POST", "DELETE"} {
			w.do(method, client+secret, root, backend)
		}
	}
	post("revoke", url.Values{"client_id": {"shop"}, "token": {refresh}})
}
