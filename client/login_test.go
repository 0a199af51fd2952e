package client

import (
	"crypto/tls"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/testca"
)

// someJWT returns a text in the form of a JWT, which ends in mark.
func someJWT(mark string) string {
	return "eyJhbGciOiJFUzI1NiJ9.eyJzdWIiOiJyZXBvOmFjbWUvc2hvcCJ9.c2lnbmF0dXJl" + mark
}

func TestExtractJWT(t *testing.T) {
	t.Parallel()
	jwt := someJWT("canary")
	for _, text := range []string{
		jwt, jwt + "\r\n", "\ufeff" + jwt, `"` + jwt + "\"\n", "Bearer " + jwt, "Authorization: bearer " + jwt,
		`{"count":1,"value":"` + jwt + `"}`, "\xff\xfe" + strings.Join(strings.Split(jwt+"\r\n", ""), "\x00") + "\x00",
	} {
		if got, err := ExtractJWT([]byte(text), "f"); err != nil || got.Reveal() != jwt {
			t.Errorf("%q: %v", text, err)
		}
	}
	for text, want := range map[string]string{
		"\n": "f is empty", "null\n": "jq", `{"message":"canary"}`: "returned an error", "ZXlKaGJHY2canary": "base64", "sgt.canary": "exactly one",
		jwt + "\n" + jwt + "2": "exactly one", "a\x00\x00canary": "binary", jwt + strings.Repeat(" ", MaxJWTInput): "longer than",
	} {
		if _, err := ExtractJWT([]byte(text), "f"); !errors.Is(err, ErrNoJWT) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary") {
			t.Errorf("want %q: %v", want, err)
		}
	}
	if _, err := JWTFile(jwt)(t.Context()); !errors.Is(err, ErrNoJWT) || strings.Contains(err.Error(), "canary") {
		t.Errorf("a JWT as the path: %v", err)
	}
}

func TestJWTSourcesReadTheFileForEachLogin(t *testing.T) {
	t.Parallel()
	for path, sourceOf := range map[string]func(*Client, JWTSource) TokenSource{
		"/v1/auth/jwt/login": func(c *Client, jwt JWTSource) TokenSource { return c.JWTAuth("").TokenSource("web", jwt) },
		"/v1/auth/eu/prod/login": func(c *Client, jwt JWTSource) TokenSource {
			return c.KubernetesAuth("auth/eu/prod/").TokenSource("web", jwt)
		},
	} {
		logins, file := serve(t, batchAuth("a"), batchAuth("b")), filepath.Join(t.TempDir(), "jwt")
		first, _ := connect(t, Config{}, logins)
		c, _ := connect(t, Config{Token: sourceOf(first, JWTFile(file))}, serve(t, refuse(403, wire.InvalidToken)))
		if err := doRead(c); !errors.Is(err, ErrNoJWT) {
			t.Errorf("without the file: %v", err)
		}
		for i, jwt := range []string{someJWT("1"), someJWT("2")} {
			writeFile(t, file, []byte(jwt+"\n"))
			_ = c.Token().RevokeSelf(t.Context()) // it logs in only once, and makes the next call log in again
			if got, want := logins.requests()[i], (seen{"PUT", path, "", `{"role":"web","jwt":"` + jwt + `"}`}); got != want {
				t.Errorf("got %v, want %v", got, want)
			}
		}
	}
}

func TestCertLoginPresentsTheCurrentCertificate(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		batchAuth(r.TLS.PeerCertificates[0].Subject.CommonName)(w, r)
	}))
	server.EnableHTTP2, server.TLS = true, &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)
	cfg := Config{Addresses: []string{server.URL}, CACertPEM: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})}
	c, _ := connect(t, cfg)
	if _, err := c.CertAuth("").Login(t.Context(), ""); !errors.Is(err, ErrBadTLS) {
		t.Errorf("without a certificate: %v", err)
	}

	dir := t.TempDir()
	cfg.ClientCert, cfg.ClientKey = filepath.Join(dir, "crt"), filepath.Join(dir, "key")
	replace := func(name string, withKey bool) {
		cert := testca.SelfSigned(t, name)
		writeFile(t, cfg.ClientCert, []byte(cert.PEM()))
		if withKey {
			writeFile(t, cfg.ClientKey, []byte(cert.KeyPEM(t)))
		}
	}
	replace("first", true)
	c, _ = connect(t, cfg)
	for _, step := range []struct{ written, want string }{{"first", "first"}, {"second", "second"}, {"without its key", "second"}} {
		replace(step.written, step.written == step.want)
		if auth, err := c.CertAuth("").Login(t.Context(), ""); err != nil || auth.ClientToken.Reveal() != step.want {
			t.Errorf("%+v: %v", step, err)
		}
		if auth, err := c.Token().RenewSelf(t.Context(), 0); err != nil || auth.ClientToken.Reveal() != step.want {
			t.Errorf("the renewal after %+v: %v", step, err)
		}
	}
}

