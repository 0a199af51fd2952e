//go:build slow

package recipes

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/oidcprovider"
	"github.com/signet-kms/signet/test/harness/poll"
)

// These tests follow docs/jwt/dex-and-oidc-provider.md with the real programs behind vault proxy.

func TestOIDCProvider(t *testing.T) {
	t.Parallel()
	report(t, "oidc-provider", "9.16.1")
	needSignetAndProxy(t)
	g := startProxyGuide(t, oidcprovider.Install(t))

	source, err := os.ReadFile("../../../docs/examples/token-service/oidc-server.mjs")
	must(t, err)
	if !strings.Contains(strings.ReplaceAll(string(source), "\n    ", "\n"), g.block("js")) {
		t.Error("oidc-server.mjs doesn't contain the page's code")
	}
	g.save("oidc-server.mjs", string(source))

	address := daemon.AddressForTest(t)
	_, port, _ := net.SplitHostPort(address)
	g.background("VAULT_PROXY_ADDR=http://"+g.proxy, "node", "oidc-server.mjs", port)

	g.check(identityServer{
		tokenURL: "http://shop:demo@" + address + "/token",
		form:     url.Values{"grant_type": {"client_credentials"}},
		field:    "access_token",
		jwksURL:  "http://" + address + "/jwks",
	})
}

// dexConfig has one client and one mock user, and takes Dex's address.
const dexConfig = `
issuer: http://%[1]s
web: {http: "%[1]s"}
storage: {type: memory}
oauth2: {passwordConnector: mock}
connectors: [{type: mockPassword, id: mock, name: Mock, config: {username: ana, password: demo}}]
staticClients: [{id: shop, name: Shop, secret: demo}]
`

func TestDex(t *testing.T) {
	t.Parallel()
	r := report(t, "dex", "-")
	needSignetAndProxy(t)
	dex := program(t, "dex")
	g := startProxyGuide(t, t.TempDir())
	r.version = regexp.MustCompile(`Dex Version: (\S+)`).FindStringSubmatch(g.run(g.dir, nil, dex, "version"))[1]

	address := daemon.AddressForTest(t)
	g.save("dex.yaml", fmt.Sprintf(dexConfig, address)+g.block("yaml"))
	g.background(dex, "serve", "dex.yaml")

	login := url.Values{"grant_type": {"password"}, "scope": {"openid"}, "username": {"ana"}, "password": {"demo"}}
	g.check(identityServer{
		tokenURL: "http://shop:demo@" + address + "/token",
		form:     login,
		field:    "id_token",
		jwksURL:  "http://" + address + "/keys",
	})
}

func needSignetAndProxy(t *testing.T) {
	t.Helper()
	needPrograms(t, "vault")
	if serverKind() != "signet" {
		t.Skip("Vault has no key states")
	}
}

// proxyGuide is a reader who has followed the page until the proxy runs.
type proxyGuide struct {
	server
	admin *administrator.Login
	page  string
	dir   string
	proxy string // the address of vault proxy
}

func startProxyGuide(t *testing.T, dir string) proxyGuide {
	page, err := os.ReadFile("../../../docs/jwt/dex-and-oidc-provider.md")
	must(t, err)
	binary, err := daemon.Binary()
	must(t, err)
	must(t, os.Symlink(binary, filepath.Join(dir, "signet")))

	g := proxyGuide{server: start(t), dir: dir, proxy: daemon.AddressForTest(t)}
	g.admin = administrator.LogIn(t, administrator.Server{Address: g.URL, Root: g.Token}, t.TempDir())
	g.page = strings.ReplaceAll(string(page), "127.0.0.1:8100", g.proxy)
	g.shell(g.block("sh"))
	g.shell("signet approle write oidc --ttl 5s --max-ttl 5s")

	g.save("proxy.hcl", g.block("hcl"))
	g.background("VAULT_ADDR="+g.URL, "vault", "proxy", "-config=proxy.hcl")
	return g
}

// block returns the page's first code block in a language.
func (g proxyGuide) block(language string) string {
	return regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(g.page)[1]
}

func (g proxyGuide) save(name, content string) {
	must(g.t, os.WriteFile(filepath.Join(g.dir, name), []byte(content), 0o600))
}

// shell runs a script as the administrator.
func (g proxyGuide) shell(script string) string {
	g.t.Helper()
	env := []string{"PATH=" + g.dir + ":" + os.Getenv("PATH"), "SIGNET_ADDR=" + g.URL, "SIGNET_TOKEN=" + g.admin.Token}
	return g.run(g.dir, env, "bash", "-euo", "pipefail", "-c", script)
}

