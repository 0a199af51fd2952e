// Package clusterstate is the cluster's own part of the replicated state: its position in the log, time,
// identity, membership and barrier key version, and the uploads and reports of restores. It holds no tree.
//
// Start with table.go.
package clusterstate