// setEnvironment gives the test an empty home directory, and of Signet's variables only the given ones.
func setEnvironment(t *testing.T, settings ...string) (home string) {
	const names = "ADDR TOKEN CACERT CLIENT_CERT CLIENT_KEY ROLE JWT JWT_FILE AUTH_METHOD AUTH_MOUNT " +
		"ROLE_ID_FILE SECRET_ID_FILE"
	for _, name := range strings.Fields(names) {
		t.Setenv("SIGNET_"+name, "")
	}
	home = t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		t.Setenv(name, value)
	}
	return home
}

func TestEnvironmentLogsInLast(t *testing.T) {
	server, other := serve(t, batchAuth("login")), serve(t, batchAuth("other"))
	setEnvironment(t, "SIGNET_ADDR="+server.URL, "SIGNET_ROLE=web", "SIGNET_JWT="+someJWT(""), "SIGNET_AUTH_MOUNT=gitlab")
	cfg, logins := FromEnvironment(), 0
	cfg.OnLogin = func(*wire.Auth) { logins++ }
	c, _ := connect(t, cfg)
	expect := func(c *Client, want string) {
		t.Helper()
		if token, err := c.CurrentToken(t.Context()); err != nil || token.Reveal() != want {
			t.Errorf("got %q, %v; want %q", token.Reveal(), err, want)
		}
	}
	expect(c, "login")
	expect(c, "login")
	if seen := server.requests(); len(seen) != 1 || seen[0].uri != "/v1/auth/gitlab/login" || logins != 1 {
		t.Errorf("%d logins: %v", logins, seen)
	}
	if token, err := EnvironmentToken()(t.Context()); err != nil || token.Reveal() != "login" {
		t.Errorf("without a client: %v", err)
	}
	if err := StoreToken(cfg.Addresses, wire.SecretOf("stored")); err != nil {
		t.Fatal(err)
	}
	expect(c, "stored")
	elsewhere, _ := connect(t, Config{Token: cfg.Token}, other)
	expect(elsewhere, "other")
	t.Setenv("HOME", "")
	t.Setenv("USERPROFILE", "")
	expect(c, "login")
	t.Setenv("SIGNET_TOKEN", "variable")
	expect(c, "variable")
}

func TestIncompleteLoginSettings(t *testing.T) {
	server, file := serve(t, batchAuth("a")), filepath.Join(t.TempDir(), "jwt")
	writeFile(t, file, []byte(someJWT("")))
	for want, settings := range map[string][]string{
		"a role alone":        {"SIGNET_ROLE=web"},
		"interactive login":   {"SIGNET_AUTH_METHOD=oidc"},
		"SIGNET_AUTH_MOUNT":   {"SIGNET_AUTH_METHOD=github"},
		"set SIGNET_JWT_FILE": {"SIGNET_AUTH_METHOD=jwt"},
		"unset one":           {"SIGNET_JWT=" + someJWT(""), "SIGNET_JWT_FILE=" + file},
		"the path of a file":  {"SIGNET_JWT=" + file},
		"client certificate":  {"SIGNET_AUTH_METHOD=cert"},
		"needs a role ID":     {"SIGNET_AUTH_METHOD=approle", "SIGNET_ROLE=web"},
		"SIGNET_ROLE_ID_FILE": {"SIGNET_SECRET_ID_FILE=" + file},
	} {
		setEnvironment(t, settings...)
		c, _ := connect(t, FromEnvironment(), server)
		if err := doRead(c); err == nil || !strings.Contains(err.Error(), want) || len(server.requests()) != 0 {
			t.Errorf("%v: want %q: %v", settings, want, err)
		}
	}
}

func TestJWTWinsOverAppRoleFiles(t *testing.T) {
	for method, wantWarnings := range map[string]int{"": 1, "jwt": 0} {
		setEnvironment(t, "SIGNET_ROLE=web", "SIGNET_JWT="+someJWT(""), "SIGNET_ROLE_ID_FILE=missing",
			"SIGNET_AUTH_METHOD="+method)
		server := serve(t, batchAuth("login"))

		var warnings []string
		cfg := FromEnvironment()
		cfg.Warn = func(warning string) { warnings = append(warnings, warning) }
		c, _ := connect(t, cfg, server)

		if _, err := c.CurrentToken(t.Context()); err != nil {
			t.Fatalf("login with the method %q: %v", method, err)
		}
		if uri := server.requests()[0].uri; uri != "/v1/auth/jwt/login" {
			t.Errorf("with the method %q, the login went to %s", method, uri)
		}
		if len(warnings) != wantWarnings {
			t.Errorf("with the method %q, the warnings are %q, want %d", method, warnings, wantWarnings)
		}
	}
}
