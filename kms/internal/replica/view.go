package replica

import (
	"context"
	"sync"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
)

// View is one immutable state with the caches derived from it.
type View struct {
	*state.State

	// Each cache belongs to the package that sets it in an OnView hook. Views share a cache
	// while the records behind it are unchanged.
	ACLCache, IssuerCache, QuotaCache any
}

// WithState returns a copy of v that holds st, the state after a write. The copy keeps the caches
// of v, which may be outdated. Use it to build the response, never for authorization.
func (v *View) WithState(st *state.State) *View {
	next := *v
	next.State = st
	return &next
}

// View returns the view that new requests see, or nil while the node is sealed.
func (r *Replica) View() *View { return r.view.Load() }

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

// publish makes st the current view. The machine calls it in log order, and with nil at seal.
func (r *Replica) publish(st *state.State) {
	defer r.viewChanged.notify()
	if st == nil {
		r.view.Store(nil)
		for _, hook := range r.onSeal {
			hook()
		}
		return
	}
	old := r.View()
	next := &View{State: st}
	for _, hook := range r.onView {
		hook(old, next)
	}
	// The state can move backwards after a quorum recovery, if this node receives an older snapshot
	// from another survivor. Restart the serving lease, so that the higher index reported to the
	// leader earlier no longer counts.
	regressed := old != nil && st.Index < old.Index && r.ServingPeriod.Load() != 0
	if regressed {
		r.store.Leases().StopServing()
	}
	r.view.Store(next)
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
	ch chan struct{} // nil without waiters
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
