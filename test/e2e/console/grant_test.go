//go:build slow

package consoletest

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/mockissuer"
)

const (
	grantName    = "Name of the policy and role"
	grantButton  = "Create policy and role"
	withLoopback = "outbound { allow_loopback = true }"
)

// code returns the text of the page's last snippet or file.
func (p *page) code() string {
	p.t.Helper()
	p.Until(`document.querySelector(".code pre")`)
	return p.Eval(`[...document.querySelectorAll(".code pre")].at(-1).textContent`)
}

func wantStatus(t *testing.T, r apitest.Reply, status int) {
	t.Helper()
	if r.Status != status {
		t.Errorf("want status %d: %s", status, r)
	}
}

// Each kind of caller gets what was picked and no more, and the apply files make the same changes.
func TestGrantAccess(t *testing.T) {
	t.Parallel()
	n, ci := apitest.New(t, apitest.Settings(withLoopback)), mockissuer.Start(t)
	n.Must("transit/keys/release", object{"type": "ecdsa-p256"})
	n.Must("sys/mounts/team/eu", object{"type": "transit"})
	n.Must("team/eu/keys/cards", nil)
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example"})
	n.Must("jwt/issuers/acme/profiles/access", object{"audience": []string{"api"}})
	n.Must("identity/applications/shop", object{})
	n.Must("sys/auth/pods", object{"type": "kubernetes"})
	n.Must("auth/approle/role/taken", object{})
	files := []string{`application "shop" {}`, `auth "pods" { type = "kubernetes" }`}

	p := logIn(t, n, n.Root(), "#/grant?key="+url.QueryEscape("*"))
	rejected := func(why string, fields ...string) {
		t.Helper()
		p.fill(fields...)
		p.Click(grantButton)
		p.Await(why)
	}
	grant := func(name string) {
		t.Helper()
		p.Fill(grantName, name)
		files = append(files, p.code())
		p.Click(grantButton)
		p.Await("Access granted.")
	}
	p.Click("Service")
	rejected("Choose at least one key", grantName, "shop") // the link's wildcard wasn't picked
	p.Click("team/eu/cards")
	p.Click("acme/access")
	rejected("A policy named default already exists", grantName, "Default")
	rejected("A role named taken already exists", grantName, "taken")
	wantStatus(t, n.Get("sys/policies/acl/taken", n.Root()), http.StatusNotFound)
	rejected("Use only letters", grantName, "a/b")
	p.Fill("Application", "shop")
	p.Await("new role a/b will be able to encrypt with team/eu/cards, and to issue tokens with acme/access.")
	grant(" Shop ")
	if saved := p.download("Download", "shop.hcl"); saved != p.code() {
		t.Errorf("the download differs from the page:\n%s", saved)
	}
	p.Await("Role ID")
	p.Click("Create secret ID")
	p.Click("Create")
	p.Await("shown only this once")
	ids := strings.Fields(p.Eval(`[...document.querySelectorAll("dialog .copyable code")].map((e) => e.textContent).join(" ")`))
	shop := n.Must("auth/approle/login", object{"role_id": ids[0], "secret_id": ids[1]}).Text("auth", "client_token")
	wantStatus(t, n.Post("team/eu/encrypt/cards", shop, object{"plaintext": "aGk="}), http.StatusOK)
	wantStatus(t, n.Post("jwt/sign/acme/access", shop, object{"sub": "a"}), http.StatusOK)
	wantStatus(t, n.Post("team/eu/decrypt/cards", shop, object{}), http.StatusForbidden)

	// After a write fails halfway, a second attempt finishes the grant.
	p.visit("#/grant?key=release")
	p.fill("Platform", "gitlab", "OIDC discovery URL", ci.URL, "Audience", mockissuer.Audience, grantName, "build")
	rejected("numeric ID", "Project ID", "acme/shop")
	rejected("one branch or tag", "Project ID", "42", "Branch name or pattern", "main, dev")
	rejected("Already saved: auth gitlab.", "Allowed refs", "tag", "Tag name or pattern", "v*", "CA certificate", "none")
	p.Fill("CA certificate", ci.CA)
	grant("build")
	for change, valid := range map[[2]string]bool{
		{"ref", "v2"}: true, {"ref", "main"}: false, {"ref_type", "branch"}: false, {"project_id", "421"}: false, {"ref_protected", "false"}: false,
	} {
		claims := object{"project_id": "42", "project_path": "acme/shop", "ref": "v1", "ref_type": "tag", "ref_protected": "true", "pipeline_id": "7"}
		claims[change[0]] = change[1]
		if r := n.Post("auth/gitlab/login", "", object{"role": "build", "jwt": ci.Token(claims)}); valid != (r.Status == http.StatusOK) {
			t.Errorf("a login with %q has status %d", change, r.Status)
		}
	}

	p.visit("#/grant?mount=nowhere&key=release")
	p.Click("Pod")
	rejected("one namespace", "Namespace", "a, b", "Service account", "gate", grantName, "gate")
	p.Fill("Namespace", "shop")
	grant("gate")
	p.Until(`/Warning:.*nowhere/.test(document.querySelector(".notice.warn").innerText)`)

	empty := apitest.New(t, apitest.Settings(withLoopback))
	apply(t, n, "--dry-run", files...)
	apply(t, empty, "--yes", files...)
	apply(t, empty, "--dry-run", files...)
}
