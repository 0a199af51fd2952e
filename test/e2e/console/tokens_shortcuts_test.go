//go:build slow

package consoletest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// What makes the first verdict quick changes nothing that the page shows.
func TestShortcutsToTheFirstVerdict(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "tokens")
	p.Await("Paste a token")
	got := p.Eval(`Promise.all(["screens/tokens/warmup.js", "parts/text.js", "jose/bytes.js"].map((name) => import(new URL(name, document.querySelector("script").src))))
		.then(async ([{ warmUp }, { number, visible }, { base64, fromBase64 }]) => {
			const before = document.body.innerHTML, bytes = crypto.getRandomValues(new Uint8Array(20000));
			await warmUp();
			return [
				document.body.innerHTML === before,
				[0, 999, -1000, 1234567, 1234.5, 2 ** 60].every((n) => number(n) === n.toLocaleString("en-US")),
				visible("“a…\x7f\u202e”"),
				String(fromBase64(base64(bytes))) === String(bytes),
			].join(" ");
		})`)
	if want := `true true “a…\u{7f}\u{202e}” true`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}

	claims := strings.TrimSuffix(jwtClaims, "}")
	for i := range 40 {
		claims += fmt.Sprintf(`,"claim%d":"value %d"`, i, i)
	}
	p.Paste(jwtOf(t, jose.ES256, jwtKey(t, jose.ES256), claims+"}"))
	p.Until(`[...document.querySelectorAll(".members td")].some((cell) => cell.textContent === "value 39")`)
}
