//go:build slow

package consoletest

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"testing"

	gojose "github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
)

const jwtValid = "The signature is valid, and the token has not expired."

// pasteOnPage pastes while no field has the focus.
func (p *page) pasteOnPage(text string) {
	p.t.Helper()
	p.Eval(`document.activeElement.blur()`)
	p.Paste(text)
}

// awaitTokenChecks waits for states of the verdict's checks, such as "Signature good".
func (p *page) awaitTokenChecks(checks ...string) {
	p.t.Helper()
	for _, check := range checks {
		name, state, _ := strings.Cut(check, " ")
		p.Until(fmt.Sprintf(`document.querySelector("[aria-busy=false]") && document.querySelector("[data-check=%s][data-state=%s]")`, name, state))
	}
}

// editedToken waits for the editor's token.
func (p *page) editedToken() string {
	p.t.Helper()
	p.Until(`document.querySelector(".signed .part-header")`)
	return p.Eval(`document.querySelector(".signed").textContent`)
}

// A sealed node's page gives a verdict without a login or a request, and cannot make one.
func TestTokensSendNothing(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("sys/seal", nil)
	p := open(t, n, "tokens")
	p.Await("Paste a token")
	loaded := len(p.Requests())
	p.check("tokens-empty")

	key := jwtKey(t, jose.ES256)
	token := jwtOf(t, jose.ES256, key, strings.Replace(jwtClaims, "4102444800", "1700000900", 1))
	p.pasteOnPage("curl https://api.acme.example/orders \\\n  -H 'Authorization: Bearer " + token + "'")
	p.Await("Invalid: this token expired", "15 minutes after it was issued", "Found in a curl command")
	p.awaitTokenChecks("Form good", "Signature unknown", "Issuer unknown", "Time bad", "Revoked unknown")
	p.Click("Issuer")
	p.Await("curl -fsS https://login.acme.example/issuers/web/jwks.json", "signet jwt verify web token.jwt")
	p.pasteOnPage(jwtJWKS(jwtJWK(key.Public(), "k1")))
	p.Fill("Expected issuer", "https://login.acme.example/issuers/web/")
	p.Fill("Expected audience", "api://orders")
	p.awaitTokenChecks("Signature good", "Issuer bad", "Audience good", "Time bad")
	p.Await("a final slash")
	p.Fill("Expected issuer", "https://login.acme.example/issuers/web")
	p.awaitTokenChecks("Issuer good")
	p.check("tokens")

	p.Click("Sample")
	p.Await(jwtValid, "a throw-away key")
	p.Click("JSON")
	p.Await(`"kid": "throw-away",`)
	p.pasteOnPage(jwtOf(t, jose.ES256, key, jwtClaims))
	p.Await("Decoded, but not verified") // the sample's key and expectations are gone
	if requests := p.Requests()[loaded:]; len(requests) > 0 {
		t.Errorf("requests after loading: %q", requests)
	}
	if kept := p.Eval(`localStorage.length + sessionStorage.length + location.hash`); kept != "0" {
		t.Errorf("the page keeps something: %s", kept)
	}
	if result := p.Eval(`fetch("/").then(() => "sent", () => "refused")`); result != "refused" {
		t.Errorf("a request was %s", result)
	}
	p.Eval(`new Promise((done) => setTimeout(done))`)
	for _, problem := range p.TakeProblems() {
		if !strings.Contains(problem, "Content Security Policy") {
			t.Error(problem)
		}
	}
}

