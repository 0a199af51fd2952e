//go:build slow

package issuers_test

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// oauthLibDriver makes a library carry out one request.
type oauthLibDriver func(oauthLibRequest) oauthLibReply

// oauthLibSettings is all that a library is told about its client and the issuer.
type oauthLibSettings struct {
	Issuer      string `json:"issuer"`
	Document    string `json:"document"` // the discovery document's name below /.well-known/
	Method      string `json:"method"`   // of client authentication; "" lets x/oauth2 detect it
	ID          string `json:"id"`
	Secret      string `json:"secret"`
	RedirectURI string `json:"redirect_uri"`
}

// oauthLibRequest is one operation. All but configure use the client of the latest configure.
type oauthLibRequest struct {
	Op       string           `json:"op"` // configure, login, refresh, credentials, revoke, introspect or validate
	Library  string           `json:"library"`
	Settings oauthLibSettings `json:"settings,omitzero"`
	Scope    string           `json:"scope"`
	User     string           `json:"user"`
	Token    string           `json:"token"`
	Audience string           `json:"audience"`
}

// oauthLibReply is an operation's result, as the library parsed it.
type oauthLibReply struct {
	Failure string `json:"failure"` // the library's error; "" on success
	Error   string `json:"error"`   // the OAuth error code in it, if any

	Version    string   `json:"version"`    // of the library
	Objections []string `json:"objections"` // of the library's metadata validator

	AccessToken  string  `json:"access_token"`
	TokenType    string  `json:"token_type"`
	ExpiresIn    float64 `json:"expires_in"`
	RefreshToken string  `json:"refresh_token"`
	Scope        string  `json:"scope"`

	Active   *bool  `json:"active"`
	Subject  string `json:"sub"`
	ClientID string `json:"client_id"`
}

// oauthLibFiles copies the drivers to a new directory. That keeps node_modules out of the source
// tree, and makes the files inputs of the test cache.
func oauthLibFiles(t *testing.T) string {
	dir := t.TempDir()
	apitest.NoError(t, os.CopyFS(dir, os.DirFS("testdata/oauth_clients")))
	return dir
}

// oauthLibNode installs the pinned JavaScript libraries and starts their driver, which trusts cert.
func oauthLibNode(t *testing.T, cert string) oauthLibDriver {
	node := apitest.Tool(t, "node")
	npm := exec.Command(apitest.Tool(t, "npm"), "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline", "--engine-strict")
	npm.Dir = oauthLibFiles(t)
	if out, err := npm.CombinedOutput(); err != nil {
		if bytes.Contains(out, []byte("EINTEGRITY")) || bytes.Contains(out, []byte("EUSAGE")) {
			t.Fatalf("the lock file does not match package.json or a package: %s", out)
		}
		t.Skipf("npm ci needs Node.js 20, and a registry or a filled cache: %v: %s", err, out)
	}
	return oauthLibProcess(t, npm.Dir, "NODE_EXTRA_CA_CERTS="+cert, node, "driver.mjs")
}

// oauthLibPython starts the driver of Authlib, which trusts cert. Another python3 in PATH may not
// see Debian's packages.
func oauthLibPython(t *testing.T, cert string) oauthLibDriver {
	return oauthLibProcess(t, oauthLibFiles(t), "REQUESTS_CA_BUNDLE="+cert, apitest.Tool(t, "/usr/bin/python3"), "-I", "driver.py")
}

// oauthLibProcess starts a driver that exchanges lines of JSON. Its first line is an empty reply, or
// a failure that names a missing library.
func oauthLibProcess(t *testing.T, dir, env, program string, args ...string) oauthLibDriver {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Env, cmd.Stderr = dir, append(os.Environ(), env, "no_proxy=127.0.0.1"), t.Output()
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	stdin, errIn := cmd.StdinPipe()
	stdout, errOut := cmd.StdoutPipe()
	t.Cleanup(cancel)
	apitest.NoError(t, errIn, errOut, cmd.Start())
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait() // reports the kill
	})
	requests, replies := json.NewEncoder(stdin), json.NewDecoder(stdout)
	var first oauthLibReply
	apitest.NoError(t, replies.Decode(&first))
	if first.Failure != "" {
		t.Skip(first.Failure)
	}
	return func(req oauthLibRequest) (reply oauthLibReply) {
		if err := errors.Join(requests.Encode(req), replies.Decode(&reply)); err != nil {
			reply.Failure = "the driver: " + err.Error()
		}
		return reply
	}
}

// oauthLibGo drives golang.org/x/oauth2.
type oauthLibGo struct {
	http    *http.Client // follows no redirect
	config  *oauth2.Config
	version string
}

