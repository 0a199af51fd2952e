package members

import (
	"context"
	"sync"
	"time"

	"github.com/signet-kms/signet/client/wire"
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
