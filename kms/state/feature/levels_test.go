package feature

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/mod/semver"
)

var update = flag.Bool("update", false, "write the table in docs/upgrade/upgrading.md")

func TestLevelsAreInOrder(t *testing.T) {
	t.Parallel()

	var previous Level
	for _, level := range Levels() {
		if level.Number != previous.Number+1 {
			t.Errorf("level %d follows level %d", level.Number, previous.Number)
		}

		release := "v" + level.Release
		if semver.Canonical(release) != release || semver.Prerelease(release) != "" {
			t.Errorf("level %d has the release %q, want a version such as 1.2.0", level.Number, level.Release)
		}
		if semver.Compare(release, "v"+previous.Release) < 0 {
			t.Errorf("level %d has an earlier release than level %d", level.Number, previous.Number)
		}
		if level.Introduced == "" {
			t.Errorf("level %d doesn't say what it introduced", level.Number)
		}

		previous = level
	}
}

// A cluster never reaches a level that has no row, so a feature of that level could never be used.
func TestEachLevelHasARowAndAGroupOfFeatures(t *testing.T) {
	t.Parallel()

	file, err := parser.ParseFile(token.NewFileSet(), "features.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	if len(file.Decls) != len(Levels()) {
		t.Errorf("features.go has %d groups of constants, but levels.go has %d rows", len(file.Decls), len(Levels()))
	}

	for i, group := range file.Decls {
		want := strconv.Itoa(i + 1)
		for node := range ast.Preorder(group) {
			constant, ok := node.(*ast.ValueSpec)
			if !ok {
				continue
			}
			if len(constant.Values) != 1 || types.ExprString(constant.Values[0]) != want {
				t.Errorf("%s is in the group of level %s, so it must have that value", constant.Names[0], want)
			}
		}
	}
}

// TestTableInTheManual generates the rows of the table in the upgrade guide.
func TestTableInTheManual(t *testing.T) {
	t.Parallel()
	const (
		page   = "../../../docs/upgrade/upgrading.md"
		header = "| Level | First release | Main features |\n|---|---|---|\n"
	)

	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	got := regexp.MustCompile(regexp.QuoteMeta(header) + `(\|.*\n)*`).FindString(string(text))
	if got == "" {
		t.Fatalf("docs/upgrade/upgrading.md has no table that begins with:\n%s", header)
	}

	want := header
	for _, level := range Levels() {
		want += fmt.Sprintf("| %d | %s | %s |\n", level.Number, level.Release, level.Introduced)
	}

	if *update {
		if err := os.WriteFile(page, []byte(strings.Replace(string(text), got, want, 1)), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("docs/upgrade/upgrading.md is out of date; run scripts/generate levels (-want +got):\n%s", diff)
	}
}
