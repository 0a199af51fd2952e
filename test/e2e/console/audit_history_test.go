//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestAuditHistoryAndRoles(t *testing.T) {
	t.Parallel()
	n := apitest.FreshDev(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Policy("ci", `path "transit/sign/web" { capabilities = ["update"] }`)
	n.Policy("ci", `path "transit/sign/web" { capabilities = ["update"] }
		path "transit/*" { capabilities = ["read"] }`)
	n.Policy("ci", `path "transit/sign/web" { capabilities = ["update"] }
		path "transit/*" { capabilities = ["read", "update"] }`)
	n.Must("identity/applications/shop", object{"description": markup})
	n.Must("auth/approle/role/billing", object{"token_policies": "ci", "role_id": "billing-id"})
	secret := n.Must("auth/approle/role/billing/secret-id", object{}).Text("data", "secret_id")
	login := n.Post("auth/approle/login", "", object{"role_id": "billing-id", "secret_id": secret})
	n.Post("transit/sign/web", login.Text("auth", "client_token"), object{"input": "aGk="})
	n.Post("transit/sign/web", auditCaller(n, "maria.fernandez@example.com", "ci"), object{"input": "aGk="})

	n.Policy("auditor", `path "sys/audit/*" { capabilities = ["read", "sudo"] }
		path "sys/policies/acl/*" { capabilities = ["read", "list"] }`)
	auditor := n.Must("auth/token/create", object{"policies": "auditor"})
	p := logIn(t, n, auditor.Text("auth", "client_token"), "#/access?part=policies&name=ci")
	p.Click("History")
	p.auditShows("root updated policy ci", "transit/*: read, update", "root created policy ci")
	p.Click("Include unchanged settings")
	p.check("audit-history")

	p.Fill("Kind", "application")
	p.Fill("Name", "shop")
	p.Click("Show history")
	p.auditShows("created application shop", "onerror")
	p.Until(`!document.querySelector("main img")`)
	p.Fill("Name", auditor.Text("auth", "client_token"))
	p.Click("Show history")
	p.Await("it was not sent")

	p.visit("#/audit")
	p.choose(searches, "What were all changes to keys and access?")
	p.auditShows("created role approle/billing", "created application shop", "updated policy ci")
	p.auditShows("created key transit/web", "version: 1")
	p.check("audit-history-all")
	p.Fill("Period", "2001-01-01")
	p.Click("Show history")
	p.Await("no change in this period")

	p.visit("#/audit?key=web&kind=use")
	p.auditShows("2 callers used web", "role billing 1 successful")
	p.Click("Only role approle/billing")
	p.auditShows("1 row.")

	p.visit("#/audit?text=transit")
	p.auditShows("wrote policy ci")
	p.Press("j", "j", "j", "Enter")
	p.Await("Caller root", "Request ID", "Changes", "transit/*: read, update")
	p.lacks("duration_us")
	p.check("audit-summary")

	p.choose(searches, "What did a token do?")
	p.Fill("JWT, or a token's accessor", auditor.Text("auth", "accessor"))
	p.Press("Enter")
	p.auditShows("logged in to the console", "read the history of an object")
}
