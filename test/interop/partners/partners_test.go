//go:build slow

// Package partners tests the recipes of docs/jwt/partners.md with other people's programs.
package partners

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/administrator"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/oidcprovider"
)

// python is Debian's, which has the package python3-jwt.
const python = "/usr/bin/python3"

// asCaller runs a command with the token that the page creates.
const asCaller = "SIGNET_TOKEN=$(cat token) "

var commandBlock = regexp.MustCompile("(?s)<!-- test:\n(.*?)-->|```sh\n(.*?)```")

func TestRecipes(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/jwt/partners.md")
	must(t, err)
	script := ""
	for _, block := range commandBlock.FindAllStringSubmatch(string(page), -1) {
		script += block[1] + block[2]
	}
	n, dir := apitest.Dev(t), t.TempDir()
	must(t, os.Symlink(apitest.Binary(t), filepath.Join(dir, "signet")))
	administrator.LogIn(t, administrator.Server{Address: n.URL(), Root: n.Root()}, dir)
	shell := func(t *testing.T, script string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", script)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + ":" + os.Getenv("PATH"), "HOME=" + dir, "SIGNET_ADDR=" + n.URL()}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return strings.TrimSpace(string(out))
	}
	now := func() string { return strconv.FormatInt(time.Now().Unix(), 10) }
	before := now()
	if out := shell(t, script+`for name in ${!jwt_*} vapid_key token; do echo "${!name}" >$name; done`); strings.Contains(out, "warning") {
		t.Errorf("a recipe gets a warning:\n%s", out)
	}
	after := now()

	t.Run("PyJWT finds each partner's header and claims", func(t *testing.T) {
		t.Parallel()
		if err := exec.Command(python, "-c", "import jwt, cryptography").Run(); err != nil {
			t.Skipf("python3-jwt: %v", err)
		}
		program, err := filepath.Abs("testdata/verify.py")
		must(t, err)
		cmd := exec.CommandContext(t.Context(), python, program, before, after)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})

	t.Run("no caller can choose sub or aud", func(t *testing.T) {
		t.Parallel()
		signs := regexp.MustCompile(`\$\(SIGNET_TOKEN=\$token (signet jwt sign .*)\)`).FindAllStringSubmatch(script, -1)
		if len(signs) == 0 {
			t.Fatal("no recipe signs a token")
		}
		for _, sign := range signs {
			for _, claim := range []string{"sub", "aud"} {
				if claim == "aud" && strings.Contains(sign[1], "--aud") {
					continue // each push service is another audience
				}
				command := "account=backup@acme.iam.gserviceaccount.com app=aaaaaaaa-0000-1111-2222-bbbbbbbbbbbb; " + asCaller + sign[1]
				command = regexp.MustCompile(` --`+claim+` \S+`).ReplaceAllString(command, "") + " --" + claim + " other"
				if out := shell(t, command+" 2>&1 || true"); !strings.HasPrefix(out, "signet: ") || !strings.Contains(out, claim) {
					t.Errorf("%s: %s", command, out)
				}
			}
		}
	})

	t.Run("oidc-provider accepts an assertion once", func(t *testing.T) {
		t.Parallel()
		provider := oidcprovider.StartWithKeys(t, "billing-client", []byte(shell(t, "cat jwks.json")))
		shell(t, "signet profile update billing assertion --audience "+provider.URL)
		const sign = asCaller + "signet jwt sign billing assertion --sub billing-client"
		assertion := shell(t, sign)
		for _, step := range []struct{ what, assertion, want string }{
			{"the assertion", assertion, `"access_token"`},
			{"the same again", assertion, `"invalid_client"`},
			{"one while a new version waits", shell(t, "signet issuer rotate billing >/dev/null 2>&1; "+sign), `"access_token"`},
			{"one of a version that is not registered", shell(t, "signet issuer activate billing >/dev/null 2>&1; "+sign), `"invalid_client"`},
		} {
			if got := requestToken(t, provider, step.assertion); !strings.Contains(got, step.want) {
				t.Errorf("%s: %s", step.what, got)
			}
		}
	})
}

// requestToken returns the answer of the provider's token endpoint to a client with this assertion.
func requestToken(t *testing.T, provider *oidcprovider.Provider, assertion string) string {
	t.Helper()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(provider.CA))
	client := &http.Client{Timeout: daemon.StartTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	defer client.CloseIdleConnections()
	response, err := client.PostForm(provider.URL+"/token", url.Values{
		"grant_type": {"client_credentials"}, "client_assertion": {assertion},
		"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
	})
	must(t, err)
	body, err := io.ReadAll(response.Body)
	must(t, err)
	must(t, response.Body.Close())
	return string(body)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
