package raftstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
	"github.com/signet-kms/signet/test/harness/testtier"
)

// fakeState is a state that consists only of its applied index.
type fakeState struct {
	mu      sync.Mutex
	index   uint64
	changed chan struct{}
}

func newFakeState() *fakeState { return &fakeState{changed: make(chan struct{})} }

func (y *fakeState) at() uint64 {
	y.mu.Lock()
	defer y.mu.Unlock()
	return y.index
}

func (y *fakeState) set(index uint64) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.index = max(y.index, index)
	close(y.changed)
	y.changed = make(chan struct{})
}

func (y *fakeState) reach(ctx context.Context, index uint64) error {
	for {
		y.mu.Lock()
		got, changed := y.index, y.changed
		y.mu.Unlock()
		if got >= index {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// leased returns a cluster in which every node holds a lease.
func leased(t *testing.T, n int) (*mesh, []*fakeState) {
	t.Helper()
	c := newMesh(t, n)
	var states []*fakeState
	for i, s := range c.stores {
		states = append(states, newFakeState())
		states[i].set(10)
		s.Leases().Serve(states[i].at, states[i].reach)
	}
	must(t, c.stores[0].Leases().StartGranting(term(t, c.stores[0]), 10, n == 1))
	for i, s := range c.stores {
		poll.Eventually(t, fmt.Sprintf("node%d has a lease", i), func() bool { return s.Leases().Valid(states[i].at()) == nil })
	}
	return c, states
}

func TestEveryNodeServesUnderALease(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for leases to expire")
	c, states := leased(t, 3)
	if err := c.stores[1].Leases().Valid(9); !errors.Is(err, ErrBehind) {
		t.Errorf("a state from before the leader's epoch: %v", err)
	}
	states[0].set(20)
	index, err := c.stores[2].Leases().Fence(testContext(t))
	if err != nil || index != 20 {
		t.Errorf("fence %d, %v", index, err)
	}

	time.Sleep(2300 * time.Millisecond) // outlast the period in which a new leader waits for its predecessor's leases to expire

	// A barrier that ignored the reports would wait about two seconds for the leases to expire every time, but a busy
	// machine delays only some barriers.
	poll.Eventually(t, "a barrier ends as soon as all nodes have reported", func() bool {
		index += 10
		return barrierEndsWithLastReport(t, c, states, index)
	})
	poll.Eventually(t, "an old state is refused", func() bool {
		return errors.Is(c.stores[2].Leases().Valid(index-1), ErrBehind)
	})
}

// barrierEndsWithLastReport runs a barrier for an index that node2 reaches late. It reports whether the barrier waited
// for node2, and then ended well before a lease could expire.
func barrierEndsWithLastReport(t *testing.T, c *mesh, states []*fakeState, index uint64) bool {
	t.Helper()
	late := c.stores[2].Leases()
	poll.Succeeds(t, func() error { // renews node2's lease
		_, err := late.Fence(testContext(t))
		return err
	})

	began := time.Now()
	c.stores[0].Leases().Raise(index)
	states[0].set(index)
	states[1].set(index)
	ended := make(chan error, 1)
	go func() {
		_, err := c.stores[0].Leases().Barrier(testContext(t), index)
		ended <- err
	}()

	select {
	case err := <-ended:
		must(t, err)
		if late.Valid(states[2].at()) == nil {
			t.Fatal("the barrier ended while node2 still served without the command")
		}
		states[2].set(index)
		return false // the machine paused until the lease had expired
	case <-time.After(100 * time.Millisecond):
	}

	states[2].set(index)
	must(t, <-ended)
	return time.Since(began) < time.Second
}

// A revocation barrier finishes despite an unreachable node. Without a majority all serving leases
// expire, including the leader's.
func TestLeasesEndWithoutAMajority(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for leases to expire")
	c, states := leased(t, 3)
	must(t, c.stores[1].Close())
	c.stores[0].Leases().Raise(20)
	states[0].set(20)
	states[2].set(20)
	if _, err := c.stores[0].Leases().Barrier(testContext(t), 20); err != nil {
		t.Fatal(err)
	}
	must(t, c.stores[2].Close())
	poll.Eventually(t, "the last node stops serving", func() bool { return c.stores[0].Leases().Valid(20) != nil && !c.stores[0].Leases().Held() })
	if _, err := c.stores[0].Leases().Fence(testContext(t)); err == nil {
		t.Error("Fence succeeded without a majority")
	}
}

// A new leader finishes no revocation barrier until its predecessor's leases have expired.
func TestANewLeaderOutwaitsTheOldLeases(t *testing.T) {
	t.Parallel()
	c, states := leased(t, 3)
	must(t, c.stores[0].TransferLeadership(testContext(t), "node1"))
	poll.Eventually(t, "node1 leads", c.stores[1].Leading)
	c.stores[0].Leases().StopGranting()
	for _, s := range states {
		s.set(20)
	}
	granted := time.Now()
	must(t, c.stores[1].Leases().StartGranting(term(t, c.stores[1]), 20, false))
	_, err := c.stores[1].Leases().Barrier(testContext(t), 20)
	if took := time.Since(granted); err != nil || took < 2*time.Second {
		t.Errorf("the barrier took %v, %v", took, err)
	}
	for i, s := range c.stores {
		poll.Eventually(t, fmt.Sprintf("node%d serves under the new leader", i), func() bool { return s.Leases().Valid(20) == nil })
	}
}

// A single node serves immediately and its revocation barriers do not wait.
func TestSingleNodeServesWithoutWaiting(t *testing.T) {
	t.Parallel()
	c, states := leased(t, 1)
	states[0].set(11)
	c.stores[0].Leases().Raise(11)
	canceled, cancel := context.WithCancel(t.Context())
	cancel() // a barrier that waits at all returns the context's error
	if _, err := c.stores[0].Leases().Barrier(canceled, 11); err != nil {
		t.Errorf("the barrier didn't end immediately: %v", err)
	}
	c.stores[0].Leases().StopServing()
	if c.stores[0].Leases().Valid(11) == nil || c.stores[0].Leases().Held() {
		t.Error("the node still serves after Rest")
	}
}

// term returns the term in which s is the leader.
func term(t *testing.T, s *Store) uint64 {
	t.Helper()
	term, leads := s.LeadingTerm()
	if !leads {
		t.Fatal("the store does not lead")
	}
	return term
}

// unreachable is an HTTP transport that fails every request.
type unreachable struct{}

func (unreachable) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("nobody is there")
}

// A leader grants leases, including its own, only after a majority of voters confirms its term.
// Being in raft's leader state is not enough.
func TestLeaseNeedsQuorumConfirmation(t *testing.T) {
	t.Parallel()
	testtier.SkipIfQuick(t, "waits for leases to expire")
	c, states := leased(t, 3)
	leader := c.stores[0]
	leader.peers.client.Transport.(*http.Transport).RegisterProtocol("https", unreachable{}) // fail peer requests, but not raft's own RPCs
	poll.Eventually(t, "the leader stops serving", func() bool { return leader.Leases().Valid(states[0].at()) != nil })
	if _, leads := leader.LeadingTerm(); !leads {
		t.Fatal("leadership was lost, so the test is inconclusive")
	}
	if _, err := leader.Leases().Fence(testContext(t)); err == nil {
		t.Error("Fence succeeded without a majority of echoes")
	}
	l := leader.Leases()
	l.StopServing()
	poll.Eventually(t, "no request is under way any more", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.inFlight == nil
	})
}
