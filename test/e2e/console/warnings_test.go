//go:build slow

package consoletest

import (
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// The responses in this test are 204s, which have their warnings in a header.
func TestHeaderWarnings(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	p := logIn(t, n, n.Root(), "#/access?part=policies")
	p.Click("Create policy")
	p.fill("Name", "ci", "Rules", `path "transit/sing/release" { capabilities = ["update"] }`)
	p.Click("Create")
	p.Await("saved, with a warning", "transit/sing/release")
	p.Click("Done")
	p.lacks("Dismiss") // the form has shown the warning

	// A write that doesn't show its own warnings gets them at the top of the page, on any screen.
	p.importParts()
	write := `part("api").then(({ post }) => post("auth/approle/role/web", { token_policies: "typo" })).then(() => true)`
	p.Eval(`document.querySelector("main").style.paddingBottom = "200vh", scrollTo(0, innerHeight), true`)
	p.Eval(write)
	p.Await("Warning:", "typo")
	p.Until(`document.querySelector(".page-warnings").getBoundingClientRect().top >= 0`)
	p.check("page-warnings")
	p.Eval(`location.hash = "#/cluster"`)
	p.Await("Audit logs", "Warning:", "typo")
	p.Click("Dismiss")
	p.Until(`!document.querySelector(".page-warnings")`)

	p.Eval(write)
	p.Await("Warning:")
	p.Click("Log out")
	p.Until(`!document.querySelector(".page-warnings")`)
}
