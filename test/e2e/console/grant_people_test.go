//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// The roles that Grant access writes let the named people log in to the console, and nobody else.
func TestGrantAccessToPeople(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Settings(withLoopback))
	idp := mockissuer.Start(t)
	addApprovers(n, idp)
	n.Must("transit/keys/release", object{"type": "ecdsa-p256"})

	p := logIn(t, n, n.Root(), "#/grant?key=release")
	p.Click("People")
	p.fill("Groups", "CN=Release,DC=example\n sre \n", grantName, "releasers")
	p.Await("People whose groups claim has CN=Release,DC=example or sre will be able to sign with")
	p.check("grant-people")
	p.Click(grantButton)
	p.Await("Access granted.", "signet login --method oidc --mount oidc --role releasers")
	p.check("grant-done-people")

	p.visit("#/access")
	p.Click("Grant access")
	p.Click("People")
	p.Await("Existing policy None approver")
	p.fill("Allow", "user", "Users", "*@example.com", "Existing policy", "approver", "Name of the role", "alice")
	p.Click("Create role")
	p.Await("Enter one complete email address")
	p.Fill("Users", "alice@example.com")
	p.Click("Create role")
	p.Await("Signet created the role oidc/alice.")

	const denied, loggedIn = "Check the role, and try again", "Log out"
	person := open(t, n, "#/login")
	person.provider = idp.URL
	person.Call("Security.setIgnoreCertificateErrors", object{"ignore": true}, nil)
	for _, c := range []struct {
		role   string
		claims object
		want   string
	}{
		{"releasers", object{"email": "bob@example.com", "groups": []string{"staff"}}, denied},
		{"releasers", object{"email": "bob@example.com", "groups": []string{"staff", "sre"}}, loggedIn},
		{"alice", object{"email": "alice@example.com", "email_verified": false}, denied},
		{"alice", object{"email": "alice@example.com", "email_verified": true}, loggedIn},
	} {
		c.claims["sub"] = "1"
		idp.SetPerson(c.claims, object{"sub": "1"})
		person.Await(signOnButton)
		person.Eval(`document.querySelector("details").open = true`)
		person.Fill("Role at auth/oidc", c.role)
		person.Click(signOnButton)
		person.Await(c.want)

		if c.want == loggedIn {
			person.Click("Log out")
			person.Await("You are logged out")
		}
	}
}