// oauthLibGolang returns the driver of x/oauth2. A test binary's build information lists no
// dependencies, so the version comes from go.mod.
func oauthLibGolang(t *testing.T, n *apitest.Node) oauthLibDriver {
	mod, err := os.ReadFile("../../../go.mod")
	apitest.NoError(t, err)
	version := regexp.MustCompile(`golang\.org/x/oauth2 v(\S+)`).FindSubmatch(mod)[1]
	g := &oauthLibGo{version: string(version), http: &http.Client{
		Transport: n.Transport(), Timeout: 2 * time.Minute,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
	t.Cleanup(g.http.CloseIdleConnections)
	return g.do
}

func (g *oauthLibGo) do(req oauthLibRequest) oauthLibReply {
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient, g.http)
	var token *oauth2.Token
	var err error
	switch req.Op {
	case "configure":
		if err = g.configure(req.Settings); err == nil {
			return oauthLibReply{Version: g.version}
		}
	case "login":
		token, err = g.login(ctx, req)
	case "refresh":
		token, err = g.config.TokenSource(ctx, &oauth2.Token{RefreshToken: req.Token}).Token()
	case "credentials":
		token, err = (&clientcredentials.Config{
			ClientID: g.config.ClientID, ClientSecret: g.config.ClientSecret, Scopes: strings.Fields(req.Scope),
			TokenURL: g.config.Endpoint.TokenURL, AuthStyle: g.config.Endpoint.AuthStyle,
		}).Token(ctx)
	default:
		err = fmt.Errorf("x/oauth2 cannot %s", req.Op)
	}
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return oauthLibReply{Failure: err.Error(), Error: refused.ErrorCode}
	}
	if err != nil {
		return oauthLibReply{Failure: err.Error()}
	}
	reply := oauthLibReply{AccessToken: token.AccessToken, TokenType: token.TokenType, RefreshToken: token.RefreshToken}
	reply.ExpiresIn, _ = token.Extra("expires_in").(float64)
	reply.Scope, _ = token.Extra("scope").(string)
	return reply
}

// configure reads the metadata for x/oauth2, which has no discovery. The locations are those of
// RFC 8414, section 3.1, and OpenID Connect Discovery, section 4.
func (g *oauthLibGo) configure(s oauthLibSettings) error {
	at, err := url.Parse(s.Issuer)
	if err != nil {
		return err
	}
	if s.Document == oauthLibOpenID {
		at.Path += "/.well-known/" + s.Document
	} else {
		at.Path = "/.well-known/" + s.Document + at.Path
	}
	_, body, err := g.get(at.String(), http.StatusOK)
	if err != nil {
		return err
	}
	var metadata struct {
		Authorization string `json:"authorization_endpoint"`
		Token         string `json:"token_endpoint"`
	}
	if err := json.Unmarshal(body, &metadata); err != nil {
		return err
	}
	style := map[string]oauth2.AuthStyle{
		"": oauth2.AuthStyleAutoDetect, "client_secret_basic": oauth2.AuthStyleInHeader, "client_secret_post": oauth2.AuthStyleInParams, "none": oauth2.AuthStyleInParams,
	}[s.Method]
	g.config = &oauth2.Config{
		ClientID: s.ID, ClientSecret: s.Secret, RedirectURL: s.RedirectURI,
		Endpoint: oauth2.Endpoint{AuthURL: metadata.Authorization, TokenURL: metadata.Token, AuthStyle: style},
	}
	return nil
}

func (g *oauthLibGo) login(ctx context.Context, req oauthLibRequest) (*oauth2.Token, error) {
	verifier, state := oauth2.GenerateVerifier(), rand.Text()
	g.config.Scopes = strings.Fields(req.Scope)
	header, _, err := g.get(g.config.AuthCodeURL(state, oauth2.S256ChallengeOption(verifier), oauth2.SetAuthURLParam("login_hint", req.User)), http.StatusFound)
	if err != nil {
		return nil, err
	}
	callback, err := url.Parse(header.Get("Location"))
	if err != nil || callback.Query().Get("state") != state {
		return nil, fmt.Errorf("the login redirects to %s", header.Get("Location"))
	}
	return g.config.Exchange(ctx, callback.Query().Get("code"), oauth2.VerifierOption(verifier))
}

func (g *oauthLibGo) get(at string, status int) (http.Header, []byte, error) {
	resp, err := g.http.Get(at)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != status {
		err = fmt.Errorf("GET %s: status %d: %s", at, resp.StatusCode, body)
	}
	return resp.Header, body, err
}
