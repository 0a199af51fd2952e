//go:build !linux

package apitest_test

import "testing"

// tmpfs skips the test, because mounting a tmpfs requires Linux.
func tmpfs(t *testing.T, _ string) string {
	t.Skip("needs a tmpfs, which Linux has")
	return ""
}
