package apitest

import (
	"os"
	"os/exec"
	"testing"
)

// Long reports whether tests should use their large iteration counts.
func Long() bool { return os.Getenv("SIGNET_TEST_LONG") == "1" }

// Reasons for SkipIfShort.
const (
	NeedsCluster   = "starts a cluster"
	NeedsBuild     = "builds another variant of the daemon"
	NeedsRSA       = "generates large RSA keys"
	NeedsLoad      = "sends many or large requests"
	NeedsTime      = "waits for timers"
	NeedsProcesses = "starts many processes"
)

// SkipIfShort skips a slow test under -short. That mode runs the quick tests of a single node, one
// failover, one kill under load and one opening of old data.
func SkipIfShort(t *testing.T, reason string) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short: " + reason)
	}
}

// Tool returns the path of a program, or skips the test if it is not installed.
func Tool(t *testing.T, name string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("%s is not installed", name)
	}
	return path
}
