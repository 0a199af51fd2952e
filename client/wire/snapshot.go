package wire

import "time"

// SnapshotReport is the response data for POST sys/storage/raft/snapshot-verify. It summarizes a valid backup of this
// cluster.
type SnapshotReport struct {
	ClusterID       string    `json:"cluster_id"`       // The ID of the cluster that wrote the backup.
	ClusterEpoch    uint64    `json:"cluster_epoch"`    // A counter that increases each time the cluster recovers from a lost quorum.
	Generation      uint64    `json:"generation"`       // How many times the cluster had been restored before the backup.
	Index           uint64    `json:"index"`            // The index of the last Raft log entry in the backup.
	Term            uint64    `json:"term"`             // The version of the barrier key. It is unrelated to Raft terms.
	Time            time.Time `json:"time"`             // The time of the last change in the backup.
	Made            time.Time `json:"made"`             // When the backup was written, by the clock of the node that wrote it.
	Node            string    `json:"node"`             // The ID of the node that wrote the backup.
	Software        string    `json:"software"`         // The software version that wrote the backup.
	Shares          int       `json:"shares"`           // The total number of shares at the time of the backup.
	Threshold       int       `json:"threshold"`        // The number of shares needed to decrypt the backup.
	ShareGeneration uint32    `json:"share_generation"` // The set of shares that decrypts the backup. Each rekey starts a new set.
	SameShares      bool      `json:"same_shares"`      // Whether the cluster's current shares can decrypt the backup.
	Keys            int       `json:"keys"`             // The number of keys in the backup.
	Versions        int       `json:"key_versions"`     // The number of key versions in the backup.
	Tokens          int       `json:"tokens"`           // The number of tokens in the backup.
	Policies        int       `json:"policies"`         // The number of policies in the backup.
	Issuers         int       `json:"issuers"`          // The number of issuers in the backup.
}

// SnapshotRestore is the response data for POST sys/storage/raft/snapshot and snapshot-force, which
// take a backup as their body and require update and sudo. With ?dry_run=true they report the
// changes without making them.
type SnapshotRestore struct {
	DryRun     bool           `json:"dry_run"`    // Whether the changes were only reported, and not made.
	Generation uint64         `json:"generation"` // How many times the cluster has been restored, including this time.
	SHA256     string         `json:"sha256"`     // The checksum of the backup file.
	Snapshot   SnapshotReport `json:"snapshot"`   // A summary of the backup.
	// The effects of the restore, most important first. It is null if an earlier request with the same idempotency key
	// performed the restore.
	Changes []SnapshotChange `json:"changes"`
}

// SnapshotChange describes the effect of a restore on one kind of record.
type SnapshotChange struct {
	What     string        `json:"what"`     // The kind of record, such as `keys` or `policies`.
	Restored SnapshotNames `json:"restored"` // The missing records that are recreated.
	Changed  SnapshotNames `json:"changed"`  // The records that revert to their values in the backup.
	Revoked  SnapshotNames `json:"revoked"`  // The credentials that are revoked because they were created after the backup.
	// The records that are left out because they were destroyed, revoked, or restricted after the backup.
	Withheld SnapshotNames `json:"withheld"`
}

// SnapshotNames contains a number of records and the first few names.
type SnapshotNames struct {
	Count int      `json:"count"`           // The number of records.
	Names []string `json:"names,omitempty"` // The names of up to 50 of them.
}

// SnapshotStatus is the response data for GET sys/storage/raft/snapshot-status.
type SnapshotStatus struct {
	Generation uint64           `json:"generation"` // The number of completed restores.
	Restoring  *SnapshotStaging `json:"restoring"`  // The progress of the running restore, or null if there is none.
}

// SnapshotStaging is the progress of a restore. The backup is replicated in pieces, and takes
// effect only once all pieces have arrived.
type SnapshotStaging struct {
	Pieces  uint32    `json:"pieces"`  // The number of pieces that have arrived.
	Of      uint32    `json:"of"`      // The total number of pieces.
	Touched time.Time `json:"touched"` // When the most recent piece arrived.
}
