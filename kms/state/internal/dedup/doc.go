// Package dedup stores the outcomes of recent proposals and idempotent requests, so that the state
// machine can recognise duplicates. It knows no commands, and records expire only by the replicated
// time that the caller passes in.
//
// Start with store.go.
package dedup
