package sealing

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/seal"
)

// catchUpWait is how long a share waits for log entries that other members are known to have. Raft
// pauses for up to 10.24 seconds between attempts to replicate to a node that was down.
const catchUpWait = 12 * time.Second

var errBehind = errs.Errorf(errs.NoLeader, "this node has just started or was unreachable, and can't check the share until it has caught up with the cluster: "+
	"the share did not count, so send it again shortly; catching up requires a quorum of running voters, sealed or not")

// maxWaitingShares limits the requests that wait. They are unauthenticated, anybody can write a share that
// looks newer, and each polls and asks the other members for their status.
const maxWaitingShares = 16

var errTooManyWaiting = errs.Errorf(errs.NoLeader, "this node is still catching up with the cluster, and the limit of %d waiting shares has been reached: "+
	"the share did not count, so send it again shortly", maxWaitingShares)

// awaitSharesRecord waits a bounded time for a seal record that can judge share. It does not wait if
// the node's record is as new as the share, so a node without peers unseals as it is.
//
// It returns errs.NoLeader if the record may still be on its way. After nil, the caller judges by what
// the node has. The caller must not hold node.Lifecycle, which a join needs.
func (s *Service) awaitSharesRecord(ctx context.Context, share string) error {
	canJudge := func() bool {
		record := s.machine.SharesRecord()
		if record == nil {
			return len(s.cfg.Peers) == 0 && !s.replica.Initialized()
		}
		_, err := record.Check(share)
		return !errors.Is(err, seal.ErrShareNewer) || !s.replica.HasPeers() || s.replica.OwnStatus(false).Serving
	}
	if canJudge() {
		return nil
	}
	defer s.waitingShares.Add(-1)
	if s.waitingShares.Add(1) > maxWaitingShares {
		return errTooManyWaiting
	}
	for _, limit := range []time.Duration{replica.ContactWait, catchUpWait - replica.ContactWait} {
		if s.replica.Await(ctx, limit, canJudge) {
			return nil
		}
		if !s.replica.Behind(ctx) {
			s.replica.Await(ctx, replica.StatusTimeout, canJudge) // the state machine may still be busy with the last entries
			return nil
		}
	}
	return errBehind
}
