package node

import (
	"context"
	"slices"
	"sync"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/policy"
)

// keyLocks serializes the writes to each key or other record. Without it, two concurrent rotations
// would pick the same version number, and one would fail. Each record has its own lock, so slow RSA
// key generation does not delay writes to other records.
type keyLocks struct {
	mu   sync.Mutex
	held map[string]*keyLock // record id → lock, while it has a holder or waiters
}

type keyLock struct {
	users int           // number of goroutines that hold or wait for the lock
	turn  chan struct{} // passes the lock to the next waiter; nil until there is a waiter
}

// LockToWrite locks the record named id and refreshes c.View to the latest state. Hold the lock
// from reading the record until the change is applied, so that concurrent changes do not undo each
// other. The lock covers only this node; stored.Basis detects changes made through other nodes.
//
// The caller must have at least one of the given capabilities. This is checked before taking the
// lock, so that auditing a refusal does not delay legitimate writers. Node.Write checks policy
// again.
//
// LockToWrite audits the errors it returns: errs.PermissionDenied, errs.Busy, and those of Fence.
func (n *Node) LockToWrite(
	ctx context.Context, c *Call, operation, id string, needs ...policy.Capability,
) (unlock func(), err error) {
	allowed := slices.ContainsFunc(needs, func(need policy.Capability) bool { return c.Caller.Allow(c.Path, need) })
	if !allowed {
		return nil, n.Refuse(c, Operation{Name: operation, Need: needs[0]}, errs.PermissionDenied)
	}

	unlock, err = n.keyLocks.lock(ctx, id)
	if err != nil {
		n.Reject(c.Origin, c, err)
		return nil, err
	}

	n.Refresh(c)
	if err := n.Fence(ctx, c); err != nil {
		unlock()
		n.Reject(c.Origin, c, err)
		return nil, err
	}
	return unlock, nil
}

// lock acquires the lock for id. It returns errs.Busy if ctx ends first.
func (l *keyLocks) lock(ctx context.Context, id string) (unlock func(), err error) {
	l.mu.Lock()
	k := l.held[id]
	if k == nil { // nobody holds the lock, so take it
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
		return nil, errs.Errorf(errs.Busy, "other requests are changing the same object, so this one had no effect; try again")
	}
}

// leave releases the lock if held is true, and otherwise removes a waiter.
func (l *keyLocks) leave(id string, k *keyLock, held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	k.users--
	switch {
	case k.users == 0:
		delete(l.held, id)
	case held:
		k.turn <- struct{}{} // wake one waiter; this never blocks, because only the lock's holder sends
	}
}
