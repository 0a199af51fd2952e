// Package snapshot saves, verifies and restores backups, which the API calls snapshots. It also
// saves tombstones, runs the backup schedule, and restores into an empty data directory for
// disaster recovery.
//
// It does not define the file format (kms/backup) or the merge rules (kms/state), and does not
// manage raft's own snapshots. It never writes unencrypted state to disk.
//
// A restore changes nothing until the whole backup has been authenticated. In a running cluster it
// then takes effect atomically, in one command.
//
// Start reading at [Service.Backup] and [Service.RestoreBackup], then [DisasterRestore]. DESIGN.md
// explains the trade-offs.
package snapshot
