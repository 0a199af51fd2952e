//go:build slow

package recipes

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"net/http"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
	"github.com/signet-kms/signet/test/harness/oidcprovider"
)

// person runs login commands, and does the part of the browser.
type person struct {
	server
	provider *oidcprovider.Provider
	home     string
}

// logIn runs a command that prints the provider's URL and waits for the callback. It returns the
// command's output and error.
func (p person) logIn(account, name string, args ...string) (string, error) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(environment(p.home), "VAULT_ADDR="+p.URL, "SIGNET_ADDR="+p.URL)
	daemon.SignalOnParentExit(cmd, syscall.SIGKILL)
	pipe, err := cmd.StdoutPipe()
	must(p.t, err)
	cmd.Stderr = cmd.Stdout
	must(p.t, cmd.Start())
	var out bytes.Buffer
	link := regexp.MustCompile(regexp.QuoteMeta(p.provider.URL) + `/auth\?\S+`)
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		out.WriteString(lines.Text() + "\n")
		if authURL := link.FindString(lines.Text()); authURL != "" {
			callback, err := http.NewRequestWithContext(ctx, http.MethodGet, p.provider.LogIn(p.t, authURL, account), nil)
			must(p.t, err)
			// The command may exit before its page is sent, so only its own result counts.
			if page, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(callback); err == nil {
				_ = page.Body.Close()
			}
		}
	}
	err = cmd.Wait()
	return out.String(), err
}

// People log in through a real OpenID provider, with Vault's command and with Signet's.
func TestSingleSignOn(t *testing.T) {
	t.Parallel()
	_, port, err := net.SplitHostPort(daemon.AddressForTest(t))
	must(t, err)
	redirectURI := "http://localhost:" + port + "/oidc/callback"
	provider, admin := oidcprovider.Start(t, redirectURI), start(t)
	admin.call(http.MethodPost, "sys/auth/oidc", object{"type": "oidc"}, nil)
	admin.write("auth/oidc/config", object{
		"oidc_discovery_url": provider.URL, "oidc_discovery_ca_pem": provider.CA, "default_role": "release",
		"oidc_client_id": oidcprovider.ClientID, "oidc_client_secret": oidcprovider.ClientSecret,
	})
	admin.write("auth/oidc/role/release", object{
		"user_claim": "email", "oidc_scopes": "email,groups", "bound_claims": object{"groups": "release"}, "claim_mappings": object{"email": "email"},
		"allowed_redirect_uris": "http://localhost:8250/oidc/callback", "token_policies": "release", "token_ttl": "8h",
	})
	admin.mount("signing")
	admin.write("signing/keys/release", object{"type": "ed25519"})
	admin.write("sys/policies/acl/release", object{"policy": `path "signing/sign/release" { capabilities = ["update"] }`})

	// The commands take turns, because they listen on the same port. Each stores its token in its home.
	try := func(t *testing.T, name string, login, sign []string) {
		p := person{connect(t, admin.URL, ""), provider, t.TempDir()}
		if out, err := p.logIn(oidcprovider.Bob, name, login...); err == nil || !strings.Contains(out, `claim "groups" does not match`) {
			t.Errorf("a person outside the group: %v: %s", err, out)
		}
		if out, err := p.logIn(oidcprovider.Ana, name, login...); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		if out := p.run(p.home, []string{"SIGNET_ADDR=" + p.URL}, name, sign...); !strings.Contains(out, "vault:v1:") {
			t.Errorf("no signature: %s", out)
		}
	}
	signatures := 0
	t.Run("vault", func(t *testing.T) {
		r := report(t, "vault", "-")
		r.version = needPrograms(t, "vault")
		try(t, "vault", []string{"login", "-method=oidc", "skip_browser=true", "port=" + port}, []string{"write", "signing/sign/release", "input=aGk="})
		signatures++
	})
	if serverKind() == "vault" { // Signet's command and its audit search need Signet
		return
	}
	t.Run("signet", func(t *testing.T) {
		signet, err := daemon.Binary()
		must(t, err)
		try(t, signet, []string{"login", "--method", "oidc", "--no-browser", "--port", port}, []string{"sign", "release", "/dev/null", "--mount", "signing"})
		signatures++
	})

	var found struct {
		Data struct{ Records []struct{ Line string } }
	}
	admin.call(http.MethodGet, "sys/audit/search?operation=transit/sign", nil, &found)
	for _, record := range found.Data.Records {
		if !strings.Contains(record.Line, `"display_name":"oidc-ana@example.com"`) || !strings.Contains(record.Line, `"metadata.email":"ana@example.com"`) {
			t.Errorf("the record does not name the person: %s", record.Line)
		}
	}
	if len(found.Data.Records) != signatures {
		t.Errorf("%d records of %d signatures", len(found.Data.Records), signatures)
	}
}
