//go:build slow

package consoletest

import (
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// importParts defines part(name) in the page, which imports a module of parts/.
func (p *page) importParts() {
	p.Eval(`window.part = (name) => import(new URL("parts/" + name + ".js", document.querySelector("script").src)), true`)
}

// The overlays in kinds.js name only settings and values that the server declares.
func TestOverlaysMatchTheDeclarations(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "#/login")
	p.importParts()
	unknown := p.Eval(`Promise.all(["kinds", "declared"].map(part)).then(([kinds, declared]) =>
		Object.entries(declared).flatMap(([kind, settings]) => kinds[kind].fields.flatMap(({ name, words = {}, hide = [] }) =>
			!settings[name] ? kind + " " + name
				: [...Object.keys(words), ...hide].filter((value) => !settings[name].options.includes(value)))).join(", "))`)
	if unknown != "" {
		t.Errorf("kinds.js names what the server doesn't declare: %s", unknown)
	}
}

// A setting without an overlay gets a working field, and saving another field leaves it as it is.
func TestSettingWithoutOverlay(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const profile = "jwt/issuers/acme/profiles/access"
	n.Must("jwt/issuers/acme", object{"issuer": "https://login.example"})
	n.Must(profile, object{"max_nbf": "1m", "claims": object{"allowed": []string{}}})
	p := logIn(t, n, n.Root(), "#/issuers?issuer=acme")
	p.importParts()
	p.Eval(`Promise.all(["kinds", "declared"].map(part)).then(([{ profile, fieldsOf }, declared]) =>
		!!(profile.fields = fieldsOf(declared.profile, { scopes: {} })))`)
	p.Click("Edit profile access")
	p.Click("More settings")
	p.Fill("Max token bytes", "1")
	p.Click("Save")
	p.refusedAt("Max token bytes", "256")
	p.Fill("Max token bytes", "4096")
	apply(t, n, "--dry-run", p.submit("Save"))
	for _, want := range []string{`"max_token_bytes":4096`, `"max_nbf":60`, `"allowed":[]`} {
		if stored := n.Get(profile, n.Root()).String(); !strings.Contains(stored, want) {
			t.Errorf("the profile lacks %s: %s", want, stored)
		}
	}
}
