//go:build slow

package consoletest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

// enter reaches fields with Tab and pastes text into them. It takes labels and texts in turn.
func (p *page) enter(labelsAndTexts ...string) {
	p.t.Helper()
	for i := 0; i < len(labelsAndTexts); i += 2 {
		p.TabTo(labelsAndTexts[i])
		p.Paste(labelsAndTexts[i+1])
	}
}

// addApprovers sets up single sign-on at auth/oidc, with the role "staff", which may decide on requests.
func addApprovers(n *apitest.Node, idp *mockissuer.Issuer) {
	n.Policy("approver", `
		path "sys/approvals" { capabilities = ["read"] }
		path "transit/keys/+" { capabilities = ["read"] }
		path "transit/keys/+/approvals" { capabilities = ["read", "update"] }
		path "transit/keys/+/approvals/*" { capabilities = ["read", "update"] }`)
	n.Must("sys/auth/oidc", object{"type": "oidc", "description": "Example Corp", "config": object{"listing_visibility": "unauth"}})
	config := idp.Config()
	config["default_role"] = "staff"
	n.Must("auth/oidc/config", config)
	n.Must("auth/oidc/role/staff", object{
		"user_claim": "sub", "bound_claims": object{"team": "release"}, "token_policies": "approver",
		"allowed_redirect_uris": n.URL() + "/ui/vault/auth/oidc/oidc/callback",
	})
}

// signOnAs follows a link in a new browser, and logs in by keyboard at the method of addApprovers.
func signOnAs(t *testing.T, n *apitest.Node, idp *mockissuer.Issuer, name, path string) *page {
	t.Helper()
	idp.SetPerson(object{"sub": name, "team": "release"}, object{"sub": name})
	p := open(t, n, path)
	p.provider = idp.URL
	p.Call("Security.setIgnoreCertificateErrors", object{"ignore": true}, nil)
	p.press(signOnButton)
	p.Await("Log out")
	return p
}

// askApproval makes a request for a key, and returns the link that the CLI prints for it.
func askApproval(t *testing.T, n *apitest.Node, token, key string, body object) string {
	t.Helper()
	r := n.DoRetrying("POST", "transit/keys/"+key+"/approvals", token, body)
	wantStatus(t, r, http.StatusOK)
	return "#/approvals?id=" + r.Text("data", "id") + "&key=" + key + "&mount=transit"
}

func digestOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

// From an empty cluster, by keyboard alone: create a key, grant a CI job access, see its signature, and approve a request.
func TestDailyWorkByKeyboard(t *testing.T) {
	t.Parallel()
	n, idp := apitest.New(t, apitest.Settings(withLoopback)), mockissuer.Start(t)
	p := open(t, n, "#/login")
	p.enter("Your token", n.Root())
	p.Press("Enter")
	p.Await("Create your first key", "Single node No failure tolerance", "Not scheduled", "Before production 0 of 5 done")
	p.check("overview-empty")
	p.press("Create key")
	p.enter("Name", "release")
	p.Press("Enter")
	p.Await("No role or policy grants access yet", "Last used Never")

	p.press("Grant access")
	p.enter("OIDC discovery URL", idp.URL, "CA certificate", idp.CA, "Repository ID", "42", grantName, "shop")
	p.Await(`"`+idp.URL+`"`, "Jobs in repository 42 that run for the branch main will be able to sign with")
	p.check("grant")
	p.press(grantButton)
	p.Await("Access granted.", `SIGNET_ROLE: "shop"`)
	p.check("grant-done")
	apply(t, n, "--dry-run", p.code())

	jwt := idp.Token(object{"aud": n.URL(), "repository_id": "42", "repository": "acme/shop", "ref": "refs/heads/main", "run_id": "7"})
	job := n.Must("auth/github/login", object{"role": "shop", "jwt": jwt}).Text("auth", "client_token")
	sign := func() apitest.Reply { return n.Post("transit/sign/release", job, object{"input": "aGk="}) }
	wantStatus(t, sign(), http.StatusOK)
	p.press("View key")
	p.Await("shop JWT Sign Read shop", "1 successful", "acme/shop 1")
	p.check("key")

	addApprovers(n, idp)
	p.press(more)
	p.press("Require approval…")
	p.enter("Role", "staff", "Approvers", "ana\nbob", "Required approvals", "1")
	p.check("key-require-approval")
	p.Press("Enter")
	p.Await("Approval required", "1 of 2 approvers")
	link := askApproval(t, n, job, "release", object{"reason": markup, "digests": []string{digestOf("hi")}})
	wantStatus(t, sign(), http.StatusForbidden)
	p.Press("g", "o")
	p.Await("acme/shop asks to sign 1 digest with release", "1 successful 1 denied", "release 1", "A root token is still active")
	p.check("overview")

	p = signOnAs(t, n, idp, "ana", link)
	p.Await("1 approval needed", "ana (you) Your turn", "refs/heads/main", digestOf("hi"), "1 pending")
	p.showsMarkupAsText()
	p.check("approval")
	p.press("Approve")
	p.enter("Comment", "checked the run")
	p.check("approval-confirm")
	p.Press("Enter")
	p.Await("Your approval was recorded", "checked the run Approved", "Approvals Audit log")
	wantStatus(t, sign(), http.StatusOK)
	p.visit("#/approvals?key=release")
	p.Await("acme/shop Completed")
}

