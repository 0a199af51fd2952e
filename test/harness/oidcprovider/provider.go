// Package oidcprovider runs a real OpenID provider for tests: npm's oidc-provider, pinned in
// program/package-lock.json. It has one confidential client, which must use PKCE, and the accounts
// [Ana] and [Bob]. Its pages load nothing from elsewhere.
//
// The login page has the field "Account" and the button "Sign in". The consent page has the buttons
// "Allow" and "Deny", and a field "Reason", which a denial sends as its error_description.
package oidcprovider

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"embed"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/testca"
)

// The client's credentials.
const (
	ClientID     = "signet"
	ClientSecret = "secret-of-the-test-client"
)

// The accounts. The scope "email" gives the claim email, which is ACCOUNT@example.com, and the scope
// "groups" the claim groups.
const (
	Ana = "ana" // in the groups staff and release
	Bob = "bob" // in the group staff
)

// host is another site than 127.0.0.1 for a browser, which a mere other port would not be.
const host = "127.0.0.2"

//go:embed program
var program embed.FS

type object = map[string]any

// Provider is a running provider.
type Provider struct {
	URL string // the issuer, with https
	CA  string // its self-signed certificate, in PEM
}

// Start runs a provider until the test ends. Its client may use exactly the given redirect URIs. The
// test is skipped if Node.js or the package is not available.
func Start(t testing.TB, redirectURIs ...string) *Provider {
	t.Helper()
	return start(t, object{"client_id": ClientID, "client_secret": ClientSecret, "redirect_uris": redirectURIs})
}

// StartWithKeys is like Start, but the client has the given id and no secret. It authenticates by
// private_key_jwt with a key of the JWK set, and has only the grant type client_credentials.
func StartWithKeys(t testing.TB, clientID string, jwks []byte) *Provider {
	t.Helper()
	return start(t, object{
		"client_id": clientID, "token_endpoint_auth_method": "private_key_jwt", "jwks": json.RawMessage(jwks),
		"grant_types": []string{"client_credentials"}, "response_types": []string{}, "redirect_uris": []string{},
	})
}

func start(t testing.TB, client object) *Provider {
	t.Helper()
	dir := Install(t)
	cert, key := certificate(t)
	settings, err := json.Marshal(object{
		"host": host, "cert": cert, "key": key,
		"client": client,
		"accounts": object{
			Ana: object{"email": Ana + "@example.com", "email_verified": true, "groups": []string{"staff", "release"}},
			Bob: object{"email": Bob + "@example.com", "email_verified": true, "groups": []string{"staff"}},
		},
	})
	must(t, err, os.WriteFile(filepath.Join(dir, "settings.json"), settings, 0o600))
	process, err := daemon.Start(t.Context(), daemon.Options{Binary: "node", Args: []string{"provider.mjs"}, Dir: dir})
	must(t, err)
	t.Cleanup(func() {
		process.Kill()
		process.Log.PrintIfFailed(t, "oidc-provider")
	})
	return &Provider{process.URL, cert}
}

// Install returns a new directory with the program and its packages.
func Install(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, program))
	npm := exec.Command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline", "--engine-strict")
	npm.Dir = filepath.Join(dir, "program")
	if out, err := npm.CombinedOutput(); bytes.Contains(out, []byte("EINTEGRITY")) || bytes.Contains(out, []byte("EUSAGE")) {
		t.Fatalf("the lock file does not match package.json or a package: %s", out)
	} else if err != nil {
		t.Skipf("oidc-provider needs npm, Node.js 20, and a registry or a filled cache: %v: %s", err, out)
	}
	return npm.Dir
}

func certificate(t testing.TB) (certPEM, keyPEM string) {
	t.Helper()
	cert := testca.Root(t, "oidc-provider", func(c *testca.Cert) {
		c.IPAddresses = []net.IP{net.ParseIP(host)}
		c.KeyUsage |= x509.KeyUsageDigitalSignature
	})
	return cert.PEM(), cert.KeyPEM(t)
}

// LogIn does what a person does in a new browser: it opens authURL, signs in and consents. It returns
// the URL to which the provider then redirects, without opening it.
func (p *Provider) LogIn(t testing.TB, authURL, account string) string {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(p.CA))
	jar, _ := cookiejar.New(nil) // cannot fail
	browser := &http.Client{
		Jar: jar, Timeout: daemon.StartTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}},
		CheckRedirect: func(r *http.Request, _ []*http.Request) error {
			if !strings.HasPrefix(r.URL.String(), p.URL+"/") {
				return http.ErrUseLastResponse
			}
			return nil
		},
	}
	defer browser.CloseIdleConnections()
	response, err := browser.Get(authURL)
	for forms := 0; ; forms++ {
		must(t, err)
		page, readErr := io.ReadAll(response.Body)
		must(t, readErr, response.Body.Close())
		if target := response.Header.Get("Location"); target != "" {
			return target
		}
		if response.StatusCode != http.StatusOK || forms == 2 {
			t.Fatalf("the provider answers %s at %s: %s", response.Status, response.Request.URL.Path, page)
		}
		response, err = browser.PostForm(response.Request.URL.String(), url.Values{"account": {account}})
	}
}

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
