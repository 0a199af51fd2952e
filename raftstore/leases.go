package raftstore

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// Peer operations that this package handles itself.
const (
	opEcho  = "echo"  // a node asks a voter for the voter's raft term; works while sealed
	opLease = "lease" // a node asks the leader for a serving lease
	opIndex = "index" // the leader asks a lease holder to respond once it has applied an index
)

// Leases manages this node's serving lease and, on the leader, grants leases to all nodes. It has
// the same lifetime as its Store.
type Leases struct {
	store *Store
	cell  lease.Cell
	sole  atomic.Bool                                   // true if this node is the leader and has always been the only member
	index func() uint64                                 // returns the state index that new requests see
	reach func(ctx context.Context, index uint64) error // waits until the state reaches index
	wake  chan struct{}                                 // a send triggers an immediate lease renewal; capacity 1

	mu       sync.Mutex // guards the fields below; never held while waiting
	life     lease.Life // random id that tells one call of Serve from the next; 0 while the node is not serving
	holder   lease.Holder
	inFlight *renewal // the lease request in flight, or nil
	next     *renewal // the lease request to send after inFlight; all new callers share it

	leader *leaseLeader // nil unless this node is granting leases

	datedUntil      int64 // latest timestamp that a node may have derived from an outdated reading of the leader's clock
	datedBeforeStep int64 // like datedUntil, for readings from before a large step back

	leaderIndex atomic.Uint64          // the leader's state index as of the last renewal
	resumeIndex atomic.Uint64          // the same, as of the renewal that ended the last time without a lease
	clockError  atomic.Pointer[string] // the explanation if the leader withheld a lease because of a clock; otherwise nil
	lastClock   atomic.Pointer[leaderClock]

	clocks     clocks
	jumps      jumpGuard
	trouble    trouble
	handedOver atomic.Pointer[time.Time] // when HandOver was last called
}

// renewal is one lease request, whose result several callers may share.
type renewal struct {
	done  chan struct{}
	index uint64 // the leader's state index when the request arrived
	err   error
}

// Serve starts to request the leases that let this node serve. Call it after unsealing. The index
// callback returns the state index that new requests see, which must not decrease until StopServing
// is called. The reach callback waits until the state reaches a given index.
func (l *Leases) Serve(index func() uint64, reach func(context.Context, uint64) error) {
	var life [8]byte
	_, _ = rand.Read(life[:]) // never fails
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index, l.reach = index, reach
	l.life = lease.Life(binary.BigEndian.Uint64(life[:]) | 1)
	l.holder = lease.NewHolder(l.life)
	l.publish()
	l.renewSoon()
}

// StopServing drops the lease and stops requesting new ones until Serve is called. A leader also
// stops granting them.
func (l *Leases) StopServing() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.life = 0
	l.holder.Drop()
	l.publish()
	l.leader = nil
	l.sole.Store(false)
}

func (l *Leases) publish() { l.cell.Publish(l.holder.Lease()) }

func (l *Leases) renewSoon() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// LongestLease is the longest that a serving lease can last. It bounds how long a node can keep
// serving without having applied a revocation.
const LongestLease = lease.Booking

// Errors returned by Valid.
var (
	ErrNoLease = lease.ErrNoLease
	ErrBehind  = lease.ErrBehind
)

// Valid returns nil if a request may be served now from the state at index, which the caller must have
// loaded just before: a state that was kept from earlier may pass although it lacks a revocation.
// Errors: ErrNoLease, ErrBehind.
func (l *Leases) Valid(index uint64) error {
	if l.sole.Load() && l.store.Leading() {
		_, err := l.soleTime()
		return err
	}
	return l.cell.Valid(bootTime, index)
}

// soleTime returns the time of a node that has always been the only member, in Unix nanoseconds. Such a node needs no
// lease, but acts as if it had none while its clock is suspect. Error: ErrNoLease.
func (l *Leases) soleTime() (int64, error) {
	now := l.store.opts.Now()
	if l.jumpProblem(now) != "" {
		return 0, ErrNoLease
	}
	return now.UnixNano(), nil
}

// Held reports whether the node has an unexpired serving lease. Unlike Valid, it does not check
// that the state is recent enough to serve from.
func (l *Leases) Held() bool { return l.Valid(^uint64(0)) == nil }

