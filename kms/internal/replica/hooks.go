package replica

import (
	"github.com/signet-kms/signet/kms/state"
)

// Hooks are registered before the first unseal. They run in log order under the machine's lock,
// so they must not block.

// OnView registers a hook that fills in a cache of each new view, before requests see that view.
// prev is the previous view, or nil at unseal.
func (r *Replica) OnView(hook func(prev, next *View)) { r.onView = append(r.onView, hook) }

// OnState registers a hook for each state that requests have begun to see.
func (r *Replica) OnState(hook func(*state.State)) { r.onState = append(r.onState, hook) }

// OnCommand registers a hook for each command that took effect on the unsealed node.
func (r *Replica) OnCommand(hook func(cmd *state.Numbered, result any)) {
	r.onCommand = append(r.onCommand, hook)
}

// OnSeal registers a hook that runs when the state is dropped.
func (r *Replica) OnSeal(hook func()) { r.onSeal = append(r.onSeal, hook) }
