package linktest

import (
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	movedPages  = "scripts/support/site/moved-pages.txt"
	maxTopPages = 15
)

var movedPageRow = regexp.MustCompile(`^(\w[\w/.-]*\.md) +(\w[\w/.-]*\.md)$`)

// moveProblems describes each row of the table of moved pages that can't become a redirect and a forwarding page.
func moveProblems(docs fs.FS, table string) []string {
	exists := func(name string) bool {
		_, err := fs.Stat(docs, name)
		return err == nil
	}

	var found []string
	listed := map[string]bool{}
	for line := range strings.SplitSeq(table, "\n") {
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}

		row := movedPageRow.FindStringSubmatch(line)
		if row == nil {
			found = append(found, fmt.Sprintf("%q is not a former path and a current path", line))
			continue
		}

		former, current := row[1], row[2]
		folderIndex := strings.TrimSuffix(former, ".md") + "/README.md"
		switch {
		case listed[former]:
			found = append(found, former+" is listed twice")
		case !exists(current):
			found = append(found, current+" does not exist")
		case exists(former):
			found = append(found, former+" still exists")
		case exists(folderIndex):
			found = append(found, folderIndex+" has the same URL as the redirect from "+former)
		}
		listed[former] = true
	}

	return found
}

func TestMovedPages(t *testing.T) {
	table := read(t, os.DirFS("../../.."), movedPages)
	for _, problem := range moveProblems(os.DirFS("../../../docs"), table) {
		t.Errorf("%s: %s", movedPages, problem)
	}
}

func TestEachKindOfWrongMoveIsFound(t *testing.T) {
	docs := fstest.MapFS{"top.md": {}, "keys/a.md": {}, "jwt/README.md": {}}

	for _, c := range []struct{ table, want string }{
		{"# A comment\n\na.md   keys/a.md\nkeys.md keys/a.md\n", ""},
		{"a.md", `"a.md" is not a former path and a current path`},
		{"a.md keys/a.md\na.md top.md", "a.md is listed twice"},
		{"b.md keys/b.md", "keys/b.md does not exist"},
		{"top.md keys/a.md", "top.md still exists"},
		{"jwt.md keys/a.md", "jwt/README.md has the same URL as the redirect from jwt.md"},
	} {
		got := strings.Join(moveProblems(docs, c.table), "\n")
		if got != c.want {
			t.Errorf("table %q: found %q, want %q", c.table, got, c.want)
		}
	}
}

// Readers who browse the repository should see the subjects' folders without scrolling through a list of pages.
func TestFewPagesAreOutsideFolders(t *testing.T) {
	pages, err := fs.Glob(os.DirFS("../../../docs"), "*.md")
	if err != nil {
		t.Fatal(err)
	}

	if len(pages) > maxTopPages {
		t.Errorf("docs/ has %d pages at its top, want at most %d; put new pages in a folder", len(pages), maxTopPages)
	}
}
