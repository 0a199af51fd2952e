// Package sysapi has the routes for operators: health, the seal, ceremonies, the cluster, backups,
// mounts, and the audit log.
package sysapi
