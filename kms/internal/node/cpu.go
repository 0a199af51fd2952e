package node

import (
	"context"
	"runtime"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/pass"
)

// maxCPUWait is the longest wait for one turn at the CPU. It is the usual time limit of a request, so that a burst
// that the node can handle in time is never rejected.
const maxCPUWait = 10 * time.Second

// keygenSlots returns how many keys a node may generate concurrently.
func keygenSlots() int {
	halfOfMachine := max(1, runtime.NumCPU()/2)
	return min(halfOfMachine, runtime.GOMAXPROCS(0))
}

// CPU returns the job through which the call must run any computation that takes much longer than an ES256
// signature. A key from [Node.OpenKey] does this by itself.
func (c *Call) CPU() *fairshare.Job {
	if c.job == nil {
		c.job = &fairshare.Job{Limiter: c.limiter, Caller: c.cpuCaller(), MaxWait: maxCPUWait}
		if c.Client != nil {
			c.job.Canceled = c.Client.Done()
		}
	}

	if c.mustFinish {
		c.job.Canceled = nil
	}
	if c.mustFinish || c.keepWaiting || c.UseConsumed {
		c.job.MaxWait = 0
	}
	return c.job
}

// HoldsCPU reports whether the call holds a CPU slot.
func (c *Call) HoldsCPU() bool { return c.job.Running() }

// ReleaseCPU gives up the call's CPU slot, if it holds one. Code that can run in a batch must call it before it waits
// for a disk, the network, or the clock. The batch's next item acquires a slot again.
func (c *Call) ReleaseCPU() { c.job.Release() }

// MustFinish makes the call wait for CPU time for as long as it takes. Call it once the request has had an effect,
// because errs.Busy would tell the client that it can safely retry. [Call.Committed] calls it.
func (c *Call) MustFinish() { c.mustFinish = true }

// KeepWaiting makes the call wait for CPU time for as long as its client stays connected. Call it once the request
// has spent a credential that a retry would need. [Call.UseConsumed] has the same effect.
func (c *Call) KeepWaiting() { c.keepWaiting = true }

// cpuCaller identifies the caller so that creating tokens or changing addresses doesn't increase a group's share.
func (c *Call) cpuCaller() fairshare.Caller {
	switch {
	case c.Token == nil && c.Caller.Root:
		return fairshare.Caller{Group: "node"}
	case c.Token == nil || c.Caller.Public:
		return fairshare.Caller{Group: "unauthenticated", Member: c.Source()}
	}
	return fairshare.Caller{Group: access.Family(c.View, c.Token), Member: c.Token.Accessor}
}

// OpenKey is keyring.Keyring.Open for a call. The key's expensive operations wait for the call's turn at the CPU, so
// they can also fail with errs.Busy or errs.ClientLeft.
func (n *Node) OpenKey(c *Call, p *pass.Pass, action pass.Action, id string) (*keyring.Use, error) {
	use, err := n.Keys.Open(p, action, id)
	if err != nil {
		return nil, err
	}
	use.ChargeTo(c)
	return use, nil
}

// AcquireKeygen waits for a slot to generate or import keys, which can take seconds. It returns errs.Busy if ctx
// ends first.
func (n *Node) AcquireKeygen(ctx context.Context, c *Call) (release func(), err error) {
	job := &fairshare.Job{Limiter: n.Keygen, Caller: c.cpuCaller(), Canceled: ctx.Done()}
	release, err = job.Acquire()
	if err != nil {
		return nil, errs.Errorf(errs.Busy,
			"too many keys are being generated, so this request had no effect; try again")
	}
	return release, nil
}
