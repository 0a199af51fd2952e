package replica

import (
	"context"
	"sync"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
)

// View is an immutable version of the replicated state, together with caches derived from it.
type View struct {
	*state.State

	// Other packages own these caches and fill them in through OnView hooks. Successive views share
	// a cache for as long as its source records are unchanged.
	ACLCache, IssuerCache, QuotaCache any

	timeChanged time.Time // when this node first saw State.Time; see ClockAt
}

// WithState returns a copy of the view with its state replaced by the result of a write. The copy
// keeps the old caches, which may be outdated. Use it only to build the response, never for
// authorization.
func (v *View) WithState(st *state.State) *View {
	next := *v
	next.State = st
	return &next
}

// publishedView keeps a View in a named field, for use with atomic.Pointer. With atomic.Pointer[View], every package
// that imports this one would compile two wrappers for each method that View gets from the state.
type publishedView struct{ view View }

// View returns the view that new requests see, or nil while the node is sealed.
func (r *Replica) View() *View {
	published := r.published.Load()
	if published == nil {
		return nil
	}
	return &published.view
}

// StateIndex returns the index of the current view, or 0 while sealed.
func (r *Replica) StateIndex() uint64 {
	if v := r.View(); v != nil {
		return v.Index
	}
	return 0
}

// AwaitIndex waits until the current view has reached index. Errors: errs.Sealed, ctx.Err().
func (r *Replica) AwaitIndex(ctx context.Context, index uint64) error {
	for {
		next := r.viewChanged.next()
		v := r.View()
		if v == nil {
			return errs.Sealed
		}
		if v.Index >= index {
			return nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// publish makes st the state that new requests see. The state machine calls it in raft log order.
// st is nil when the node seals.
func (r *Replica) publish(st *state.State) {
	defer r.viewChanged.notify()
	if st == nil {
		r.published.Store(nil)
		for _, hook := range r.onSeal {
			hook()
		}
		return
	}
	old := r.View()
	next := &publishedView{view: View{State: st}}
	next.view.noteTime(old)
	for _, hook := range r.onView {
		hook(old, &next.view)
	}
	// After a quorum recovery, this node may receive a snapshot that is older than its current
	// state. The node's serving lease was granted for the state being replaced, so drop the lease
	// and request a new one.
	regressed := old != nil && st.Index < old.Index && r.ServingPeriod.Load() != 0
	if regressed {
		r.store.Leases().StopServing()
	}
	r.store.Leases().NoteStoredTime(st.Time, st.Ahead)
	r.published.Store(next)
	if regressed {
		r.store.Leases().Serve(r.StateIndex, r.AwaitIndex)
	}
	for _, hook := range r.onState {
		hook(st)
	}
}

// broadcast wakes all goroutines that wait for a new view. It allocates nothing in the common case
// of no waiters.
type broadcast struct {
	mu sync.Mutex
	ch chan struct{} // closed to wake the waiters; nil if there are none
}

func (m *broadcast) notify() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ch != nil {
		close(m.ch)
		m.ch = nil
	}
}

func (m *broadcast) next() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ch == nil {
		m.ch = make(chan struct{})
	}
	return m.ch
}
