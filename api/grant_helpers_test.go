package api

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
)

// The PKCE example of RFC 7636, appendix B.
const (
	pkceVerifier  = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	pkceChallenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

const (
	callback    = "https://shop.example/cb"
	clientsAt   = "jwt/issuers/acme/clients/"
	consentAt   = "jwt/grant/acme/access"
	formContent = "application/x-www-form-urlencoded"
)

// fields is a JSON object. In a form, the values are strings.
type fields map[string]any

// with returns a copy of f with the given changes. A nil value removes a field.
func (f fields) with(changes fields) fields {
	out := maps.Clone(f)
	maps.Copy(out, changes)
	maps.DeleteFunc(out, func(_ string, v any) bool { return v == nil })
	return out
}

func publicClient() fields {
	return fields{
		"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"}, "redirect_uris": []string{callback},
		"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	}
}

func secretClient() fields {
	return fields{
		"grant_types": []string{"authorization_code", "refresh_token", "client_credentials"}, "profiles": []string{"access", "stock"}, "redirect_uris": []string{callback},
	}
}

func ordersProfile() fields {
	return fields{"audience": []string{"api://orders"}, "scopes": []string{"orders:read", "orders:write"}, "ttl": 900}
}

func loginOf(sub string) fields {
	return fields{"client_id": "shop", "sub": sub, "scope": "orders:read orders:write"}
}

func codeLoginOf(sub string) fields {
	return loginOf(sub).with(fields{"redirect_uri": callback, "code_challenge": pkceChallenge})
}

func refreshOf(token string) fields {
	return fields{"grant_type": "refresh_token", "client_id": "shop", "refresh_token": token}
}

func exchangeOf(code string) fields {
	return fields{"grant_type": "authorization_code", "client_id": "shop", "code": code, "redirect_uri": callback, "code_verifier": pkceVerifier}
}

func basicAuth(id, secret string) []string {
	return []string{"Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(url.QueryEscape(id)+":"+url.QueryEscape(secret)))}
}

// provider is a server with the issuer acme, its profiles access and stock, the public client shop,
// and the client web, which has a secret. Its requests must not overlap.
type provider struct {
	*Server
	t      *testing.T
	dir    string
	secret string // of the client web

	mu       sync.Mutex
	records  []audit.Record      // of the current request, including throttled ones
	onRecord func(*audit.Record) // called after each record, if set
}

func newProvider(t *testing.T) *provider {
	t.Helper()
	p := &provider{t: t, dir: t.TempDir()}
	p.Server = newServerIn(t, p.dir)
	p.KMS.Core.Audit.Observe(p.observe)
	p.must("jwt/issuers/acme", fields{"issuer": "https://signet.example/issuers/acme", "authorization_endpoint": "https://login.example/authorize", "deletion_allowed": true})
	p.must("jwt/issuers/acme/profiles/access", ordersProfile())
	p.must("jwt/issuers/acme/profiles/stock", fields{"audience": []string{"api://stock"}, "scopes": []string{"stock:read"}})
	p.must("identity/applications/shop", fields{"policies": "shop"})
	p.must(clientsAt+"shop", publicClient())
	p.policy("web", `path "jwt/sign/acme/*" { capabilities = ["update"] }`)
	p.must("identity/applications/web", fields{"policies": "web"})
	_, p.secret = p.role("web", fields{"application": "web"})
	p.must(clientsAt+"web", secretClient())
	return p
}

func (p *provider) observe(r *audit.Record) {
	if r.Path == "" {
		return
	}
	kept := *r
	kept.Fields, kept.Claims = maps.Clone(r.Fields), slices.Clone(r.Claims)
	p.mu.Lock()
	p.records = append(p.records, kept)
	then := p.onRecord
	p.mu.Unlock()
	if then != nil {
		then(r)
	}
}

// after calls do once, as soon as the next record of the given type is written.
func (p *provider) after(recordType string, do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.onRecord = func(r *audit.Record) {
		if string(r.Type) == recordType {
			p.mu.Lock()
			p.onRecord = nil
			p.mu.Unlock()
			do()
		}
	}
}

// answer is a response with the audit records of its request.
type answer struct {
	*httptest.ResponseRecorder
	t       *testing.T
	records []audit.Record
}

func (p *provider) send(method, path, body string, headers ...string) answer {
	p.mu.Lock()
	p.records = nil
	p.mu.Unlock()
	w := from(p.Server, loopback, method, path, body, headers...)
	p.mu.Lock()
	defer p.mu.Unlock()
	return answer{w, p.t, p.records}
}

// root sends a request below /v1/ with the root token.
func (p *provider) root(method, path string, body fields, headers ...string) answer {
	p.t.Helper()
	return p.send(method, "/v1/"+path, string(mustMarshal(p.t, body)), append([]string{wire.HeaderToken, rootToken}, headers...)...)
}

func (p *provider) must(path string, body fields) answer {
	p.t.Helper()
	return p.root("POST", path, body).ok()
}

// form posts to an endpoint below /issuers/acme/.
func (p *provider) form(endpoint string, form fields, headers ...string) answer {
	values := url.Values{}
	for name, value := range form {
		values.Set(name, value.(string))
	}
	return p.send("POST", "/issuers/acme/"+endpoint, values.Encode(), append([]string{"Content-Type", formContent}, headers...)...)
}

// own asks for a token of the client web itself.
func (p *provider) own(more fields) answer {
	return p.form("token", fields{"grant_type": "client_credentials"}.with(more), basicAuth("web", p.secret)...)
}

func (p *provider) refresh(token string) answer { return p.form("token", refreshOf(token)) }

// login returns the access token and the refresh token of a new login.
func (p *provider) login(request fields) (access, refresh string) {
	p.t.Helper()
	a := p.must(consentAt, request)
	return a.text("data.token"), a.text("data.refresh_token")
}

func (p *provider) code(sub string) string {
	p.t.Helper()
	return p.must(consentAt, codeLoginOf(sub)).text("data.code")
}

func (p *provider) policy(name, text string) {
	p.t.Helper()
	p.must("sys/policies/acl/"+name, fields{"policy": text})
}

func (p *provider) role(name string, settings fields) (id, secret string) {
	p.t.Helper()
	at := "auth/approle/role/" + name
	p.must(at, settings)
	return p.root("GET", at+"/role-id", nil).text("data.role_id"), p.must(at+"/secret-id", nil).text("data.secret_id")
}

func (p *provider) verify(token string) answer {
	p.t.Helper()
	return p.must("jwt/verify/acme", fields{"token": token})
}

func (p *provider) grants(sub string) answer {
	p.t.Helper()
	return p.must("jwt/grants/acme", fields{"sub": sub})
}

func (a answer) ok() answer {
	a.t.Helper()
	if a.Code > 299 {
		a.t.Fatalf("%d %s", a.Code, a.Body)
	}
	return a
}

// text formats the JSON value at a path such as "data.grants.0.scope". It returns "" if there is none.
func (a answer) text(path string) string {
	var v any
	dec := json.NewDecoder(strings.NewReader(a.Body.String()))
	dec.UseNumber()
	_ = dec.Decode(&v)
	for name := range strings.SplitSeq(path, ".") {
		object, _ := v.(map[string]any)
		if list, ok := v.([]any); ok {
			object = map[string]any{}
			for i, item := range list {
				object[fmt.Sprint(i)] = item
			}
		}
		if v = object[name]; v == nil {
			return ""
		}
	}
	return fmt.Sprint(v)
}

// has checks pairs of a path and its text.
func (a answer) has(pairs ...string) answer {
	a.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := a.text(pairs[i]); got != pairs[i+1] {
			a.t.Errorf("%s is %q, want %q: %d %s", pairs[i], got, pairs[i+1], a.Code, a.Body)
		}
	}
	return a
}

// refused checks an error below /v1/, and its message. See [says] for the forms of text.
func (a answer) refused(status int, code wire.Code, text string) answer {
	a.t.Helper()
	if a.Code != status || a.text("code") != string(code) || !a.saysInErrors(text) {
		a.t.Errorf("got %d %s, want %d %s with %q", a.Code, a.Body, status, code, text)
	}
	return a
}

// saysInErrors is like [says], but only for the messages of an error.
func (a answer) saysInErrors(want string) bool {
	if labeledMessage.MatchString(want) {
		return a.text("errors") != "" && says(a.t, a.Body.String(), want)
	}
	return strings.Contains(a.text("errors"), want)
}

// fails checks an OAuth error (RFC 6749, section 5.2), and that it was audited.
func (a answer) fails(status int, name string) answer {
	a.t.Helper()
	forbidden := func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }
	if a.Code != status || a.text("error") != name || strings.ContainsFunc(a.text("error_description"), forbidden) || a.Header().Get("Cache-Control") != "no-store" {
		a.t.Errorf("got %d %s, want %d %s", a.Code, a.Body, status, name)
	}
	if r := a.record(); r.Outcome == audit.OutcomeOK || r.RequestID != a.text("request_id") {
		a.t.Errorf("%s is recorded as %+v", a.Body, r)
	}
	return a
}

// record returns the request's last audit record.
func (a answer) record() audit.Record {
	a.t.Helper()
	if len(a.records) == 0 {
		a.t.Fatalf("no audit record of %d %s", a.Code, a.Body)
	}
	return a.records[len(a.records)-1]
}

// notes checks pairs of a field of the last audit record and its value.
func (a answer) notes(pairs ...string) answer {
	a.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := a.record().Fields[pairs[i]]; got != pairs[i+1] {
			a.t.Errorf("the record's %s is %q, want %q: %v", pairs[i], got, pairs[i+1], a.record().Fields)
		}
	}
	return a
}

// wroteNothing checks that the request proposed no command.
func (a answer) wroteNothing() answer {
	a.t.Helper()
	if slices.ContainsFunc(a.records, func(r audit.Record) bool { return r.Type == audit.TypeIntent }) {
		a.t.Errorf("a command was proposed for %d %s", a.Code, a.Body)
	}
	return a
}
