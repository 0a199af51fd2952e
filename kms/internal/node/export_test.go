package node

import (
	"context"
)

// Internals for the tests in package node_test.

const AbandonAfter = abandonAfter

var (
	CountUse   = (*Node).countUse
	IsMissing  = isMissing
	MayAccept  = mayAccept
	MayProduce = mayProduce
)

// LockRecord takes a record's lock without a policy check.
func (n *Node) LockRecord(ctx context.Context, id string) (func(), error) {
	return n.keyLocks.lock(ctx, id)
}

const RetirementGrace = retirementGrace
