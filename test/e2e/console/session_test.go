//go:build slow

package consoletest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// Logging in, reloading, a second tab, each half alone, and logging out.
func TestSession(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	token := n.NewToken("default")
	p := open(t, n, "#/login")
	p.Fill("Your token", "sgt.wrong")
	p.Press("Enter")
	p.Await("The token is incomplete, expired", "after 30 minutes without input")
	p.check("login")
	for _, c := range [][2]string{ // neighbours have different hints, so that none is left over
		{n.Shares()[0], "unseal share, and it was not sent"}, {"eyJhbGciOiJub25lIn0.e30.", "This is a JWT"},
		{"Unseal Key 1: " + n.Shares()[0], "unseal share, and it was not sent"}, {"sgt.é", "invalid characters"},
	} {
		p.Fill("Your token", c[0])
		p.Press("Enter")
		p.Await(c[1])
	}
	p.Fill("Your token", "export SIGNET_TOKEN='"+token+"'\u200b")
	p.Press("Enter")
	p.Await("Log out", "Session ends in 8 hours")
	p.Reload()
	p.Await("Log out")
	other := p.secondTab("#/cluster")
	other.Await("Log out")

	if seen := p.Eval(`document.cookie`); seen != "" {
		t.Errorf("a script can read the cookie: %q", seen)
	}
	if kept := p.Eval(`JSON.stringify([localStorage, sessionStorage, location.href])`); strings.Contains(kept, "sgt.") {
		t.Errorf("the browser keeps a token: %s", kept)
	}
	var jar struct {
		Cookies []struct{ Name, Value string }
	}
	p.Call("Network.getCookies", nil, &jar)
	if len(jar.Cookies) != 1 {
		t.Fatalf("cookies: %v", jar.Cookies)
	}
	cookie := []string{"Cookie", jar.Cookies[0].Name + "=" + jar.Cookies[0].Value}
	header := []string{wire.HeaderSession, p.Eval(`JSON.parse(localStorage["signet-session"]).session`)}
	n.TrackSecret("the cookie's half", jar.Cookies[0].Value)
	n.TrackSecret("the header's half", header[1])
	want := func(status int, token string, headers ...string) {
		t.Helper()
		if r := n.Do("GET", "auth/token/lookup-self", token, nil, headers...); r.Status != status {
			t.Errorf("with %d headers: %s, want %d", len(headers)/2, r, status)
		}
	}
	want(http.StatusOK, "", append(cookie, header...)...)
	want(http.StatusForbidden, "", cookie...)
	want(http.StatusForbidden, "", header...)

	p.Click("Log out")
	p.Await("You are logged out, in all tabs", "still valid")
	other.Await("Your session has ended")
	want(http.StatusForbidden, "", append(cookie, header...)...)
	want(http.StatusOK, token)
}

func TestLoginWithARole(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/auth/team/ci", object{"type": "approle"})
	n.Must("identity/applications/oncall", object{})
	n.Must("auth/team/ci/role/ops", object{"application": "oncall", "token_ttl": "20m"})
	p := open(t, n, "#/login")
	p.Click("Role ID and secret ID")
	p.Fill("Role ID", n.Get("auth/team/ci/role/ops/role-id", n.Root()).Text("data", "role_id"))
	p.Fill("Secret ID", `"`+n.Must("auth/team/ci/role/ops/secret-id", nil).Text("data", "secret_id")+`"`)
	p.Fill("Auth method path", "auth/team/ci/")
	p.Press("Enter")
	p.Await("oncall", "Log out")
	p.Until(`/Session ends in (1\d|20) minutes/.test(document.body.innerText)`)

	n.Must("auth/token/revoke-accessor", object{"accessor": p.Eval(`JSON.parse(localStorage["signet-session"]).accessor`)})
	p.Reload()
	p.Await("Not logged in")
}

func TestKeyboard(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	p := open(t, n, "#/login")
	p.Await("Your token")
	p.Press("g", "a")
	p.Until(`location.hash === "#/audit"`)
	p.Press("Control+k")
	p.check("commands")
	p.Fill("Find a command", "go clus")
	p.Press("Enter")
	p.Until(`location.hash === "#/cluster"`)

	p.TabTo("Log in")
	p.Press("?")
	p.check("help")
	p.Click("Single keys run commands")
	p.Press("Escape")
	if !p.HasFocus("Log in") {
		t.Error("the focus did not return")
	}
	p.Press("g", "p")
	if hash := p.Eval(`location.hash`); hash != "#/cluster" {
		t.Errorf("single keys are off, but led to %s", hash)
	}
}
