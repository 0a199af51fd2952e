// Package search answers questions about one node's audit log: which records match a filter, and
// how many requests they stand for. It owns the meaning of each filter and the rules for counting.
//
// It knows nothing about other nodes, callers or permissions, and opens no files: package audit
// supplies the records and the files of the totals.
//
// Invariant: every committed record in the range that a search passed was examined, was ruled out
// by a checksummed index, is included in authenticated totals, or lies in a reported hole.
//
// Start reading at [Filter] and [Find]. match.go applies a filter, and walk.go visits the log.
// [Totals] lets a count skip the records of archived segments.
package search
