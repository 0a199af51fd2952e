package members

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/raftstore"
)

// PeerStatus is the answer of a node that retry_join lists, when asked whether it has a cluster.
type PeerStatus struct {
	Index   int // position in the configuration
	Address string
	wire.InitStatus
	Err error // why it could not be asked
}

const askPeerTimeout = 5 * time.Second

// AskPeers asks all nodes that retry_join lists, at once. The channel has their answers as they
// arrive, and is closed after the last. The caller need not drain it.
func (s *Service) AskPeers(ctx context.Context) <-chan PeerStatus {
	ctx, cancel := context.WithTimeout(ctx, askPeerTimeout)
	answers := make(chan PeerStatus, len(s.cfg.Peers))
	var asking sync.WaitGroup
	for i, peer := range s.cfg.Peers {
		asking.Go(func() {
			status, err := peer.InitStatus(ctx)
			answers <- PeerStatus{i, peer.Address, status, err}
		})
	}
	go func() {
		asking.Wait()
		cancel()
		close(answers)
	}()
	return answers
}

// maxInitOffset is how far the clock that sets a new cluster's time may be from the median of the listed nodes. It is
// generous, because a small error does no lasting harm.
const maxInitOffset = time.Minute

// CheckClockWithPeers returns an error unless this node's clock agrees with the nodes that retry_join lists. Call it
// before initializing a cluster, whose first command is timestamped while there are no other voters.
func (s *Service) CheckClockWithPeers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, askPeerTimeout)
	defer cancel()

	offsets := make([]time.Duration, len(s.cfg.Peers))
	failures := make([]error, len(s.cfg.Peers))
	var asking sync.WaitGroup
	for i, peer := range s.cfg.Peers {
		asking.Go(func() {
			health, err := peer.Health(ctx)
			if err != nil {
				failures[i] = fmt.Errorf("it can't read the clock of %s: %w", peer.Address, err)
			}
			offsets[i] = time.Unix(health.ServerTimeUTC, 0).Sub(clock.Now())
		})
	}
	asking.Wait()

	if err := cmp.Or(failures...); err != nil {
		return err
	}
	if distance := raftstore.MedianOffset(offsets).Abs(); distance > maxInitOffset {
		return fmt.Errorf("its clock is %v off the median of the listed nodes; correct the wrong clock, because the "+
			"cluster's time can't move backward later", distance.Round(time.Second))
	}
	return nil
}
