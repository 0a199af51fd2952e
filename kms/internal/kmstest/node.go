package kmstest

import (
	"cmp"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/witness"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/raftstore"
)

// Node is a kms.Service with its own directory, a single unseal share and a root token.
type Node struct {
	*kms.Service
	T     testing.TB
	Dir   string
	Share string
	Root  string

	Witnesses []witness.Witness // take effect at the next Open
	KeepSize  int64             // of the audit log; likewise
	Devices   []kms.Device      // likewise
}

// NewNode returns an initialized, unsealed node that is closed when the test ends.
func NewNode(t testing.TB) *Node {
	t.Helper()
	return newNode(t, nil)
}

func newNode(t testing.TB, devices []kms.Device) *Node {
	t.Helper()
	n := &Node{T: t, Dir: t.TempDir(), Devices: devices}
	n.Open()
	made, err := n.Sealing.Init(t.Context(), node.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	n.Share, n.Root = made.Shares[0].Hex(), made.RootToken.Reveal()
	n.Unseal()
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return n
}

// Open starts a new, sealed service on n.Dir. The previous one must be closed.
func (n *Node) Open() {
	n.T.Helper()
	s, err := kms.Open(config.Config{
		Store:  raftstore.Options{Dir: filepath.Join(n.Dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(n.Dir, "audit"), Durability: audit.DurabilityOS, KeepSize: n.KeepSize},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test", Witnesses: n.Witnesses, Loopback: true,
		OutboundTimeout: time.Minute, // a busy machine must not end a request that a test holds open
		Devices:         n.Devices,
	})
	if err != nil {
		n.T.Fatal(err)
	}
	n.Service = s
}

// Unseal unseals the node with its share.
func (n *Node) Unseal() {
	n.T.Helper()
	if _, err := n.Sealing.Unseal(n.T.Context(), node.Origin{}, n.Share); err != nil {
		n.T.Fatal(err)
	}
}

// Restart closes, reopens and unseals the node. It replaces n.Service.
func (n *Node) Restart() {
	n.T.Helper()
	if err := n.Close(); err != nil {
		n.T.Fatal(err)
	}
	n.Open()
	n.Unseal()
}

// StopBackgroundWork stops the node's checkpoints, scheduler, and other loops until the next Restart. Every command
// removes expired records, so call it in a test that needs an expired record to stay in the state.
func (n *Node) StopBackgroundWork() {
	n.T.Helper()
	n.Eventually("the node accepts writes", n.Core.Proposer.Leading) // one of the loops enables them
	n.Core.Stop()

	// A loop that is stopped abandons its command, which may still be in the log. This one is applied after it.
	_, err := n.Core.Proposer.Propose(n.T.Context(), random.ProposalID(), &clusterstate.Tick{})
	n.Succeeds(err)
}

// AdvanceTime sets the time recorded in the replicated state to time.Now plus d.
func (n *Node) AdvanceTime(d time.Duration) {
	n.T.Helper()
	// Commands are numbered within an epoch. Start a new epoch, so that this command does not take
	// a number that the node is about to use.
	plain, err := state.Encode(&state.Numbered{Epoch: n.Core.Replica.View().Epoch + 1, At: time.Now().Add(d).UnixNano(), Proposal: random.ProposalID(), Command: &clusterstate.Epoch{}})
	if err != nil {
		n.T.Fatal(err)
	}
	sealed, err := n.Core.Proposer.Barrier().Seal(machine.CommandName, plain)
	if err != nil {
		n.T.Fatal(err)
	}
	_, err = n.Core.Store.Propose(n.T.Context(), logentry.EncodeEntry(logentry.Part{Kind: logentry.PartCommand, Data: sealed}))
	if err := cmp.Or(err, n.Core.Proposer.OpenEpoch(n.T.Context())); err != nil {
		n.T.Fatal(err)
	}
}

// PassTime is like AdvanceTime, but takes small steps. The node then trusts its state rather than the wall clock, so
// that certificates and other issuers' JWTs expire too.
func (n *Node) PassTime(d time.Duration) {
	n.T.Helper()
	const step = clusterstate.Leap - time.Minute
	for passed := step; passed < d; passed += step {
		n.AdvanceTime(passed)
	}
	n.AdvanceTime(d)
}

// Succeeds stops the test if err is not nil.
func (n *Node) Succeeds(err error) {
	n.T.Helper()
	if err != nil {
		n.T.Fatal(err)
	}
}

// Ptr returns a pointer to a copy of v.
func Ptr[T any](v T) *T { return &v }
