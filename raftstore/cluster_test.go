package raftstore

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// memCluster is three nodes connected by in-memory transports, for tests that need a real loss of
// leadership.
type memCluster struct {
	stores   []*Store
	machines []*recorder
}

func newMemCluster(t *testing.T) *memCluster {
	t.Helper()
	c := &memCluster{}
	for i := range 3 {
		b := newRecorder()
		s, err := Open(Options{
			Dir:               t.TempDir(),
			NodeID:            fmt.Sprint("node", i),
			SnapshotThreshold: 1 << 20,
			TrailingLogs:      1,

			// An in-memory transport queues heartbeats behind appends, so a leader must outlast a slow disk sync.
			electionTimeout: stableElectionTimeout,
		}, b)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		c.stores, c.machines = append(c.stores, s), append(c.machines, b)
	}
	c.join(true)
	waitReady(t, c.stores[0])
	propose(t, c.stores[0], "alone")
	if err := c.stores[0].Snapshot(testContext(t)); err != nil { // the followers start from this snapshot
		t.Fatal(err)
	}
	for _, s := range c.stores[1:] {
		if err := startFollower(s); err != nil {
			t.Fatal(err)
		}
		add := c.stores[0].node.Load().raft.AddVoter(raft.ServerID(s.identity.NodeID), inMemory(s).LocalAddr(), 0, 0)
		if err := add.Error(); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// startFollower starts raft on an empty directory, like a joining node.
func startFollower(s *Store) error {
	notify := make(chan bool)
	conf := s.opts.raftConfig(s.identity.NodeID, notify, s.log)
	r, err := raft.NewRaft(conf, s.fsm, s.logStore, s.logStore, s.snapshots, s.transport)
	if err != nil {
		return err
	}
	s.node.Store(&node{raft: r, shutdown: func() raft.Future { return r.Shutdown() }})
	s.background.Go(func() { s.watchLeadership(r, notify) })
	return nil
}

func inMemory(s *Store) raft.LoopbackTransport { return s.transport.(raft.LoopbackTransport) }

func (c *memCluster) join(on bool) {
	for _, a := range c.stores {
		for _, b := range c.stores {
			if a != b && on {
				inMemory(a).Connect(b.transport.LocalAddr(), b.transport)
			}
		}
	}
	if !on {
		inMemory(c.stores[0]).DisconnectAll()
		for _, s := range c.stores[1:] {
			inMemory(s).Disconnect(c.stores[0].transport.LocalAddr())
		}
	}
}

func TestLeadershipLost(t *testing.T) {
	t.Parallel()
	c := newMemCluster(t)
	old := c.stores[0]
	propose(t, old, "together")
	ctx := testContext(t)
	for _, b := range c.machines { // a node that has applied both entries also has the cluster configuration, which it needs to vote
		poll.Eventually(t, "all applied", func() bool { return slices.Equal(b.read(), []string{"alone", "together"}) })
	}

	_, err := c.stores[1].Propose(ctx, []byte("to a follower"))
	wantErr(t, err, ErrNotLeader)
	wantErr(t, c.stores[1].Barrier(ctx), ErrNotLeader)
	if id, _ := c.stores[1].Leader(); id != "node0" || c.stores[1].Leading() {
		t.Errorf("a follower knows %q as leader", id)
	}

	c.join(false)
	lost := old.Enqueue([]byte("into the void"))
	_, err = lost.Wait(ctx)
	wantErr(t, err, ErrUnknownOutcome, raft.ErrLeadershipLost)
	if errors.Is(err, ErrNotProposed) || errors.Is(err, ErrNotLeader) {
		t.Errorf("%v is also determinate", err)
	}
	poll.Eventually(t, "the old leader steps down", func() bool { return !old.Leading() && old.LeaderSince().IsZero() })
	_, err = old.Propose(ctx, []byte("too late"))
	wantErr(t, err, ErrNotLeader)

	var leader *Store
	poll.Eventually(t, "the others elect one", func() bool {
		i := slices.IndexFunc(c.stores[1:], (*Store).Leading)
		if i >= 0 {
			leader = c.stores[1+i]
		}
		return leader != nil
	})
	propose(t, leader, "without it")

	c.join(true)
	want := []string{"alone", "together", "without it"}
	for i, b := range c.machines {
		poll.Eventually(t, fmt.Sprintf("node%d has all", i), func() bool { return slices.Equal(b.read(), want) })
	}
	if old.Err() != nil {
		t.Error(old.Err())
	}
}

// A follower installs the leader's snapshot, and the copy passes verification.
func TestSnapshotReachesFollowers(t *testing.T) {
	t.Parallel()
	c := newMemCluster(t)
	propose(t, c.stores[0], "tail")
	for i, b := range c.machines {
		poll.Eventually(t, "all applied", func() bool { return slices.Equal(b.read(), []string{"alone", "tail"}) })
		if _, restores := b.count(); i > 0 && restores != 1 {
			t.Errorf("node%d restored %d times", i, restores)
		}
	}
	for i, s := range c.stores[1:] {
		wantPrivateModes(t, s.dir.path)
		if n, err := s.snapshots.verify(); n == 0 || err != nil {
			t.Errorf("node%d: %d, %v", i+1, n, err)
		}
	}
}
