package browser

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Tab is one page. Its methods fail the test on errors, so call them from the test's goroutine.
type Tab struct {
	t                testing.TB
	browser          *Browser
	profile, session string

	mu       sync.Mutex
	requests []string
	problems []string
}

// Open opens a blank tab of 1600 × 1000 pixels, with cookies and storage of its own. It closes when
// the test ends.
func (b *Browser) Open(t testing.TB) *Tab {
	t.Helper()
	var created struct{ BrowserContextID string }
	if err := b.call("", "Target.createBrowserContext", nil, &created); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = b.call("", "Target.disposeBrowserContext", object{"browserContextId": created.BrowserContextID}, nil)
	})
	return (&Tab{t: t, browser: b, profile: created.BrowserContextID}).NewTab()
}

// NewTab opens a blank tab that shares this one's cookies and storage.
func (p *Tab) NewTab() *Tab {
	p.t.Helper()
	var ids struct{ TargetID, SessionID string }
	p.must(p.browser.call("", "Target.createTarget", object{"url": "about:blank", "browserContextId": p.profile}, &ids))
	p.must(p.browser.call("", "Target.attachToTarget", object{"targetId": ids.TargetID, "flatten": true}, &ids))
	q := &Tab{t: p.t, browser: p.browser, profile: p.profile, session: ids.SessionID}
	p.browser.mu.Lock()
	p.browser.tabs[q.session] = q
	p.browser.mu.Unlock()
	for _, domain := range []string{"Network", "Runtime", "Log"} {
		q.Call(domain+".enable", nil, nil)
	}
	q.Call("Emulation.setFocusEmulationEnabled", object{"enabled": true}, nil)
	q.Resize(1600, 1000)
	return q
}

func (p *Tab) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

// Call sends a DevTools command, and decodes its result unless that is nil.
func (p *Tab) Call(method string, params map[string]any, result any) {
	p.t.Helper()
	p.must(p.browser.call(p.session, method, params, result))
}

func (p *Tab) observe(event message) {
	var e struct {
		Request          struct{ Method, URL string }
		Entry            struct{ Source, Level, Text string }
		ExceptionDetails json.RawMessage
	}
	_ = json.Unmarshal(event.Params, &e) // other events may have other shapes
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case event.Method == "Network.requestWillBeSent" && !strings.HasPrefix(e.Request.URL, "data:"):
		p.requests = append(p.requests, e.Request.Method+" "+e.Request.URL)
	case event.Method == "Runtime.exceptionThrown":
		p.problems = append(p.problems, describeException(e.ExceptionDetails))
	case event.Method == "Log.entryAdded" && e.Entry.Level == "error" && e.Entry.Source != "network":
		p.problems = append(p.problems, e.Entry.Text)
	}
}

func describeException(details json.RawMessage) string {
	var d struct {
		Text, URL  string
		LineNumber int
		Exception  struct{ Description string }
	}
	_ = json.Unmarshal(details, &d) // what is missing stays empty
	return fmt.Sprintf("%s %s (%s:%d)", d.Text, d.Exception.Description, d.URL, d.LineNumber+1)
}

// Requests returns the tab's requests so far, each as "METHOD URL".
func (p *Tab) Requests() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.requests)
}

// TakeProblems returns the uncaught exceptions and policy violations since the last call.
func (p *Tab) TakeProblems() (problems []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	problems, p.problems = p.problems, nil
	return problems
}

// Go loads a URL, or changes the fragment.
func (p *Tab) Go(url string) {
	p.t.Helper()
	p.Call("Page.navigate", object{"url": url}, nil)
}

// Reload loads the page again, and waits for the new document.
func (p *Tab) Reload() {
	p.t.Helper()
	p.Eval(`window.beforeReload = true`)
	p.Call("Page.reload", nil, nil)
	p.Until(`!window.beforeReload`)
}

// try evaluates JavaScript and awaits its value. It can fail while the tab navigates.
func (p *Tab) try(script string) (json.RawMessage, error) {
	var out struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails json.RawMessage
	}
	err := p.browser.call(p.session, "Runtime.evaluate", object{"expression": script, "returnByValue": true, "awaitPromise": true}, &out)
	if err == nil && out.ExceptionDetails != nil {
		err = fmt.Errorf("%.200s: %s", script, describeException(out.ExceptionDetails))
	}
	return out.Result.Value, err
}

// Eval evaluates JavaScript and awaits its value. It returns a string as it is, and other values as JSON.
func (p *Tab) Eval(script string) (text string) {
	p.t.Helper()
	value, err := p.try(script)
	p.must(err)
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return text
}

// Until waits until a JavaScript expression is truthy.
func (p *Tab) Until(expression string) {
	p.t.Helper()
	p.until(expression, expression)
}

func (p *Tab) until(wanted, expression string) {
	p.t.Helper()
	for deadline, pause := time.Now().Add(timeout), 5*time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		value, err := p.try(`(async () => document.readyState === "complete" && !!await (` + expression + `))()`)
		if string(value) == "true" {
			return
		}
		p.mu.Lock()
		broken := len(p.problems) > 0 && time.Until(deadline) < timeout-5*time.Second // waiting longer would not help
		p.mu.Unlock()
		if broken || time.Now().After(deadline) {
			p.t.Fatalf("waited in vain for %s (%v)\nproblems: %q\nthe page shows:\n%s", wanted, err, p.TakeProblems(), p.Text())
		}
		time.Sleep(pause)
	}
}

const pageText = `document.body.innerText.replace(/\s+/g, " ")`

// Text returns the page's visible text, with each run of white space as one space.
func (p *Tab) Text() string {
	p.t.Helper()
	return p.Eval(pageText)
}

// Await waits until Text has all the texts. A text that ends in a number doesn't match a longer number, so
// "Unused 1" isn't found in "Unused 10".
func (p *Tab) Await(texts ...string) {
	p.t.Helper()
	const isShown = `(text) => new RegExp(RegExp.escape(text) + (/\d$/.test(text) ? "(?!\\d)" : "")).test(` + pageText + `)`
	p.until(JS(texts), JS(texts)+`.every(`+isShown+`)`)
}

// JS returns a value as a JavaScript literal.
func JS(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

// Resize sets the viewport, in CSS pixels.
func (p *Tab) Resize(width, height int) {
	p.t.Helper()
	p.Call("Emulation.setDeviceMetricsOverride", object{
		"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false, "dontSetVisibleSize": p.browser.frugal,
	}, nil)
}

// SetTheme sets the preferred colour scheme, "light" or "dark".
func (p *Tab) SetTheme(theme string) {
	p.t.Helper()
	p.Call("Emulation.setEmulatedMedia", object{"features": []object{{"name": "prefers-color-scheme", "value": theme}}}, nil)
}

// Screenshot returns the viewport as a PNG.
func (p *Tab) Screenshot() []byte {
	p.t.Helper()
	var out struct{ Data []byte }
	p.Call("Page.captureScreenshot", nil, &out)
	return out.Data
}
