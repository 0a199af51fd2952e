package checkpoint

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore"
)

const (
	period      = 10 * time.Second       // between checkpoints while the log grows
	poll        = 250 * time.Millisecond // how soon an unseal is noticed, and the pause between steps of catching up
	retry       = time.Second            // after a checkpoint has failed
	maxRetry    = time.Minute            // after one that took long to fail
	finalWait   = 2 * time.Second        // for the checkpoint before a seal or a stop
	repairWait  = 5 * time.Second        // for tiles that a request needs
	maxReadBack = 100_000                // records that one checkpoint reads from disk
	maxUnhashed = 10_000_000             // seqs after the last checkpoint of an earlier process; their tiles take 320 MB
)

// Service keeps the tree of this node's audit log. It is safe for concurrent use.
type Service struct {
	node *node.Node
	log  *audit.Log
	say  hclog.Logger
	self raftstore.Identity

	// OnCheckpoint, if set before Run, gets the signed checkpoint of each Local tree whenever one has changed.
	// It then writes the tree's checkpoint file, where it adds cosignatures. It must not wait for the network.
	OnCheckpoint func(t *auditstate.Tree, signed []byte) error
	// HeldSizes, if set before Run, returns the sizes of a tree that witnesses hold. Pruning keeps their tiles.
	HeldSizes func(t *auditstate.Tree) []int64

	turn      chan struct{} // semaphore for one checkpoint at a time; guards the fields below
	resumed   string        // id of the tree that this process is known to continue
	beginning *auditstate.BeginTree
	published *auditstate.Tree
	appended  uint64                 // the value of audit.Log.Appended that the cluster has on record
	tiles     map[string]prunedTiles // by the tree's ID

	pruning atomic.Uint64 // highest seq that this process has declared as pruned, or is about to
	waiting atomic.Int64  // since when records have been without a checkpoint, in Unix nanoseconds; 0 if none are

	recording sync.Mutex    // held while a comparison has the cluster record findings or repairs
	repaired  atomic.Uint64 // counts the proposals of repairs; changes only under recording

	mu      sync.Mutex
	checked map[string]*Check        // tree's id → its last full comparison in this process
	repairs map[string]chan struct{} // tree's id → closed when its running Repair ends
}

// New returns the service, and makes pruning wait for it.
func New(n *node.Node) *Service {
	s := &Service{
		node: n, log: n.Audit, say: n.Log.Named("checkpoint"), self: n.Store.Identity(),
		turn: make(chan struct{}, 1), tiles: map[string]prunedTiles{}, checked: map[string]*Check{}, repairs: map[string]chan struct{}{},
	}
	n.Audit.BeforePruning(s.announcePruning)
	n.BeforeSeal = s.Final
	return s
}

// Run makes a checkpoint every ten seconds while the log grows. It makes one immediately after an unseal,
// and when the log fails, because the node may then be restarted and forget what it wrote.
func (s *Service) Run(ctx context.Context) {
	var serving, head, appended, pruned uint64
	var failing bool
	var due time.Time
	var logged string
	for ; ctx.Err() == nil; clock.Sleep(ctx, poll) {
		now := s.node.Replica.ServingPeriod.Load()
		if now != serving {
			serving, due, logged = now, time.Time{}, ""
			s.waiting.Store(0)
			s.log.Prune() // a sealed node puts that off
		}
		if segments := s.log.Stats().Pruned; segments != pruned {
			pruned = segments
			due = time.Time{} // a checkpoint frees the tiles of the pruned records
		}
		if seq, fails := s.log.Appended(), s.log.Err() != nil; seq != appended || fails != failing {
			appended, failing, due = seq, fails, time.Time{}
		}
		if serving == 0 || time.Now().Before(due) {
			continue
		}
		s.waiting.CompareAndSwap(0, clock.Now().UnixNano())
		want, began := s.log.Committed(), time.Now()
		t, err := s.step(ctx)
		switch {
		case errors.Is(err, errs.ClusterLevel):
			s.log.Leaves(want) // the tree will adopt these records
			s.waiting.Store(0)
			due = time.Now().Add(retry)
		case err != nil:
			// An election or a seal passes, and the text of such errors differs each time.
			if cause := "code " + errs.Code(err); cause != logged && ctx.Err() == nil && !errors.Is(err, errs.Sealed) && clock.Now().Sub(s.Waiting()) > period {
				s.say.Warn("could not create a checkpoint of the audit log; retrying", "error", err)
				logged = cause
			}
			due = time.Now().Add(max(retry, min(time.Since(began), maxRetry)))
		case t.Last() >= want:
			s.waiting.Store(0)
			logged, due = "", time.Now().Add(period)
		case t.Head.Number != head: // one step of a long adoption
			head = t.Head.Number
			s.waiting.Store(clock.Now().UnixNano())
		}
	}
}

