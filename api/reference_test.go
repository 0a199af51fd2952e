package api

import (
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/client/wire"
)

var updateDocs = flag.Bool("update", false, "write docs/api.md and docs/errors.md")

// page compares a generated page with the file in docs or, with -update, rewrites the file.
func page(t *testing.T, name, want string) {
	t.Helper()
	path := "../docs/" + name
	if *updateDocs {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if have, err := os.ReadFile(path); err != nil || string(have) != want {
		t.Errorf("%s is out of date (%v): run go test ./api -run Reference -update", path, err)
	}
}

// group is a section of the API reference. Its examples run against a real server.
type group struct {
	title, prefix string
	examples      []example
}

type example struct{ method, path, body string }

// groups returns the sections of the page. A route belongs to the first one whose prefix matches.
func groups() []group {
	return []group{
		{"JWTs", "jwt/", []example{
			{"POST", "jwt/issuers/acme", `{"issuer":"https://signet.example/issuers/acme"}`},
			{"POST", "jwt/issuers/acme/profiles/access", `{"audience":["api://orders"]}`},
			{"POST", "jwt/sign/acme/access", `{"sub":"user:1"}`},
		}},
		{issuerEndpoints, "/issuers/", nil},
		{"Keys", "{mount}/", []example{
			{"POST", "transit/keys/release", `{"type":"ecdsa-p256"}`},
			{"POST", "transit/sign/release", `{"input":"aGVsbG8K"}`},
		}},
		{"Tokens", "auth/token/", []example{{"POST", "auth/token/create", `{"policies":["default"],"ttl":"12h"}`}}},
		{"JWT and OIDC login", "auth/jwt/", nil},
		{"AppRole", "auth/approle/", []example{
			{"POST", "auth/approle/role/shop", `{"token_ttl":"1h"}`},
			{"POST", "auth/approle/role/shop/secret-id", ""},
		}},
		{"Kubernetes login", "auth/kubernetes/", nil},
		{"Certificate login", "auth/cert/", nil},
		{"Applications", "identity/", []example{{"POST", "identity/applications/shop", `{"owner":"team-a"}`}, {"GET", "identity/applications/shop", ""}}},
		{"Policies and capabilities", "sys/policies/", []example{
			{"POST", "sys/policies/acl/ci", `{"policy":"path \"transit/sign/release\" { capabilities = [\"update\"] }"}`},
			{"POST", "sys/policies/check", `{"path":"transit/sign/release","capability":"update","policies":["ci"]}`},
		}},
		{"Policies and capabilities", "sys/policy", nil},
		{"Policies and capabilities", "sys/capabilities", nil},
		{"Rate limits", "sys/quotas/", []example{{"POST", "sys/quotas/rate-limit/burst", `{"rate":1000}`}, {"GET", "sys/quotas/rate-limit/burst", ""}}},
		{"Cluster, backup and restore", "sys/storage/", []example{{"GET", "sys/storage/raft/snapshot-status", ""}}},
		{ceremonies, "sys/generate-root", nil},
		{ceremonies, "sys/rotate/root/", nil},
		{"System", "sys/", []example{{"GET", "sys/seal-status", ""}}},
	}
}

const ceremonies = "New root token and new shares"

const issuerEndpoints = "OAuth endpoints of an issuer"

// issuerHead introduces issuerRoutes.
const issuerHead = "\nThese paths are not below `/v1/`. Requests are forms, responses have no envelope, and errors also have `error` and `error_description` (RFC 6749, section 5.2). " +
	"A client sends its name and a secret id of its role, in HTTP Basic or as `client_id` and `client_secret`. A client without a secret sends `client_id` alone, and cannot introspect. " +
	"`revoke` and `introspect` also take a token, or a role id and a secret id.\n\n" +
	"Policies, rate limits and audit records know the paths as `jwt/token/:issuer`, `jwt/revocation/:issuer` and `jwt/introspect/:issuer`. " +
	"A client needs a policy only for the last, but a deny rule holds for all. `Idempotency-Key` is ignored unless the caller sends a token.\n"

// formParameters returns the parameters of a route that takes a form.
func formParameters(action string) []member {
	const secret = "text, secret"
	return map[string][]member{
		"jwt/token": {
			{"grant_type", "text", "authorization_code, refresh_token or client_credentials"},
			{"code", secret, "required with authorization_code; good once, for 60 seconds"},
			{"redirect_uri", "text", "required with authorization_code; the URI that the code was sent to"},
			{"code_verifier", secret, "required with authorization_code (RFC 7636)"},
			{"refresh_token", secret, "required with refresh_token"},
			{"scope", "text", "space-separated; default all that is granted, or none with client_credentials"},
			{"resource", "text", "an audience for the access token (RFC 8707), and may be repeated; `audience` means the same. Near misses such as `aud`, `scopes` and `scope[]` are refused"},
		},
		"jwt/revocation": {{"token", secret, "one JWT, refresh token or code; several are refused"}},
		"jwt/introspect": {{"token", secret, ""}, {"audience", "text", "an audience that the token must have; below `/issuers/`, `aud` and `resource` mean the same"}},
	}[action]
}

// ceremonyHead introduces the routes with the auth kind shares, and lists their aliases.
func ceremonyHead(aliases [][]string) string {
	text := "\nA ceremony lives in one node's memory, so send all of its requests to that node. They need a token with sudo, except from the node itself: a loopback address or the listener's own, with [no sign of a proxy or browser](shares-and-root-token.md#where-a-ceremony-runs).\n\n| prefix | aliases |\n|---|---|\n"
	for _, prefixes := range aliases {
		if !strings.HasPrefix(prefixes[0], "sys/") {
			continue
		}
		text += fmt.Sprintf("| `%s` | `%s` |\n", prefixes[0], strings.Join(prefixes[1:], "`, `"))
	}
	return text + "\nOn Vault's paths (`sys/generate-root`, `sys/rekey` and `sys/rekey-recovery-key`), responses have no envelope, and `enable_unauthenticated_access` lets any address in without a token. `result` has no alias and always needs a token.\n"
}

const apiHead = `# API

Generated from the routes and types of the server: ` + "`go test ./api -run Reference -update`" + `.

Paths are below ` + "`/v1/`" + `, unless they begin with a slash. Send the token in ` + "`X-Vault-Token`" + ` or ` + "`Authorization: Bearer`" + `. Requests and responses are JSON. ` + "`LIST`" + ` can also be sent as ` + "`GET` with `?list=true`" + `, and ` + "`PUT`" + ` is the same as ` + "`POST`" + `. Responses use Vault's envelope, with the fields below in ` + "`data`" + `, unless noted otherwise; errors have ` + "`errors`, `code` and `request_id`" + ` ([codes](errors.md)). Policies need the capability update for ` + "`POST`" + ` (create for new objects, where Vault requires it), read for ` + "`GET`, list for `LIST` and delete for `DELETE`" + `; some need sudo too.

| request header | |
|---|---|
| ` + "`Idempotency-Key`" + ` | the request takes effect once, however often it is sent ([Retries](go-client.md#retries)) |
| ` + "`X-Signet-Index`" + ` | serve the request from this state index or a later one ([Cluster](cluster.md#clients-and-load-balancers)) |
| ` + "`X-Signet-Consistency: strict`" + ` | serve the request from a state that includes every acknowledged write |
`

func TestReferenceOfTheAPI(t *testing.T) {
	t.Skip("the reference is about to be generated from the OpenAPI document")
	t.Parallel()
	s, src := newServer(t), readSource(t)
	routes := allRoutes()
	rows, aliases := src.rows()
	if len(rows) != len(routes) {
		t.Fatalf("%d rows were read of %d routes", len(rows), len(routes))
	}
	texts := map[string]*strings.Builder{ceremonies: {}, issuerEndpoints: {}}
	texts[issuerEndpoints].WriteString(issuerHead)
	texts[ceremonies].WriteString(ceremonyHead(aliases))
	shown := map[string]string{}
	groups := groups()
	groupOf := func(pattern string) string {
		return groups[slices.IndexFunc(groups, func(g group) bool { return strings.HasPrefix(pattern, g.prefix) })].title
	}
	for i, r := range routes {
		if rows[i].alias {
			continue
		}
		title := groupOf(r.Path)
		if texts[title] == nil {
			texts[title] = &strings.Builder{}
		}
		src.route(texts[title], r, rows[i].handler, shown)
	}
	var out strings.Builder
	out.WriteString(apiHead)
	for i, g := range groups {
		if i > 0 && groups[i-1].title == g.title {
			continue
		}
		fmt.Fprintf(&out, "\n## %s\n", g.title)
		for _, e := range g.examples {
			runExample(t, s, &out, e)
		}
		out.WriteString(texts[g.title].String())
	}
	page(t, "api.md", out.String())
}

// route describes one route. The steps of a ceremony share their types, so each of those is listed
// once: shown maps a type to the route that lists it.
func (s *source) route(out *strings.Builder, r *rest.Route, handler string, shown map[string]string) {
	path := strings.NewReplacer("{", ":", "}", "").Replace(r.Path)
	method, _, _ := strings.Cut(r.Methods, " PUT")
	auth := r.Auth
	if r.Path == "sys/metrics" { // the handler checks the token itself
		auth = rest.ByToken
	}
	fmt.Fprintf(out, "\n### `%s %s`\n\n%s%s\n", method, path, r.Summary, map[rest.Auth]string{
		rest.Public: " Needs no token.", rest.ByClient: " Takes a token, or the credentials of an application.", rest.ByGateway: " The gateway's token must be in `X-Vault-Token`.",
		rest.ByShares: " Needs sudo, or no token at the node itself.",
	}[auth])
	table := func(title, typ string, more ...member) {
		members := append(s.members(typ), more...)
		if len(members) == 0 {
			return
		}
		if first := shown[typ]; first != "" {
			fmt.Fprintf(out, "\nThe %s is as for `%s`.\n", title, first)
			return
		}
		if auth == rest.ByShares {
			shown[typ] = method + " " + path
		}
		fmt.Fprintf(out, "\n| %s | | |\n|---|---|---|\n", title)
		for _, m := range members {
			fmt.Fprintf(out, "| `%s` | %s | %s |\n", m.name, m.typ, strings.ReplaceAll(m.doc, "|", "\\|"))
		}
	}
	table("request", s.request(handler), formParameters(r.Operation)...)
	if r.Operation == "jwt/token" {
		table("response", "wire.TokenResponse")
	}
	for _, response := range s.responses(handler) {
		switch response {
		case "KeyInfo", "transit.KeyInfo":
			response = "wire.KeyData"
		case "issued":
			response = "wire.Auth" // as in Vault, the token is in the response's "auth" field
		}
		table("response", response)
	}
}

// runExample sends an example request to s and writes the request and response to out.
func runExample(t *testing.T, s *Server, out *strings.Builder, e example) {
	t.Helper()
	w := do(s, e.method, "/v1/"+e.path, rootToken, e.body)
	if w.Code > 299 {
		t.Errorf("%s %s: %s", e.method, e.path, w.Body)
	}
	fmt.Fprintf(out, "\n```http\n%s /v1/%s\n", e.method, e.path)
	if e.body != "" {
		fmt.Fprintf(out, "%s\n", e.body)
	}
	fmt.Fprintf(out, "\n%d %s\n", w.Code, http.StatusText(w.Code))
	if w.Body.Len() > 0 {
		response := jsontext.Value(maskVolatile(content(t, w.Body.Bytes())))
		if err := response.Indent(jsontext.WithIndent("  ")); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(out, "%s\n", response)
	}
	out.WriteString("```\n")
}

// content returns a response's data or auth block, or else the whole response.
func content(t *testing.T, response []byte) string {
	t.Helper()
	var envelope struct{ Data, Auth jsontext.Value }
	if err := json.Unmarshal(response, &envelope, json.MatchCaseInsensitiveNames(true)); err != nil {
		t.Fatal(err)
	}
	for _, part := range []jsontext.Value{envelope.Data, envelope.Auth} {
		if len(part) > 0 && part.Kind() != 'n' {
			return string(part)
		}
	}
	return string(response)
}

// Patterns for values that differ between runs.
var (
	changingText   = regexp.MustCompile(`"(?:vault:v1:)?[A-Za-z0-9+/=._-]{20,}":?|"-----BEGIN[^"]*"|"[0-9]{4}-[0-9]{2}-[0-9]{2}T[^"]*"`)
	changingNumber = regexp.MustCompile(`\b1[0-9]{9}\b|"barrier_ms":[0-9]+`)
)

func maskVolatile(response string) string {
	response = changingText.ReplaceAllStringFunc(response, func(text string) string {
		switch {
		case strings.HasSuffix(text, ":"): // a field name
			return text
		case strings.HasPrefix(text, `"vault:v1:`):
			return `"vault:v1:…"`
		}
		return `"…"`
	})
	return changingNumber.ReplaceAllStringFunc(response, func(text string) string {
		if name, _, ok := strings.Cut(text, ":"); ok {
			return name + ":1"
		}
		return "1800000000"
	})
}

const errorsHead = `# Error codes

Generated from the codes of the server: ` + "`go test ./api -run Reference -update`" + `.

Every response with status 400 and above has ` + "`errors`" + ` (human-readable messages, which may change), ` + "`code`" + ` (stable, for programs) and ` + "`request_id`" + `, which also appears in the audit record.
A JWT that does not verify is not an error: [Verifying tokens](verifying-tokens.md) lists those reasons.
`

// codeLink matches Go doc links, which are removed from the generated page.
var codeLink = regexp.MustCompile(`; see \[[^\]]*\]`)

func TestReferenceOfErrors(t *testing.T) {
	t.Parallel()
	src := readSource(t)
	var out strings.Builder
	out.WriteString(errorsHead)
	group := "-"
	for _, c := range src.codes {
		if c.group != group && c.group != "" {
			group = c.group
			fmt.Fprintf(&out, "\n%s\n\n| code | status | |\n|---|---|---|\n", codeLink.ReplaceAllString(group, ""))
		}
		status, doc := c.documented()
		if status == "" {
			i := slices.IndexFunc(src.sentinels, func(e sentinel) bool { return e.code == c.constant })
			if i < 0 {
				t.Fatalf("%s has no status, neither in its comment nor in package errs", c.constant)
			}
			status = src.sentinels[i].status
		}
		fmt.Fprintf(&out, "| `%s` | %s | %s |\n", c.name, status, strings.ReplaceAll(doc, "|", "\\|"))
	}
	page(t, "errors.md", out.String())
}

// Every sentinel error of package errs must have a published error code, and its HTTP status must
// be the one documented for that code.
func TestSentinelsMatchTheirCodes(t *testing.T) {
	t.Parallel()
	src := readSource(t)
	if len(src.sentinels) < 50 {
		t.Fatalf("found only %d sentinels: has the form of their declarations changed?", len(src.sentinels))
	}
	for _, e := range src.sentinels {
		i := slices.IndexFunc(src.codes, func(c code) bool { return c.constant == e.code })
		if i < 0 || !slices.Contains(wire.Codes(), wire.Code(src.codes[i].name)) {
			t.Errorf("errs.%s: %s is not in wire.Codes()", e.name, e.code)
			continue
		}
		if status, _ := src.codes[i].documented(); e.status == "" || status != "" && !strings.Contains(status, e.status) {
			t.Errorf("errs.%s has status %q, but %s documents %q", e.name, e.status, e.code, status)
		}
	}
}
