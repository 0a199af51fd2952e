//go:build slow

package consoletest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// The standard administrator can use every management screen, and a service that they set up outlasts their login.
func TestScreensAsTheStandardAdministrator(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Settings(withLoopback))
	idp := mockissuer.Start(t)
	apply(t, n, "--yes", readFile(t, "../../../deploy/roles/roles.hcl"))
	addApprovers(n, idp)
	n.Must("auth/oidc/role/staff", object{"token_policies": "admin", "token_max_ttl": "8h"})
	n.Must("transit/keys/cards", nil)
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	n.Must("jwt/issuers/acme/profiles/access", object{"audience": []string{"api"}})
	n.Must("identity/applications/shop", object{})

	p := signOnAs(t, n, idp, "alice", "#/access")
	for _, screen := range []struct{ link, text string }{
		{"overview", "Recent changes"},
		{"keys", "Usage was counted"},
		{"keys?key=cards", "Live service tokens with access"},
		{"issuers", "acme"},
		{"issuers?issuer=acme", "Key rotation"},
		{"access", "with the root policy"},
		{"access?application=shop", "never logged in"},
		{"access?part=roles&name=oidc/staff", "Bound claims"},
		{"access?part=policies&name=admin", "Who has this policy Roles oidc/staff"},
		{"access?part=limits", "Rate limits"},
		{"access?path=transit/sign/cards&who=policies&name=admin", "Denied: update"},
		{"approvals", "Approvals"},
		{"audit", "created key cards"},
		{"cluster", "Backups"},
		{"grant?key=cards", "acme/access Token profile"},
	} {
		p.visit("#/" + screen.link)
		p.auditShows(screen.text)
		p.lacks("You don't have permission")
	}

	p.Click("Service")
	p.Fill(grantName, "shop")
	p.Click(grantButton)
	p.Await("Role ID")
	p.Click("Create secret ID")
	p.Click("Create")
	p.Await("shown only this once")
	shown := p.Eval(`[...document.querySelectorAll("dialog .copyable code")].map((e) => e.textContent).join(" ")`)
	roleID, secretID, _ := strings.Cut(shown, " ")
	p.Click("Done")
	p.check("grant-done-service")
	p.Click("Log out")
	p.Await("your login's token is revoked")

	login := n.Post("auth/approle/login", "", object{"role_id": roleID, "secret_id": secretID})
	encrypted := n.Post("transit/encrypt/cards", login.Text("auth", "client_token"), object{"plaintext": "aGk="})
	wantStatus(t, encrypted, http.StatusOK)

	records, err := n.Audit()
	must(t, err)
	for _, r := range records {
		if r.Code == "permission_denied" {
			t.Errorf("the administrator was denied %s %s", r.Method, r.Path)
		}
	}
}
