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
	ErrNotProposed = errors.New("the write was not submitted to the cluster, so nothing changed")

	// ErrUnknownOutcome means that the entry was passed to raft but no result came back. It may
	// have taken effect or may do so later. The returned error also wraps the cause.
	ErrUnknownOutcome = errors.New("the outcome of the write is unknown; check whether it took effect before you retry")
)

// General errors of the store. A proposal returns them wrapped in ErrNotProposed; other calls
// return them directly.
var (
	ErrBootstrapped = errors.New("this node already belongs to a cluster: use another data directory to start a " +
		"new cluster")
	ErrNotBootstrapped = errors.New("this node has no cluster data: initialize it first, or join it to a cluster")
	ErrClosed          = errors.New("the node's Raft storage is closed because the node is stopping")
	ErrTooLarge        = errors.New("the Raft log entry is too large")
	ErrEmpty           = errors.New("can't write an empty entry to the Raft log")
	ErrStorageFull     = errors.New("the disk of the data directory is full: free some space, and writes resume " +
		"automatically")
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
	ErrNodeID = errors.New("wrong node ID")

	// ErrPortMissing means that the node has peers but no cluster port is configured.
	ErrPortMissing = errors.New("this node belongs to a cluster but was started without its cluster port: set cluster_addr to its previous value")

	// ErrIdentity means that an identity file does not parse, or is missing although the node has
	// state. The file is never regenerated, because the other nodes would not recognise a new
	// identity.
	ErrIdentity = errors.New("an identity file of this node is damaged: restore the file from a copy of this data " +
		"directory; if you have no copy, " + startOver)

	// ErrLevel means that the cluster's feature level is too high for this build. The directory is
	// unchanged, and a newer build can open it.
	ErrLevel = errors.New("this release of Signet is too old for the cluster: start the version that the other nodes " +
		"run")

	// ErrCorruptStore means that the raft log file is damaged. It is wrapped in a Corruption.
	ErrCorruptStore = errors.New("the Raft log file is corrupt: " + startOver)

	// ErrCorruptSnapshot means that the newest snapshot is damaged. It is wrapped in a Corruption.
	ErrCorruptSnapshot = errors.New("the newest Raft snapshot is corrupt: " + startOver)
)

// startOver is the advice for an unusable data directory. It does not suggest restoring an older
// copy, which would make the node forget writes that it acknowledged.
const startOver = "move the data directory away and keep it; if the other nodes have a leader, start this node with " +
	"an empty directory to rejoin (without a standing join token, first run 'signet operator raft remove NODE_ID' " +
	"and create a new join token); if this is the only node, restore it from a backup"

// ErrDiverged means that the leader's log conflicts with entries that this node has applied. The
// node stops.
var ErrDiverged = errors.New("the leader's Raft log conflicts with writes that this node has already applied")

// ErrLogLost means that the log lacks entries that this node has applied. The node does not start.
var ErrLogLost = errors.New("part of the Raft log is missing")

// Errors that stop a running node. Store.Fatal delivers them.
var (
	// ErrStorageFailed means that a write to the log file failed. The state on disk is unknown, so
	// the write is not retried: the process must restart and read the file again.
	ErrStorageFailed = errors.New("can't write the Raft log file: check the disk, then start the node again")

	// ErrStopped means that raft shut itself down, as it does when the node is removed from the
	// cluster.
	ErrStopped = errors.New("this node left the cluster because Raft shut down; check whether it was removed with " +
		"'signet operator raft list' on another node")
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
