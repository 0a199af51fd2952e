package clusterstate

// Merge restores the barrier's rotation settings, and revokes join tokens that are not in the backup, standing
// ones too. Used single-use tokens are kept, since they work only for a node that has already joined.
func (tx *Txn) Merge(backup *Table, report *Report) {
	if tx.Rotation != backup.Rotation {
		tx.Rotation = backup.Rotation
		report.Settings.Changed.Add("rotation of the barrier")
	}
	var kept []JoinToken
	for _, t := range tx.Membership.JoinTokens {
		if t.Used != "" || backup.JoinToken(t.ID) != nil {
			kept = append(kept, t)
			continue
		}
		report.JoinTokens.Revoked.Add(t.ID)
	}
	tx.Membership.JoinTokens = kept
}

// DisasterRecovery records that the cluster was rebuilt from a backup in an empty data directory.
// The first unseal after that restore copies this record to the audit log.
type DisasterRecovery struct {
	At       uint64 `codec:"a"` // value of State.Index immediately after the restore
	Time     int64  `codec:"t"` // timestamp given to the key versions that the restore suspended, in Unix nanoseconds
	Backup   []byte `codec:"b"` // SHA-256 of the backup's file
	Index    uint64 `codec:"i"` // log index of the backup
	Taken    int64  `codec:"m"` // the replicated state's clock when the backup was taken, in Unix nanoseconds
	Epoch    uint64 `codec:"e"` // the cluster's new epoch
	Accepted bool   `codec:"r"` // true if the operator accepted losing the revocations made after the backup

	TombstonesIndex uint64 `codec:"x,omitempty"` // log index at which the restore's tombstone file was taken; 0 if none was used
	TombstonesTime  int64  `codec:"y,omitempty"` // when the tombstone file was taken, in Unix nanoseconds
}
