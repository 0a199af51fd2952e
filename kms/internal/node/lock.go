package node

import (
	"context"
	"slices"
	"sync"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/policy"
)

// LockToWrite takes the lock of what a call is about to change, and then moves the call
// to the newest view. The lock is held from the look at the record until its change is
// applied: two changes at once must not undo each other. Those of other nodes are found
// by the basis of the command: see state.Basis.
//
// Whoever has none of the capabilities on the path is refused before it queues: such
// refusals are recorded one by one, and would hold up those who may write. Policy is asked
// again under the lock. Errors: errs.PermissionDenied, errs.Busy, those of fence; recorded.
func (n *Node) LockToWrite(ctx context.Context, c *Call, operation, what string, needs ...policy.Capability) (unlock func(), err error) {
	if !slices.ContainsFunc(needs, func(need policy.Capability) bool { return c.Caller.Allow(c.Path, need) }) {
		return nil, n.Refuse(c, Verb{Operation: operation, Need: needs[0]}, errs.PermissionDenied)
	}
	unlock, err = n.keyLocks.lock(ctx, what)
	if err == nil {
		n.Refresh(c)
		if err = n.Fence(ctx, c); err == nil {
			return unlock, nil
		}
		unlock()
	}
	n.Reject(c.Origin, c, err)
	return nil, err
}

// keyLocks serialise the writes to one key, or one record, so that two rotations at once
// make two versions instead of one version and a refusal. A lock is held until the change
// is applied, which may include making an RSA key; others are not held up.
type keyLocks struct {
	mu   sync.Mutex
	held map[string]*keyLock // key identity → lock, while somebody holds or awaits it
}

type keyLock struct {
	users int           // holders and waiters
	turn  chan struct{} // made by the first who waits; holds one element while the lock is free
}

// lock waits for the turn, or for the end of ctx: then errs.Busy.
func (l *keyLocks) lock(ctx context.Context, id string) (unlock func(), err error) {
	l.mu.Lock()
	k := l.held[id]
	if k == nil { // nobody holds it
		if l.held == nil {
			l.held = make(map[string]*keyLock)
		}
		k = &keyLock{users: 1}
		l.held[id] = k
		l.mu.Unlock()
		return func() { l.leave(id, k, true) }, nil
	}
	k.users++
	if k.turn == nil {
		k.turn = make(chan struct{}, 1)
	}
	turn := k.turn
	l.mu.Unlock()
	select {
	case <-turn:
		return func() { l.leave(id, k, true) }, nil
	case <-ctx.Done():
		l.leave(id, k, false)
		return nil, errs.Errorf(errs.Busy, "other requests are changing this; nothing was done, try again")
	}
}

// leave ends the use of a lock by one who holds it, or by one who gives up waiting.
func (l *keyLocks) leave(id string, k *keyLock, held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k.users--
	switch {
	case k.users == 0:
		delete(l.held, id)
	case held:
		k.turn <- struct{}{} // has room: only who holds the lock gives it away
	}
}
