package apitest

import (
	"fmt"
	"testing"
	"time"
)

// ExistingData describes the directories and secrets of an earlier node, possibly from an older release.
type ExistingData struct {
	DataDir, AuditDir string
	RootToken         string
	Shares            []string // hex-encoded unseal shares, exactly as many as the threshold
	Killed            []bool   // Killed[i] is true if the i-th process to open the audit log was killed

	// Now, if set, is the time on the node's clock when it starts. It is for data that has expired since.
	Now time.Time
}

// Adopt starts a sealed node on existing directories. The end-of-test checks also cover the earlier
// node's audit records and secrets.
func Adopt(t testing.TB, left ExistingData, more ...Option) *Node {
	t.Helper()
	opts := []Option{DataDir(left.DataDir), AuditDir(left.AuditDir), Shares(len(left.Shares), len(left.Shares))}
	if !left.Now.IsZero() {
		opts = append(opts, Clocked())
	}
	n := newNode(t, append(opts, more...))
	if n.o.clocked {
		n.SetClock(time.Until(left.Now))
	}
	n.root, n.keys, n.lives = left.RootToken, left.Shares, append([]bool(nil), left.Killed...)
	n.TrackSecret("the root token", n.root)
	for i, share := range left.Shares {
		n.TrackSecret(fmt.Sprintf("share %d", i+1), share)
	}
	n.Configure()
	n.Start()
	return n
}
