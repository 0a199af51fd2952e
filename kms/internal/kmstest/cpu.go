package kmstest

import (
	"errors"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/fairshare"
	"github.com/signet-kms/signet/kms/internal/node"
)

// WithoutCPU makes each of the call's waits for CPU time fail, as on an overloaded node. It returns c.
func WithoutCPU(c *node.Call) *node.Call {
	c.CPU().Limiter = fairshare.New(0)
	c.CPU().MaxWait = time.Nanosecond
	return c
}

// WantOverloaded checks that a call failed with errs.Busy, and that its only audit record says so. A write that was
// proposed would also have an intent record.
func (n *Node) WantOverloaded(c *node.Call, err error) {
	n.T.Helper()
	if !errors.Is(err, errs.Busy) {
		n.T.Fatalf("%s: got %v, want %v", c.Path, err, errs.Busy)
	}

	var records []audit.Record
	n.Eventually("the rejection is recorded", func() bool {
		records = n.RecordsOf(c)
		return len(records) > 0
	})
	if len(records) != 1 {
		n.T.Errorf("%s has %d audit records, want 1", c.Path, len(records))
	}
	if got := records[0].Outcome; got != audit.OutcomeFailed {
		n.T.Errorf("%s has the outcome %q, want %q", c.Path, got, audit.OutcomeFailed)
	}
	if got := records[0].Code; got != errs.Busy.Code() {
		n.T.Errorf("%s has the code %q, want %q", c.Path, got, errs.Busy.Code())
	}
}

// WantToOutwaitOverload runs the operation of a call whose time limit for CPU time has run out, and frees a slot
// once the call is waiting without a limit. The operation must succeed.
func (n *Node) WantToOutwaitOverload(c *node.Call, operation func() error) {
	n.T.Helper()
	limiter := fairshare.New(1)
	release, err := (&fairshare.Job{Limiter: limiter}).Acquire()
	n.Succeeds(err)
	WithoutCPU(c).CPU().Limiter = limiter

	result := make(chan error, 1)
	go func() { result <- operation() }()
	n.Eventually("the call waits or returns", func() bool { return limiter.Waiting()+len(result) > 0 })
	if len(result) > 0 {
		n.T.Fatalf("%s didn't wait for CPU time: %v", c.Path, <-result)
	}

	release()
	n.Succeeds(<-result)
}
