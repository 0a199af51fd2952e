// Package testtier tells a test which tier is running. Only tests import it.
//
// Plain go test runs the quick tier, which needs only Go. The build tag slow adds the tests that need another
// program, root, a second build of the server, or more than a second or two.
//
// If all tests of a package are slow, put the constraint "//go:build slow" in its test files instead of using this
// package. The quick tier then doesn't compile or link them. The nested modules have no tiers, because only
// scripts/test --all runs them.
package testtier

import "testing"

// Quick reports whether the slow tests are left out.
func Quick() bool { return !slow }

// SkipIfQuick skips a slow test in the quick tier. The reason says what makes the test slow.
func SkipIfQuick(t testing.TB, reason string) {
	t.Helper()
	if Quick() {
		t.Skipf("%s; run it with -tags slow", reason)
	}
}
