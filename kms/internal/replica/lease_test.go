package replica_test

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// A node whose state went back, as by the snapshot of another survivor, serves nothing
// under the lease of before, and tells the leader anew how far it is.
func TestAStateThatWentBackEndsTheLease(t *testing.T) {
	n := kmstest.NewNode(t)
	old := n.Core.Replica.View().State
	n.Key("web", "ed25519")
	newest := n.Core.Replica.View().State
	replica.Publish(n.Core.Replica, newest)
	if err := replica.MayServe(n.Core.Replica, n.Core.Replica.View()); err != nil {
		t.Fatal(err)
	}
	replica.Publish(n.Core.Replica, old)
	if replica.MayServe(n.Core.Replica, n.Core.Replica.View()) == nil {
		t.Error("it serves an older state under the lease of before")
	}
	replica.Publish(n.Core.Replica, newest)
}