// Waiting returns since when this node, while unsealed, has tried in vain to get all its records into
// a checkpoint, or the zero time. While the records on disk are being adopted, it is the time of the
// latest step.
func (s *Service) Waiting() time.Time {
	if at := s.waiting.Load(); at != 0 && s.node.Replica.ServingPeriod.Load() != 0 {
		return time.Unix(0, at)
	}
	return time.Time{}
}

// Checkpoint returns this node's tree once the cluster has accepted a head that covers all records
// committed before the call. While many records on disk are being adopted, it returns after one step,
// so callers compare Last with the seq that they need.
//
// Errors: errs.Sealed, errs.ClusterLevel, those of a write, and file system errors.
func (s *Service) Checkpoint(ctx context.Context) (*auditstate.Tree, error) {
	s.log.Inspect()
	want := s.log.Committed()
	t, err := s.step(ctx)
	if err == nil && t.Last() < want {
		return s.step(ctx)
	}
	return t, err
}

// Begun reports whether this node has a tree.
func (s *Service) Begun() bool {
	v, err := s.view()
	return err == nil && s.current(v) != nil
}

// Final makes the last checkpoint before a seal or a stop. It gives up after two seconds, or at once
// if there is no leader.
func (s *Service) Final() {
	ctx, cancel := context.WithTimeout(context.Background(), finalWait)
	defer cancel()
	if leader, _ := s.node.Store.Leader(); leader == "" {
		cancel()
	}
	if _, err := s.Checkpoint(ctx); err != nil && !errors.Is(err, errs.Sealed) && !errors.Is(err, errs.ClusterLevel) {
		s.say.Warn("could not create a checkpoint for the newest audit records; "+
			"they will be hashed from disk after the next unseal", "error", err)
	}
}

// view returns the state, if it has trees.
func (s *Service) view() (*replica.View, error) {
	v := s.node.Replica.View()
	switch {
	case v == nil || s.node.Replica.ServingPeriod.Load() == 0:
		return nil, errs.Sealed
	case !v.AtLevel(feature.AuditTrees):
		return nil, errs.Errorf(errs.ClusterLevel, "audit log verification requires feature level %d, but the cluster is at level %d; upgrade all nodes", feature.AuditTrees, v.Membership.Level)
	}
	return v, nil
}

// latest is view after this node has caught up with the leader. A stale head would be refused, but
// must not be taken as grounds for a finding either.
func (s *Service) latest(ctx context.Context) (*replica.View, error) {
	if _, err := s.view(); err != nil {
		return nil, err
	}
	if err := s.node.Replica.AwaitFresh(ctx, 0, true); err != nil {
		return nil, err
	}
	return s.view()
}

// propose commits a command, and returns a state that includes it.
func (s *Service) propose(ctx context.Context, cmd state.Command) (*replica.View, error) {
	ctx, cancel := context.WithTimeout(ctx, replica.WriteTimeout)
	defer cancel()
	done, err := s.node.Proposer.Propose(ctx, random.ProposalID(), cmd)
	if err == nil {
		err = s.node.Replica.AwaitIndex(ctx, done.State.Index)
	}
	if err != nil {
		return nil, err
	}
	return s.view()
}
