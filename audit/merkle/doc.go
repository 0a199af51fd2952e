// Package merkle keeps the hash tree over an audit log (RFC 6962, section 2.1) as the tiles of
// c2sp.org/tlog-tiles, and compares a log's lines with it. A leaf is a line without its line break.
//
// It signs nothing, and does not decide which tree heads are true: callers bring those.
//
// Invariant: tiles are a cache. Nothing that is read from them counts until it has led to a
// trusted root, so a changed tile can make a verdict less exact, but never wrong.
//
// Start reading at [Edge], then [Store] and [Comparison].
package merkle
