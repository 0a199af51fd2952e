//go:build slow

package consoletest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

// serverNode starts a node with the issuers "acme" and "other", so that the screen has to choose.
func serverNode(t *testing.T) *apitest.Node {
	n := apitest.New(t)
	n.Must("transit/keys/box", object{"type": "aes256-gcm96"})
	for _, name := range []string{"acme", "other"} {
		n.Must("jwt/issuers/"+name, object{"issuer": "https://login.example/issuers/" + name})
		n.Must("jwt/issuers/"+name+"/profiles/access", object{"audience": []string{"api://orders"}, "subject": "^user:", "scopes": []string{"orders:read"}})
	}
	n.Must("jwt/issuers/acme/profiles/sealed", object{"encrypt": object{"transit_key": "box", "alg": "dir", "enc": "A256GCM"}})
	return n
}

func serverToken(n *apitest.Node, profile, sub string) string {
	return n.Must("jwt/sign/"+profile, object{"sub": sub, "aud": "api://orders", "claims": object{"id": int64(9007199254740993), "note": markup}}).Text("data", "token")
}

// serverPaste pastes text while no field has the focus.
func serverPaste(p *page, text string) {
	p.t.Helper()
	p.Await("Ask the server")
	p.Eval(`document.querySelector("main").focus()`)
	p.Paste(text)
}

func serverRequests(p *page, path string) int {
	return strings.Count(strings.Join(p.Requests(), "\n"), "/v1/"+path)
}

// serverCommand runs the command that the open dialog, or else the screen, shows. The file token.jwt holds the token.
func serverCommand(p *page, n *apitest.Node, token string) string {
	p.t.Helper()
	line := p.Eval(`(document.querySelector("dialog[open]") ?? document).querySelector(".command code").textContent`)
	cmd := exec.Command("sh", "-c", `signet() { "$0" "$@"; }; `+line, apitest.Binary(p.t))
	cmd.Dir, cmd.Env = p.t.TempDir(), []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root()}
	must(p.t, os.WriteFile(filepath.Join(cmd.Dir, "token.jwt"), []byte(token), 0o600))
	must(p.t, os.WriteFile(filepath.Join(cmd.Dir, "claims.json"), []byte(`{"id": 1}`), 0o600))
	out, _ := cmd.CombinedOutput() // a refused token gives an exit code; the caller checks the text
	return string(out)
}

func TestServerIssuesVerifiesAndRevokes(t *testing.T) {
	t.Parallel()
	n := serverNode(t)
	p := logIn(t, n, n.Root(), "#/tokens?issuer=acme&profile=access")
	p.Click("Issue…")
	p.Await("Must match ^user:")
	p.Fill("Subject", "admin")
	p.Fill("Other claims, as a JSON object", `{}, "sub": "user:2"`)
	p.Click("Issue")
	p.Await("The claims are not JSON")
	p.Fill("Other claims, as a JSON object", `{"id": 9007199254740993, "f": 1.0, "note": `+browser.JS(markup)+`}`)
	p.Click("Issue")
	p.Await("claim_not_allowed")
	p.Press("Escape")
	p.checkDialog("server-issue", "Issue…")
	p.Click("Issue…")
	p.Fill("Subject", "user:o'neil & co")
	if out := serverCommand(p, n, ""); !strings.HasPrefix(out, "eyJ") {
		t.Errorf("the copied command printed: %s", out)
	}
	p.Fill("Subject", "user:"+markup)
	p.Click("Issue")
	p.Await("Active, but its audience was not checked", "9007199254740993")
	p.showsMarkupAsText()
	token := p.Value("Token")
	if r := n.Must("jwt/verify/acme", object{"token": token}); !strings.Contains(string(r.Body), `"id":9007199254740993,"f":1.0`) {
		t.Errorf("the claims were changed: %s", r)
	}

	// Typing withdraws the verdict and asks nothing.
	p.Fill("Expected audience", "api://order")
	p.Press("s")
	p.Await("Not checked by the server")
	p.Press("Enter")
	p.Await("Active: the server accepts this token", "Not revoked", "Not used up")
	if got := serverRequests(p, "jwt/verify"); got != 2 {
		t.Errorf("%d verifications, want 2", got)
	}

	p.checkDialog("server-revoke", "Revoke…")
	p.Click("Revoke…")
	p.Click("By subject")
	p.Await("so far for the subject user:" + markup)
	p.Click("This token")
	p.Click("Revoke")
	p.Await("On every node, the issuer now rejects this token", "Rejected: this token was revoked")

	p.Fill("Expected audience", "api://billing")
	p.Fill("Required scopes", "orders:write")
	p.Press("Enter")
	p.Await("Rejected: the token's aud does not contain the required audience", "code is wrong_audience",
		"This token was revoked. The reason code is revoked", "lacks a required scope. The reason code is insufficient_scope")
	p.check("server")
	if out := serverCommand(p, n, token); !strings.Contains(out, "insufficient_scope") {
		t.Errorf("the copied command printed: %s", out)
	}

	// A pasted token goes to its own issuer, whatever the link said.
	p.Fill("Expected audience", "")
	p.Fill("Required scopes", "")
	foreign := n.Must("jwt/sign/other/access", object{"sub": "user:7"})
	serverPaste(p, "Bearer "+foreign.Text("data", "token"))
	p.Await("Active, but", "The issuer other was asked", "Found by the token's iss")
	for choice, whose := range map[string]string{"By subject": "for the subject user:7", "By client": "to the client token:"} {
		p.Click("Revoke…")
		p.Click(choice)
		p.Click("Revoke")
		p.Await("now rejects every token that it has issued so far "+whose, "Rejected: the tokens of its subject or client were revoked")
	}
	p.Click("What did it do?")
	p.Until(`location.hash === ` + browser.JS("#/audit?jti="+foreign.Text("data", "jti")))
}

