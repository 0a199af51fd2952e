package apitest

import (
	"os"
	"os/exec"
	"testing"
)

// Long reports whether tests should use their large iteration counts.
func Long() bool { return os.Getenv("SIGNET_TEST_LONG") == "1" }

// Tool returns the path of a program, or skips the test if it is not installed.
func Tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed", name)
	}
	return path
}
