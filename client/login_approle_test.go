package client

import (
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/poll"
)

const (
	someRoleID   = "0b7e5c1a-52f4-4c0e-9d3b-6a1f0e2d7c88"
	someSecretID = "sgs.canary-0123456789abcdef"
)

// appRoleFiles saves the two texts in private files.
func appRoleFiles(t *testing.T, role, secret string) LoginSettings {
	t.Helper()
	dir := t.TempDir()
	l := LoginSettings{RoleIDFile: filepath.Join(dir, "role-id"), SecretIDFile: filepath.Join(dir, "secret-id")}
	writeFile(t, l.RoleIDFile, []byte(role))
	writeFile(t, l.SecretIDFile, []byte(secret))
	return l
}

func connectWithLogin(t *testing.T, cfg Config, l LoginSettings, s *server) *Client {
	t.Helper()
	source, err := l.TokenSource()
	if err != nil {
		t.Fatalf("TokenSource: %v", err)
	}

	cfg.Token = source
	c, _ := connect(t, cfg, s)
	return c
}

func wantCurrentToken(t *testing.T, c *Client, want string) {
	t.Helper()
	token, err := c.CurrentToken(t.Context())
	if err != nil {
		t.Errorf("CurrentToken: %v", err)
	} else if token.Reveal() != want {
		t.Errorf("the token is %q, want %q", token.Reveal(), want)
	}
}

// wantLogins compares the path and body of each request that the server has received.
func wantLogins(t *testing.T, s *server, want ...string) {
	t.Helper()
	var got []string
	for _, request := range s.requests() {
		got = append(got, request.uri+" "+request.body)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
}

func appRoleRequest(mount, secretID string) string {
	return fmt.Sprintf(`/v1/auth/%s/login {"role_id":%q,"secret_id":%q}`, mount, someRoleID, secretID)
}

func wantErrorWithoutSecret(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil {
		t.Fatalf("there is no error, want %q", want)
	}
	if !strings.Contains(err.Error(), want) {
		t.Errorf("the error is %q, want %q", err, want)
	}
	if strings.Contains(err.Error(), "canary") {
		t.Errorf("the error quotes the secret: %v", err)
	}
}

func TestAppRoleFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	forms := map[string]string{
		"bare":         "<id>",
		"blank lines":  "\n  <id> \r\n\r\n",
		"BOM":          "\ufeff<id>\r\n",
		"quotes":       `"<id>"` + "\n",
		"code fence":   "```\n<id>\n```\n",
		"table":        "Key  Value\n---  -----\n<field>  <id>\naccessor  761ac973\n",
		"JSON":         "{\r\n  \"<field>\": \"<id>\",\r\n  \"secret_id_ttl\": 0\r\n}\r\n",
		"API response": `{"request_id":"r","data":{"<field>":"<id>"}}`,
		"UTF-16":       "<id>\r\n",
	}
	for name, form := range forms {
		t.Run(name, func(t *testing.T) {
			saved := func(field, id string) string {
				text := strings.NewReplacer("<field>", field, "<id>", id).Replace(form)
				if name == "UTF-16" {
					return "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
				}
				return text
			}
			server := serve(t, batchAuth("a"))
			c, _ := connect(t, Config{}, server)

			l := appRoleFiles(t, saved("role_id", someRoleID), saved("secret_id", someSecretID))
			if _, err := c.Login(t.Context(), l); err != nil {
				t.Fatalf("Login: %v", err)
			}
			wantLogins(t, server, appRoleRequest("approle", someSecretID))
		})
	}
}

func TestJSONKeepsACustomSecretIDIntact(t *testing.T) {
	t.Parallel()
	server := serve(t, batchAuth("a"))
	l := appRoleFiles(t, someRoleID, `{"secret_id": "'label: with spaces'"}`)

	wantCurrentToken(t, connectWithLogin(t, Config{}, l, server), "a")
	wantLogins(t, server, appRoleRequest("approle", "'label: with spaces'"))
}

