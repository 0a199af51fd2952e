package sealing

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// worthASnapshot is from how many entries on a stop puts the state away: that
// many, opened and applied one by one, are what the next unseal waits for.
const worthASnapshot = 512

// stopSnapshotTimeout bounds a stop at any size of the state. A snapshot that takes
// longer costs more than the replay that it would save.
const stopSnapshotTimeout = 3 * time.Second

// snapshotAtStop spares the next start the log. If it fails, nothing is lost.
func (s *Service) snapshotAtStop() {
	at := s.store.Indexes()
	if s.replica.View() == nil || at.Applied-at.LastSnapshot < worthASnapshot {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopSnapshotTimeout)
	defer cancel()
	if err := s.store.Snapshot(ctx); err != nil {
		s.log.Warn("no snapshot at the stop; the next start goes through the log instead", "error", err)
	}
}

// Seal drops every key and stops serving. It needs update and sudo on sys/seal.
// Requests under way finish or are withheld.
func (s *Service) Seal(c *node.Call) error {
	a, err := s.node.Admit(c, node.Operation{Name: "sys/seal", Need: policy.Update | policy.Sudo, DeferAudit: true})
	if err != nil {
		return err
	}
	// A sealed node can lead and cannot write: somebody else leads first.
	ctx, cancel := context.WithTimeout(context.Background(), sealPatience)
	s.members.StepDown(ctx)
	cancel()
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	if len(s.cfg.Seals) > 0 {
		s.waiting.held.Store(true) // also against an unattended unseal that is under way
		s.waiting.say("an operator sealed this node: unseal it with shares, or start it again")
	}
	c.ReleaseState()
	err = s.sealNow()
	return errs.First(err, s.node.Record(a, err))
}

// sealNow seals an unsealed node. The caller holds the ceremony's lock.
func (s *Service) sealNow() error {
	s.replica.Sealing.Store(true) // whoever waits for a number gives up
	defer s.replica.Sealing.Store(false)
	if !s.stopServing() {
		return nil
	}
	opened, err := s.machine.Seal()
	opened.Wipe()
	s.audit.SetHashKey(nil)
	if err != nil {
		s.node.Fail(err)
	}
	keyring.Collect()
	return err
}

// sealAtStop is sealNow without the steps whose time grows with the state: nobody will
// unseal this machine, and the memory goes with the process.
func (s *Service) sealAtStop() {
	s.replica.Sealing.Store(true)
	defer s.replica.Sealing.Store(false)
	s.stopServing()
	if opened := s.machine.Close(); opened != nil {
		opened.Wipe()
	}
	s.audit.SetHashKey(nil)
}

// stopServing ends answers and proposals and drops the clear keys. It reports whether
// the node was unsealed.
func (s *Service) stopServing() bool {
	if !s.proposer.EndServing() {
		return false
	}
	s.keys.Seal()
	// Writes that are in raft's hands already are applied first, so that their
	// outcome is known. A raft that stands still does not hold up the seal:
	// then they are applied at the next unseal.
	ctx, cancel := context.WithTimeout(context.Background(), sealPatience)
	defer cancel()
	_ = s.store.Barrier(ctx)
	return true
}

// sealPatience is how long a seal waits for writes that are under way.
const sealPatience = 2 * time.Second

// Close snapshots and seals a node that stops.
func (s *Service) Close() {
	s.node.Lifecycle.Lock()
	defer s.node.Lifecycle.Unlock()
	s.snapshotAtStop()
	s.sealAtStop()
}
