package kms

import (
	"context"

	"github.com/signet-kms/signet/kms/state"
)

// Hooks are registered before the first unseal. They run in log order under the machine's lock,
// so they must not block.

// OnView registers a hook that sets a cache of next before requests see it. prev is nil at unseal.
func (s *Service) OnView(hook func(prev, next *view)) { s.onView = append(s.onView, hook) }

// OnState registers a hook for each state that requests have begun to see.
func (s *Service) OnState(hook func(*state.State)) { s.onState = append(s.onState, hook) }

// OnCommand registers a hook for each command that took effect on the unsealed node.
func (s *Service) OnCommand(hook func(cmd *state.Numbered, result any)) {
	s.onCommand = append(s.onCommand, hook)
}

// OnSeal registers a hook that runs when the state is dropped.
func (s *Service) OnSeal(hook func()) { s.onSeal = append(s.onSeal, hook) }

// PeerHandler answers a request of the member from on the cluster port.
type PeerHandler func(ctx context.Context, from string, body []byte) ([]byte, error)

// HandlePeer registers the handler of an operation between members. Call it before ServePeers.
func (s *Service) HandlePeer(op string, handler PeerHandler) { s.handlers[op] = handler }

// ServePeers starts to answer other members.
func (s *Service) ServePeers() { s.store.HandlePeers(s.answerPeer) }
