//go:build slow

package jwtstatus

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// A log is cut hours after an issuance, and then replaced. Its first tree has no finding for the time of
// the token, and must not get one from a comparison with the new directory.
func TestUnknownForATreeOfALostDirectory(t *testing.T) {
	c, n := newCluster(t, 1, apitest.Clocked())
	checkpoint(t, n) // the tree begins
	genuine := issue(t, n, "acme", "access")
	n.SetClock(3 * time.Hour)
	for range 4 { // the state keeps one of these heads
		checkpoint(t, n)
	}
	earlier, err := os.ReadFile(n.AuditLog())
	must(t, err)
	checkpoint(t, n)
	n.Stop()
	n.CheckAll(t)
	n.Tampers()
	n.Forget()
	must(t, os.WriteFile(n.AuditLog(), earlier, 0o600), os.Remove(filepath.Join(n.AuditDir(), "position")))
	restart(c, n)
	checkpoint(t, n)
	n.Stop()
	n.Forget()
	must(t, os.Rename(n.AuditDir(), filepath.Join(t.TempDir(), "moved")))
	restart(c, n)
	want(t, n, "acme", genuine, unknown, wire.JWTDoubtUncovered)
}