// A token decodes the same in every wrapping, and a damaged one shows what can be read.
func TestTokensInWrappings(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "tokens")
	token := jwtOf(t, jose.HS256, jwtSecret, jwtClaims)
	p.pasteOnPage(token)
	p.Fill("Secret", jwtSecret)
	p.Await(jwtValid, "user:8041")
	const decoded = `[...document.querySelectorAll(".members .mono")].map((cell) => cell.textContent).join()`
	want := p.Eval(decoded)
	for _, wrapping := range [][2]string{
		{"Bearer " + token, "Left out: “Bearer”."},
		{token[:60] + "\r\n" + token[60:len(token)-9] + "\n  " + token[len(token)-9:] + "\nThanks", "2 line breaks"},
		{"Authorization: Bearer " + token + "\nAccept: */*", "Found in an HTTP header."},
		{`curl -H "Authorization: Bearer ` + token + `" https://api.example`, "Found in a curl command."},
		{`{"access_token":"` + token + `","expires_in":900}`, "Found in JSON."},
		{"https://app.example/cb#id_token=" + token + "&state=1", "Found in a URL."},
		{"\ufeff'" + token + "'", "quotes and a byte order mark"},
		{url.QueryEscape("Bearer ") + strings.ReplaceAll(token, ".", "%2E"), "percent-encoding"},
	} {
		p.pasteOnPage(wrapping[0])
		p.Await(wrapping[1], jwtValid)
		if got := p.Eval(decoded); got != want {
			t.Errorf("%q decodes to %s, want %s", wrapping[0], got, want)
		}
	}

	p.pasteOnPage(`{"access_token":"` + token + `","id_token":"` + jwtOf(t, jose.HS256, "other", `{"sub":"second"}`) + `"}`)
	p.Fill("Found 2 tokens", "1")
	p.Await("second", "It has no exp")
	p.awaitTokenChecks("Signature bad", "Time warn")

	parts := strings.Split(token, ".")
	p.Fill("Token", parts[0]+"."+jwtSegment(strings.Replace(jwtClaims, "clerk", "clerc", 1))+"."+parts[2])
	p.awaitTokenChecks("Form good", "Signature bad", "Time good")
	p.Await("Invalid: the signature does not verify.", "user:8041", "clerc")

	for _, damaged := range [][]string{
		{token[:len(parts[0])+120], "probably cut off", "user:8041"},
		{"x" + token[1:], "The header is not", "user:8041"},
		{jwtSegment(`{"alg":"none"}`) + "." + parts[1] + ".", "has no signature", "a verifier must reject"},
		{jwtSegment(`{"alg":"dir","enc":"A256GCM"}`) + "..AAAAAAAAAAAAAAAA.AAAA." + jwtSegment(make([]byte, 16)), "This token is encrypted", "A256GCM"},
		{jwtSegment(`{"alg":"ML-DSA-44"}`) + "." + parts[1] + "." + jwtSegment(make([]byte, 2420)), "cannot check ML-DSA signatures"},
		{jwtSigned(t, jose.HS256, jwtSecret, `{"alg":"HS256","b64":false,"crit":["b64"]}`, jwtClaims), "unencoded payloads", "crit demands"},
		{"sgr." + strings.Repeat("A", 60), "This is a Signet refresh token, not a JWT."},
		{"sgj1." + parts[1] + "." + parts[2], "This is a Signet join token"},
		{"hello", "No token found"},
		{strings.Repeat("eyJ ", 1<<16+1), "longer than 256 KiB"},
	} {
		p.pasteOnPage(damaged[0])
		p.Await(damaged[1:]...)
		p.lacks(jwtValid)
	}

	p.pasteOnPage(jwtSegment(`{"alg":"ES256"}`) + "." + parts[1] + "." + jwtSegment(make([]byte, 48)))
	p.Await("The signature has 48 bytes, but ES256 makes 64. The token was probably cut off.") // without any key

	p.Eval(`Object.defineProperty(crypto, "subtle", {value: undefined}), true`) // as without a secure context
	p.pasteOnPage(token)
	p.Await("only over HTTPS or on localhost", "user:8041")

	// Only the token is handed over. A copy of what was stored stands in for the other document's way back.
	p.pasteOnPage("curl -u admin:password -H 'Authorization: Bearer " + token + "'")
	p.Eval(`Storage.prototype.setItem = (name, text) => { sessionStorage[name] = sessionStorage.copy = text; }, true`)
	p.Click("With the server")
	p.Await("Your token")
	p.Eval(`sessionStorage["signet-handover"] = sessionStorage.copy, delete sessionStorage.copy`)
	p.visit("tokens")
	if got := p.Value("Token"); got != token || p.Eval(`sessionStorage.length`) != "0" {
		t.Errorf("handed over %q, or left it in storage", got)
	}
}

