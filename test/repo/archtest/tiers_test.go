package archtest

import (
	"go/build"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// quickSubjects lists the packages in test/e2e and test/interop that may have quick tests.
var quickSubjects = []string{"keyset", "smoke", "upgrade"}

// One test file without the constraint makes the quick tier compile and link its whole package.
func TestSlowPackagesHaveNoQuickTests(t *testing.T) {
	t.Parallel()

	var files []string
	for _, pattern := range []string{"../../e2e/*/*_test.go", "../../interop/*/*_test.go"} {
		found, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		if len(found) == 0 {
			t.Fatalf("nothing matches %s", pattern)
		}
		files = append(files, found...)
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