func TestUnusableAppRoleFiles(t *testing.T) {
	t.Parallel()
	const table = "secret id  " + someSecretID + "\naccessor   761ac973\n"
	for _, test := range []struct{ name, role, secret, want string }{
		{"empty role ID", "", someSecretID, "role-id must contain one role_id, but it is empty"},
		{"empty secret ID", someRoleID, "\r\n", "secret-id must contain one secret_id, but it is empty"},
		{"two secret IDs", someRoleID, someSecretID + "\n" + someSecretID, "one secret_id, and nothing else"},
		{"other JSON", someRoleID, `{"errors":["canary"]}`, "one secret_id, and nothing else"},
		{"damaged JSON", someRoleID, `{"secret_id": "canary",}`, "its JSON is invalid"},
		{"null from jq", someRoleID, "null\n", "one secret_id, and nothing else"},
		{"binary", someRoleID, "a\x00\x00canary", "binary data"},
		{"oversized", someRoleID, someSecretID + strings.Repeat("\n", maxIDFile), "longer than 16 KiB"},
		{"swapped", someSecretID, someRoleID, "files are swapped"},
		{"swapped table", table, someRoleID, "files are swapped"},
		{"wrapped", someRoleID, "sgw.canary", "signet unwrap --field secret_id"},
		{"wrapped table", someRoleID, "wrapping token  sgw.canary\nttl  2m\n", "signet unwrap"},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := appRoleFiles(t, test.role, test.secret).TokenSource()
			wantErrorWithoutSecret(t, err, test.want)
		})
	}
}

func TestUnusableAppRolePaths(t *testing.T) {
	files := appRoleFiles(t, someRoleID, someSecretID)
	for _, test := range []struct{ name, variable, path, want string }{
		{"secret ID", "SIGNET_SECRET_ID_FILE", someSecretID, "SIGNET_SECRET_ID_FILE: the value is an ID"},
		{"custom secret ID", "SIGNET_SECRET_ID_FILE", "/canary+of/base64==", "secret_id in SIGNET_SECRET_ID_FILE"},
		{"role ID", "SIGNET_ROLE_ID_FILE", someRoleID, "SIGNET_ROLE_ID_FILE: the value is an ID"},
		{"secret ID as the role", "SIGNET_ROLE_ID_FILE", someSecretID, "SIGNET_ROLE_ID_FILE: the value is an ID"},
		{"directory", "SIGNET_SECRET_ID_FILE", t.TempDir(), "is a directory"},
	} {
		t.Run(test.name, func(t *testing.T) {
			setEnvironment(t, "SIGNET_ROLE_ID_FILE="+files.RoleIDFile, test.variable+"="+test.path)
			server := serve(t, batchAuth("a"))
			c, _ := connect(t, FromEnvironment(), server)

			wantErrorWithoutSecret(t, doRead(c), test.want)
			wantLogins(t, server)
		})
	}
}

func TestSecretIDFileMustBePrivate(t *testing.T) {
	t.Parallel()
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no permission bits")
	}

	l := appRoleFiles(t, someRoleID, someSecretID)
	if err := errors.Join(os.Chmod(l.RoleIDFile, 0o644), os.Chmod(l.SecretIDFile, 0o440)); err != nil {
		t.Fatal(err)
	}
	if _, err := l.TokenSource(); err != nil {
		t.Errorf("with a public role ID and a secret ID for the group: %v", err)
	}

	if err := os.Chmod(l.SecretIDFile, 0o644); err != nil {
		t.Fatal(err)
	}
	_, err := l.TokenSource()
	wantErrorWithoutSecret(t, err, "chmod 600")
}

func TestEnvironmentSelectsAppRole(t *testing.T) {
	files := appRoleFiles(t, someRoleID, someSecretID)
	jwt := "SIGNET_JWT=" + someJWT("")
	jwtRequest := `/v1/auth/jwt/login {"jwt":"` + someJWT("") + `"}`
	for _, test := range []struct {
		name     string
		settings []string
		want     string
	}{
		{"files alone", nil, appRoleRequest("approle", someSecretID)},
		{"mount", []string{"SIGNET_AUTH_MOUNT=auth/eu/ci/"}, appRoleRequest("eu/ci", someSecretID)},
		{"approle over jwt", []string{jwt, "SIGNET_AUTH_METHOD=AppRole"}, appRoleRequest("approle", someSecretID)},
		{"jwt over approle", []string{jwt, "SIGNET_AUTH_METHOD=jwt"}, jwtRequest},
		{"no secret ID", []string{"SIGNET_SECRET_ID_FILE="}, `/v1/auth/approle/login {"role_id":"` + someRoleID + `"}`},
	} {
		t.Run(test.name, func(t *testing.T) {
			both := []string{"SIGNET_ROLE_ID_FILE=" + files.RoleIDFile, "SIGNET_SECRET_ID_FILE=" + files.SecretIDFile}
			setEnvironment(t, append(both, test.settings...)...)
			server := serve(t, batchAuth("a"))
			c, _ := connect(t, FromEnvironment(), server)

			wantCurrentToken(t, c, "a")
			wantCurrentToken(t, c, "a")
			wantLogins(t, server, test.want)
		})
	}
}

