//go:build slow

package faultrun

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
)

// overloadLeader lets one caller flood the leader with RSA-4096 signatures and large batches. All nodes, including
// the leader, must keep signing and writing for other callers, and there must be no election.
func overloadLeader(r *run) {
	const connections = 256

	leader := r.leader()
	leader.Must("transit/keys/expensive", object{"type": "rsa-4096"})
	token := leader.Allow("flood", "transit/sign/*", "update")
	activeSince := r.get(leader, "sys/leader").Text("active_time")
	if activeSince == "" {
		r.t.Fatalf("%s doesn't report when it became the leader", leader.ID())
	}

	f := &flood{r: r, node: leader, token: token}
	ctx, stop := context.WithCancel(r.t.Context())
	var callers sync.WaitGroup
	defer callers.Wait()
	defer stop()

	single := object{"input": "aGk="}
	batch := object{"batch_input": slices.Repeat([]object{single}, 1000)}
	began := time.Now()
	for i := range connections {
		body := single
		if i%8 == 0 {
			body = batch
		}
		callers.Go(func() { f.repeat(ctx, body) })
	}

	r.outlast(began, 10*time.Second, r.members())
	stop()
	callers.Wait()
	r.settle()

	if r.get(leader, "sys/leader").Text("active_time") != activeSince {
		r.t.Errorf("%s lost its leadership during the flood", leader.ID())
	}
	if f.signed.Load() == 0 {
		r.t.Errorf("the flood got no signature")
	}
	r.res.notes = fmt.Sprintf("%d RSA requests succeeded, %d overloaded", f.signed.Load(), f.rejected.Load())
}

// flood is one caller's load on one node.
type flood struct {
	r     *run
	node  *apitest.Node
	token string

	signed, rejected atomic.Int64
}

// repeat sends one signing request after another, until ctx is canceled or a response is wrong.
func (f *flood) repeat(ctx context.Context, body object) {
	for {
		reply, err := f.node.SendContext(ctx, "POST", "transit/sign/expensive", f.token, body)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			f.r.t.Errorf("the flood got no response: %v", err)
			return
		case reply.Status == http.StatusOK:
			f.signed.Add(1)
		case reply.Code() == string(wire.Overloaded) && reply.Header.Get(wire.HeaderRetryAfter) != "":
			f.rejected.Add(1)
		default:
			f.r.t.Errorf("the flood got %s, want a signature or overloaded with Retry-After", reply)
			return
		}
	}
}
