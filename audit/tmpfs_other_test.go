//go:build !linux

package audit

import "testing"

// tmpfs skips the test, because mounting a tmpfs requires Linux.
func tmpfs(t *testing.T, _ string) string {
	t.Skip("needs a tmpfs, which Linux has")
	return ""
}

func resize(*testing.T, string, string) {}
