package raftstore

import (
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/test/harness/poll"
)

// newScripted returns a two-node cluster and node0's transport, through which the test sends RPCs
// to node1. Since node1 is not in raft's configuration, it gets no other RPCs and never starts an
// election.
func newScripted(t *testing.T) (c *mesh, leader *transport) {
	t.Helper()
	c = newMesh(t, 1)
	c.dirs, c.stores, c.machines = append(c.dirs, t.TempDir()), append(c.stores, nil), append(c.machines, nil)
	c.open(1)
	c.admit(1)
	c.publishMemberList()
	return c, c.stores[0].transport.(*transport)
}

type appendFunc = func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error

// appendOf builds an AppendEntries request from node0. The preceding entry has index prev and term
// prevTerm.
func appendOf(term, prev, prevTerm, commit uint64, entries ...string) *raft.AppendEntriesRequest {
	a := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("node0"), Addr: []byte("node0")},
		Term:      term, PrevLogEntry: prev, PrevLogTerm: prevTerm, LeaderCommitIndex: commit,
	}
	for i, e := range entries {
		a.Entries = append(a.Entries, &raft.Log{Index: prev + uint64(i) + 1, Term: term, Type: raft.LogCommand, Data: []byte(e)})
	}
	return a
}

// An old leader left uncommitted entries on a follower. The new leader has committed different
// entries at those indexes but has not sent them yet. The follower must not apply the old entries.
func TestStaleFollowerEntriesAreNotCommitted(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]func(*transport) appendFunc{
		"by a leader of this release":     func(l *transport) appendFunc { return l.sendAppend },
		"by a leader of earlier releases": func(l *transport) appendFunc { return l.NetworkTransport.AppendEntries },
	} {
		t.Run(name, func(t *testing.T) {
			c, leader := newScripted(t)
			follower := c.stores[1]
			must(t, follower.Join(c.memberList, c.ca.sign(t, "node1", follower.identity.Public)))
			for _, a := range []*raft.AppendEntriesRequest{
				appendOf(5, 0, 0, 1, "one", "leftover", "another"),
				appendOf(6, 1, 5, 3),
				appendOf(6, 1, 5, 3, "two", "three"),
			} {
				var answer raft.AppendEntriesResponse
				if err := send(leader)("node1", "node1", a, &answer); err != nil || !answer.Success {
					t.Fatalf("term %d, %d entries: %+v, %v; the node says %v", a.Term, len(a.Entries), answer, err, follower.Err())
				}
			}
			want := []string{"one", "two", "three"}
			poll.Eventually(t, "the follower applies the committed entries", func() bool { return len(c.machines[1].read()) >= len(want) })
			if got := c.machines[1].read(); !slices.Equal(got, want) || follower.Err() != nil {
				t.Errorf("applied %q, %v", got, follower.Err())
			}
		})
	}
}

// A node on an older release may apply an uncommitted entry from a previous leader. It stops with
// ErrDiverged when the new leader overwrites that entry. The error advises a restart, after which
// the node's state matches the cluster's.
func TestNodeRestartsAfterApplyingUncommittedEntry(t *testing.T) {
	t.Parallel()
	c, leader := newScripted(t)
	must(t, c.stores[1].Join(c.memberList, c.ca.sign(t, "node1", c.stores[1].identity.Public)))
	passedOn := func(a *raft.AppendEntriesRequest) bool { // hands the request straight to raft, skipping the transport's cap on the commit index, as older releases did
		answer := make(chan raft.RPCResponse, 1)
		c.stores[1].transport.(*transport).incoming <- raft.RPC{Command: a, RespChan: answer}
		return (<-answer).Response.(*raft.AppendEntriesResponse).Success
	}
	committed := appendOf(6, 1, 5, 3, "two", "three")
	if !passedOn(appendOf(5, 0, 0, 1, "one", "leftover", "another")) || !passedOn(appendOf(6, 1, 5, 3)) || passedOn(committed) {
		t.Fatal("the leftover was not applied, or was overwritten without an error")
	}
	err := c.stores[1].Err()
	if !errors.Is(err, ErrDiverged) {
		t.Fatal(err)
	}
	again, wipe := strings.Index(err.Error(), "restart this node"), strings.Index(err.Error(), "wipe")
	if again < 0 || wipe < again || !strings.Contains(err.Error(), "don't wipe any node") {
		t.Errorf("it advises: %v", err)
	}
	must(t, c.stores[1].Close())
	must(t, writeMark(c.stores[1].dir, appliedFile, 1)) // record only entry 1 as applied, as on a real node, where this file lags and is not updated after a failure
	c.open(1)
	c.admit(1)
	c.publishMemberList()
	var answer raft.AppendEntriesResponse
	if err := leader.sendAppend("node1", "node1", committed, &answer); err != nil || !answer.Success {
		t.Fatalf("%+v, %v; the node says %v", answer, err, c.stores[1].Err())
	}
	poll.Eventually(t, "the follower applies the committed entries", func() bool { return slices.Equal(c.machines[1].read(), []string{"one", "two", "three"}) })
}

// The leader never sends a commit index beyond the last entry that the request covers. Followers on
// older releases do not enforce this limit themselves.
func TestAppendCapsCommitIndexAtLastEntry(t *testing.T) {
	t.Parallel()
	c, leader := newScripted(t)
	port := streams{c.stores[1].port}
	must(t, c.stores[1].SetCertificate(c.ca.sign(t, "node1", c.stores[1].identity.Public), c.ca.cert.Raw))
	must(t, c.stores[1].transport.(*transport).Close())
	conns, closing := make(chan net.Conn), make(chan struct{})
	earlier := (&transport{streams: port, config: leader.config, closing: closing}).newNetworkTransport(conns)
	defer func() { _ = earlier.Close() }()
	defer close(closing)
	go func() { conns <- <-port.raft }()
	for _, at := range []struct {
		sent *raft.AppendEntriesRequest
		want uint64 // commit index that the follower should receive
	}{
		{appendOf(6, 7, 5, 9), 7},
		{appendOf(6, 7, 5, 9, "a"), 8},
		{appendOf(6, 7, 5, 9, "a", "b", "c"), 9},
		{appendOf(6, 0, 0, 9, "a"), 1},
		{appendOf(6, 7, 5, 3), 3},
	} {
		answered := make(chan error, 1)
		go func() { answered <- leader.sendAppend("node1", "node1", at.sent, new(raft.AppendEntriesResponse)) }()
		select {
		case rpc := <-earlier.Consumer():
			if got := rpc.Command.(*raft.AppendEntriesRequest); got.LeaderCommitIndex != at.want {
				t.Errorf("behind entry %d, with %d more, %d is called committed", got.PrevLogEntry, len(got.Entries), got.LeaderCommitIndex)
			}
			rpc.Respond(new(raft.AppendEntriesResponse), nil)
		case <-time.After(testTimeout):
			t.Fatal("nothing arrives")
		}
		must(t, <-answered)
	}
}
