package replica

import (
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/raftstore"
)

// Stall describes something that a running node can't write to. Its JSON is part of the peer protocol.
type Stall struct {
	Cause   string `json:"cause"`   // a stable name, which is also a metric's label
	Message string `json:"message"` // public, so it must not contain paths
}

// Stalls is a list of one node's stalls.
type Stalls []Stall

// Causes returns the cause of each stall.
func (s Stalls) Causes() []string {
	var causes []string
	for _, stall := range s {
		causes = append(causes, stall.Cause)
	}
	return causes
}

// Message describes all of the stalls, or returns "" if there are none.
func (s Stalls) Message() string {
	var messages []string
	for _, stall := range s {
		messages = append(messages, stall.Message)
	}
	return strings.Join(messages, "; ")
}

// stallWatch holds the stalls that a node can detect.
type stallWatch struct {
	mu     sync.Mutex
	known  Stalls
	active []func() bool // active[i] reports whether the node has known[i] now
}

// WatchStall adds a stall to this node's health, status, and metrics for as long as active returns true. That function
// must not block. Reporting a stall affects neither readiness nor leadership.
func (r *Replica) WatchStall(stall Stall, active func() bool) {
	r.stalls.mu.Lock()
	defer r.stalls.mu.Unlock()

	r.stalls.known = append(r.stalls.known, stall)
	r.stalls.active = append(r.stalls.active, active)
}

func (r *Replica) watchDisks() {
	watch := func(cause string, fault error, current func() error) {
		r.WatchStall(Stall{Cause: cause, Message: fault.Error()}, func() bool { return errors.Is(current(), fault) })
	}
	watch("audit_log", audit.ErrStalled, r.audit.Err)
	watch("raft_log", raftstore.ErrLogStalled, r.store.LogFault)
	watch("raft_log_detached", raftstore.ErrLogDetached, r.store.LogFault)
}

// KnownStalls returns all stalls that this node can detect.
func (r *Replica) KnownStalls() Stalls {
	r.stalls.mu.Lock()
	defer r.stalls.mu.Unlock()

	return slices.Clone(r.stalls.known)
}

// Stalls returns the stalls that this node has now.
func (r *Replica) Stalls() Stalls {
	r.stalls.mu.Lock()
	defer r.stalls.mu.Unlock()

	var found Stalls
	for i, active := range r.stalls.active {
		if active() {
			found = append(found, r.stalls.known[i])
		}
	}
	return found
}
