// Package verdict judges and prints the result of signet audit verify, for a cluster and for a copy of
// one directory alike.
//
// It reads no file and asks no server.
//
// Invariant: a log is called whole only if it was compared with its checkpoint and nothing stands against it.
//
// Start reading at [Report.Judge].
package verdict
