// Package quota manages and enforces rate limits per source address, token and application.
//
// It never shares counters between nodes; only the quota definitions are replicated. It never
// limits the endpoints for health, init, unseal and seal.
//
// Quotas are checked in stages: per-source quotas before authentication, the others after it, and
// the items of a batch once its body is decoded. If one quota refuses a request, the request is not
// charged to any quota of that stage. Each quota uses bounded memory, regardless of the number of
// callers.
//
// Start reading at [Service.LimitSource], then limiter.go for the algorithm. DESIGN.md explains the
// trade-offs.
package quota
