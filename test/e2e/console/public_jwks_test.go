//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

func TestPublicJWKSOfAKey(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/tokens", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/derived", object{"type": "ed25519", "derived": true})
	n.Must("transit/keys/box", object{})

	p := logIn(t, n, n.Root(), "#/issuers?key=tokens")
	p.Await("Copy PEM")
	p.lacks("Copy JWKS URL")
	p.choose(more, "Edit settings")
	p.Click("More settings")
	p.Click("Public JWKS")
	p.check("key-jwks-form")
	p.Click("Save")
	p.Await("the key has no rotation lead time")
	p.Click("Done")
	p.Await(p.origin+"/v1/transit/keys/tokens/jwks.json", "Copy JWKS URL")
	p.check("key-jwks")
	apitest.WantStatus(t, n.Get("transit/keys/tokens/jwks.json", ""), 200)

	for _, name := range []string{"derived", "box"} {
		p.visit("#/issuers?key=" + name)
		p.awaitTitle(name)
		p.choose(more, "Edit settings")
		p.Click("More settings")
		p.Await("Lead time")
		p.lacks("Public JWKS")
		p.Press("Escape")
	}
}

// awaitTitle waits for the page of an object, which may have the same controls as the previous page.
func (p *page) awaitTitle(name string) {
	p.t.Helper()
	p.Until(`document.querySelector("h1")?.textContent.includes(` + browser.JS(name) + `)`)
}

func TestCompromiseOfADestroyedVersion(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/tokens", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/tokens/rotate", object{})
	kid := n.Must("jwt/issuers/partner", object{"outbound": true, "issuer": "partner"}).
		At("data", "versions").([]any)[0].(object)["kid"].(string)
	n.Must("jwt/rotate/partner", object{})
	n.Must("jwt/rotation/partner/activate", object{})
	for _, state := range []string{"retired", "destroyed"} {
		n.Must("transit/keys/tokens/state", object{"version": 1, "state": state})
		n.Must("jwt/issuers/partner/state", object{"version": 1, "state": state})
	}

	p := logIn(t, n, n.Root(), "#/issuers?key=tokens")
	p.Await("v1 Destroyed", "Copy PEM")
	p.lacks("don't trust its signatures")
	p.Fill("Version", "1")
	p.Await("Version 1 is destroyed, so don't trust its signatures")

	for _, c := range []struct{ kind, name, version string }{{"key", "tokens", "1"}, {"issuer", "partner", kid}} {
		p.visit("#/issuers?" + c.kind + "=" + c.name)
		p.awaitTitle(c.name)
		p.choose(more, "Mark as compromised…")
		p.fill("Version", c.version, "Reason", "found in a backup", "Type "+c.name+" to confirm", c.name)
		p.Await("Version 1 stays destroyed")
		p.check(c.kind + "-destroyed-compromise")
		p.Click("Mark version 1 compromised")
		p.Await("v1 Destroyed Compromised")
		p.check(c.kind + "-destroyed-compromised")
	}
}