func TestApprovalRequests(t *testing.T) {
	t.Parallel()
	n, idp := apitest.New(t, apitest.Settings(withLoopback)), mockissuer.Start(t)
	addApprovers(n, idp)
	n.Must("transit/keys/release", object{"type": "ed25519"})
	n.Must("transit/keys/release/approval-rule", object{"auth_mount": "oidc", "role": "staff", "approvers": "ana,bob", "required": 2})
	n.Must("auth/oidc/role/other", object{"user_claim": "sub", "allowed_redirect_uris": n.URL()})
	job := appRoleToken(n, "build", object{"token_policies": "approver"})
	ask := func(what string, value any) string {
		return askApproval(t, n, job, "release", object{"reason": "Release 2", what: value})
	}

	link := ask("digests", []string{digestOf("app"), digestOf("lib")})
	n.Policy("approver", `
		path "sys/approvals" { capabilities = ["read"] }
		path "transit/keys/release/approvals*" { capabilities = ["read", "update"] }
		path "transit/keys/release/approval-rule" { capabilities = ["read"] }`) // as in docs/signing/approvals.md
	p := signOnAs(t, n, idp, "ana", link)
	app, lib := filepath.Join(t.TempDir(), "app.bin"), filepath.Join(t.TempDir(), "lib.bin")
	must(t, os.WriteFile(app, []byte("app"), 0o600), os.WriteFile(lib, []byte("changed"), 0o600))
	p.ChooseFiles("Choose files", app, lib)
	p.Await(digestOf("app")+" Matches app.bin", digestOf("lib")+" No matching file", "No digest in this request matches lib.bin", "names no run")
	p.Await("Claims not verified", "aren't pinned")
	p.Click("Approve")
	p.Click("Approve")
	p.Await("1 more approval needed", "bob Waiting")

	p.visit(ask("signatures", 3))
	p.Await("You are approving a job, not specific files", "any 3 inputs")
	p.Click("Deny")
	p.Click("Deny")
	p.Await("Sign 3 times with release Denied")
	p.visit(ask("remove_rule", true))
	p.Await("This removes the approval rule")
	p.visit(ask("rule", object{"auth_mount": "oidc", "role": "other", "approvers": "eve", "required": 1}))
	p.Await("This changes how approvers log in", "Proposed rule Required 1 of 1 approver Approvers eve", "Current rule Required 2 of 2")
	p.Await("Proposed login settings", "user_claim")
	p.check("approval-rule")
	p.visit(ask("rule", object{
		"auth_mount": "oidc", "role": "staff", "approvers": "ana,bob", "required": 2,
		"requester_mount": "oidc", "requester_role": "other",
	}))
	p.Await("This changes who can ask and sign", "Proposed requester settings", "Requester role oidc/other")
	p.visit("#/approvals")
	p.Await("Open requests", "build Pending 1 of 2")
	p.lacks("Denied")
	p.check("approvals")
	p.visit("#/approvals?key=release&id=0000000000000000")
	p.Await("Request not found")

	p = logIn(t, n, n.Root(), link)
	p.Click("Approve")
	p.Click("Approve")
	p.Until(`document.querySelector("dialog [role=alert]")`) // root is no approver
	p.Press("Escape")
	p.Click("Cancel request")
	p.Click("Cancel request")
	p.Await("Sign 2 digests with release Canceled")
}

