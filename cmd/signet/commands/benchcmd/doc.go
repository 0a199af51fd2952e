// Package benchcmd implements signet bench, which measures throughput and latency as a client
// sees them. It reaches the server only through the SDK.
//
// Start reading at bench.go. ops.go lists the operations, and package loadgen runs them.
package benchcmd
