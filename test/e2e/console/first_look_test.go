//go:build slow

package consoletest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// beginsOnAPhone fails the test unless an element's first line shows above the navigation of a small screen.
func (p *page) beginsOnAPhone(selector string) {
	p.t.Helper()
	p.Resize(360, 740)
	hidden := p.Eval(fmt.Sprintf(`scrollTo(0, 0),
		String(Math.max(0, document.querySelector(%q).getBoundingClientRect().top + 24 - document.querySelector("nav").getBoundingClientRect().top))`, selector))
	if hidden != "0" {
		p.t.Errorf("%s begins %s px too far down", selector, hidden)
	}
	p.Resize(1600, 1000)
}

func TestTokensAtFirstSight(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	p := open(t, n, "tokens")
	p.Await("Paste a token", "example", "user:1027", "'s clock")
	p.lacks(jwtValid, "clock is")
	p.beginsOnAPhone("th.part-claims")

	key := jwtKey(t, jose.ES256)
	token := jwtOf(t, jose.ES256, key, jwtClaims)
	p.pasteOnPage(token)
	p.Await("Decoded, but not verified")
	p.lacks("user:1027", "Its own key")
	p.beginsOnAPhone("th.part-claims")
	p.Resize(360, 740)
	p.Click("ES256, show all")
	p.Await("Type of token")
	p.Resize(1600, 1000)

	// A private key leaves the screen, wherever it was put.
	const kept = "Only its public key is kept"
	for _, private := range []string{jwtPrivatePEM(t, key), jwtJWK(key, "k1"), jwtJWKS(jwtJWK(key, "k1"), jwtJWK(jwtKey(t, jose.RS256), "k2"))} {
		p.Fill("Public key", jwtPublicPEM(t, key))
		p.lacks(kept)
		p.Fill("Public key", private)
		p.Await(kept, jwtValid)
		if left := p.Value("Public key"); strings.Contains(left, "PRIVATE") || regexp.MustCompile(`"(d[pq]?|p|qi?)"`).MatchString(left) {
			t.Errorf("the field has %s", left)
		}
	}
	p.check("tokens-private")
	p.Fill("Public key", jwtPrivatePEM(t, key)[:120])
	p.Await("That was a private key, so it was removed.")
	p.Fill("Token", jwtPrivatePEM(t, key))
	p.Await(kept)
	if left := p.Value("Token") + p.Value("Public key"); strings.Contains(left, "PRIVATE") {
		t.Errorf("the fields have %s", left)
	}

	offering := jwtSigned(t, jose.ES256, key, `{"alg":"ES256","jku":"https://keys.example","jwk":`+jwtJWK(key.Public(), "")+`}`, jwtClaims)
	const caution = "Its own key: The header offers a key in jwk and jku."
	p.pasteOnPage(offering)
	p.Await(caution)
	p.check("tokens-own-key")

	// The browser's clock is 20 minutes behind, and the token expired five minutes ago.
	const wrong = "This browser's clock is 20 minutes behind the node's."
	p = logIn(t, n, n.Root(), "#/tokens")
	p.Call("Page.enable", nil, nil)
	p.Call("Page.addScriptToEvaluateOnNewDocument", object{"source": `{ const right = Date.now; Date.now = () => right() - 1200_000; }`}, nil)
	p.Reload()
	p.Await(wrong)
	p.pasteOnPage(offering)
	p.Await(caution)
	p.visit("tokens")
	p.pasteOnPage(jwtOf(t, jose.ES256, key, strings.Replace(jwtClaims, "4102444800", fmt.Sprint(time.Now().Unix()-300), 1)))
	p.Await(wrong, "Invalid: this token expired", "by the node's clock")
	p.check("tokens-clock")
}

func TestAuditAtFirstSight(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("jwt/issuers/old", object{"issuer": "https://old.example"})
	n.Must("jwt/issuers/old/profiles/access", object{"audience": []string{"api"}})
	n.Do("DELETE", "jwt/issuers/old/profiles/access", n.Root(), nil)
	n.Policy("signer", `path "transit/sign/web" { capabilities = ["update"] }`)
	n.Must("sys/auth/team", object{"type": "approle"})
	n.Must("auth/team/role/shop", object{})
	n.Must("auth/approle/role/role", object{})
	n.Must("auth/approle/role/role/secret-id", object{})
	n.Must("sys/quotas/rate-limit/all", object{"rate": 1000})
	p := logIn(t, n, n.Root(), "#/audit")
	p.auditShows("deleted profile access of old", "wrote policy signer", "configured mount", "wrote approle role auth/team/role/shop",
		"created a secret id for role Success", "wrote rate limit all", "logged in to the console", "initialized the cluster")
	p.lacks("called ")
	p.beginsOnAPhone(".audit-records td.full")
	p.Resize(360, 740)
	p.Click("Chart and options")
	p.Await("Requests per")
	p.Click(searches)
	p.Await("Who used a key?")
	p.Click("Export")
	p.Await("Save as CSV")
	p.Press("Escape")

	p.Resize(1200, 1000)
	p.Press("j", "Enter")
	p.Await("Nearby records")
	broken := p.Eval(`[...document.querySelectorAll("td.full > .text")].flatMap(({ firstChild: text }) => [...text?.data.matchAll(/\w+/g) ?? []].filter((word) => {
		const range = new Range();
		range.setStart(text, word.index), range.setEnd(text, word.index + word[0].length);
		return range.getClientRects().length > 1;
	})).join()`)
	if broken != "" {
		t.Errorf("beside an open record, these words break: %s", broken)
	}
	p.check("audit-words")
}
