// Package logentry frames the parts of a raft log entry: a sealed command, a seal record and a
// membership record. It never interprets a part, and each list of parts has exactly one encoding.
package logentry
