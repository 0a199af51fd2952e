package raftstore

import (
	"fmt"
	"net"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// transport carries raft's requests to and from the other members. Raft believes what a
// request says of its sender, and its own transport does not tell it whose connection a
// request came on. So each member that calls in has a receiver of its own here, and what
// names another sender than that one is refused: nobody leads, stands for election or
// sends a snapshot in the name of another.
type transport struct {
	*raft.NetworkTransport // to the others; nobody calls in on it
	streams                streams
	config                 raft.NetworkTransportConfig
	store                  *Store // is asked about requests before raft sees them
	heard                  chan raft.RPC
	heartbeat              atomic.Pointer[func(raft.RPC)]
	commits                commits

	closing chan struct{}
	once    sync.Once
	done    sync.WaitGroup
}

// newTransport hears the members of the port of a store.
func newTransport(s *Store, config raft.NetworkTransportConfig) *transport {
	t := &transport{streams: streams{s.port}, store: s, config: config, heard: make(chan raft.RPC), closing: make(chan struct{})}
	t.NetworkTransport = t.over(make(chan net.Conn))
	t.commits = commits{send: t.NetworkTransport.AppendEntries, work: &t.done}
	t.done.Go(t.accept)
	return t
}

// over is a transport of raft that hears what comes on conns.
func (t *transport) over(conns chan net.Conn) *raft.NetworkTransport {
	config := t.config
	config.ServerAddressProvider, config.Stream = t.streams, receiver{t.streams, conns, t.closing}
	return raft.NewNetworkTransportWithConfig(&config)
}

// receiver is the connections of one member.
type receiver struct {
	streams
	conns   chan net.Conn
	closing chan struct{}
}

// Accept implements net.Listener.
func (r receiver) Accept() (net.Conn, error) {
	select {
	case c := <-r.conns:
		return c, nil
	case <-r.closing:
		return nil, net.ErrClosed
	}
}

// accept hands each connection to the receiver of its member. There are no more of them
// than members.
func (t *transport) accept() {
	byMember := map[string]chan net.Conn{}
	for {
		var conn net.Conn
		select {
		case conn = <-t.streams.raft:
		case <-t.streams.closing:
			return
		case <-t.closing:
			return
		}
		member := conn.(*peerConn).id
		conns := byMember[member]
		if conns == nil {
			conns = make(chan net.Conn)
			byMember[member] = conns
			t.done.Go(func() { t.hear(member, conns) })
		}
		select {
		case conns <- conn:
		case <-t.closing:
			_ = conn.Close()
			return
		}
	}
}

// hear passes on to raft what one member says.
func (t *transport) hear(member string, conns chan net.Conn) {
	from := t.over(conns)
	defer from.Close()
	var warned atomic.Bool
	honest := func(rpc raft.RPC) bool {
		err := speaksFor(rpc, member)
		if err != nil {
			if warned.CompareAndSwap(false, true) {
				t.streams.log.Error("a member speaks to raft in the name of another, and is not heard: take it out of the cluster", "node", member, "error", err)
			}
			rpc.Respond(nil, err)
		}
		return err == nil
	}
	pass := func(rpc raft.RPC) {
		select {
		case t.heard <- rpc:
		case <-t.closing:
		}
	}
	from.SetHeartbeatHandler(func(rpc raft.RPC) { // past requests that wait for the disk
		if fn := t.heartbeat.Load(); !honest(rpc) {
			return
		} else if fn != nil && *fn != nil && t.store.followsIn(rpc.Command.(*raft.AppendEntriesRequest).Term) {
			(*fn)(rpc)
			return
		}
		pass(rpc)
	})
	for {
		select {
		case rpc := <-from.Consumer():
			if !honest(rpc) {
				continue
			}
			switch req := rpc.Command.(type) {
			case *raft.AppendEntriesRequest: // earlier releases send what raft says
				req.LeaderCommitIndex = vouchedCommit(req)
				if t.store.followsSnapshot(req) {
					req.PrevLogEntry, req.PrevLogTerm = 0, 0 // checked; raft would look in the log alone
				}
			case *raft.InstallSnapshotRequest:
				if err := t.store.mayInstall(req); err != nil {
					rpc.Respond(nil, err)
					continue
				}
			}
			pass(rpc)
		case <-t.closing:
			return
		}
	}
}

// followsIn reports whether this node is a follower in that term. Only then may a heartbeat
// bypass raft's main loop. Any other changes role or term, and raft 1.7.3 does that while the
// loop of a deposed leader still appends entries, which then carry the new leader's term.
func (s *Store) followsIn(term uint64) bool {
	r := s.raft.Load()
	return r != nil && r.CurrentTerm() == term && r.State() == raft.Follower
}

// speaksFor refuses what is not said in a member's own name. Both of its names are asked,
// which are the same here: raft counts votes and follows leaders by either.
func speaksFor(rpc raft.RPC, member string) error {
	said, ok := rpc.Command.(raft.WithRPCHeader)
	if !ok {
		return fmt.Errorf("node %s sends what has no sender", member)
	}
	if h := said.GetRPCHeader(); string(h.ID) != member || string(h.Addr) != member {
		return fmt.Errorf("node %s speaks as node %q at %q", member, h.ID, h.Addr)
	}
	return nil
}

// vouchedCommit returns the index up to which a follower that takes an append may commit: the
// last entry that the request names or brings, at most. Raft 1.7.3 has the follower commit up
// to the end of its own log, whose last entries may be left over from an older term and were
// never committed.
func vouchedCommit(a *raft.AppendEntriesRequest) uint64 {
	return min(a.LeaderCommitIndex, a.PrevLogEntry+uint64(len(a.Entries)))
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.heard }

// AppendEntries implements raft.Transport.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	request := *args
	request.LeaderCommitIndex = vouchedCommit(args)
	err := t.NetworkTransport.AppendEntries(id, target, &request, resp)
	if err == nil && resp.Success {
		t.commits.appended(id, target, &request)
	}
	return err
}

// SetHeartbeatHandler implements raft.Transport.
func (t *transport) SetHeartbeatHandler(fn func(raft.RPC)) { t.heartbeat.Store(&fn) }

// Close implements raft.WithClose.
func (t *transport) Close() error {
	t.once.Do(func() {
		close(t.closing)
		t.commits.close()
		_ = t.NetworkTransport.Close()
		t.done.Wait()
	})
	return nil
}
