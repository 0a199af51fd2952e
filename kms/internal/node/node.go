package node

import (
	"context"
	"errors"
	"sync"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/raftstore"
)

// Node runs requests: it authenticates the caller, asks policy, writes the audit records and
// commits changes. It is safe for concurrent use.
type Node struct {
	Config   config.Config
	Log      hclog.Logger
	Audit    *audit.Log
	Gate     *gate.Gate
	Keys     *keyring.Keyring
	Store    *raftstore.Store
	Machine  *machine.Machine
	Replica  *replica.Replica
	Proposer *replica.Proposer

	RateLimit func(*Call, policy.Caller) error // counts a request; package quota sets it
	Lifecycle sync.Mutex                       // serializes init, join, unseal and seal
	Running   context.Context                  // ends with Stop
	Due       chan struct{}                    // signaled by WakeScheduler

	keyLocks keyLocks
	fatal    chan error
	stop     context.CancelFunc
	done     sync.WaitGroup
}

// Open opens the store and the audit log. The node starts sealed. Errors are those of
// raftstore.Open and audit.Open.
func Open(cfg config.Config) (*Node, error) {
	log := cfg.Logger.Named("kms")
	r, err := replica.Open(cfg, log)
	if err != nil {
		return nil, err
	}
	cfg.Audit.Node = r.Store().Identity().NodeID
	records, err := audit.Open(cfg.Audit)
	if err != nil {
		return nil, errors.Join(err, r.Store().Close())
	}
	n := &Node{
		Config: cfg, Log: log, Audit: records, Gate: gate.New(records), Keys: keyring.New(),
		Store: r.Store(), Machine: r.Machine(), Replica: r, Proposer: replica.NewProposer(r),
		Due: make(chan struct{}, 1), fatal: make(chan error, 1),
	}
	n.Running, n.stop = context.WithCancel(context.Background())
	r.OnView(access.Carry)
	return n, nil
}

// WakeScheduler makes tick look again at what is due.
func (n *Node) WakeScheduler() {
	select {
	case n.Due <- struct{}{}:
	default: // it will
	}
}

// Fatal delivers the error after which the node must exit: its state or its log
// is not to be trusted, and starting again is the way to recover.
func (n *Node) Fatal() <-chan error {
	out := make(chan error, 1)
	go func() {
		select {
		case err := <-n.Store.Fatal():
			out <- err
		case err := <-n.Audit.Fatal():
			out <- err
		case err := <-n.fatal:
			out <- err
		}
	}()
	return out
}

// Go runs background work, for which Stop waits.
func (n *Node) Go(work func()) { n.done.Go(work) }

// Stop ends the background work and waits for it.
func (n *Node) Stop() {
	n.Replica.Closing.Store(true)
	n.stop()
	n.done.Wait()
}

// Fail stops the node: its state is not to be trusted any more.
func (n *Node) Fail(err error) {
	select {
	case n.fatal <- err:
	default: // one is enough
	}
}