func TestServerDecryptsAndHandsOver(t *testing.T) {
	t.Parallel()
	n := serverNode(t)
	token := serverToken(n, "acme/access", "user:1")
	nothingKept := func(p *page) {
		t.Helper()
		if kept := p.Eval(`JSON.stringify([sessionStorage, localStorage, location.href])`); !strings.HasPrefix(kept, "[{},") || strings.Contains(kept, token[len(token)-20:]) {
			t.Errorf("the browser keeps the token: %s", kept)
		}
	}
	p := open(t, n, "tokens")
	serverPaste(p, token)
	p.Click("With the server")
	p.Fill("Your token", n.Root())
	p.Press("Enter")
	p.Await("Active, but")
	nothingKept(p)
	p.Click("On this page only")
	p.Until(`location.pathname === "/ui/tokens"`)
	if got := p.Value("Token"); got != token {
		t.Errorf("the page got back %q", got)
	}
	nothingKept(p)
	p.Fill("Expected audience", "api://orders")
	p.Click("With the server")
	p.Await("Active: the server accepts")
	if r := n.Must("jwt/verify/acme", object{"token": token, "single_use": true}); r.At("data", "active") != true {
		t.Errorf("looking used the token up: %s", r)
	}

	// The token is taken once, and an edited one is not sent.
	p.visit("#/cluster")
	p.Until(`!document.title.startsWith("JWT debugger")`)
	p.visit("#/tokens")
	if got := p.Value("Token"); got != "" {
		t.Errorf("the token came back: %q", got)
	}
	asked := serverRequests(p, "jwt/verify")
	p.Fill("Token", token[:strings.LastIndexByte(token, '.')+1]+strings.Repeat("A", 86))
	p.Await("Not checked by the server", "Found by the token's iss")
	p.Click("Verify")
	p.Await("Rejected: the signature does not match")
	if got := serverRequests(p, "jwt/verify"); got != asked+1 {
		t.Errorf("%d verifications, want 1", got-asked)
	}
	p.Click("Revoke…")
	p.Click("By subject")
	p.Await("has not verified this token's signature")
	p.Press("Escape")
	parts := strings.Split(token, ".")
	p.Fill("Token", parts[0]+"."+jwtSegment(`{"sub":"\u0003echo pasted\n"}`)+"."+parts[2])
	p.Await("Found by the token's kid")
	p.Click("Revoke…")
	p.Click("By subject")
	p.Await("# No command")
	p.Press("Escape")

	sealed := serverToken(n, "acme/sealed", "user:2")
	serverPaste(p, sealed)
	p.Await("Name the token's issuer")
	p.Fill("Issuer", "acme")
	p.Click("Decrypt and verify")
	p.Await("Decrypted claims", "9007199254740993", "user:2")
	if p.Eval(`!!window.ran || !!document.querySelector("img")`) != "false" {
		t.Error("text became markup")
	}
	p.check("server-decrypted")
	p.Click("Revoke…")
	p.Await("--jti")
	if out := serverCommand(p, n, ""); !strings.Contains(out, "everywhere") {
		t.Errorf("the copied command printed: %s", out)
	}
	p.Click("Revoke")
	p.Await("Rejected: this token was revoked")
	p.lacks("Decrypted claims")
}

func TestServerWithoutRights(t *testing.T) {
	t.Parallel()
	n := serverNode(t)
	n.Policy("checker", `path "jwt/verify/acme" { capabilities = ["update"] }`)
	p := logIn(t, n, n.NewToken("default", "checker"), "#/tokens?issuer=--address%3Dx&profile=access")
	p.Await("The issuers could not be listed")
	if got := p.Value("Issuer"); got != "" {
		t.Errorf("the link set the issuer to %q", got)
	}
	serverPaste(p, serverToken(n, "acme/access", "user:1"))
	p.Await("Active, but", "Taken from the end of the token's iss", "Needs update on jwt/revoke/acme", "Needs update on jwt/sign/acme/access")
	serverPaste(p, serverToken(n, "other/access", "user:1"))
	p.Await("Not checked: the server gave no result", "Needs update on jwt/verify/other", "Why was it denied?")
	p.lacks("Active, but", "Rejected")

	// A verdict does not outlive its token. The clock leaps at each look, since a refresh may set it back.
	serverPaste(p, serverToken(n, "acme/access", "user:2"))
	p.Await("Active, but")
	p.Until(`(Date.now = ((before) => () => before() + 3600e3)(Date.now), document.body.innerText.includes("expired since the server accepted it"))`)
}
