package keyring

import (
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Request is the request that uses a key. Only expensive operations ask for its job, so cheap ones don't pay for it.
type Request interface {
	CPU() *fairshare.Job
	HoldsCPU() bool
}

// ChargeTo makes expensive operations wait for the request's turn at the CPU. They can then fail with the errors of
// fairshare.Job.Acquire, and the Use is no longer safe for concurrent use.
func (u *Use) ChargeTo(r Request) { u.request = r }

// cost says which actions with a key type take more CPU time than the rest of a typical request.
type cost int

const (
	cheap              cost = iota + 1 // none of them
	expensiveIfPrivate                 // those that generate or use the private key
	expensive                          // all of them
)

// Expensive reports whether an action with a key of type t takes more CPU time than the rest of a typical request.
func Expensive(t keystate.KeyType, action pass.Action) bool {
	c := algorithmOf(t).cost
	private := action != pass.Verify && action != pass.Encrypt
	return c == expensive || (c == expensiveIfPrivate && private)
}

// acquireCPU waits for a slot if the operation is expensive. Call it before admit, so that an operation doesn't start
// if the node was sealed during the wait.
func (u *Use) acquireCPU(v *keystate.KeyVersion) (release func(), err error) {
	if u.request == nil || !Expensive(v.Type, u.action) {
		return func() {}, nil
	}
	return u.request.CPU().Acquire()
}
