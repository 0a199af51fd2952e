//go:build slow

package consoletest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

// milliseconds evaluates a script that gives a duration.
func (p *page) milliseconds(script string) float64 {
	p.t.Helper()
	ms, err := strconv.ParseFloat(p.Eval(script), 64)
	must(p.t, err)
	return ms
}

// BenchmarkTokensFirstPaint loads the page without a cache, on a CPU that is four times slower. The aim
// for paint-ms is 300. That paint may be the placeholder, so usable-ms is the time until the token's
// field is seen to exist. blank-ms is the first paint of a page with one line: the node's 404.
func BenchmarkTokensFirstPaint(b *testing.B) {
	p := open(b, apitest.New(b), "tokens")
	p.Call("Network.setCacheDisabled", object{"cacheDisabled": true}, nil)
	p.Call("Emulation.setCPUThrottlingRate", object{"rate": 4}, nil)
	p.Call("Page.enable", nil, nil)
	p.Call("Page.addScriptToEvaluateOnNewDocument", object{"source": `new MutationObserver(() => {
		if (document.querySelector("[data-token]")) window.usable ??= performance.now();
	}).observe(document, {childList: true, subtree: true})`}, nil)
	firstPaint := func(path string) float64 {
		const entry = `performance.getEntriesByName("first-contentful-paint")[0]`
		p.Go(p.origin + path)
		p.Until(fmt.Sprintf(`location.pathname === %q && %s`, path, entry))
		return p.milliseconds(entry + ".startTime")
	}
	var blank, paint, usable float64
	for b.Loop() {
		blank += firstPaint("/ui/blank")
		paint += firstPaint("/ui/tokens")
		p.Until(`window.usable`)
		usable += p.milliseconds(`window.usable`)
	}
	for unit, sum := range map[string]float64{"blank-ms": blank, "paint-ms": paint, "usable-ms": usable, "ns/op": 0} {
		b.ReportMetric(sum/float64(b.N), unit)
	}
}

// BenchmarkTokensVerdict measures from the paste of an ES256 token of 8 KB until its verdict, with the
// signature checked, is laid out. Each round loads the page in a new browser profile, and pastes half a
// second later, as a quick user would. first-ms is the median for that token, and verdict-ms for the
// next one. The aim for both is 50.
func BenchmarkTokensVerdict(b *testing.B) {
	n, key := apitest.New(b), jwtKey(b, jose.ES256)
	claims := strings.TrimSuffix(jwtClaims, "}")
	for i := 0; len(claims) < 6000; i++ {
		claims += fmt.Sprintf(`,"claim%d":%q`, i, strings.Repeat("value ", 20))
	}
	times := map[string][]float64{}
	for b.Loop() {
		p := open(b, n, "tokens")
		p.Fill("Public key", jwtPublicPEM(b, key))
		for _, unit := range []string{"first-ms", "verdict-ms"} {
			time.Sleep(500 * time.Millisecond)
			times[unit] = append(times[unit], p.milliseconds(fmt.Sprintf(`new Promise((done) => {
				const clipboardData = new DataTransfer(), start = performance.now();
				clipboardData.setData("text/plain", %s);
				new MutationObserver((_, observer) => {
					if (document.querySelector(".tone-good")?.offsetHeight) observer.disconnect(), done(performance.now() - start);
				}).observe(document.body, {attributes: true, subtree: true});
				document.body.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true, cancelable: true}));
			})`, browser.JS(jwtOf(b, jose.ES256, key, claims+"}")))))
			p.Click("Clear")
		}
		p.Go("about:blank")
	}
	for unit, all := range times {
		b.ReportMetric(slices.Sorted(slices.Values(all))[len(all)/2], unit)
	}
	b.ReportMetric(0, "ns/op")
}
