//go:build slow

package consoletest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestAuditorReviewsTheInventory(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/mounts/team", object{"type": "transit"})
	n.Must("team/keys/orders", object{"owner": "shop", "description": "Encrypts orders", "tags": object{"env": "prod"}})
	n.Must("team/keys/orders/rotate", nil)
	n.Must("team/encrypt/orders", object{"plaintext": "aGk="})
	n.Must("transit/keys/web", object{"type": "ed25519", "owner": "@web", "description": `=SUM(1,"2");+3`})
	n.Must("jwt/issuers/acme", object{"issuer": "https://acme.example", "rotation": object{"period": "720h"}})
	n.Policy("auditor", `
path "sys/audit/*"         { capabilities = ["read", "sudo"] }
path "sys/policies/access" { capabilities = ["update", "sudo"] }`)
	n.Policy("encrypters", `path "team/encrypt/orders" { capabilities = ["update"] }`)
	n.Policy("verifiers", `path "jwt/verify/acme" { capabilities = ["update"] }`)
	token := n.NewToken("auditor")

	p := logIn(t, n, token, "#/keys")
	p.Await("acme Issuer", "Unused 2", "Not rotated 2", "Not quantum-safe 2")
	p.check("inventory")

	report := exec.CommandContext(t.Context(), apitest.Binary(t), "audit", "report", "--keys", "-o", "csv")
	report.Env = []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + token}
	want, err := report.Output()
	must(t, err)

	p.Click("Export")
	got := p.download("Export as CSV", "keys.csv")
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("CSV (-CLI +console):\n%s", diff)
	}
	if !strings.Contains(got, `'@web,"'=SUM(1,""2"");'+3"`) {
		t.Errorf("formulas aren't escaped:\n%s", got)
	}
	p.Press("Escape")

	p.Click("Requests")
	p.Until(`document.querySelector("[data-row]")?.textContent === "team/orders"`)
	p.Click("team/orders")
	p.Await("Encrypts orders", "encrypters", "Top callers")
	p.Until(`/v2.*(Just now|ago).*v1.*Never/.test(document.querySelector("main").textContent)`)
	p.check("inventory-key")

	p = logIn(t, n, token, "#/issuers?issuer=acme")
	p.Await("Who has access", "verifiers")
}

func TestDisabledVersionShowsItsRejections(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/orders", nil)
	n.Must("transit/keys/orders/rotate", nil)
	n.Must("transit/keys/orders/config", object{"min_decryption_version": 2})
	old := object{"ciphertext": "vault:v1:AAAA"}
	n.Must("transit/rewrap/orders", object{"batch_input": []object{old, old}})
	n.Policy("auditor", `path "sys/audit/*" { capabilities = ["read", "sudo"] }`)

	p := logIn(t, n, n.NewToken("auditor"), "#/keys")
	p.Await("Unused 0", "Only rejections", "2 rejected")
	p.Click("orders")
	p.Await("Below the minimum", "2 rejected", "backups may still need")

	p = logIn(t, n, n.Root(), "#/keys?key=orders")
	p.Await("Below the minimum", "2 rejected")
	p.check("key-rejections")
	p.choose("More actions", "Delete key…")
	p.Await("This key is still needed", "rejected 2 items in 1 request")
}

func TestTabsShowNoCountsOfAnotherMount(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/mounts/team", object{"type": "transit"})
	for _, key := range []string{"team/keys/orders", "transit/keys/web", "transit/keys/mail"} {
		n.Must(key, object{})
	}

	p := logIn(t, n, n.Root(), "#/keys")
	p.Await("All 3", "Unused 3")

	// From now on, no count of the usage finishes.
	p.Eval(`((plainFetch) => {
		window.fetch = (url, options) => url.includes("usage=") ? new Promise(() => {}) : plainFetch(url, options);
	})(fetch), true`)

	p.Click("Encryption 3")
	p.Await("Counting usage", "Unused 3")

	p.Fill("Mount", "team")
	p.Await("All 1")
	p.lacks("Unused 3")

	// A phone shows the filters on request.
	const mountFilterShows = `document.querySelector("select[aria-label=Mount]").checkVisibility()`
	p.Resize(360, 740)
	p.Until("!" + mountFilterShows)
	p.Click("Filters (1)")
	p.Until(mountFilterShows)
	p.Resize(1600, 1000)

	p.Click("Deleted")
	p.Await("Deleted from team")
	p.Fill("Mount", "transit")
	p.Await("Deleted from transit")
	p.lacks("All 1")
}

func TestUserWithOneKeySeesIt(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	for _, name := range []string{"mine", "hidden", "forbidden"} {
		n.Must("transit/keys/"+name, object{"type": "ed25519"})
	}
	n.Policy("one", `
path "transit/keys/mine"      { capabilities = ["read"] }
path "transit/sign/mine"      { capabilities = ["update"] }
path "transit/keys/h*"        { capabilities = ["read"] }
path "transit/keys/forbidden" { capabilities = ["deny"] }`)

	p := logIn(t, n, n.NewToken("one"), "#/keys")
	p.Await("mine transit read, sign")
	p.lacks("hidden", "forbidden")
	p.check("keys-granted")
	p.Click("mine")
	p.Await("Public key")

	n.Policy("lister", `path "transit/keys/*" { capabilities = ["list", "read"] }`)
	p = logIn(t, n, n.NewToken("lister"), "#/keys?sort=-name")
	p.Await("mine Ed25519 Manual hidden", "Needs read and sudo on sys/audit/inventory")
	p.check("keys-of-mount")
}

func TestLastUseNeedsNoInventory(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/busy", nil)
	n.Must("transit/keys/idle", nil)
	n.Must("transit/encrypt/busy", object{"plaintext": "aGk="})
	n.Policy("counter", `
path "transit/keys/*"  { capabilities = ["list", "read"] }
path "sys/audit/count" { capabilities = ["read", "sudo"] }`)

	p := logIn(t, n, n.NewToken("counter"), "#/keys")
	p.Until(`/busy.*(Just now|ago).*idle.*None found in 7 days/.test(document.querySelector("main").textContent)`)
	p.Click("busy")
	p.Until(`/Last used(Just now|\d+ minutes? ago)/.test(document.querySelector("main").textContent)`)
}
