//go:build slow

package consoletest

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

// awkward has what HCL, JSON or HTML would take for something else.
const awkward = `${x} $${y} %{z} %%{a} $"q" \n \\ é😀` + "\u202e " + markup + ` $\`

// fill fills fields, given as label and text in turn.
func (p *page) fill(labelsAndTexts ...string) {
	p.t.Helper()
	for i := 0; i < len(labelsAndTexts); i += 2 {
		p.Fill(labelsAndTexts[i], labelsAndTexts[i+1])
	}
}

// refusedAt waits until a refusal with this text stands at the field, which has the focus.
func (p *page) refusedAt(label, text string) {
	p.t.Helper()
	p.Until(fmt.Sprintf(`((e) => e.labels?.[0].textContent === %s && e.ariaInvalid === "true" &&
		document.getElementById(e.getAttribute("aria-describedby")).textContent.includes(%s))(document.activeElement)`, browser.JS(label), browser.JS(text)))
}

// submit saves the open form, passes over any warnings, and returns the file that the form showed.
func (p *page) submit(button string) (file string) {
	p.t.Helper()
	p.Until(`document.querySelector(".as-file pre")`)
	file = p.Eval(`document.querySelector(".as-file pre").textContent`)
	p.Click(button)
	p.Until(`!document.querySelector(".object-form")`)
	if p.Eval(`!!document.querySelector("dialog[open]")`) == "true" {
		p.Click("Done")
	}
	return file
}

// apply runs signet apply, which must succeed. With --dry-run, that means that nothing differs.
func apply(t *testing.T, n *apitest.Node, flag string, files ...string) {
	t.Helper()
	cmd := exec.Command(apitest.Binary(t), "apply", "-f", "-", flag)
	cmd.Env = []string{"SIGNET_ADDR=" + n.URL(), "SIGNET_TOKEN=" + n.Root(), "HOME=" + t.TempDir()}
	cmd.Stdin = strings.NewReader(strings.Join(files, "\n"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("apply %s: %v\n%s\n%s", flag, err, out, strings.Join(files, "\n"))
	}
}

// From an empty cluster to a token that verifies, by keyboard alone.
func TestFirstToken(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	p := logIn(t, n, n.Root(), "#/login")
	p.Await("Create your first key")
	p.check("first-cluster")
	p.press("Create issuer")
	p.Await("Four steps")
	p.check("first-steps")
	p.press("Create an issuer…")
	p.Await("Apply file")
	p.Press("a", "c", "m", "e")
	p.Await(`"` + n.URL() + `/issuers/acme"`)
	p.check("form-issuer")
	p.Press("Enter")
	p.Await("The issuer is ready", "Rotates every 30 days")
	if !p.HasFocus("Add a profile…") {
		t.Error("the next step does not have the focus")
	}
	p.check("first-issuer")
	p.press("Add a profile…")
	p.Await("Apply file")
	p.check("form-profile")
	p.press("Create")
	p.Await("The profile is ready")
	p.press("Issue the token…")
	p.Await("This is a real token")
	p.check("first-token")
	p.press("Issue and verify")
	p.Await("user:1", "the server accepts")
	p.check("first-verdict")
}

// What the forms create and change is what their files say, in this cluster and in an empty one.
func TestFormsAndTheirFiles(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	p := logIn(t, n, n.Root(), "#/access?part=policies")
	var files []string
	create := func() { t.Helper(); files = append(files, p.submit("Create")) }
	save := func() { t.Helper(); apply(t, n, "--dry-run", p.submit("Save")) }

	p.Click("Create policy")
	p.fill("Name", "Shop", "Rules", `path "a" { capabilities = ["fly"] }`)
	p.Click("Create")
	p.refusedAt("Rules", "unknown capability")
	p.fill("Rules", "path \"jwt/sign/acme/access\" {\n\tcapabilities = [\"update\"] # \\n\n}")
	p.check("form-policy")
	create()
	p.Await("Edit as a draft")

	p.visit("#/access?part=applications")
	p.Click("Create application")
	p.fill("Name", "shop", "Description", awkward, "Own policies", "shop\nmissing", "Metadata", "no pair")
	p.Click("Create")
	p.refusedAt("Metadata", "name = value")
	p.fill("Metadata", "for = a=b\nx.y = "+awkward)
	files = append(files, p.Eval(`document.querySelector(".as-file pre").textContent`), `policy "missing" { policy = "path \"a\" { capabilities = [\"read\"] }" }`)
	p.Click("Create")
	p.Await("saved, with a warning", `no policy named "missing"`)
	p.check("form-warning")
	p.Click("Done")
	apply(t, n, "--yes", files[len(files)-1])
	p.Await("Application shop")
	p.showsMarkupAsText()

	p.Click("Create AppRole")
	p.Click("More settings")
	p.fill("Token lifetime", "20m", "Secret ID uses", "3", "Token bound CIDRs", "nowhere")
	p.Click("More settings")
	p.Click("Create")
	p.refusedAt("Token bound CIDRs", `"nowhere" is not an IP address`)
	p.check("form-role")
	p.fill("Token bound CIDRs", "127.0.0.0/8")
	create()
	p.Await("Token lifetime 20 minutes", "Role ID")
	p.check("role")
	p.Click("Create secret ID")
	p.Click("Create")
	p.Await("shown only this once")
	p.check("secret-id")
	ids := strings.Fields(p.Eval(`[...document.querySelectorAll("dialog .copyable code")].map((e) => e.textContent).join(" ")`))
	n.Must("auth/approle/login", object{"role_id": ids[0], "secret_id": ids[1]})
	p.Click("Done")
	p.Until(`!(document.body.textContent + location.href + JSON.stringify([localStorage, sessionStorage])).includes(` + browser.JS(ids[1]) + `)`)

	p.visit("#/issuers?mount=transit")
	p.Click("Create key")
	p.fill("Name", "release", "Type", "ml-dsa-65", "Owner", awkward, "Tags", strings.Repeat("long ", 30)+"= x")
	p.Click("Create")
	p.refusedAt("Tags", "tag's name")
	p.fill("Tags", "env = prod", "Rotation period", "5m")
	p.Click("Create")
	p.refusedAt("Rotation period", "at least an hour")
	p.check("form-key")
	p.fill("Rotation period", "90d")
	create()
	p.Await("Keys release", "env=prod")
	p.Click("Keys")
	p.Click("Create key")
	p.fill("Name", "release")
	p.Click("Create")
	p.refusedAt("Name", "This name is taken")
	p.Click("Cancel")

	n.Must("jwt/issuers/partner", object{"outbound": true})
	p.visit("#/issuers?issuer=partner")
	p.Click("Create profile")
	p.Click("More settings")
	p.fill("Name", "api", "Extra header fields", `{"x": "y"}`, "Backdated by", "1m", "Type in the header", "at+jwt") // not the default here
	p.Click("jti")
	create()
	p.choose(more, "Edit settings")
	p.Await("Edit issuer partner", "outbound")
	files = append(files, p.submit("Save"))

	p.Click("Issuers")
	p.Click("Create issuer")
	p.Click("More settings")
	p.fill("Name", "acme", "Algorithm", "PS256", "Leeway", "0", "URL", "nowhere")
	p.Click("Create")
	p.refusedAt("URL", "a URL")
	p.fill("URL", "https://login.example")
	create()
	p.Await("Next rotation in 30 days")
	p.Click("Create profile")
	p.Click("More settings")
	p.fill("Name", "access", "Audiences", "api://orders", "Scopes", "read\nwrite", "Subjects", "(", "Allowed claims", "[]",
		"Forced claims", `{"n": 9007199254740993, "a b": [null, {"null": `+browser.JS(awkward+"\n")+`}]}`)
	p.Click("Create")
	p.refusedAt("Subjects", "regular expression")
	p.fill("Subjects", `^(shop|user:\d+)$`)
	create()
	p.Await("Allowed claims None", "9007199254740993", "Lifetime 15 minutes")
	p.Click("Create client")
	p.fill("Application", "nobody", "Profiles", "access")
	p.Click("Create")
	p.refusedAt("Application", "no application")
	p.fill("Application", "shop")
	p.check("form-client")
	create()
	p.Await("For itself (client credentials)")
	p.check("issuer-in-words")

	empty := apitest.New(t)
	apply(t, n, "--dry-run", files...)
	apply(t, empty, "--yes", files...)
	apply(t, empty, "--dry-run", files...)

	// A change keeps what the form has no field for, and what somebody changes while it is open.
	const profile = "jwt/issuers/acme/profiles/access"
	n.Must("transit/keys/jwe", object{"type": "rsa-2048"})
	n.Must(profile, object{"merge": true, "encrypt": object{"transit_key": "jwe", "alg": "RSA-OAEP-256", "enc": "A256GCM"}})
	p.Click("Edit profile access")
	p.fill("Lifetime", "5m")
	save()
	p.Click("Edit profile access")
	p.fill("Scopes", "")
	n.Must(profile, object{"merge": true, "audience": []string{"api://meanwhile"}})
	p.submit("Save")
	stored := n.Do("GET", profile, n.Root(), nil).String()
	for _, want := range []string{`"ttl":300`, `"scopes":[]`, "api://meanwhile", "RSA-OAEP-256", "9007199254740993", `"allowed":[]`} {
		if !strings.Contains(stored, want) {
			t.Errorf("the profile lacks %s: %s", want, stored)
		}
	}

	p.Click("Edit client shop")
	p.fill("Authentication method", "none", "Redirect URIs", "https://shop.example/cb")
	p.Click("For itself (client credentials)")
	p.Click("For users who log in (authorization code)")
	save()
	p.choose(more, "Edit settings")
	p.Click("More settings")
	p.fill("Rotation period", "", "Leeway", "", "JWKS max age", "1m30s")
	save()
	n.Must("jwt/sign/acme/access", object{"sub": "shop"}) // a key that only encrypts JWTs is in use too
	p.visit("#/keys")
	p.Await("jwe RSA 2048 < 1 day None Manual 1", "Unused 2")
	p.visit("#/issuers?key=release")
	p.Click("Edit")
	p.Click("More settings")
	p.fill("Owner", "", "Tags", "", "Rotation period", "", "Lead time", "1h")
	save()
	p.visit("#/access?application=shop")
	p.Click("Edit")
	p.fill("Own policies", "", "Owner", "team")
	save()
	p.visit("#/access?part=roles&name=shop")
	p.Click("Edit")
	p.Click("More settings")
	p.fill("Token lifetime", "", "Secret ID uses", "")
	p.Click("Require a secret ID")
	save()
}

// A list is read as it was meant, or refused. An item with a comma survives a change of its list.
func TestFormLists(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const profile = "jwt/issuers/acme/profiles/access"
	n.Must("jwt/issuers/acme", object{"issuer": "https://login.example"})
	n.Must(profile, object{"audience": []string{"CN=api,O=acme"}})
	p := logIn(t, n, n.Root(), "#/issuers?issuer=acme")
	p.Click("Edit profile access")
	p.Click("More settings")
	for _, text := range []string{"admin, role", `"admin"`, "role\n'admin'"} {
		p.Fill("Forbidden claims", text)
		p.Click("Save")
		p.refusedAt("Forbidden claims", "one item per line")
	}
	p.fill("Forbidden claims", `["admin", "role"]`, "Audiences", strings.Replace(p.Value("Audiences"), "]", `, "api://orders"]`, 1))
	apply(t, n, "--dry-run", p.submit("Save"))
	stored := n.Get(profile, n.Root()).String()
	for _, want := range []string{`"forbidden":["admin","role"]`, `"CN=api,O=acme"`, `"api://orders"`} {
		if !strings.Contains(stored, want) {
			t.Errorf("the profile lacks %s: %s", want, stored)
		}
	}
}

// A key's page: its public key, each operation, and deleting.
func TestKeyPage(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	kid := n.Must("transit/keys/release", object{"type": "ed25519", "description": markup, "owner": "team-shop", "tags": object{"env": "prod", "pci": ""}}).Text("data", "keys", "1", "kid")
	n.Must("transit/keys/orders", object{"derived": true})
	n.Must("transit/keys/hooks", object{"type": "hmac", "key_size": 32})
	p := logIn(t, n, n.Root(), "#/issuers?mount=transit")
	p.Await("team-shop env=prod, pci")
	p.check("keys-list")
	p.Click("release")
	p.Await("Keys release", kid)
	p.showsMarkupAsText()
	p.Click("Test key")
	p.Fill("Message", "é\n")
	p.Click("Sign with this key")
	p.Await("vault:v1:")
	p.check("key-sign")
	p.Click("Verify")
	block, _ := pem.Decode([]byte(p.Eval(`document.querySelector(".pem").textContent`)))
	public, err := x509.ParsePKIXPublicKey(block.Bytes)
	signature, err2 := base64.StdEncoding.DecodeString(strings.TrimPrefix(p.Value("Signature"), "vault:v1:"))
	must(t, err, err2)
	if !ed25519.Verify(public.(ed25519.PublicKey), []byte("é\n"), signature) {
		t.Error("the public key on the page does not verify the signature on the page")
	}
	p.Click("Verify with this key")
	p.Await("The signature is valid")
	p.Fill("Message", "other")
	p.lacks("The signature is valid")
	p.Click("Verify with this key")
	p.Await("The signature is not valid")

	p.visit("#/issuers?key=hooks")
	p.Click("Test key")
	p.Click("Make an HMAC with this key")
	p.Await("vault:v1:")
	p.Click("Verify")
	p.Click("Verify with this key")
	p.Await("The HMAC is valid")
	p.Press("Escape")
	p.choose(more, "Mark as compromised…")
	p.fill("Reason", "found in a log", "Type hooks to confirm", "hooks")
	p.Click("Mark version 1 compromised")
	p.Await("v1 Compromised")

	p.visit("#/issuers?key=orders")
	p.Click("Test key")
	p.fill("Context", "tenant", "Message", markup)
	p.Click("Encrypt with this key")
	p.Await("vault:v1:")
	p.Click("Decrypt")
	p.Click("Decrypt with this key")
	p.Await("Plaintext")
	p.showsMarkupAsText()
	p.check("key-decrypt")
	p.Press("Escape")
	p.choose(more, "Delete key…")
	p.Await("It handled 2 requests in the last 90 days")
	p.Fill("Type orders to confirm", "orders")
	p.Click("Allow this key to be deleted")
	p.check("key-delete")
	p.Click("Delete")
	p.Click("Deleted")
	p.Await("orders Unusable. Can be undeleted")

	p = logIn(t, n, n.Allow("reader", "transit/keys/release", "read"), "#/issuers?key=release")
	p.Click(more)
	p.Await("Needs update on transit/keys/release/config", "Needs delete on transit/keys/release", "Last used Not checked")
	p.check("key-few-rights")
	p.Click("Test key")
	p.Await("Needs update on transit/sign/release")
}
