// Package auditquery puts one question to the audit logs of all nodes and merges the answers. It
// also computes the keyed hash of a value, and lists the facts that an audit report needs from the
// state.
//
// It reads no files and matches no records: package audit/search does that on each node.
//
// Invariants: a node reads its log only after the question is durable in it. Every member is named
// in the response, as answered or with a reason. Paging returns each matching record once.
//
// Start reading at [Service.Search]. fanout.go asks the nodes, answer.go is one node's side, and
// merge.go moves the cursor. coverage.go decides whether the logs cover a query's period, and caveat.go
// finds what an answer may lack although they do.
package auditquery
