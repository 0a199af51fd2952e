//go:build slow

package operations_test

import (
	"bytes"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/golang-jwt/jwt/v5"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	tokenServiceExamples = "../../../docs/examples/token-service"
	gsonJar              = "/usr/share/java/gson.jar"
)

// signingLanguage describes a program of sign-jwts.md, and its driver in testdata/languages.
type signingLanguage struct {
	name     string // also the language of its block on the page
	file     string
	needs    []string
	command  string // prints a token, as the page shows
	driver   string
	runs     string // starts the driver
	canFork  bool
	oneLogin bool // concurrent calls share a login
}

func TestSigningPrograms(t *testing.T) {
	t.Parallel()
	languages := []signingLanguage{{
		name:    "python",
		file:    "sign_jwt.py",
		needs:   []string{"/usr/bin/python3"},
		driver:  "sign_jwt_driver.py",
		runs:    "exec python3 sign_jwt_driver.py",
		canFork: true,
	}, {
		name:     "js",
		file:     "sign-jwt.mjs",
		needs:    []string{"node"},
		command:  "node sign-jwt.mjs",
		driver:   "sign_jwt_driver.mjs",
		runs:     "exec node sign_jwt_driver.mjs",
		oneLogin: true,
	}, {
		name:    "ruby",
		file:    "sign_jwt.rb",
		needs:   []string{"ruby"},
		command: "ruby sign_jwt.rb",
		driver:  "sign_jwt_driver.rb",
		runs:    "exec ruby sign_jwt_driver.rb",
		canFork: true,
	}, {
		name:    "java",
		file:    "SignJwt.java",
		needs:   []string{"javac", gsonJar},
		command: "java -cp " + gsonJar + " SignJwt.java",
		driver:  "SignJwtDriver.java",
		runs:    "export CLASSPATH=" + gsonJar + ":.; javac ./*.java; exec java -Dfile.encoding=UTF-8 SignJwtDriver",
	}}

	for _, language := range languages {
		t.Run(language.name, func(t *testing.T) {
			g := newGuide(t, "jwt/sign-jwts.md", "openssl", "version")
			apitest.Needs(t, language.needs...)
			p := startSigningProgram(t, g, language)

			p.checkPage(g)
			p.checkLogins()
			p.checkForks()
			p.checkErrors()
			p.checkCredentialFiles()
		})
	}
}

// signingProgram is a running driver, which reaches a development node through a relay.
type signingProgram struct {
	t        *testing.T
	language signingLanguage
	sh       guideShell
	node     *apitest.Node
	relay    *faultyRelay
	driver   *lineProgram
	public   any
}

// signCommand is a line of a driver's input. The driver signs a JWT for each subject, and prints a signResult for each.
type signCommand struct {
	Threads   []string   `json:"threads,omitempty"`   // signed concurrently
	Processes [][]string `json:"processes,omitempty"` // each group is signed by a forked process
}

type signResult struct{ Subject, Token, Error string }

// startSigningProgram starts the driver in a directory that has no other file of the examples.
func startSigningProgram(t *testing.T, g guide, language signingLanguage) *signingProgram {
	for _, file := range []string{tokenServiceExamples + "/" + language.file, "testdata/languages/" + language.driver} {
		fixture.WriteFile(t, filepath.Join(g.dir, filepath.Base(file)), fixture.ReadFile(t, file))
	}

	node := apitest.Dev(t)
	sh := newGuideShell(t, g, node)
	sh.importKey(node)

	block, _ := pem.Decode([]byte(sh.run("openssl pkey -in old.pem -pubout")))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	apitest.NoError(t, err)

	relay := startFaultyRelay(t, node)
	return &signingProgram{
		t:        t,
		language: language,
		sh:       sh,
		node:     node,
		relay:    relay,
		driver:   sh.asService(relay.url + "/").startLineProgram(language.runs),
		public:   public,
	}
}

