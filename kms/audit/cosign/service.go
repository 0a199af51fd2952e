package cosign

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit/witness"
	"github.com/signet-kms/signet/kms/audit/checkpoint"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

const (
	patience  = 3 * time.Second // of a round with a slow witness
	maxWait   = 5 * time.Second // of a request for cosignatures; a node.Question may take eight
	finalWait = 2 * time.Second // for the cosignatures of the last checkpoint before a stop
	minPause  = time.Second     // after a failure; it doubles with each
	maxPause  = time.Minute
)

// Service has this node's checkpoints cosigned. It is safe for concurrent use.
type Service struct {
	node        *node.Node
	checkpoints *checkpoint.Service
	witnesses   []witness.Witness
	say         hclog.Logger
	wake        chan struct{}

	files sync.Mutex // orders the writes of files; taken before mu

	mu   sync.Mutex      // guards the fields below, and all that they point to
	logs map[string]*log // tree's id → its witnesses
	next *round          // has not begun
}

// log is one of this node's trees.
type log struct {
	latest  *head
	settled *head   // of the last round that has ended; nil before the first
	links   []*link // one for each witness
}

// head is a checkpoint. Only lines ever changes.
type head struct {
	tree   *auditstate.Tree
	signed []byte
	lines  [][]byte // for each witness, its cosignature or nil
}

// text returns the checkpoint with its cosignatures.
func (h *head) text() []byte { return slices.Concat(h.signed, slices.Concat(h.lines...)) }

// link is what the node knows of one witness of one tree.
type link struct {
	kept
	size     int64     // of kept.Checkpoint
	time     time.Time // of kept.Cosignature
	inStep   bool      // the last exchange of this process left the witness at kept.Held
	busy     bool      // an exchange is under way
	reported bool      // a fork, since its last cosignature
	err      error
	waiting  time.Time
	pause    time.Duration
	retry    time.Time
}

// round offers the latest head of each tree to all witnesses.
type round struct {
	urgent bool             // somebody waits, so pauses are ignored
	heads  map[string]*head // by tree's id; set when it begins
	done   chan struct{}
}

func newRound() *round { return &round{heads: map[string]*head{}, done: make(chan struct{})} }

// New returns the service, and subscribes it to the checkpoints if the node has witnesses.
func New(n *node.Node, checkpoints *checkpoint.Service) *Service {
	s := &Service{
		node: n, checkpoints: checkpoints, witnesses: n.Config.Witnesses, say: n.Log.Named("witness"),
		wake: make(chan struct{}, 1), logs: map[string]*log{}, next: newRound(),
	}
	if len(s.witnesses) > 0 {
		checkpoints.OnCheckpoint, checkpoints.HeldSizes = s.offer, s.heldSizes
	}
	return s
}

// offer makes a checkpoint the latest of its tree, and writes it with the cosignatures that it has.
func (s *Service) offer(t *auditstate.Tree, signed []byte) error {
	l := s.logOf(t)
	s.mu.Lock()
	h := &head{t, signed, make([][]byte, len(l.links))}
	if l.latest != nil && slices.Equal(l.latest.signed, signed) {
		h.lines = l.latest.lines // shared, since an exchange may be under way
	}
	for i, k := range l.links {
		if k.Checkpoint == string(signed) {
			h.lines[i] = []byte(k.Cosignature)
		} else if k.waiting.IsZero() && t.Head.Size > 0 {
			k.waiting = clock.Now().UTC()
		}
	}
	l.latest = h
	s.mu.Unlock()
	s.wakeUp()
	return s.writeCheckpoint(t.ID, l)
}

// heldSizes returns the sizes from which a witness may want a proof.
func (s *Service) heldSizes(t *auditstate.Tree) (sizes []int64) {
	l := s.logOf(t)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, k := range l.links {
		sizes = append(sizes, k.Held, k.Sent)
	}
	return slices.DeleteFunc(sizes, func(size int64) bool { return size == 0 })
}

func (s *Service) wakeUp() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Run holds a round whenever there is a new checkpoint, somebody waits, or a pause may be over.
func (s *Service) Run(ctx context.Context) {
	if len(s.witnesses) == 0 {
		return
	}
	var exchanges sync.WaitGroup
	defer exchanges.Wait()
	tick := time.NewTicker(minPause)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.wake:
		case <-tick.C:
		}
		s.hold(ctx, &exchanges)
	}
}

// hold holds one round.
func (s *Service) hold(ctx context.Context, exchanges *sync.WaitGroup) {
	s.mu.Lock()
	r, logs := s.next, maps.Clone(s.logs)
	s.next = newRound()
	ended, begun := make(chan struct{}, len(logs)*len(s.witnesses)), 0
	for id, l := range logs {
		h := l.latest
		if h == nil {
			continue
		}
		r.heads[id] = h
		for i, k := range l.links {
			if h.tree.Head.Size == 0 || h.lines[i] != nil || k.busy || !r.urgent && time.Now().Before(k.retry) {
				continue
			}
			k.busy = true
			begun++
			exchanges.Go(func() {
				s.exchange(ctx, l, h, i)
				ended <- struct{}{}
			})
		}
	}
	s.mu.Unlock()

	wait, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for range begun {
		select {
		case <-ended:
		case <-wait.Done():
		}
	}
	s.mu.Lock()
	for id, h := range r.heads {
		logs[id].settled = h
	}
	s.mu.Unlock()
	close(r.done)
}

// await returns the heads of a round that begins after the call, or nil if it has not ended in time.
func (s *Service) await(ctx context.Context, limit time.Duration) map[string]*head {
	if len(s.witnesses) == 0 {
		return nil
	}
	s.mu.Lock()
	r := s.next
	r.urgent = true
	s.mu.Unlock()
	s.wakeUp()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	select {
	case <-r.done:
		return r.heads
	case <-ctx.Done():
		return nil
	}
}

// Final waits up to two seconds for the cosignatures of the last checkpoint before a stop.
func (s *Service) Final() { s.await(s.node.Running, finalWait) }
