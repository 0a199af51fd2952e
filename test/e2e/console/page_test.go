//go:build slow

package consoletest

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

type object = map[string]any

// markup must stay text wherever the console shows it. If it ran, it would set window.ran.
const markup = `<img src=x onerror="window.ran=1">`

// The names of menus.
const (
	more     = "More actions"
	searches = "Common searches"
)

var (
	started       []*browser.Browser
	forTests      = once(browser.Start)
	forBenchmarks = once(browser.StartForBenchmarks) // benchmarks run after the tests have ended
)

func once(start func() (*browser.Browser, error)) func() (*browser.Browser, error) {
	return sync.OnceValues(func() (*browser.Browser, error) {
		b, err := start()
		if err == nil {
			started = append(started, b)
		}
		return b, err
	})
}

func TestMain(m *testing.M) {
	m.Run()
	for _, b := range started {
		b.Close()
	}
}

// page is a tab at one node's console.
type page struct {
	*browser.Tab
	t        testing.TB
	origin   string
	provider string // the origin of an OpenID provider, to which the tab may go
}

// open loads /ui/ followed by path, such as "tokens" or "#/audit", in a browser profile of its own.
func open(t testing.TB, n *apitest.Node, path string) *page {
	t.Helper()
	return openAt(t, n.URL(), path)
}

// openAt is like open for an address that need not be a node's own.
func openAt(t testing.TB, origin, path string) *page {
	t.Helper()
	chromium := forTests
	if _, ok := t.(*testing.B); ok {
		chromium = forBenchmarks
	}
	b, err := chromium()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("chromium is not installed")
	}
	must(t, err)
	return watch(t, b.Open(t), origin, path)
}

// logIn is like open for a screen that needs a session.
func logIn(t testing.TB, n *apitest.Node, token, path string) *page {
	t.Helper()
	p := open(t, n, path)
	p.Fill("Your token", token)
	p.Press("Enter")
	p.Await("Log out")
	return p
}

// secondTab opens a tab that shares p's cookies and storage.
func (p *page) secondTab(path string) *page { return watch(p.t, p.NewTab(), p.origin, path) }

func watch(t testing.TB, tab *browser.Tab, origin, path string) *page {
	t.Helper()
	p := &page{Tab: tab, t: t, origin: origin}
	t.Cleanup(func() {
		for _, problem := range p.TakeProblems() {
			t.Errorf("in the page: %s", problem)
		}
		for _, request := range p.Requests() {
			if !strings.Contains(request, " "+origin+"/") && !strings.Contains(request, " blob:"+origin+"/") && !strings.Contains(request, " "+p.provider+"/") {
				t.Errorf("a request went to another origin: %s", request)
			}
		}
	})
	p.visit(path)
	return p
}

// visit goes to /ui/ followed by path.
func (p *page) visit(path string) {
	p.t.Helper()
	p.Go(p.origin + "/ui/" + path)
	p.Until(`document.querySelector("nav")`)
}

// choose runs an item of a menu.
func (p *page) choose(menu, item string) {
	p.t.Helper()
	p.Click(menu)
	p.Click(item)
}

// press reaches a control with Tab, and presses Enter.
func (p *page) press(name string) {
	p.t.Helper()
	p.TabTo(name)
	p.Press("Enter")
}

// lacks fails the test if the page shows one of the texts now.
func (p *page) lacks(texts ...string) {
	p.t.Helper()
	shown := p.Text()
	for _, text := range texts {
		if strings.Contains(shown, text) {
			p.t.Errorf("the page shows %q:\n%s", text, shown)
		}
	}
}

// showsMarkupAsText waits for the constant markup, and checks that it did not become an element.
func (p *page) showsMarkupAsText() {
	p.t.Helper()
	p.Await(markup)
	if p.Eval(`!!window.ran || !!document.querySelector("img")`) != "false" {
		p.t.Error("text became markup")
	}
}

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func readFile(t testing.TB, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	must(t, err)
	return string(text)
}