// checkPage checks that the page quotes the program, and that its command prints a token.
func (p *signingProgram) checkPage(g guide) {
	source := string(fixture.ReadFile(p.t, filepath.Join(g.dir, p.language.file)))
	if !strings.HasSuffix(source, g.blocks(p.language.name)[0]) {
		p.t.Errorf("the page's code differs from %s", p.language.file)
	}
	if p.language.command == "" {
		return // TestTokenServiceUnderGunicorn runs it.
	}

	if !strings.Contains(g.page, p.language.command+"\n") {
		p.t.Errorf("the page doesn't show the command %q", p.language.command)
	}
	token := p.sh.asService(p.node.URL()).run(p.language.command)
	p.wantValid(signResult{Subject: "user:1", Token: token})
}

func (p *signingProgram) checkLogins() {
	p.wantTokens("at first")
	if logins := p.relay.logins.Load(); p.language.oneLogin && logins != 1 {
		p.t.Errorf("concurrent calls logged in %d times, want once", logins)
	}
	p.wantLogins("with a valid token", 0, func() { p.wantTokens("with a valid token") })

	p.revokeLogins()
	p.wantTokens("after a revocation")

	// On a busy machine, such a short token can expire before its first use.
	p.sh.run("signet approle write token-service --ttl 2s")
	p.revokeLogins()
	poll.Eventually(p.t, "the program has a short-lived token", func() bool { return p.signOne().Error == "" })

	p.sh.run("signet approle write token-service --ttl 1h")
	poll.Eventually(p.t, "that token expires", func() bool {
		return p.node.Get("auth/token/lookup-self", p.relay.lastToken()).Code() == "invalid_token"
	})
	p.wantLogins("after the token expired", 1, func() { p.wantValid(p.signOne()) })
}

// checkForks forks a process that has already signed. Workers that shared its connection would get each other's tokens.
func (p *signingProgram) checkForks() {
	if !p.language.canFork {
		return
	}

	const workers, each = 4, 20
	var command signCommand
	for worker := range workers {
		command.Processes = append(command.Processes, subjects("worker "+strconv.Itoa(worker), each))
	}
	for _, result := range p.send(command, workers*each) {
		p.wantValid(result)
	}
}