// Each kind of key verifies, and typing one never changes the token.
func TestTokensVerifyWithEveryKey(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "tokens")
	token := jwtOf(t, jose.HS256, jwtSecret, jwtClaims)
	p.pasteOnPage(token)
	p.Fill("Secret", jwtSecret)
	p.Await(jwtValid, "read as text")
	p.Fill("Secret", base64.StdEncoding.EncodeToString([]byte(jwtSecret)))
	p.Await(jwtValid, "read as base64")
	p.Fill("Secret", "secret")
	p.awaitTokenChecks("Signature bad")
	if got := p.Value("Token"); got != token {
		t.Errorf("a wrong secret changed the token to %s", got)
	}
	p.pasteOnPage(jwtOf(t, jose.HS256, "secret", jwtClaims))
	p.Await("The signature matches, but", "only 6 bytes")

	stranger := jwtJWK(jwtKey(t, jose.ES256).Public(), "k0")
	for _, alg := range []jose.Alg{jose.ES256, jose.PS256, jose.RS256, jose.EdDSA} {
		key := jwtKey(t, alg)
		p.pasteOnPage(jwtOf(t, alg, key, jwtClaims))
		for _, form := range [][2]string{
			{jwtPublicPEM(t, key), "matches the key."},
			{jwtJWK(key.Public(), "k1"), "matches the key, which has the token's kid"},
			{jwtJWKS(stranger, jwtJWK(key.Public(), "k1")), "matches key 2 of 2"},
		} {
			p.Fill("Public key", form[0])
			p.Await(jwtValid, form[1])
		}
	}

	// A result that arrives late belongs to an older secret, and is not shown.
	p.pasteOnPage(token)
	p.awaitTokenChecks("Signature bad")
	p.Eval(`crypto.subtle.verify = () => new Promise((resolve) => { window.finish = resolve; delete crypto.subtle.verify; }), true`)
	p.Fill("Secret", jwtSecret)
	p.Until(`window.finish`)
	p.Await("Checking the signature")
	p.lacks("does not verify")
	p.Fill("Secret", "wrong")
	p.awaitTokenChecks("Signature bad")
	p.Eval(`finish(true), new Promise((done) => setTimeout(done))`)
	p.lacks(jwtValid, "Checking the signature")
}

// A number beyond 2^53 survives decoding, editing and signing, and markup stays text.
func TestTokensEditAndSign(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "tokens")
	claims := `{"sub":"user:8041","2":9007199254740993,"1":` + strconv.Quote(markup) + `,"__proto__":"\u202egpj","constructor":1.0,"exp":4102444800,"role":"clerk"}`
	token := jwtOf(t, jose.ES256, jwtKey(t, jose.ES256), claims)
	p.pasteOnPage(token)
	p.Await("9007199254740993", `\u{202e}gpj`)
	p.showsMarkupAsText()

	// verified returns the payload of the editor's token, as another library verifies it.
	verified := func(alg gojose.SignatureAlgorithm, key any) string {
		t.Helper()
		signed, err := gojose.ParseSignedCompact(p.editedToken(), []gojose.SignatureAlgorithm{alg})
		must(t, err)
		payload, err := signed.Verify(key)
		must(t, err)
		return string(payload)
	}
	p.Press("e")
	p.Fill("Claims as JSON", strings.Replace(p.Value("Claims as JSON"), "clerk", "manager", 1))
	p.Await("Signed with a throw-away key", `role was "clerk"`, "1 change")
	p.check("tokens-copy")

	want := strings.Replace(claims, "clerk", "manager", 1)
	key := jwtKey(t, jose.ES256)
	p.Click("My own key")
	p.Fill("Your private key", jwtPublicPEM(t, key))
	p.Await("Signing needs the private key")
	p.Fill("Your private key", jwtPrivatePEM(t, key))
	if got := verified(gojose.ES256, key.Public()); got != want {
		t.Errorf("the copy has %s, want %s", got, want)
	}
	p.Fill("Algorithm", "HS512")
	p.Fill("Your secret", jwtSecret)
	if got := verified(gojose.HS512, []byte(jwtSecret)); got != want {
		t.Errorf("the copy has %s, want %s", got, want)
	}
	p.Fill("Header as JSON", `{"alg":"HS512",}`)
	p.Await("Not signed.", "line 1, column 16")
	p.Press("Escape", "Escape")
	if got := p.Value("Token"); got != token {
		t.Errorf("editing changed what was pasted to %s", got)
	}

	p.Click("Clear")
	p.Click("Write a new token")
	p.Click("Inspect it")
	p.Await(jwtValid, "HMAC with SHA-256")
	p.Click("Make a copy to edit")
	p.Click("Expired")
	p.Await("Broken on purpose")
	p.Click("Inspect it")
	p.awaitTokenChecks("Form good", "Signature good", "Time bad")
}
