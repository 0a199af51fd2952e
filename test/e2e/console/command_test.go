//go:build slow

package consoletest

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
)

const noCommand = "# No command"

// A copied command passes each value on unchanged in every shell, or is not offered.
func TestCopiedCommandsInShells(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "#/login")
	p.Await("Your token")
	p.Eval(`window.load = (name) => import(new URL(name + ".js", document.querySelector("script").src)), true`)
	build := func(template, value string) string {
		return p.Eval("load('parts/actions').then(({command}, v = " + browser.JS(value) + ") => command`" + template + "`)")
	}

	values := []string{
		"user:1", "x'; echo SECOND #", "x’; echo SECOND #", "a & echo SECOND", "auth0|1", "a --client-id b", "<a>^(b){c}[d]", "*", "?", "~", "~/a",
		"@a", "a,b", "a,", "=ls", "#a", "-a.b", "-a:b", "--help", "-", "1kb", "0x10", "007", "1e3", "1.0", `DOMAIN\user`, " a\u00a0b ", "–a", "é日本😀",
	}
	var script, want string
	for _, value := range values {
		script += build("env printf '[%s]' --sub ${v}", value) + "\n"
		want += "[--sub][" + value + "]"
	}
	for _, shell := range [][]string{{"sh", "-c"}, {"bash", "-c"}, {"zsh", "-fc"}, {"fish", "-Nc"}, {"pwsh", "-NoProfile", "-Command"}} {
		if _, err := exec.LookPath(shell[0]); err != nil && shell[0] != "sh" {
			t.Logf("%s is not installed", shell[0])
			continue
		}
		cmd := exec.Command(shell[0], append(shell[1:], script)...)
		cmd.Env = append(cmd.Environ(), "HOME="+t.TempDir(), "POWERSHELL_TELEMETRY_OPTOUT=1", "POWERSHELL_UPDATECHECK=Off")
		if out, err := cmd.Output(); err != nil || string(out) != want {
			t.Errorf("%s (%v) printed\n%s\nwant\n%s", shell[0], err, out, want)
		}
	}
	// cmd.exe knows no single quotes.
	if got := build("a ${v}", "b & c"); got != `a "b & c"` {
		t.Errorf("quoted as %s", got)
	}

	for _, value := range []string{`a"b`, "a“b", "a”b", "a„b", "$HOME", "`a`", "%PATH%", "a!b", `a\`, `a\\b`, "a\nb", "\x1b[201~", "a\u202eb", "a\u2028b"} {
		for _, template := range []string{"signet a --sub ${v}", "signet a ${['--sub', v]}"} {
			if got := build(template, value); !strings.HasPrefix(got, noCommand) {
				t.Errorf("%q gives %q", value, got)
			}
		}
	}
	for value, offered := range map[string]bool{"--yes": false, "-": false, "-fother": false, "-rBHUFvYNiTjbwwtzHif9bAYyyQCCYS7Yv_OB90iSG0": true} {
		if got := build("signet a ${v}", value); strings.HasPrefix(got, noCommand) == offered {
			t.Errorf("the argument %q gives %q", value, got)
		}
	}
	for _, query := range []string{`{jti: "-"}`, `{text: ["a", " b"]}`, `{who: "'a'"}`} {
		if got := p.Eval(`load("screens/audit/question").then(({commandFor}) => commandFor("search", ` + query + `))`); !strings.HasPrefix(got, noCommand) {
			t.Errorf("%s gives %q", query, got)
		}
	}
}