func TestLoginSettingsIgnoreOtherTokens(t *testing.T) {
	setEnvironment(t, "SIGNET_TOKEN=variable")
	for _, l := range []LoginSettings{appRoleFiles(t, someRoleID, someSecretID), {JWT: wire.SecretOf(someJWT(""))}} {
		c := connectWithLogin(t, Config{}, l, serve(t, batchAuth("login")))
		wantCurrentToken(t, c, "login")
	}
}

// The new secret ID may allow only one login, however many callers notice it.
func TestReplacedSecretIDCausesOneLogin(t *testing.T) {
	t.Parallel()
	server := serve(t, batchAuth("a"), batchAuth("b"))
	l := appRoleFiles(t, someRoleID, someSecretID)
	c := connectWithLogin(t, Config{}, l, server)
	wantCurrentToken(t, c, "a")

	writeFile(t, l.SecretIDFile, []byte(someSecretID+"\r\n"))
	wantCurrentToken(t, c, "a")

	writeFile(t, l.SecretIDFile, []byte("sgs.second"))
	var callers sync.WaitGroup
	for range 16 {
		callers.Go(func() { wantCurrentToken(t, c, "b") })
	}
	callers.Wait()
	wantLogins(t, server, appRoleRequest("approle", someSecretID), appRoleRequest("approle", "sgs.second"))
}

func TestExpiredAppRoleLoginIsRepeated(t *testing.T) {
	t.Parallel()
	brief := reply(http.StatusOK, `{"auth":{"client_token":"a","accessor":"","token_type":"batch","lease_duration":1}}`)
	server := serve(t, brief, batchAuth("b"))
	c := connectWithLogin(t, Config{}, appRoleFiles(t, someRoleID, someSecretID), server)

	poll.Eventually(t, "a second login", func() bool {
		token, err := c.CurrentToken(t.Context())
		return err == nil && token.Reveal() == "b"
	})
	wantLogins(t, server, appRoleRequest("approle", someSecretID), appRoleRequest("approle", someSecretID))
}

func TestPreviousIDsAreUsedWhileAFileIsUnusable(t *testing.T) {
	t.Parallel()
	revoked := refuse(http.StatusForbidden, wire.InvalidToken)
	denied := refuse(http.StatusBadRequest, wire.InvalidCredentials)
	server := serve(t, batchAuth("a"), revoked, batchAuth("b"), revoked, denied)
	l := appRoleFiles(t, someRoleID, someSecretID)

	var warnings []string
	c := connectWithLogin(t, Config{Warn: func(text string) { warnings = append(warnings, text) }}, l, server)
	wantCurrentToken(t, c, "a")

	writeFile(t, l.SecretIDFile, nil)
	_ = c.Token().RevokeSelf(t.Context()) // the server's response makes the next call log in again
	wantCurrentToken(t, c, "b")
	if len(warnings) != 1 {
		t.Fatalf("the warnings are %q, want one", warnings)
	}

	writeFile(t, l.SecretIDFile, []byte(someSecretID))
	_ = c.Token().RevokeSelf(t.Context())
	if err := os.Remove(l.SecretIDFile); err != nil {
		t.Fatal(err)
	}

	_, err := c.CurrentToken(t.Context())
	wantErrorWithoutSecret(t, err, "the previous role ID and secret ID also failed")
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the error doesn't say that the file is missing: %v", err)
	}
	if len(warnings) != 2 {
		t.Errorf("the warnings are %q, want one for each time that the file became unusable", warnings)
	}
}

func TestSecretIDFromAPipeIsReadOnce(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("the test relies on Linux's /dev/fd")
	}

	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	_, err = w.WriteString(someSecretID)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}

	l := appRoleFiles(t, someRoleID, "")
	l.SecretIDFile = fmt.Sprint("/dev/fd/", r.Fd())
	server := serve(t, batchAuth("a"))
	c := connectWithLogin(t, Config{Warn: func(text string) { t.Errorf("warning: %s", text) }}, l, server)

	wantCurrentToken(t, c, "a")
	wantLogins(t, server, appRoleRequest("approle", someSecretID))
}
