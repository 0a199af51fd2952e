package raftstore

import (
	"bytes"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// A member cannot impersonate another. Raft alone would trust the sender named in a request,
// whether the sender claims to be the leader or asks for a vote.
func TestMemberCannotImpersonateAnother(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 3)
	propose(t, c.stores[0], "before")
	c.waitApplied("before")
	impostor, victim := c.stores[2], c.stores[1]
	term := victim.Term()
	header := func(id, addr string) raft.RPCHeader {
		return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(addr)}
	}
	to, out := raft.ServerID("node1"), impostor.transport.(*transport)
	for _, h := range []raft.RPCHeader{header("node0", "node0"), header("node2", "node0"), header("node0", "node2"), header("", "node2"), header("node2", "")} {
		asked := map[string]func() error{
			"append": func() error {
				return out.sendAppend(to, "node1", &raft.AppendEntriesRequest{
					RPCHeader: h, Term: term + 9, PrevLogEntry: 1, PrevLogTerm: 1, Entries: []*raft.Log{{Index: 2, Term: term + 9, Type: raft.LogNoop}},
				}, new(raft.AppendEntriesResponse))
			},
			"heartbeat": func() error {
				return out.sendAppend(to, "node1", &raft.AppendEntriesRequest{RPCHeader: h, Term: term + 9}, new(raft.AppendEntriesResponse))
			},
			"vote": func() error {
				return out.RequestVote(to, "node1", &raft.RequestVoteRequest{RPCHeader: h, Term: term + 9, LastLogIndex: 99, LastLogTerm: term, LeadershipTransfer: true},
					new(raft.RequestVoteResponse))
			},
			"pre-vote": func() error {
				return out.RequestPreVote(to, "node1", &raft.RequestPreVoteRequest{RPCHeader: h, Term: term + 9}, new(raft.RequestPreVoteResponse))
			},
			"timeout": func() error {
				return out.TimeoutNow(to, "node1", &raft.TimeoutNowRequest{RPCHeader: h}, new(raft.TimeoutNowResponse))
			},
			"snapshot": func() error {
				return out.InstallSnapshot(to, "node1", &raft.InstallSnapshotRequest{RPCHeader: h, SnapshotVersion: 1, Term: term + 9, LastLogIndex: 99, LastLogTerm: term, Size: 1},
					new(raft.InstallSnapshotResponse), bytes.NewReader([]byte{255}))
			},
		}
		for desc, ask := range asked {
			if err := ask(); err == nil || !strings.Contains(err.Error(), "node node2 claims to be") {
				t.Fatalf("%s as %q at %q: %v", desc, h.ID, h.Addr, err)
			}
		}
	}
	if got := victim.Term(); got != term {
		t.Errorf("the term went from %d to %d", term, got)
	}
	propose(t, c.stores[0], "after")
	c.waitApplied("before", "after")
}

// A leader deposed by a heartbeat must not append entries under the new term. Otherwise its log
// would appear to match the new leader's, but hold different entries.
func TestADeposedLeaderWritesNothingInTheNewTerm(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 3)
	propose(t, c.stores[0], "before")
	c.waitApplied("before")
	old := c.stores[0]
	heartbeat := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("node2"), Addr: []byte("node2")}, Term: old.Term() + 9,
	}
	must(t, c.stores[2].transport.(*transport).NetworkTransport.AppendEntries("node0", "node0", heartbeat, new(raft.AppendEntriesResponse)))
	_ = old.node.Load().raft.Apply([]byte("late"), 0).Error()
	var last raft.Log
	must(t, old.logStore.GetLog(old.LastIndex(), &last))
	if last.Term == heartbeat.Term {
		t.Errorf("entry %d, %q, has the term of another leader", last.Index, last.Data)
	}
}
