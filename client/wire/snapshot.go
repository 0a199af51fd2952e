package wire

import "time"

// SnapshotReport is the response data for POST sys/storage/raft/snapshot-verify. It summarises a
// valid backup of this cluster.
type SnapshotReport struct {
	ClusterID       string    `json:"cluster_id"`
	ClusterEpoch    uint64    `json:"cluster_epoch"`
	Generation      uint64    `json:"generation"` // number of times the cluster had been restored when the backup was taken
	Index           uint64    `json:"index"`      // index of the last raft log entry in the backup
	Term            uint64    `json:"term"`       // version of the encryption barrier's key; not a raft term
	Time            time.Time `json:"time"`       // time of the last change in the backup
	Made            time.Time `json:"made"`       // when the backup was written, by the writing node's clock
	Node            string    `json:"node"`       // node that wrote the backup
	Software        string    `json:"software"`
	Shares          int       `json:"shares"`
	Threshold       int       `json:"threshold"` // number of shares needed to decrypt the backup
	ShareGeneration uint32    `json:"share_generation"`
	SameShares      bool      `json:"same_shares"` // true if the cluster's current shares can decrypt the backup
	Keys            int       `json:"keys"`
	Versions        int       `json:"key_versions"`
	Tokens          int       `json:"tokens"`
	Policies        int       `json:"policies"`
	Issuers         int       `json:"issuers"`
}

// SnapshotRestore is the response data for POST sys/storage/raft/snapshot and snapshot-force, which
// take a backup as their body and require update and sudo. With ?dry_run=true they report the
// changes without making them.
type SnapshotRestore struct {
	DryRun     bool           `json:"dry_run"`
	Generation uint64         `json:"generation"` // number of times the cluster has been restored, including this restore
	SHA256     string         `json:"sha256"`     // checksum of the backup file
	Snapshot   SnapshotReport `json:"snapshot"`
	// Changes lists the effects of the restore, most important first. It is null if an earlier
	// request with the same idempotency key performed the restore.
	Changes []SnapshotChange `json:"changes"`
}

// SnapshotChange describes the effect of a restore on one kind of record.
type SnapshotChange struct {
	What     string        `json:"what"`     // kind of record, such as "keys" or "policies"
	Restored SnapshotNames `json:"restored"` // missing records that are recreated
	Changed  SnapshotNames `json:"changed"`  // records reverted to their backed-up values
	Revoked  SnapshotNames `json:"revoked"`  // credentials revoked because they were created after the backup
	Withheld SnapshotNames `json:"withheld"` // records left out because they were destroyed, revoked or restricted after the backup
}

// SnapshotNames holds a record count and the first few names.
type SnapshotNames struct {
	Count int      `json:"count"`
	Names []string `json:"names,omitempty"` // names of up to 50 of the records
}

// SnapshotStatus is the response data for GET sys/storage/raft/snapshot-status.
type SnapshotStatus struct {
	Generation uint64           `json:"generation"` // number of completed restores
	Restoring  *SnapshotStaging `json:"restoring"`  // progress of the running restore; null if there is none
}

// SnapshotStaging is the progress of a restore. The backup is replicated in pieces, and takes
// effect only once all pieces have arrived.
type SnapshotStaging struct {
	Pieces  uint32    `json:"pieces"`
	Of      uint32    `json:"of"`
	Touched time.Time `json:"touched"` // when the most recent piece arrived
}
