package nodetest

import (
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// A follower may apply an entry before a stalled leader does. A client can then learn the entry's
// index from the follower and send it to the leader. The leader has logged that entry, so it must
// not reject the index as unknown.
func TestAnIndexThatIsNotAppliedYetIsKnown(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	// Stall the machine in a hook. Hooks can be added while the node is sealed.
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	var stall sync.Mutex
	n.Core.Replica.OnView(func(_, _ *replica.View) {
		stall.Lock()
		defer stall.Unlock()
	})
	n.Unseal()
	stall.Lock()
	at := n.Core.Store.LastIndex()
	made := make(chan error, 1)
	go func() {
		_, _, err := n.Auth.CreateToken(t.Context(), n.RootCall("auth/token/create"), auth.TokenRequest{})
		made <- err
	}()
	for n.Core.Store.LastIndex() == at {
		time.Sleep(time.Millisecond)
	}
	_, err := n.Core.BeginAt(t.Context(), node.Origin{}, node.BeginOptions{Index: at + 1})
	if !errors.Is(err, errs.NoLease) {
		t.Errorf("in the log and not applied: %v", err)
	}
	if _, err := n.Core.BeginAt(t.Context(), node.Origin{}, node.BeginOptions{Index: n.Core.Store.LastIndex() + 100}); !errors.Is(err, errs.IndexUnknown) {
		t.Errorf("not in the log: %v", err)
	}
	stall.Unlock()
	if err := <-made; err != nil {
		t.Error(err)
	}
	if _, err := n.Core.BeginAt(t.Context(), node.Origin{}, node.BeginOptions{Index: at + 1}); err != nil {
		t.Errorf("when it is applied: %v", err)
	}
}
