package raftstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/link"
	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// linkedReplica returns a sole voter, which stays the leader on a busy machine, and a replica that it reaches through a link.
func linkedReplica(t *testing.T, o Options) (*mesh, *link.Link) {
	t.Helper()
	c := newMeshWith(t, 1, o)
	waitReady(t, c.stores[0])
	c.dirs, c.stores, c.machines = append(c.dirs, t.TempDir()), append(c.stores, nil), append(c.machines, nil)
	c.open(1)
	c.admit(1)
	replica := *c.memberList.Member("node1")
	l, err := link.To(replica.Address)
	must(t, err)
	t.Cleanup(l.Close)
	replica.Address = l.Address()
	c.memberList = c.memberList.With(replica)
	c.publishMemberList()
	c.join(1)
	propose(t, c.stores[0], "before")
	c.waitApplied("before")
	poll.Eventually(t, "a heartbeat is answered", func() bool {
		answers, _ := c.stores[0].transport.(*transport).absent.state("node1")
		return answers > 0
	})
	return c, l
}

func callWithin(t *testing.T, s *Store, timeout time.Duration, op string) error {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	_, err := s.CallPeer(ctx, "node1", op, []byte("body"))
	return err
}

// One timeout closes all idle connections to that peer, but never one whose request is still running.
func TestTimeoutClosesIdlePeerConnections(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for requests to time out")
	c, l := linkedReplica(t, Options{})
	const burst = 40
	var arrived, calls sync.WaitGroup
	arrived.Add(burst)
	release := make(chan struct{})
	c.stores[1].HandlePeers(func(_ context.Context, _, op string, _ []byte) ([]byte, error) {
		if op == "burst" {
			arrived.Done()
		}
		<-release
		return nil, nil
	})
	for range burst {
		calls.Go(func() {
			if err := callWithin(t, c.stores[0], testTimeout, "burst"); err != nil {
				t.Errorf("a slow request: %v", err)
			}
		})
	}
	arrived.Wait()
	if callWithin(t, c.stores[0], renewTimeout, "other") == nil {
		t.Error("the request did not time out")
	}
	close(release)
	calls.Wait()

	l.Silence()
	wantErr(t, callWithin(t, c.stores[0], renewTimeout, "other"), context.DeadlineExceeded)
	must(t, callWithin(t, c.stores[0], beforeIdleTimeout, "other"))
}

// An RPC without any deadline stands for a snapshot transfer, whose deadline can be hours away.
func TestSilentRaftConnectionsAreClosed(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for a heartbeat to be overdue")
	var logged bytes.Buffer
	var logging sync.Mutex
	c, l := linkedReplica(t, Options{Logger: hclog.New(&hclog.LoggerOptions{Output: &logged, Mutex: &logging, Level: hclog.Debug})})
	conn, err := c.stores[0].port.dial(testContext(t), "node1", alpnRaft)
	must(t, err)
	l.Silence()
	ended := make(chan error, 1)
	go func() {
		_, err := conn.Read(make([]byte, 1))
		ended <- err
	}()
	propose(t, c.stores[0], "after")
	poll.Eventually(t, "the connection is closed", func() bool { return len(ended) == 1 })
	if err := <-ended; !errors.Is(err, net.ErrClosed) {
		t.Errorf("this node did not close the connection: %v", err)
	}
	c.waitApplied("before", "after")
	logging.Lock()
	defer logging.Unlock()
	if bytes.Contains(logged.Bytes(), []byte("i/o timeout")) {
		t.Errorf("an RPC waited for its whole timeout:\n%s", &logged)
	}
}

func TestSlowLinkIsNotTakenForSilent(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for several long round trips")
	c, l := linkedReplica(t, Options{})
	idle, err := c.stores[0].port.dial(testContext(t), "node1", alpnRaft)
	must(t, err)
	l.SetRoundTrip(silence + silence/2)
	propose(t, c.stores[0], "after")
	c.waitApplied("before", "after")
	absent := &c.stores[0].transport.(*transport).absent
	before, _ := absent.state("node1")
	poll.Eventually(t, "more heartbeats are answered", func() bool {
		answers, _ := absent.state("node1")
		return answers >= before+2
	})
	if !idle.(*peerConn).beginRequest() {
		t.Error("a connection over a slow link was closed")
	}
}

// Raft receives a snapshot in its main loop, which appends no entries meanwhile.
func TestFollowerAbandonsASilentSnapshot(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for a snapshot to time out")
	c, _ := linkedReplica(t, Options{})
	leader, self := c.stores[0], []byte("node0")
	request := &raft.InstallSnapshotRequest{
		RPCHeader:       raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: self, Addr: self},
		SnapshotVersion: raft.SnapshotVersionMax, Term: leader.Term(), LastLogIndex: 1000, LastLogTerm: leader.Term(), Size: 1 << 30,
		Configuration: raft.EncodeConfiguration(leader.node.Load().raft.GetConfiguration().Configuration()),
	}
	rest, stalled := io.Pipe()
	defer stalled.Close()
	go func() {
		data := io.MultiReader(bytes.NewReader(make([]byte, 1<<20)), rest)
		_ = leader.transport.(*transport).NetworkTransport.InstallSnapshot("node1", "node1", request, new(raft.InstallSnapshotResponse), data)
	}()
	poll.Eventually(t, "the follower receives the snapshot", func() bool {
		begun, _ := filepath.Glob(filepath.Join(c.dirs[1], "snapshots", "*"))
		return len(begun) > 0
	})
	leader.port.mu.Lock()
	for conn := range leader.port.conns {
		conn.requests++ // the leader must not close the connection, since on a silent one the follower would not notice
	}
	leader.port.mu.Unlock()
	propose(t, leader, "after")
	c.waitApplied("before", "after")
}
