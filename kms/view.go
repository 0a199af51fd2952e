package kms

import "github.com/signet-kms/signet/kms/state"

// view is one immutable state with the caches derived from it.
type view struct {
	*state.State

	// Each cache belongs to the package that sets it in an OnView hook. Views share a cache
	// while the records behind it are unchanged.
	ACLCache, IssuerCache, QuotaCache any
}

// WithState returns a view of st, the result of a write that was decided on v. It shares the
// caches of v, so it is good for building the response and not for authorization.
func (v *view) WithState(st *state.State) *view {
	next := *v
	next.State = st
	return &next
}

// currentView returns the view that new requests see, or nil while the node is sealed.
func (s *Service) currentView() *view { return s.view.Load() }
