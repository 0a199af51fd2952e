package openapi_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/openapi"
)

var update = flag.Bool("update", false, "write the generated files instead of comparing them")

const root = "../../../"

// generated compares a generated file with the committed one or, with -update, rewrites it.
func generated(t *testing.T, name, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(root+name, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if have, _ := os.ReadFile(root + name); string(have) != want {
		t.Errorf("%s is out of date; run scripts/generate", name)
	}
}

func TestReferenceOfTheAPI(t *testing.T) {
	t.Parallel()
	doc, err := openapi.Build(api.Description())
	if err != nil {
		t.Error(err)
	}
	text, err := doc.JSON()
	if err != nil {
		t.Fatal(err)
	}
	generated(t, "api/openapi.json", string(text))

	index, err := os.ReadFile(root + "docs/api.md")
	if err != nil {
		t.Fatal(err)
	}
	pages := doc.Reference(runExamples(t))
	for name, page := range pages {
		generated(t, "docs/api/"+name, page)
		if !strings.Contains(string(index), "(api/"+name+")") {
			t.Errorf("docs/api.md needs a link to api/%s", name)
		}
	}
	files, _ := filepath.Glob(root + "docs/api/*")
	for _, file := range files {
		if pages[filepath.Base(file)] == "" {
			t.Errorf("no area has the page %s; delete it", file)
		}
	}
}
