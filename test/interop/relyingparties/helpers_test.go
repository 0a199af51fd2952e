//go:build slow

package relyingparties

import (
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	exampleDir = "../../../docs/examples/login"
	timeout    = 2 * time.Minute // bounds every wait; long, because tests share few cores
)

type object = map[string]any

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed", name)
	}
	return path
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func writeFile(t *testing.T, dir, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(dir, name)
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// serve runs a program with only the given environment until the test ends, and waits until it listens.
func serve(t *testing.T, name, address string, env []string, program string, args ...string) {
	t.Helper()
	log, exited := &daemon.Log{}, make(chan struct{})
	cmd := exec.Command(program, args...)
	cmd.Stdout, cmd.Stderr, cmd.Env = log, log, append([]string{}, env...)
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	must(t, cmd.Start())
	go func() { _ = cmd.Wait(); close(exited) }()
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		<-exited
		log.PrintIfFailed(t, name)
	})
	poll.Eventually(t, name+" listens", func() bool {
		select {
		case <-exited:
			t.Fatalf("%s has exited", name)
		default:
		}
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

// register makes an application a client of the issuer acme, and returns its secret.
func register(n *apitest.Node, name string, settings object) (secret string) {
	n.Must("identity/applications/"+name, object{})
	if settings["token_endpoint_auth_method"] != "none" {
		n.Must("auth/approle/role/"+name, object{"application": name})
		secret = n.Must("auth/approle/role/"+name+"/secret-id", nil).Text("data", "secret_id")
	}
	client := object{"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"}}
	maps.Copy(client, settings)
	n.Must("jwt/issuers/acme/clients/"+name, client)
	return secret
}

func idTokenOf(token *oauth2.Token) string {
	text, _ := token.Extra("id_token").(string)
	return text
}

// decode returns the header and the claims of a JWT, unverified.
func decode(t *testing.T, jwt string) (header, claims object) {
	t.Helper()
	token, err := jose.Parse(jwt)
	must(t, err)
	must(t, json.Unmarshal(token.Header.Raw, &header), json.Unmarshal(token.Payload, &claims))
	return header, claims
}

// visitor is a browser without scripts. It keeps cookies, and follows no redirect.
type visitor struct {
	t    *testing.T
	http *http.Client
}

type response struct {
	*http.Response
	text string
}

// newVisitor returns a browser without cookies. transport may be nil.
func newVisitor(t *testing.T, transport http.RoundTripper) visitor {
	if transport == nil {
		transport = &http.Transport{DisableKeepAlives: true}
	}
	jar, _ := cookiejar.New(nil) // cannot fail
	return visitor{t, &http.Client{
		Jar: jar, Timeout: timeout, Transport: transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// do sends a request. headers are names and values in turn.
func (v visitor) do(method, url, form string, headers ...string) response {
	v.t.Helper()
	req, err := http.NewRequestWithContext(v.t.Context(), method, url, strings.NewReader(form))
	must(v.t, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	r, err := v.http.Do(req)
	must(v.t, err)
	body, err := io.ReadAll(r.Body)
	must(v.t, err, r.Body.Close())
	return response{r, string(body)}
}
