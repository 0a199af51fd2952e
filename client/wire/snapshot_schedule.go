package wire

import "time"

// ScheduledSnapshots is the response data for GET sys/storage/raft/snapshots. The leader writes
// scheduled backups to its own directory, so the response combines the reports of all nodes.
type ScheduledSnapshots struct {
	Status string `json:"status"` // one of the Schedule constants
	Leader string `json:"leader"` // the node whose schedule applies now

	Latest *ScheduledSnapshot `json:"latest,omitzero"`
	// CurrentAt is the last time at which Latest is known to have had the cluster's whole state. It
	// is later than Latest.Time if a backup was skipped because nothing had changed.
	CurrentAt time.Time `json:"current_at,omitzero"`
	Next      time.Time `json:"next,omitzero"` // when the leader tries next; absent without a schedule
	// TooLarge is true if the leader's last backup can be restored only into an empty data
	// directory.
	TooLarge bool `json:"too_large,omitzero"`

	Snapshots []ScheduledSnapshot `json:"snapshots"` // newest first; at most 100
	Failures  []SnapshotFailure   `json:"failures"`  // newest first; at most 20 a node, since that node started
	Nodes     []SnapshotSchedule  `json:"nodes"`
}

// Values of ScheduledSnapshots.Status. The first that applies is used.
const (
	ScheduleUnknown = "unknown"       // the leader did not answer
	ScheduleNone    = "not_scheduled" // the leader's configuration has no schedule
	ScheduleFailing = "failing"       // the leader's last attempt failed
	ScheduleMissing = "missing"       // no node that answered has a backup
	ScheduleOverdue = "overdue"       // CurrentAt is older than two intervals and a minute
	ScheduleOK      = "ok"
)

// ScheduledSnapshot is a backup of this cluster in a node's backup directory. Only the head of the
// file is read to list it.
type ScheduledSnapshot struct {
	NodeID          string    `json:"node_id"` // a node that has the file; with a shared directory, its writer if possible
	Path            string    `json:"path"`    // on that node
	Time            time.Time `json:"time"`    // when it was written
	Bytes           int64     `json:"bytes"`
	Index           uint64    `json:"index"`            // index of the last raft log entry in the backup
	ShareGeneration uint32    `json:"share_generation"` // generation of the shares that decrypt it
}

// SnapshotFailure is a failed attempt to write a scheduled backup.
type SnapshotFailure struct {
	NodeID string    `json:"node_id"`
	Time   time.Time `json:"time"`
	Error  string    `json:"error"`
}

// SnapshotSchedule is the schedule that a node follows while it is the leader.
type SnapshotSchedule struct {
	NodeID string `json:"node_id"`
	// Answered is false if the node is down, too slow or of an older release. Its schedule, backups
	// and failures are then unknown.
	Answered  bool   `json:"answered"`
	Every     int64  `json:"every,omitzero"` // interval in seconds; absent without a schedule
	Keep      int    `json:"keep,omitzero"`
	Directory string `json:"directory,omitzero"`
	// DirectoryError is set if the node cannot read its directory. Its backups are then unknown.
	DirectoryError string `json:"directory_error,omitzero"`
}
