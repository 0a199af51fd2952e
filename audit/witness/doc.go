// Package witness is a client of outside witnesses (c2sp.org/tlog-witness), and has their settings.
//
// It keeps no state, and never decides what a refusal means for the log: package cosign does.
//
// Invariant: a cosignature is returned only if it verifies under the configured key, and no witness can
// make a call take more than ten seconds or read more than 16 KiB of a body.
//
// Start reading at [Witness.AddCheckpoint].
package witness
