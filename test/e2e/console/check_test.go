//go:build slow

package consoletest

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync"
)

var errLockFile = errors.New("the lock file does not match package.json or a package")

// axeSource fetches the pinned axe-core.
var axeSource = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "axe")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	if err := os.CopyFS(dir, os.DirFS("testdata/axe")); err != nil {
		return nil, err
	}
	npm := exec.Command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline")
	npm.Dir = dir
	if out, err := npm.CombinedOutput(); bytes.Contains(out, []byte("EINTEGRITY")) || bytes.Contains(out, []byte("EUSAGE")) {
		return nil, fmt.Errorf("%w: %s", errLockFile, out)
	} else if err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	return os.ReadFile(filepath.Join(dir, "node_modules/axe-core/axe.min.js"))
})

// check examines the screen or its open dialog at 360 and 1600 pixels, in both themes: axe-core finds
// nothing, nothing scrolls sideways, and Tab follows the reading order. It leaves the page wide and light.
func (p *page) check(name string) {
	p.t.Helper()
	p.Until(`!document.querySelector("[aria-busy=true]")`)
	if p.Eval(`typeof findFaults`) == "undefined" {
		source, err := axeSource()
		if errors.Is(err, errLockFile) {
			p.t.Fatal(err)
		} else if err != nil {
			p.t.Skipf("axe-core needs npm, and a registry or a filled cache: %v", err)
		}
		p.Eval(string(source) + ";\n" + readFile(p.t, "testdata/faults.js") + "; true")
	}
	// A theme changes only colours, so each width needs the other rules once.
	for _, view := range []struct {
		width       int
		theme       string
		coloursOnly bool
	}{{360, "light", false}, {360, "dark", true}, {1600, "dark", true}, {1600, "light", false}} {
		p.Resize(view.width, 1000)
		p.SetTheme(view.theme)
		if faults := p.Eval(fmt.Sprintf(`findFaults(%t)`, view.coloursOnly)); faults != "" {
			p.t.Errorf("%s, %d px, %s:\n%s", name, view.width, view.theme, faults)
		}
		if dir := os.Getenv("SIGNET_TEST_SCREENSHOTS"); dir != "" {
			p.saveScreenshot(filepath.Join(dir, fmt.Sprintf("%s-%d-%s.png", name, view.width, view.theme)), view.width)
		}
	}
}

// saveScreenshot saves the whole page, up to 3000 pixels of it.
func (p *page) saveScreenshot(file string, width int) {
	p.t.Helper()
	height, err := strconv.Atoi(p.Eval(`document.querySelector("dialog[open]") ? 1000 : document.documentElement.scrollHeight`))
	must(p.t, err, os.MkdirAll(filepath.Dir(file), 0o755))
	p.Resize(width, min(height, 3000))
	must(p.t, os.WriteFile(file, p.Screenshot(), 0o644))
	p.Resize(width, 1000)
}

// checkDialog opens a dialog with a button or an item of its menu, checks it, and closes it with Escape.
// The focus must return to the button.
func (p *page) checkDialog(name, button string, item ...string) {
	p.t.Helper()
	for _, control := range append([]string{button}, item...) {
		p.Click(control)
	}
	p.Until(`document.querySelector("dialog[open]")`)
	p.check(name)
	p.Press("Escape")
	p.Until(`!document.querySelector("dialog[open]")`)
	if !p.HasFocus(button) {
		p.t.Errorf("%s: the focus did not return to %q", name, button)
	}
}
