package raftstore

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// transport carries raft RPCs between members and keeps them from impersonating each other. Raft
// trusts the sender named in a request, and raft's own transport does not reveal which connection
// the request came from. So each member gets its own receiver, which rejects requests that name a
// different sender.
type transport struct {
	*raft.NetworkTransport                        // used only to send RPCs
	heartbeats             *raft.NetworkTransport // sends heartbeats on connections of their own; see sendAppend
	streams                streams
	config                 raft.NetworkTransportConfig
	store                  *Store // provides the local state that incoming requests are checked against
	incoming               chan raft.RPC
	heartbeat              atomic.Pointer[func(raft.RPC)]
	commits                commitNotifier
	absent                 absentFollowers
	roundTrips             sync.Map // raft.ServerID → time.Duration that the latest heartbeat or vote took

	closing chan struct{}
	once    sync.Once
	done    sync.WaitGroup
}

// newTransport starts a transport on the store's cluster port.
func newTransport(s *Store, config raft.NetworkTransportConfig) *transport {
	t := &transport{streams: streams{s.port}, store: s, config: config, incoming: make(chan raft.RPC), closing: make(chan struct{})}
	t.NetworkTransport = t.newNetworkTransport(make(chan net.Conn))
	t.heartbeats = t.newNetworkTransport(make(chan net.Conn))
	t.commits = commitNotifier{send: t.NetworkTransport.AppendEntries, senders: &t.done}
	t.done.Go(t.accept)
	return t
}

// newNetworkTransport returns a raft transport that serves the connections sent on conns.
func (t *transport) newNetworkTransport(conns chan net.Conn) *raft.NetworkTransport {
	config := t.config
	config.ServerAddressProvider, config.Stream = t.streams, receiver{t.streams, conns, t.closing}
	return raft.NewNetworkTransportWithConfig(&config)
}

// receiver is a stream layer that accepts the connections of one member.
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

// accept passes each connection to its member's receiver. There is at most one receiver per member.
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
			t.done.Go(func() { t.receive(member, conns) })
		}
		select {
		case conns <- conn:
		case <-t.closing:
			_ = conn.Close()
			return
		}
	}
}

// receive checks the RPCs of one member and forwards them to raft.
func (t *transport) receive(member string, conns chan net.Conn) {
	from := t.newNetworkTransport(conns)
	defer from.Close()
	var warned atomic.Bool
	authentic := func(rpc raft.RPC) bool {
		err := checkSender(rpc, member)
		if err != nil {
			if warned.CompareAndSwap(false, true) {
				t.streams.log.Error("rejecting Raft requests from a node that impersonates another node; remove it "+
					"from the cluster", "node", member, "error", err)
			}
			rpc.Respond(nil, err)
		}
		return err == nil
	}
	from.SetHeartbeatHandler(func(rpc raft.RPC) { // heartbeats bypass other RPCs, which may be waiting for the disk
		if fn := t.heartbeat.Load(); !authentic(rpc) {
			return
		} else if fn != nil && *fn != nil && t.isFollowerIn(rpc.Command.(*raft.AppendEntriesRequest).Term) {
			(*fn)(rpc)
			return
		}
		t.deliver(rpc)
	})
	for {
		select {
		case rpc := <-from.Consumer():
			if !authentic(rpc) {
				continue
			}
			switch req := rpc.Command.(type) {
			case *raft.AppendEntriesRequest: // cap the commit index on receipt too: a leader on an older release does not
				req.LeaderCommitIndex = cappedCommitIndex(req)
				if t.skipPurged(req); t.followsSnapshot(req) {
					req.PrevLogEntry, req.PrevLogTerm = 0, 0 // skip raft's check of the previous entry, which is only in the snapshot
				}
			case *raft.InstallSnapshotRequest:
				rpc.Reader = snapshotReader{rpc.Reader, t.streams.port, member}
				if t.isPastSnapshot(req) {
					_, err := io.Copy(io.Discard, rpc.Reader)
					rpc.Respond(&raft.InstallSnapshotResponse{Term: req.Term, Success: true}, err)
					continue
				}
				if err := t.store.checkSnapshotInstall(req); err != nil {
					rpc.Respond(nil, err)
					continue
				}
			}
			t.deliver(rpc)
		case <-t.closing:
			return
		}
	}
}