// Remaining returns the time until the lease expires.
func (l *Leases) Remaining() time.Duration {
	return max(0, time.Duration(l.cell.Load().Until()-bootTime()))
}

// run keeps renewing the lease until ctx ends.
func (l *Leases) run(ctx context.Context) {
	t := time.NewTimer(0)
	defer t.Stop()
	for {
		select {
		case <-t.C:
		case <-l.wake:
		case <-l.store.LeadershipChanged():
		case <-ctx.Done():
			return
		}
		var wait time.Duration
		if began := time.Now(); l.stopped() {
			wait = lease.Duration
		} else if _, err := l.Fence(ctx); err != nil {
			wait = lease.Renewal / 5
			l.probeVoters(ctx)
		} else {
			// A lease runs from its request. A full pause after a slow grant would let it expire before the next one arrives.
			wait = lease.Renewal - time.Since(began)
		}
		t.Reset(wait)
	}
}

func (l *Leases) stopped() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.life == 0
}

// Fence renews the lease and returns the leader's state index. The state at that index includes
// every write that any node acknowledged before the call, because the leader first confirms its
// leadership with a majority. Fence returns an error if the renewal fails.
func (l *Leases) Fence(ctx context.Context) (uint64, error) {
	l.mu.Lock()
	if l.life == 0 {
		l.mu.Unlock()
		return 0, ErrNoLease
	}
	f := l.next
	if f == nil {
		f = &renewal{done: make(chan struct{})}
		if l.inFlight == nil {
			l.inFlight = f
			go l.runRenewals(f)
		} else {
			l.next = f
		}
	}
	l.mu.Unlock()
	select {
	case <-f.done:
		return f.index, f.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

// renewTimeout bounds one lease request.
const renewTimeout = lease.RoundTimeout

// runRenewals performs f and then each renewal that was queued in the meantime.
func (l *Leases) runRenewals(f *renewal) {
	for f != nil {
		ctx, cancel := context.WithTimeout(context.Background(), renewTimeout)
		term, began := l.store.Term(), time.Now()
		f.index, f.err = l.renew(ctx)
		cancel()
		l.trouble.note(term, f.err, began, time.Now())
		close(f.done)
		l.mu.Lock()
		f, l.next = l.next, nil
		l.inFlight = f
		l.mu.Unlock()
	}
}

// leaseRequest asks the leader for a lease. It and echoResponse both carry the sender's complaint, since connections may work
// in only one direction.
type leaseRequest struct {
	lease.Request
	Complaint *complaint `json:",omitempty"` // added in 0.6.0
}

// echoResponse is a voter's response to opEcho.
type echoResponse struct {
	lease.Echo
	Leader    string     `json:",omitempty"` // the leader that the voter knows; added in 0.6.0
	Complaint *complaint `json:",omitempty"` // added in 0.6.0
}

// codeNoLease is the PeerError code of a leader that cannot grant a lease, and of a node that holds none.
const codeNoLease = "no_lease"

// leaseResponse is the leader's response to a lease request.
type leaseResponse struct {
	Grant lease.Grant
	Index uint64 // the leader's state index when the request arrived
	Wall  int64  // the leader's clock in Unix nanoseconds; added in 0.5.0
}

var errLeaderless = errors.New("this node isn't in contact with a leader")

func (l *Leases) renew(ctx context.Context) (uint64, error) {
	leader, _ := l.store.Leader()
	if leader == "" {
		return 0, errLeaderless
	}
	l.mu.Lock()
	if l.life == 0 {
		l.mu.Unlock()
		return 0, ErrNoLease
	}
	asked := bootTime()
	request := l.holder.Request(l.index(), asked, l.store.opts.Now().UnixNano())
	l.mu.Unlock()
	var answer leaseResponse
	var err error
	if leader == l.store.identity.NodeID {
		answer, err = l.handleRequest(ctx, leader, request)
	} else {
		err = l.callPeer(ctx, leader, opLease, leaseRequest{request, l.complaint()}, &answer)
	}
	l.noteClockRefusal(err)
	if err != nil {
		return 0, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.life != request.Nonce.Life {
		return 0, ErrNoLease
	}
	received := bootTime()
	if err := l.holder.Grant(answer.Grant, received); err != nil {
		return 0, err
	}
	clock := &leaderClock{answer.Grant.Term, answer.Wall, asked, received}
	l.compareClock(clock)
	l.lastClock.Store(clock)
	l.confirmClock(answer.Wall)
	if l.cell.Valid(bootTime, ^uint64(0)) != nil {
		l.resumeIndex.Store(answer.Index)
	}
	l.publish()
	l.leaderIndex.Store(answer.Index)
	return answer.Index, nil
}

// noteClockRefusal records whether a lease request failed because of a clock.
func (l *Leases) noteClockRefusal(err error) {
	refused := &PeerError{}
	_ = errors.As(err, &refused) // any other error leaves the code empty

	switch refused.Code {
	case codeClock:
		l.clocks.setRight(time.Time{})
		l.clockError.Store(new(refused.Text + "; correct its clock"))
	case codeLeaderClock:
		l.clockError.Store(&refused.Text)
	default:
		l.clockError.Store(nil)
	}
}

// ClockWrong returns the cause and the remedy if the most recent lease request was refused because
// of this node's clock or the leader's, and "" otherwise.
func (l *Leases) ClockWrong() string {
	if text := l.clockError.Load(); text != nil {
		return *text
	}
	return ""
}

// LeaderIndex returns the leader's state index as of the last renewal.
func (l *Leases) LeaderIndex() uint64 { return l.leaderIndex.Load() }

// ResumeIndex returns the leader's state index at the time when this node got a lease after having none.
func (l *Leases) ResumeIndex() uint64 { return l.resumeIndex.Load() }

// callPeer is Store.CallPeer with a JSON request and response.
func (l *Leases) callPeer(ctx context.Context, id, op string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	b, err := l.store.CallPeer(ctx, id, op, body)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, out); err != nil {
		return fmt.Errorf("node %s sent an invalid response to %s", id, op)
	}
	return nil
}

// handle serves the peer operations of this package. It returns done=false for any other
// operation.
func (l *Leases) handle(ctx context.Context, from, op string, body []byte) (out []byte, done bool, err error) {
	var result any
	switch op {
	case opEcho:
		result, err = l.echo(body)
	case opLease:
		var r leaseRequest
		if json.Unmarshal(body, &r) != nil {
			return nil, true, errBadMessage
		}
		l.clocks.note(from, clockReading{time.Unix(0, r.Wall), bootTime()})
		if g := l.currentLeader(); g != nil {
			g.hear(from, r.Complaint)
		}
		result, err = l.handleRequest(ctx, from, r.Request)
	case opDisk:
		result = l.store.testDisk()
	case opIndex:
		result, err = l.report(ctx, body)
	default:
		return nil, false, nil
	}
	if err != nil {
		return nil, true, err
	}
	out, err = json.Marshal(result)
	return out, true, err
}

var errBadMessage = &PeerError{"bad_message",
	"can't decode the request from another node, which may run a different version of Signet"}

// echo returns this voter's raft term to a leader that is confirming its leadership. For safety,
// the term must be read after the request arrives. The answer reflects all of this node's votes,
// because raft raises its term before it votes.
func (l *Leases) echo(body []byte) (echoResponse, error) {
	var round lease.RoundNonce
	if json.Unmarshal(body, &round) != nil {
		return echoResponse{}, errBadMessage
	}
	leader, _ := l.store.Leader()
	return echoResponse{lease.Echo{Round: round, Term: l.store.Term()}, leader, l.complaint()}, nil
}

// report waits for the state to reach the requested index, and returns the index it reached.
func (l *Leases) report(ctx context.Context, body []byte) (lease.Report, error) {
	var index uint64
	if json.Unmarshal(body, &index) != nil {
		return lease.Report{}, errBadMessage
	}
	l.mu.Lock()
	life, reach := l.life, l.reach
	l.mu.Unlock()
	if life == 0 {
		return lease.Report{}, &PeerError{codeNoLease, ErrNoLease.Error()}
	}
	_ = reach(ctx, index) // ignore a timeout: the response below reports how far this node got
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.life != life {
		return lease.Report{}, &PeerError{codeNoLease, ErrNoLease.Error()}
	}
	return l.holder.Report(l.index()), nil
}

// MinIndex returns the raft index that this node must have applied to serve under its lease.
func (l *Leases) MinIndex() uint64 { return l.cell.Load().MinIndex() }
