package replica

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
)

// A frozen leader keeps its connections open but never responds. The other nodes elect a new leader
// within a second or two. AskLeader then abandons its request instead of waiting for the deadline.

const (
	// leaderPollInterval is how often AskLeader checks for a new leader.
	leaderPollInterval = 500 * time.Millisecond
	// leaderChangePolls is how many consecutive polls must find a new leader before AskLeader gives
	// up. One poll is not enough: after an orderly transfer, the old leader's response may still be
	// on its way.
	leaderChangePolls = 3
)

// AskLeader sends a peer request to leader and waits for the response. It gives up with
// raftstore.ErrNoAnswer if leaderChangePolls consecutive polls find that another node has become
// the leader.
func (p *Proposer) AskLeader(ctx context.Context, leader, op string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watch := time.AfterFunc(leaderPollInterval, func() { p.watchDeposed(ctx, leader, cancel) })
	defer watch.Stop()
	return p.store.CallPeer(ctx, leader, op, body)
}

// watchDeposed calls cancel once leader has been replaced. It returns when ctx ends.
func (p *Proposer) watchDeposed(ctx context.Context, leader string, cancel func()) {
	for seen := 0; ctx.Err() == nil; clock.Sleep(ctx, leaderPollInterval) {
		now := p.replica.RemoteLeader()
		if now == leader || now == "" && !p.Leading() {
			seen = 0
			continue
		}
		if seen++; seen == leaderChangePolls {
			cancel()
		}
	}
}