func appRoleToken(n *apitest.Node, name string, settings object) string {
	role := "auth/approle/role/" + name
	n.Must(role, settings)
	return n.Must("auth/approle/login", object{
		"role_id":   n.Get(role+"/role-id", n.Root()).Text("data", "role_id"),
		"secret_id": n.Must(role+"/secret-id", nil).Text("data", "secret_id"),
	}).Text("auth", "client_token")
}

// A caller who can read only one key sees no error, causes no denial, and isn't told that all is well.
func TestScreensWithFewPermissions(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/paused", nil)
	n.Must("transit/keys/paused/state", object{"version": 1, "state": "suspended"})
	n.Policy("one-key", `path "transit/keys/paused" { capabilities = ["read"] }`)
	p := logIn(t, n, n.NewToken("one-key"), "#/login")
	p.Await("Cluster Not checked No permission", "Your access", "Not checked: nodes, backups")
	p.check("overview-few-rights")
	p.lacks("Healthy", "No findings", "Nothing needs attention", "first key")
	for screen, text := range map[string]string{
		"keys": "list on transit/keys/", "issuers": "list on jwt/issuers/", "approvals": "read on sys/approvals",
		"audit": "read and sudo on sys/audit/search", "access": "list on auth/token/accessors/", "grant": "This list is incomplete",
		"access?part=policies": "list on sys/policies/acl/", "access?part=roles": "read on sys/auth",
		"keys?key=paused": "is suspended", "keys?key=other": "transit/keys/other", "grant?key=other": "transit/sign/other",
		"issuers?issuer=acme": "jwt/issuers/acme", "issuers?foreign=corp": "jwt/foreign/corp",
	} {
		p.visit("#/" + screen)
		p.auditShows(text)
	}
	records, err := n.Audit()
	must(t, err)
	for _, r := range records {
		if r.Code == "permission_denied" {
			t.Errorf("the console asked for %s", r.Path)
		}
	}
}

func TestVeryLongNames(t *testing.T) {
	t.Parallel()
	n, idp := apitest.New(t, apitest.Settings(withLoopback)), mockissuer.Start(t)
	long := strings.Repeat("production", 12)
	short := long[:60]
	addApprovers(n, idp)
	n.Must("transit/keys/"+long, object{"type": "ecdsa-p256", "owner": long, "description": long, "tags": object{short: long}})
	n.Must("jwt/issuers/"+short, object{"issuer": "https://login.example/" + long})
	n.Must("jwt/issuers/"+short+"/profiles/"+short, object{"audience": []string{long}, "scopes": []string{long}})
	n.Policy(short, `path "transit/*" { capabilities = ["update"] }`)
	n.Must("identity/applications/"+short, object{})
	job := appRoleToken(n, short, object{"token_policies": short, "application": short})
	wantStatus(t, n.Post("transit/sign/"+long, job, object{"input": "aGk="}), http.StatusOK)
	n.Must("transit/keys/"+long+"/approval-rule", object{"auth_mount": "oidc", "role": "staff", "approvers": long, "required": 1})
	link := askApproval(t, n, job, long, object{"reason": long, "signatures": 1})

	p := logIn(t, n, n.Root(), "#/login")
	for _, screen := range [][3]string{
		{"overview", "#/overview", "Review"}, {"keys", "#/keys", "Unused 1"}, {"key", "#/keys?key=" + long, "Top callers"},
		{"issuer", "#/issuers?issuer=" + short, "15 minutes"}, {"grant", "#/grant?key=" + long, "Apply file"}, {"approval", link, "Waiting"},
	} {
		p.visit(screen[1])
		p.Await(screen[2])
		p.check("long-" + screen[0])
	}
	p.visit("#/audit?key=" + long)
	p.Await("Show all 120 characters")
	if height := p.Eval(`document.querySelector(".chip").offsetHeight`); len(height) > 2 {
		t.Errorf("the filter is %s pixels high", height)
	}
}
