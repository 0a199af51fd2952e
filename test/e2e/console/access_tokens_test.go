//go:build slow

package consoletest

import (
	"net/http"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestTokensShowRoleAndRealExpiry(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("creator", `path "auth/token/create" { capabilities = ["update"] }`)
	login := appRoleToken(n, "orders", object{"token_policies": "creator", "token_ttl": "8h", "token_max_ttl": "24h"})
	wantStatus(t, n.Post("auth/token/create", login, object{"display_name": "gateway"}), http.StatusOK)

	p := logIn(t, n, n.Root(), "#/access")
	p.Await("orders creator, default in 8 hours", "creator, default in 8 hours, with its parent")
	p.lacks("approle", "32 days")
	p.check("access-tokens")

	p.Click("token-gateway")
	p.Await("This token expires in 8 hours, with its parent, unless the parent is renewed.")
	p.check("access-child-token")
}

func TestRevokingATokenCanKeepItsChildren(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("revoker", `
		path "auth/token/lookup-accessor" { capabilities = ["update"] }
		path "auth/token/revoke-accessor" { capabilities = ["update"] }`)
	root := n.Must("auth/token/create", object{"display_name": "setup"})
	link := "#/access?accessor=" + root.Text("auth", "accessor")
	parent := root.Text("auth", "client_token")
	child := n.Post("auth/token/create", parent, object{"display_name": "ci", "policies": "default"})

	p := logIn(t, n, n.NewToken("revoker"), link)
	p.Click("Revoke…")
	p.Await("also revokes 1 other token", "Needs update and sudo on auth/token/revoke-orphan")
	p.lacks("Keep the tokens")

	p = logIn(t, n, n.Root(), link)
	p.Click("Revoke…")
	p.Await("The root token token-setup stops working", "This also revokes 1 other token: token-ci.",
		"Keep the tokens")
	p.check("access-revoke-root")
	p.Click("Keep the tokens that it created")
	p.Await("1 token will keep working", "--keep-children")
	p.Click("Revoke")
	p.Await("Its children were kept")

	wantStatus(t, n.Get("auth/token/lookup-self", parent), http.StatusForbidden)
	wantStatus(t, n.Get("auth/token/lookup-self", child.Text("auth", "client_token")), http.StatusOK)
}
