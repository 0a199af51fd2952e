package raftstore

import (
	"context"
	"errors"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// This file is the lease holder's side of a handover: it notices that renewals keep failing, finds out which voters it can
// reach, and complains to the leader. Nothing here affects who holds a lease. See DESIGN.md, "A leader that cannot grant leases".

const (
	// complainAfter is how much failure time a node accumulates before it complains.
	complainAfter = lease.Duration
	// nearRoundTrip is the longest round trip at which a node can reliably get leases from another.
	nearRoundTrip = 250 * time.Millisecond
	// probeTTL is how long the result of a probe counts.
	probeTTL = 3 * time.Second
)

// complaint tells the leader that a node has no lease because its renewals keep failing.
type complaint struct {
	Term      uint64   // the term of the leader that it is about
	Near      []string // the other voters that the node reaches within nearRoundTrip
	LastIndex uint64   // the end of the node's log
	Error     string   // why the latest renewal failed
}

// trouble is a node's record of its failed renewals.
type trouble struct {
	mu      sync.Mutex
	term    uint64        // the raft term of the latest renewal
	at      time.Time     // when the latest renewal ended
	failing time.Duration // time spent failing in this term, less half of the time spent succeeding quickly
	err     error         // the latest failure that counted; nil if failing is 0
	probed  time.Time     // when the latest probes were sent
	probes  map[string]probe
}

// probe is a voter's latest response to an echo request from this node.
type probe struct {
	at        time.Time
	roundTrip time.Duration
	leader    string // the leader known to the voter
}

// note records the result of a renewal. A slow link lets some renewals through, so a success only reduces the failure time,
// and a slow success leaves it as it is.
func (t *trouble) note(term uint64, err error, began, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	elapsed := min(now.Sub(t.at), renewTimeout+lease.Renewal) // a longer gap means that this process was paused or sealed
	switch {
	case term != t.term || err != nil && !leaderAtFault(err):
		t.failing = 0
	case err != nil:
		t.failing, t.err = min(t.failing+elapsed, 2*complainAfter), err
	case now.Sub(began) <= 2*nearRoundTrip:
		t.failing = max(t.failing-elapsed/2, 0)
	}
	if t.term, t.at = term, now; t.failing == 0 {
		t.err = nil
	}
}

// leaderAtFault reports whether another leader might have granted a renewal that failed with err. That is not so if there is
// no leader, if the leader is still starting, or if a clock is wrong.
func leaderAtFault(err error) bool {
	u, refusal := (*Unreachable)(nil), (*PeerError)(nil)
	return errors.As(err, &u) || errors.As(err, &refusal) && refusal.Code == codeNoLease
}

// RenewalError returns why this node gets no lease from the current leader: an *Unreachable, or the leader's *PeerError.
// It returns nil if the node holds a lease, is sealed, or lacks a lease for another reason.
func (l *Leases) RenewalError() error {
	if l.Held() || l.stopped() {
		return nil
	}
	l.trouble.mu.Lock()
	defer l.trouble.mu.Unlock()
	if l.trouble.term != l.store.Term() {
		return nil
	}
	return l.trouble.err
}

// complaint returns this node's complaint, or nil if it has none.
func (l *Leases) complaint() *complaint {
	err := l.RenewalError()
	t := &l.trouble
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil || t.failing < complainAfter {
		return nil
	}
	c := &complaint{Term: t.term, LastIndex: l.store.LastIndex(), Error: err.Error()}
	for id, p := range t.probes {
		if time.Since(p.at) < probeTTL && p.roundTrip <= nearRoundTrip {
			c.Near = append(c.Near, id)
		}
	}
	return c
}

// LeaderOfOthers returns the leader that another voter has recently named, or "". If this node knows no leader, then that
// leader's heartbeats do not reach this node.
func (l *Leases) LeaderOfOthers() string {
	l.trouble.mu.Lock()
	defer l.trouble.mu.Unlock()
	for _, p := range l.trouble.probes {
		if time.Since(p.at) < probeTTL && p.leader != "" && p.leader != l.store.identity.NodeID {
			return p.leader
		}
	}
	return ""
}

// probeVoters measures the round trips to the other voters in the background, at most once per lease.Renewal. Call it after a
// failed renewal. If the leader has died, the probes also open the connections that the next leader's first leases need.
func (l *Leases) probeVoters(ctx context.Context) {
	t := &l.trouble
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.probed) < lease.Renewal {
		return
	}
	t.probed = time.Now()
	servers, _ := l.store.Servers() // on an error there is nobody to probe
	for _, s := range servers {
		if s.Voter && s.NodeID != l.store.identity.NodeID {
			go l.probeVoter(ctx, s.NodeID)
		}
	}
}

func (l *Leases) probeVoter(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, lease.RoundTimeout)
	defer cancel()
	began := time.Now()
	var connecting atomic.Int64 // opening a connection is not part of the round trip
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { connecting.Store(int64(time.Since(began))) }}
	var echo echoResponse
	err := l.callPeer(httptrace.WithClientTrace(ctx, trace), id, opEcho, lease.RoundNonce{}, &echo)
	t := &l.trouble
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		delete(t.probes, id)
		return
	}
	if t.probes == nil {
		t.probes = map[string]probe{}
	}
	t.probes[id] = probe{time.Now(), time.Since(began) - time.Duration(connecting.Load()), echo.Leader}
}
