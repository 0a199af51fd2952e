//go:build slow

package consoletest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

// runIssuersCommand runs the first command on the page, or in its dialog, that starts with prefix, in a shell.
func runIssuersCommand(p *page, n *apitest.Node, prefix, extra string) {
	p.t.Helper()
	find := `[...(document.querySelector("dialog[open]") ?? document).querySelectorAll(".command code")]
		.map((e) => e.textContent).find((text) => text.startsWith(` + browser.JS(prefix) + `))`
	p.Until(find)
	line := p.Eval(find) + " " + extra
	sh := exec.Command("sh", "-c", `signet() { "$0" "$@"; }; `+line, apitest.Binary(p.t))
	sh.Env = []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root(), "HOME=" + p.t.TempDir()}
	if out, err := sh.CombinedOutput(); err != nil {
		p.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

// showTimeline unfolds an issuer's full timeline, without moving the focus.
func (p *page) showTimeline() {
	p.t.Helper()
	p.Until(`document.querySelector(".schedule").open = true`)
}

// wantIssuerTimeline checks that the table has each event of jwt/rotation, in a row with its time to the second.
func wantIssuerTimeline(t *testing.T, p *page, n *apitest.Node, issuer string) {
	t.Helper()
	p.showTimeline()
	words := map[string]string{"published": "(is|was) published", "active": "start(s|ed) signing", "retired": "(is|was) retired", "removed": "is removed"}
	schedule, err := n.Client(n.Root()).JWT().Rotation(t.Context(), issuer)
	must(t, err)
	for _, e := range schedule.Timeline {
		p.Until(fmt.Sprintf(`[...document.querySelectorAll(".rotation-events tr")].some((row) => /^%s UTC.*Version %d %s/.test(row.textContent))`,
			e.Time.Format(time.DateTime), e.Version, words[e.Event]))
	}
}

// wantIssuerLanes waits until the picture's rows have these bars, as in "pending, signs".
func wantIssuerLanes(p *page, rows ...string) {
	p.t.Helper()
	p.Until(`[...document.querySelectorAll(".track")].map((row) => [...row.children].map((bar) => bar.textContent).join(", ")).join("; ") === ` +
		browser.JS(strings.Join(rows, "; ")))
}

func wantIssuersReason(t *testing.T, n *apitest.Node, operation, reason string) {
	t.Helper()
	records, err := n.Audit()
	must(t, err)
	if !slices.ContainsFunc(records, func(r audit.Parsed) bool { return r.Operation == operation && r.Fields["reason"] == reason }) {
		t.Errorf("no record of %s has the reason %q", operation, reason)
	}
}

// Rotating by keyboard alone, cancelling, a rotation by period, suspending, and a compromise.
func TestIssuerRotation(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	n := c.Nodes[0]
	p := logIn(t, n, n.Root(), "#/issuers")
	p.Await("No issuer yet")
	runIssuersCommand(p, n, "signet issuer create", "")
	n.Must("jwt/issuers/web", object{"issuer": "https://login.acme.example", "rotation": object{"lead_time": "2h"}})
	n.Must("jwt/issuers/web/profiles/access", object{"audience": []string{"api://orders"}})
	token := n.Must("jwt/sign/web/access", object{"sub": "user:1"}).Text("data", "token")
	n.Must("jwt/issuers/zippy", object{"issuer": "https://zippy.example", "jwks_max_age": 1})
	n.Must("jwt/issuers/zippy/profiles/access", object{})
	n.Must("jwt/rotate/zippy", nil)
	web := func() wire.IssuerData {
		data, err := n.Client(n.Root()).JWT().ReadIssuer(t.Context(), "web")
		must(t, err)
		return data
	}
	p.Reload()
	p.Click("acme")
	p.Click("Full timeline")
	p.Await("Next rotation in 30 days", "v1 is signing", "Publish v2", "Switch to v2", "lead time of 10 minutes", "Version 1 is retired")
	wantIssuerTimeline(t, p, n, "acme")
	wantIssuerLanes(p, "pending, signs", "signs, verifies", "1, 1 and 2")

	p.Press("g", "i")
	p.Await("zippy")
	p.Press("j", "j", "Enter")
	p.Await("No rotation of web is planned: version 1 signs until you rotate")
	wantIssuerTimeline(t, p, n, "web")
	p.Press("r")
	p.Await("Rotate the key of web", "signet issuer rotate web")
	p.check("issuers-rotate")
	p.TabTo("Rotate")
	p.Press("Enter")
	p.Await("Version 2 takes over signing in 2 hours", "v2 Pending")
	p.Await("Switch to v2 " + web().Versions[1].ActiveAt.Format("Jan 2, 15:04 UTC"))
	wantIssuerTimeline(t, p, n, "web")
	wantIssuerLanes(p, "pending, signs", "signs, verifies", "1, 1 and 2, 2")
	p.check("issuers")
	p.checkDialog("issuers-cancel", more, "Cancel the rotation…")
	p.Press("Enter", "ArrowDown", "ArrowDown", "Enter")
	p.TabTo("Erase version 2")
	p.Press("Enter")
	p.Await("The rotation was canceled", "No rotation of web is planned", "v2 Destroyed")
	if !p.HasFocus(more) {
		t.Error("the focus did not stay on the menu's button")
	}

	p.checkDialog("issuers-suspend", "Suspend version 1")
	p.Press("Enter")
	p.Fill("Reason", "it's <img src=x>")
	p.Await(`--reason "it's <img src=x>"`)
	p.Fill("Reason", "it's "+markup)
	p.Await(noCommand)
	p.Press("Enter")
	p.Await("This issuer issues no tokens now: version 1 is suspended")
	wantIssuerLanes(p, "signs, suspended", "1, no key")
	wantIssuersReason(t, n, "jwt/issuers/state", "it's "+markup)
	p.Click("Re-enable version 1")
	p.Click("Re-enable")
	p.Await("Version 1 was re-enabled", "Warning: verifiers that fetched the JWKS", "v1 Active")

	before := web().Revision
	p.checkDialog("issuers-compromise", more, "Mark as compromised…")
	p.Press("Enter")
	p.press("Mark as compromised…")
	p.Await("Nothing has changed yet", "rejects every token of version 1", "A new version signs immediately", "Affected profiles: access")
	for _, form := range [][2]string{{" ", "web"}, {markup, "we"}} {
		p.Fill("Reason", form[0])
		p.Fill("Type web to confirm", form[1])
		p.Press("Enter")
		p.Until(`document.querySelector("dialog [type=submit]").ariaDisabled === "true"`)
	}
	p.Fill("Reason", "it's lost")
	runIssuersCommand(p, n, "signet issuer compromise web", "--dry-run")
	p.Fill("Type web to confirm", "web")
	p.Fill("Reason", strings.Repeat("x", 257))
	p.Press("Enter")
	p.Await("'reason' must be at most 256 bytes")
	if after := web().Revision; after != before {
		t.Fatalf("dry runs and refused forms changed the revision from %d to %d", before, after)
	}
	p.Fill("Reason", "a disk was lost")
	p.Click("Mark version 1 compromised")
	p.Await("v1 Compromised", "version 3 signs until you rotate")
	wantIssuersReason(t, n, "jwt/compromise", "a disk was lost")
	if r := n.Must("jwt/verify/web", object{"token": token}); r.At("data", "reason") != "key_compromised" {
		t.Errorf("a token of the compromised version: %s", r)
	}

	// A version that was retired comes back as retired.
	c.Eventually("the rotation of zippy", func() bool {
		return n.Get("jwt/issuers/zippy", n.Root()).At("data", "active_version") == json.Number("2")
	})
	p.visit("#/issuers?issuer=zippy")
	p.Await("v1 Retired", "v2 Active")
	wantIssuerTimeline(t, p, n, "zippy")
	p.Click("Suspend version 1")
	runIssuersCommand(p, n, "signet issuer state zippy", "")
	p.Reload()
	p.showTimeline()
	p.Await("It is not removed while it is suspended")
	p.lacks("issues no tokens")
	p.Click("Re-enable version 1")
	p.Click("Re-enable")
	p.Await("v1 Retired")
}

// An issuer's profiles, clients and grants, and a caller who may only read one issuer.
func TestIssuerFacts(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("jwt/issuers/constructor", object{"issuer": "https://login.acme.example", "rotation": object{"period": "720h"}})
	n.Must("jwt/issuers/constructor/profiles/access", object{"audience": []string{"api://orders"}, "scopes": []string{"read"}, "subject": markup + "|user"})
	n.Must("identity/applications/shop", object{})
	n.Must("jwt/issuers/constructor/clients/shop", object{
		"grant_types": []string{"authorization_code", "refresh_token"}, "profiles": []string{"access"}, "redirect_uris": []string{"https://shop.example/cb"},
		"token_endpoint_auth_method": "none", "dpop_bound_access_tokens": false,
	})
	n.Must("jwt/grant/constructor/access", object{"client_id": "shop", "sub": "user's", "scope": "read"})
	n.Must("jwt/issuers/shared", object{"issuer": "https://shared.example", "alg": "HS256"})

	p := logIn(t, n, n.Root(), "#/issuers")
	p.Click("constructor")
	p.Await("https://login.acme.example/jwks.json", "Token endpoint https://login.acme.example/token", "access api://orders read 15 minutes 1")
	p.Click("access")
	p.Until(`document.querySelector("a[href='#/tokens?issuer=constructor&profile=access&issue=true']") && document.querySelector("a[href='#/audit?key=constructor']")`)
	p.showsMarkupAsText()
	p.Expand("shop")
	p.Await("https://shop.example/cb")
	p.Fill("Subject", "user's")
	p.Press("Enter")
	p.Await("1 grant.", "shop has the scope “read” and 1 login")
	p.check("issuers-facts")
	runIssuersCommand(p, n, "signet grant revoke", "")
	p.Click("Show grants")
	p.Await("0 grants.")

	p.Click("Issuers")
	p.Await("No automatic rotation")
	p.check("issuers-list")
	p.Fill("Find an issuer", "har")
	p.Press("Enter")
	p.Await("No rotation of shared is planned", "the secret is never published")
	wantIssuerLanes(p, "signs", "nothing: only Signet can verify")
	runIssuersCommand(p, n, "signet issuer config shared", "")
	p.Reload()
	p.Await("Next rotation in 30 days", "Create v2")
	p.visit("#/issuers?issuer=missing")
	p.Await("There is no issuer missing")

	p = logIn(t, n, n.Allow("reader", "jwt/issuers/constructor", "read"), "#/issuers")
	p.Await("Needs list on jwt/issuers/. Why was it denied?")
	p.Fill("Find an issuer", "constructor")
	p.Press("Enter")
	p.Click(more)
	p.Await("Key rotation Every 30 days", "Needs read on jwt/rotation/constructor. Why was it denied?",
		"Needs update on jwt/rotate/constructor", "Needs update and sudo on jwt/compromise/constructor", "Needs update on jwt/issuers/constructor/state")
	p.Press("Escape", "r")
	p.lacks("Rotate the key of", "No issuer yet", "None yet")
	p.Click("Keys")
	p.Await("Needs list on transit/keys/. Why was it denied?")
	p.Await("You can't list all keys")
	p.lacks("No keys yet")
}

// Keys on a nested mount: pages, search, usage, rotating, suspending, and deleted and restored keys.
func TestIssuersTransitKeys(t *testing.T) {
	t.Parallel()
	c := apitest.NewCluster(t, 1)
	n := c.Nodes[0]
	n.Must("sys/mounts/team/eu", object{"type": "transit", "description": markup})
	n.Must("team/eu/keys/invoices", object{"auto_rotate_period": "720h"})
	n.Must("team/eu/encrypt/invoices", object{"plaintext": "aGk="})
	n.Must("team/eu/keys/constructor", object{"type": "ed25519"})
	n.Must("team/eu/keys/constructor/config", object{"rotation_lead_time": "2h"})
	n.Must("team/eu/keys/constructor/rotate", nil)
	n.Must("team/eu/keys/gone", object{})
	n.Must("team/eu/keys/gone/config", object{"deletion_allowed": true})
	n.Do("DELETE", "team/eu/keys/gone", n.Root(), nil)
	for i := range 101 {
		n.Must(fmt.Sprintf("transit/keys/k%03d", i), object{})
	}

	p := logIn(t, n, n.Root(), "#/issuers")
	p.Click("Keys")
	p.Await("k098")
	p.lacks("k100")
	p.Click("Next page")
	p.Await("k100 AES-256-GCM", "Previous page")
	p.Fill("Find a key", "k05")
	p.Await("10 matches", "k059")

	p.Fill("Mount", "team/eu")
	p.showsMarkupAsText()
	p.Await("constructor Rotating Ed25519", "All 2 Signing 1 Encryption 1 HMAC 0 Unused 1")
	p.Click("Deleted")
	p.Await("gone Unusable. Can be undeleted until")
	p.Click("Unused 1")
	p.Await("0 Never 1 key")
	p.lacks("invoices")
	p.Click("constructor")
	p.Await("Keys constructor", "Version 2 takes over after its lead time", "v2 Pending", "v1 Active")
	p.Eval(`document.querySelector(".crumb").click()`)
	p.Click("Encryption 1")
	p.Click("invoices")
	p.Await("Next rotation on", "at most 4,096 of 4.29 billion")
	p.Until(`document.querySelector("a[href='#/audit?key=invoices&mount=team%2Feu&time=30d']")`)
	p.checkDialog("keys-rotate", more, "Rotate now…")
	p.Press("r")
	runIssuersCommand(p, n, "signet key rotate", "")
	p.Click("Rotate")
	p.Await("v3 Active")
	p.Click("Suspend version 3")
	p.Await("The key cannot encrypt until you rotate it")
	p.Click("Suspend")
	p.Await("The key cannot encrypt now: its current version, 3, is suspended")
	if r := n.Post("team/eu/encrypt/invoices", n.Root(), object{"plaintext": "aGk="}); r.Code() != "version_state" {
		t.Errorf("encrypting with the suspended version: %s", r)
	}
	n.Must("team/eu/keys/invoices/config", object{"min_decryption_version": 2})
	p.Reload()
	p.Await("v1 Below the minimum")
	p.check("keys")
	p.Click("Re-enable version 3")
	p.Fill("State", "retired")
	runIssuersCommand(p, n, "signet key state", "")
	p.Click("Re-enable")
	p.Await("because it is already retired")

	backup := filepath.Join(t.TempDir(), "backup")
	var saved bytes.Buffer
	must(t, n.Client(n.Root()).Raft().Snapshot(t.Context(), &saved), os.WriteFile(backup, saved.Bytes(), 0o600))
	restored := c.Add("restored")
	restored.RestoreFrom(n, backup, "--accept-resurrection")
	p = logIn(t, restored, restored.Root(), "#/issuers?mount=team/eu&key=invoices")
	p.Await("A disaster-recovery restore suspended the key invoices")
	runIssuersCommand(p, restored, "signet operator snapshot enable", "")
	p.Reload()
	p.Await("v2 Exhausted")
	p.lacks("disaster-recovery")
}