// followsSnapshot reports whether an append continues directly from this node's snapshot, although the log lacks the
// snapshot's last entry. Raft 1.7.3 looks for the previous entry only in the log. It would reject such an append, no
// matter how often the leader resends the snapshot.
//
// If the log has an uncommitted entry in that place, followsSnapshot drops the log up to it.
func (t *transport) followsSnapshot(a *raft.AppendEntriesRequest) bool {
	if a.PrevLogEntry == 0 || a.PrevLogEntry != t.store.snapshots.last.Load() {
		return false
	}
	r, held := t.store.logStore, raft.Log{}
	err := r.read(func() error { return r.db.GetLog(a.PrevLogEntry, &held) })
	conflicts := err == nil && held.Term != a.PrevLogTerm
	if !conflicts && a.PrevLogEntry+1 != r.runStart.Load() {
		return false
	}
	metas, err := t.store.snapshots.List()
	if err != nil || len(metas) == 0 || metas[0].Index != a.PrevLogEntry || metas[0].Term != a.PrevLogTerm {
		return false
	}
	r.runStart.Store(a.PrevLogEntry + 1)
	return !conflicts || r.write(func() error { return r.db.DeleteRange(0, a.PrevLogEntry) }) == nil
}

// isFollowerIn reports whether this node is a follower in the given term. Only then is it safe to
// handle a heartbeat outside raft's main loop.
//
// If this node were the leader, a newer leader's heartbeat would raise its term while the main loop
// might still be appending entries. Raft 1.7.3 would wrongly give those entries the new term.
func (t *transport) isFollowerIn(term uint64) bool {
	r := t.store.node.Load()
	return r != nil && r.raft.CurrentTerm() == term && r.raft.State() == raft.Follower
}

// checkSender returns an error unless rpc names the given member as its sender. Raft identifies a
// sender sometimes by id and sometimes by address, so both are checked. In this package a raft
// address is the node id.
func checkSender(rpc raft.RPC, member string) error {
	command, ok := rpc.Command.(raft.WithRPCHeader)
	if !ok {
		return fmt.Errorf("node %s sent a request without a sender", member)
	}
	if h := command.GetRPCHeader(); string(h.ID) != member || string(h.Addr) != member {
		return fmt.Errorf("node %s claims to be node %q at %q", member, h.ID, h.Addr)
	}
	return nil
}

// cappedCommitIndex returns the leader's commit index, capped at the last log entry that this request covers. Without the
// cap, raft 1.7.3 lets a follower commit up to the end of its own log, which may hold uncommitted entries from an older
// term.
func cappedCommitIndex(a *raft.AppendEntriesRequest) uint64 {
	return min(a.LeaderCommitIndex, a.PrevLogEntry+uint64(len(a.Entries)))
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.incoming }

var errTermOver = errors.New("this node is no longer the leader")

// AppendEntries implements raft.Transport. It sends nothing in a term that this node has left.
//
// Raft 1.7.3 reads a request's entries one by one, on a goroutine that outlives the leadership. If a new leader overwrites
// the log between two reads, the request mixes two logs. The term rises before any overwrite, so a request that passes this
// check after its reads comes from one log.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	r := t.store.node.Load()
	if r == nil {
		return errTermOver
	}

	// The heartbeats of a stalled leader that was deposed would keep the other voters from electing a successor.
	if t.store.leader.deposed.Load() == args.Term {
		return errTermOver
	}

	full := t.resize(r, id, args)
	if r.raft.CurrentTerm() != args.Term {
		return errTermOver
	}
	began := time.Now()
	heartbeat, send := isHeartbeat(args), t.send
	if heartbeat {
		send = t.sendWatched
	}
	err := send(id, func() error { return t.sendAppend(id, target, args, resp) })
	switch {
	case heartbeat && err == nil:
		t.absent.answered(id)
	case !heartbeat && err != nil:
		t.store.appends.failed(id)
		t.awaitReturn(id, args.Term)
	case !heartbeat && resp.Success:
		t.store.appends.accepted(id, args.PrevLogEntry+uint64(len(args.Entries)), full, time.Since(began))
	}
	return err
}

// InstallSnapshot implements raft.Transport.
func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := t.NetworkTransport.InstallSnapshot(id, target, args, resp, data)
	if err != nil {
		if file, ok := data.(io.Closer); ok {
			_ = file.Close() // an open file would outlive its deletion; raft's own Close is then without effect
		}
		t.awaitReturn(id, args.Term)
	}
	return err
}

func isHeartbeat(a *raft.AppendEntriesRequest) bool {
	return a.PrevLogEntry == 0 && len(a.Entries) == 0
}

// sendAppend sends a request with its commit index capped.
//
// Heartbeats have their own pool, because only they can detect silent connections. In a shared pool, an append could be stuck
// on the only old connection, while the heartbeats succeed on a new one.
func (t *transport) sendAppend(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	request := *args
	request.LeaderCommitIndex = cappedCommitIndex(args)
	pool := t.NetworkTransport
	if isHeartbeat(args) {
		pool = t.heartbeats
	}
	err := pool.AppendEntries(id, target, &request, resp)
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
		_ = t.heartbeats.Close()
		t.done.Wait()
	})
	return nil
}
