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

// WithState returns a view of st, the result of a write that was decided on v. It shares the
// caches of v, so it is good for building the response and not for authorization.
func (v *View) WithState(st *state.State) *View {
	next := *v
	next.State = st
	return &next
}

// View returns the view that new requests see, or nil while the node is sealed.
func (r *Replica) View() *View { return r.view.Load() }

// moved tells who waits that the view changed. Nobody waits most of the time.
type moved struct {
	mu sync.Mutex
	ch chan struct{} // nil while nobody waits
}

func (m *moved) tell() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ch != nil {
		close(m.ch)
		m.ch = nil
	}
}

func (m *moved) next() <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ch == nil {
		m.ch = make(chan struct{})
	}
	return m.ch
}

// StateIndex is the index of the state that new requests see; 0 while sealed.
func (r *Replica) StateIndex() uint64 {
	if v := r.View(); v != nil {
		return v.Index
	}
	return 0
}

// AwaitIndex waits until new requests see a state at index or later. Errors: errs.Sealed,
// that of ctx.
func (r *Replica) AwaitIndex(ctx context.Context, index uint64) error {
	for {
		next := r.moved.next()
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

// publish makes a state the one that new requests see. The machine calls it in
// order.
func (r *Replica) publish(st *state.State) {
	defer r.moved.tell()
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
	// A snapshot of another survivor, after a recovery, may be older than what this node
	// had: what it told the leader of how far it is must not count for it any more.
	fell := old != nil && st.Index < old.Index && r.ServingPeriod.Load() != 0
	if fell {
		r.store.Leases().Rest()
	}
	r.view.Store(next)
	if fell {
		r.store.Leases().Serve(r.StateIndex, r.AwaitIndex)
	}
	for _, hook := range r.onState {
		hook(st)
	}
}
