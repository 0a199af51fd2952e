package raftstore

import (
	"errors"
	"fmt"
)

// Errors for a write that got no result from the state machine.
var (
	// ErrNotLeader means that this node is not the leader. The entry was not appended and never
	// will be.
	ErrNotLeader = errors.New("this node is not the leader: send the write to the leader")

	// ErrNotProposed means that the entry never reached the raft log, so it is safe to retry. The
	// returned error also wraps the cause.
	ErrNotProposed = errors.New("the write never reached the log and changed nothing")

	// ErrUnknownOutcome means that the entry was passed to raft but no result came back. It may
	// have taken effect or may do so later. The returned error also wraps the cause.
	ErrUnknownOutcome = errors.New("the outcome of the write is unknown, read the state before trying again")
)

// General errors of the store. A proposal returns them wrapped in ErrNotProposed; other calls
// return them directly.
var (
	ErrBootstrapped    = errors.New("this node already holds cluster state: use another data directory to start a new cluster")
	ErrNotBootstrapped = errors.New("this node holds no cluster state: initialize it first")
	ErrClosed          = errors.New("the store is closed: open it again")
	ErrTooLarge        = errors.New("the entry is too large")
	ErrEmpty           = errors.New("the entry is empty: propose at least one byte")
	ErrStorageFull     = errors.New("the disk of the data directory is full: free space and writes resume automatically")
)

// Faults of a running node's log; see Store.LogFault. They appear in sys/health, so they must not contain paths.
var (
	ErrLogStalled  = errors.New("the data directory's disk isn't responding")
	ErrLogDetached = errors.New("raft.db was deleted, moved, or replaced while the node was running; " +
		"if no other node is healthy, save a backup with 'signet operator snapshot save' before you stop the node")
)

// Errors with which Open rejects a data directory.
var (
	// ErrLocked means that another process has the directory open.
	ErrLocked = errors.New("the data directory is in use by another process: stop that process or choose another directory")

	// ErrNodeID means that the configured id is malformed or differs from the stored one.
	ErrNodeID = errors.New("wrong node id")

	// ErrPortMissing means that the node has peers but no cluster port is configured.
	ErrPortMissing = errors.New("this node belongs to a cluster but was started without its cluster port: set cluster_addr to its previous value")

	// ErrIdentity means that an identity file does not parse, or is missing although the node has
	// state. The file is never regenerated, because the other nodes would not recognise a new
	// identity.
	ErrIdentity = errors.New("the identity of this node is damaged: restore the file from a copy of this data directory; without one, " + startOver)

	// ErrLevel means that the cluster's feature level is too high for this build. The directory is
	// unchanged, and a newer build can open it.
	ErrLevel = errors.New("this build is too old for the cluster: start the version that the other nodes run")

	// ErrCorruptStore means that the raft log file is damaged. It is wrapped in a Corruption.
	ErrCorruptStore = errors.New("the log file is corrupt: " + startOver)

	// ErrCorruptSnapshot means that the newest snapshot is damaged. It is wrapped in a Corruption.
	ErrCorruptSnapshot = errors.New("the newest snapshot is corrupt: " + startOver)
)

// startOver is the advice for an unusable data directory. It does not suggest restoring an older
// copy, which would make the node forget writes that it acknowledged.
const startOver = "move the data directory away and keep it; if the other nodes of the cluster have a leader, start this one empty: " +
	"it rejoins by itself if it has a standing join token, and otherwise needs 'signet operator raft remove' and a new join token; " +
	"restore a single-node cluster from a backup"

// ErrDiverged means that the leader's log conflicts with entries that this node has applied. The
// node stops.
var ErrDiverged = errors.New("the log of the cluster contradicts what this node has applied")

// ErrLogLost means that the log lacks entries that this node has applied. The node does not start.
var ErrLogLost = errors.New("a part of the log is missing")

// Errors that stop a running node. Store.Fatal delivers them.
var (
	// ErrStorageFailed means that a write to the log file failed. The state on disk is unknown, so
	// the write is not retried: the process must restart and read the file again.
	ErrStorageFailed = errors.New("writing the log file failed: check the disk, then start the node again")

	// ErrStopped means that raft shut itself down, as it does when the node is removed from the
	// cluster.
	ErrStopped = errors.New("raft stopped by itself: this node takes no further part in the cluster")
)

// Corruption is the error for a damaged file. Kind is ErrCorruptStore or ErrCorruptSnapshot;
// errors.Is matches both Kind and Err.
type Corruption struct {
	File string // path of the damaged file
	Kind error
	Err  error // describes the damage
}

// Error implements error.
func (c *Corruption) Error() string { return fmt.Sprintf("%v: %s: %v", c.Kind, c.File, c.Err) }

// Unwrap returns the kind and the cause.
func (c *Corruption) Unwrap() []error { return []error{c.Kind, c.Err} }

// Fatal marks an error that leaves the state machine in an unknown state. A Machine returns one to
// stop the node.
type Fatal struct{ Err error }

// Error implements error.
func (f *Fatal) Error() string { return fmt.Sprintf("the node must stop: %v", f.Err) }

// Unwrap returns the cause.
func (f *Fatal) Unwrap() error { return f.Err }

// notProposed wraps cause with ErrNotProposed.
func notProposed(cause error) error { return fmt.Errorf("%w: %w", ErrNotProposed, cause) }

// unknownOutcome wraps cause with ErrUnknownOutcome.
func unknownOutcome(cause error) error { return fmt.Errorf("%w: %w", ErrUnknownOutcome, cause) }
