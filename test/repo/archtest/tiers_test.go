package archtest

import (
	"go/build"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// quickSubjects lists the packages in test/harness/apitest that may have quick tests.
var quickSubjects = []string{"daemon", "link", "smoke", "upgrade"}

// One test file without the constraint makes the quick tier compile and link its whole package.
func TestSlowPackagesHaveNoQuickTests(t *testing.T) {
	t.Parallel()

	files, err := filepath.Glob("../../harness/apitest/*/*_test.go")
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("test/harness/apitest has no tests")
	}

	for _, file := range files {
		dir := filepath.Dir(file)
		_, err := os.Stat(filepath.Join(dir, "go.mod"))
		nestedModule := err == nil
		if nestedModule || slices.Contains(quickSubjects, filepath.Base(dir)) {
			continue
		}

		quick, err := build.Default.MatchFile(dir, filepath.Base(file))
		if err != nil {
			t.Fatal(err)
		}
		if quick {
			t.Errorf("%s must begin with the line //go:build slow", file)
		}
	}
}
