// Package dedup stores the outcomes of recent proposals and idempotent requests, so that the state
// machine can recognise duplicates. It does not interpret commands. It reads no clock: records
// expire according to the replicated time that the caller passes in.
//
// Start with store.go.
package dedup
