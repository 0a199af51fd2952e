//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

func TestSharedParts(t *testing.T) {
	t.Parallel()
	p := open(t, apitest.New(t), "#/login")
	p.Await("Your token")
	p.importParts()

	if got := p.Eval("part('api').then(({path}) => path`a/${'..'}/${'b/c?'}`)"); got != "a/%00/b%2Fc%3F" {
		t.Errorf("a name can lead to another endpoint: %s", got)
	}

	p.Eval(`Promise.all(["html", "frame"].map(part)).then(([{html, start}, {Frame}]) => {
		const Broken = () => { throw new Error("on purpose"); };
		const body = document.body;
		body.replaceWith(body.cloneNode());
		start(() => html` + "`<${Frame} section=\"audit\"><${Broken} /><//>`" + `);
	})`)
	p.Await("This screen failed", "on purpose")
	if problems := p.TakeProblems(); len(problems) != 1 {
		t.Errorf("the error must be reported once: %q", problems)
	}
}
