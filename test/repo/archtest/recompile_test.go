package archtest

import (
	"fmt"
	"go/parser"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

// A package's internal tests become part of it. If it also has external tests, go test therefore recompiles every
// package through which those import it.
const (
	maxRecompiled = 40 // in the whole module

	// usualRecompiled is the limit for one package. If only kms and kmstest are recompiled, a second test binary
	// would save little.
	usualRecompiled = 2
)

// mayRecompile has the higher limits of the packages whose tests can't be separated.
var mayRecompile = map[string]int{
	"api/internal/rest": 6, // its internal tests need the real route table
	"kms/members":       5, // its tests interrupt private steps on a whole node
	"kms/snapshot":      3, // likewise
}

func TestTestsRecompileFewPackages(t *testing.T) {
	t.Parallel()
	const fix = "move its external tests to a subfolder, as in kms/auth/authtest"
	recompiled := recompiledByTests(t, os.DirFS("../../.."))

	total := 0
	for pkg, others := range recompiled {
		total += len(others)
		if limit := max(usualRecompiled, mayRecompile[pkg]); len(others) > limit {
			t.Errorf("%s has both internal and external tests, so go test recompiles %d packages (the limit is %d): "+
				"%s\nrecompiled: %s", pkg, len(others), limit, fix, strings.Join(others, " "))
		}
	}
	if total > maxRecompiled {
		t.Errorf("go test recompiles %d packages (the limit is %d) because %s have both internal and external tests: "+
			"choose one, and %s", total, maxRecompiled, slices.Sorted(maps.Keys(recompiled)), fix)
	}

	for pkg, limit := range mayRecompile {
		if got := len(recompiled[pkg]); got < limit {
			t.Errorf("%s recompiles only %d packages: lower or remove its entry in mayRecompile", pkg, got)
		}
	}
}

func TestRecompiledPackagesAreFound(t *testing.T) {
	t.Parallel()
	importing := func(clause, target string) *fstest.MapFile {
		return &fstest.MapFile{Data: fmt.Appendf(nil, "%s; import _ %q", clause, module+target)}
	}
	internal := importing("package a", "base")
	external := importing("package a_test", "harness")
	slow := importing("//go:build slow\n\npackage a_test", "harness")

	for name, c := range map[string]struct {
		files fstest.MapFS
		want  []string
	}{
		"internal":  {fstest.MapFS{"a/i_test.go": internal}, nil},
		"external":  {fstest.MapFS{"a/e_test.go": external}, nil},
		"subfolder": {fstest.MapFS{"a/i_test.go": internal, "a/atest/e_test.go": external}, nil},
		"both":      {fstest.MapFS{"a/i_test.go": internal, "a/e_test.go": external}, []string{"b", "harness"}},
		"slow":      {fstest.MapFS{"a/i_test.go": internal, "a/e_test.go": slow}, []string{"b", "harness"}},
	} {
		c.files["a/a.go"] = importing("package a", "base")
		c.files["b/b.go"] = importing("package b", "a")
		c.files["harness/harness.go"] = importing("package harness", "b")
		c.files["unused/unused.go"] = importing("package unused", "a")

		if diff := cmp.Diff(c.want, recompiledByTests(t, c.files)["a"]); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// recompiledByTests maps a package to the others that go test recompiles for it, with any build tags. It reads only the
// imports, because go list -test needs many seconds for the same answer.
func recompiledByTests(t *testing.T, root fs.FS) map[string][]string {
	t.Helper()
	imports := importGraph{}
	externalImports := importGraph{}
	hasInternalTests := map[string]bool{}
	for _, name := range goFiles(t, root) {
		f := parse(t, root, name, parser.ImportsOnly)
		switch {
		case !strings.HasSuffix(name, "_test.go"):
			imports[f.pkg] = append(imports[f.pkg], f.imports...)
		case strings.HasSuffix(f.syntax.Name.Name, "_test"):
			externalImports[f.pkg] = append(externalImports[f.pkg], f.imports...)
		default:
			hasInternalTests[f.pkg] = true
		}
	}

	recompiled := map[string][]string{}
	for pkg := range hasInternalTests {
		for other := range imports.reachable(externalImports[pkg]) {
			if imports.reachable(imports[other])[pkg] {
				recompiled[pkg] = append(recompiled[pkg], other)
			}
		}
		slices.Sort(recompiled[pkg])
	}
	return recompiled
}

// importGraph maps a package to those that it imports.
type importGraph map[string][]string

// reachable returns the set of the given packages and all their dependencies.
func (g importGraph) reachable(from []string) map[string]bool {
	seen := map[string]bool{}
	var visit func([]string)
	visit = func(packages []string) {
		for _, pkg := range packages {
			if !seen[pkg] {
				seen[pkg] = true
				visit(g[pkg])
			}
		}
	}
	visit(from)
	return seen
}
