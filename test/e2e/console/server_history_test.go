//go:build slow

package consoletest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// cloneOf starts a second server on a copy of a node's files, as a thief with its shares could.
func cloneOf(t *testing.T, n *apitest.Node) *apitest.Node {
	t.Helper()
	dir := t.TempDir()
	left := apitest.ExistingData{DataDir: filepath.Join(dir, "data"), AuditDir: filepath.Join(dir, "audit"), RootToken: n.Root(), Shares: n.Shares(), Killed: []bool{false}}
	n.Stop()
	must(t, exec.Command("cp", "-a", n.DataDir(), left.DataDir).Run(), exec.Command("cp", "-a", n.AuditDir(), left.AuditDir).Run())
	n.Start()
	n.Unseal()
	clone := apitest.Adopt(t, left)
	clone.Unseal()
	return clone
}

func TestServerShowsATokensHistory(t *testing.T) {
	t.Parallel()
	n := serverNode(t)
	token := serverToken(n, "acme/access", "user:1")
	n.Must("jwt/verify/acme", object{"token": token, "audience": "elsewhere"})
	p := logIn(t, n, n.Root(), "#/tokens")
	serverPaste(p, token)
	p.Await("Active, but")
	if serverRequests(p, "jwt/status") > 0 {
		t.Error("the logs were searched without a click")
	}
	p.Click("Look up its history")
	p.Await("Issued here. It is active.", "Issued for root", ": wrong_audience", "Verified for root", "signet jwt status acme token.jwt")
	p.check("server-history")

	p.Click("Revoke…")
	p.Click("Revoke")
	p.Await("the issuer now rejects")
	p.lacks("It is active.")
	p.Click("Look up its history")
	p.Await("Issued here. It is revoked.", "Revoked for root")
	p.Click(p.Eval(`document.querySelector(".events a").textContent`))
	p.auditShows("Issued a JWT by acme/access", "Caller root", "Download receipt")

	other := serverToken(n, "acme/access", "user:2")
	p.visit("#/tokens")
	serverPaste(p, other[:strings.LastIndex(other, ".")]+token[strings.LastIndex(token, "."):])
	p.Click("Look up its history")
	p.Await("Unknown whether it was issued here. It is invalid: bad_signature.")
	p.Until(`document.querySelector(".notice.warn li")`)
	serverPaste(p, other)
	p.Await("Active, but")
	p.lacks("Unknown whether")

	verifier := logIn(t, n, n.Allow("verifier", "jwt/*", "update", "list"), "#/tokens?issuer=acme")
	serverPaste(verifier, other)
	verifier.Await("Needs sudo on jwt/status/acme")
}

func TestServerSaysThatAKeyHasLeaked(t *testing.T) {
	t.Parallel()
	n := serverNode(t)
	forged := serverToken(cloneOf(t, n), "acme/access", "user:1")
	p := logIn(t, n, n.Root(), "#/tokens?audience=api://orders")
	serverPaste(p, forged)
	p.Await("Active: the server accepts this token.")
	p.Click("Look up its history")
	p.Await("Valid signature, never issued here: the key has leaked.", "Version 1 of the issuer's key signed it elsewhere.", "signet issuer compromise acme ")
	p.lacks("the server accepts")
	p.check("server-leak")
	p.Click("Open the issuer")
	p.Click(more)
	p.Await("Mark as compromised…")
	p.visit("#/audit?operation=jwt/status")
	p.auditShows("looked up the history of a JWT of acme never issued here")
}