// background runs a command without a token until the test ends. The command can begin with variables.
func (g proxyGuide) background(command ...string) {
	var log daemon.Log
	cmd := exec.Command("env", command...)
	cmd.Dir = g.dir
	cmd.Env = environment(g.dir)
	cmd.Stdout = &log
	cmd.Stderr = &log
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)

	must(g.t, cmd.Start())
	g.t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait() // reports the kill
		log.PrintIfFailed(g.t, strings.Join(command, " "))
	})
}

// check takes a server through an expired login, a revoked login, a rotation, a compromise, and a deletion.
func (g proxyGuide) check(s identityServer) {
	first := g.awaitToken(s, 1)
	records := g.shell("signet audit search --key oidc --operation transit/sign")
	if !strings.Contains(records, "oidc") {
		g.t.Errorf("the audit log has no signature:\n%s", records)
	}

	// This login expires after the proxy's first one.
	login := g.as(g.shell(`signet approle login "$(cat role-id)" --field client_token < secret-id 2> /dev/null`))
	g.shell("signet approle write oidc --ttl 1h --max-ttl 1h")
	poll.Eventually(g.t, "the proxy's first login expires", func() bool {
		return login.try(http.MethodGet, "auth/token/lookup-self", nil, nil) != nil
	})
	g.awaitToken(s, 1)

	g.shell("signet token revoke --path auth/approle/login")
	g.awaitToken(s, 1)

	g.shell("signet key rotate oidc")
	g.awaitPublished(s, 2)
	g.wantToken(s, 1)

	g.shell("signet key state oidc 2 active")
	second := g.awaitToken(s, 2)
	must(g.t, s.verify(first))

	// Version 1 is still active, but must not sign in place of the compromised version.
	g.shell("signet key state oidc 2 compromised --reason leaked")
	g.awaitPublished(s, 1)
	if s.verify(second) == nil {
		g.t.Error("a token of the compromised version still verifies")
	}
	if _, err := s.token(); err == nil {
		g.t.Error("the server issued a token although the signing version is compromised")
	}

	g.shell("signet key rotate oidc")
	g.awaitToken(s, 3)

	g.shell("signet key config oidc --deletion-allowed; signet key delete oidc")
	poll.Eventually(g.t, "the server stops publishing the deleted key", func() bool {
		_, err := s.keys()
		return err != nil
	})
}

func (g proxyGuide) awaitPublished(s identityServer, count int) {
	g.t.Helper()
	poll.Eventually(g.t, fmt.Sprintf("the server publishes %d keys", count), func() bool {
		keys, err := s.keys()
		return err == nil && len(keys.Keys) == count
	})
}

func (g proxyGuide) kid(version int) string {
	return g.shell(fmt.Sprintf(`signet key read oidc -o json | jq -r '.keys["%d"].kid'`, version))
}

// wantToken expects the next token to come from a version.
func (g proxyGuide) wantToken(s identityServer, version int) {
	g.t.Helper()
	token, err := s.token()
	must(g.t, err)
	must(g.t, s.verify(token))
	if got, want := token.Signatures[0].Header.KeyID, g.kid(version); got != want {
		g.t.Errorf("the token has the kid %s, want %s of version %d", got, want, version)
	}
}

// awaitToken requests tokens until one comes from a version. That token must verify.
func (g proxyGuide) awaitToken(s identityServer, version int) *jose.JSONWebSignature {
	g.t.Helper()
	kid := g.kid(version)

	var token *jose.JSONWebSignature
	poll.Succeeds(g.t, func() (err error) {
		token, err = s.token()
		if err != nil {
			return err
		}
		if token.Signatures[0].Header.KeyID != kid {
			return fmt.Errorf("the token isn't from version %d", version)
		}
		return s.verify(token)
	})
	return token
}

// identityServer says how to get a JWT and the JWKS from a server.
type identityServer struct {
	tokenURL string
	form     url.Values
	field    string // the field of the token response that contains the JWT
	jwksURL  string
}

func (s identityServer) token() (*jose.JSONWebSignature, error) {
	response, err := http.PostForm(s.tokenURL, s.form)
	if err != nil {
		return nil, err
	}

	var fields object
	if err := decodeSuccess(response, &fields); err != nil {
		return nil, err
	}
	token, _ := fields[s.field].(string)
	return jose.ParseSignedCompact(token, []jose.SignatureAlgorithm{jose.RS256})
}

func (s identityServer) keys() (*jose.JSONWebKeySet, error) {
	response, err := http.Get(s.jwksURL)
	if err != nil {
		return nil, err
	}

	var keys jose.JSONWebKeySet
	return &keys, decodeSuccess(response, &keys)
}

func (s identityServer) verify(token *jose.JSONWebSignature) error {
	keys, err := s.keys()
	if err != nil {
		return err
	}
	_, err = token.Verify(keys)
	return err
}

func decodeSuccess(response *http.Response, out any) error {
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return errors.New("the server responded with " + response.Status)
	}
	return json.NewDecoder(response.Body).Decode(out)
}