func (p *signingProgram) checkErrors() {
	p.sh.run(`echo 'path "transit/sign/other" { capabilities = ["update"] }' | signet policy write token-service -`)
	p.wantLogins("after a denial", 0, func() { p.wantError("a denial", "permission_denied") })
	p.sh.run(`echo 'path "transit/sign/tokens" { capabilities = ["update"] }' | signet policy write token-service -`)

	p.relay.fail("/sign/", respondWith(http.StatusServiceUnavailable, `{"code":"no_lease"}`))
	p.wantLogins("during an election", 0, func() { p.wantError("an election", "503") })

	p.relay.fail("/sign/", respondWith(http.StatusForbidden, `{"code":"invalid_token"}`))
	p.wantLogins("when every token is rejected", 1, func() { p.wantError("a rejected new token", "invalid_token") })

	p.relay.fail("/sign/", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	p.wantError("a node that doesn't respond", "time")

	p.revokeLogins()
	p.relay.fail("/login", respondWith(http.StatusBadGateway, "<html>Bad Gateway</html>"))
	p.wantError("a proxy's error page", "502")

	p.relay.fail("/login", respondWith(http.StatusOK, `{"auth":{"client_token":"`+p.relay.lastToken()))
	p.wantError("a truncated login", "json")

	p.relay.fail("/login", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	p.wantError("a closed connection", "")

	p.relay.fail("", nil)
	p.wantTokens("after the errors")
}

func (p *signingProgram) checkCredentialFiles() {
	file := filepath.Join(p.sh.dir, "secret-id")
	secretID := bytes.TrimSpace(fixture.ReadFile(p.t, file))

	p.revokeLogins()
	apitest.NoError(p.t, os.WriteFile(file, []byte("wrong-secret-id"), 0o600))
	p.wantError("a wrong secret ID", "400")

	apitest.NoError(p.t, os.WriteFile(file, fmt.Appendf(nil, "\uFEFF%s\r\n", secretID), 0o600))
	p.wantTokens("with a secret ID that was saved on Windows")
}

func (p *signingProgram) revokeLogins() {
	p.node.Must("sys/leases/revoke-prefix/auth/approle/login", nil)
}

// subjects returns distinct subjects, with characters that JSON has to escape.
func subjects(prefix string, count int) []string {
	var all []string
	for i := range count {
		all = append(all, fmt.Sprintf("%s: \"zoë\" \\ <%d>\n", prefix, i))
	}
	return all
}

func (p *signingProgram) send(command signCommand, count int) []signResult {
	line, err := json.Marshal(command)
	apitest.NoError(p.t, err)
	p.driver.write(string(line))

	results := make([]signResult, count)
	for i := range results {
		apitest.NoError(p.t, json.Unmarshal([]byte(p.driver.read()), &results[i]))
	}
	return results
}

func (p *signingProgram) signOne() signResult {
	return p.send(signCommand{Threads: subjects("one", 1)}, 1)[0]
}

// wantTokens makes concurrent calls, which must all succeed.
func (p *signingProgram) wantTokens(when string) {
	p.t.Helper()
	const calls = 8
	for _, result := range p.send(signCommand{Threads: subjects(when, calls)}, calls) {
		p.wantValid(result)
	}
}

func (p *signingProgram) wantValid(result signResult) {
	p.t.Helper()
	if result.Error != "" {
		p.t.Fatalf("signing for %q failed: %s", result.Subject, result.Error)
	}

	key := func(*jwt.Token) (any, error) { return p.public, nil }
	_, err := jwt.Parse(result.Token, key, jwt.WithValidMethods([]string{"RS256"}), jwt.WithSubject(result.Subject))
	if err != nil {
		p.t.Errorf("the token for %q: %v", result.Subject, err)
	}
}

// wantError expects a call to fail with a stack trace that contains the text, and no credential.
func (p *signingProgram) wantError(cause, text string) {
	p.t.Helper()
	trace := p.signOne().Error
	if trace == "" {
		p.t.Fatalf("%s caused no error", cause)
	}
	if !strings.Contains(strings.ToLower(trace), text) {
		p.t.Errorf("the error for %s doesn't contain %q:\n%s", cause, text, trace)
	}

	secretID := strings.TrimSpace(string(fixture.ReadFile(p.t, filepath.Join(p.sh.dir, "secret-id"))))
	if strings.Contains(trace, secretID) {
		p.t.Errorf("the error for %s contains the secret ID", cause)
	}
	if strings.Contains(trace, p.relay.lastToken()) {
		p.t.Errorf("the error for %s contains the Signet token", cause)
	}
}

func (p *signingProgram) wantLogins(when string, want int64, calls func()) {
	p.t.Helper()
	before := p.relay.logins.Load()
	calls()
	if got := p.relay.logins.Load() - before; got != want {
		p.t.Errorf("the program logged in %d times %s, want %d", got, when, want)
	}
}

// faultyRelay forwards requests to a node, counts the logins, and can respond in the node's place.
type faultyRelay struct {
	url    string
	node   http.Handler
	logins atomic.Int64

	mu        sync.Mutex // guards the fields below
	token     string
	faultPath string
	fault     http.HandlerFunc
}

func startFaultyRelay(t *testing.T, node *apitest.Node) *faultyRelay {
	target, err := url.Parse(node.URL())
	apitest.NoError(t, err)

	relay := &faultyRelay{node: &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}}
	server := httptest.NewServer(relay)
	t.Cleanup(server.Close)
	relay.url = server.URL
	return relay
}

func (f *faultyRelay) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasSuffix(r.URL.Path, "/login") {
		f.logins.Add(1)
	}

	f.mu.Lock()
	if token := r.Header.Get("X-Vault-Token"); token != "" {
		f.token = token
	}
	fault := f.fault
	fails := fault != nil && strings.Contains(r.URL.Path, f.faultPath)
	f.mu.Unlock()

	if !fails {
		f.node.ServeHTTP(w, r)
		return
	}
	_, _ = io.Copy(io.Discard, r.Body) // The server notices a closed connection only after the body.
	fault(w, r)
}

// fail makes fault handle the requests whose path contains the text. A nil fault ends the failures.
func (f *faultyRelay) fail(path string, fault http.HandlerFunc) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.faultPath = path
	f.fault = fault
}

// lastToken returns the Signet token of the latest request that had one.
func (f *faultyRelay) lastToken() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.token
}

func respondWith(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}
}
