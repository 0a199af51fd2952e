// Package quota manages and enforces rate limits per source address, token and application.
//
// It never shares counters between nodes; only the quota definitions are replicated. It never
// limits the endpoints that report a node's health or initialize, unseal or seal it.
//
// A request counts against all matching quotas of a check or, if one of them refuses it, against
// none. Each quota uses bounded memory, regardless of the number of callers.
//
// Start reading at [Service.LimitSource], then limiter.go for the algorithm. DESIGN.md explains the
// trade-offs.
package quota
