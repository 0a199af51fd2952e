// Package backup tests backups on real daemons: snapshots, restores, and disaster recovery. It has only tests.
package backup
