package verify_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Every service compiles these modules, so a further one is a decision. test/repo/archtest limits the packages of
// this module.
func TestModulesThatAServiceGets(t *testing.T) {
	t.Parallel()
	out := must(exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", ".").Output())
	allowed := []string{"github.com/signet-kms/signet", "github.com/go-json-experiment/json", "github.com/cloudflare/circl", "golang.org/x/sys"}
	for module := range strings.FieldsSeq(string(out)) {
		if !slices.Contains(allowed, module) {
			t.Errorf("it imports %s", module)
		}
	}
}
