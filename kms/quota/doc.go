// Package quota manages and enforces rate limits per source address, token and application.
//
// It never shares counters between nodes; only the quota definitions are replicated. It never
// limits the endpoints for health, init, unseal and seal.
//
// Per-source quotas are checked before authentication, and the others after it. Each check is
// all-or-nothing: if one quota refuses the request, no quota in that check counts it. Each quota
// uses bounded memory, regardless of the number of callers.
//
// Start reading at [Service.LimitSource], then limiter.go for the algorithm. DESIGN.md explains the
// trade-offs.
package quota
