package node

import (
	"context"
)

// Internals for the tests that run on a whole node.

const Impatience = abandonAfter

var Absent = isMissing
var CountUse = (*Node).countUse
var MayAccept = mayAccept
var MayProduce = mayProduce

func (n *Node) LockRecord(ctx context.Context, id string) (func(), error) {
	return n.keyLocks.lock(ctx, id)
}
