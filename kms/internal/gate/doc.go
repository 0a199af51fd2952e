// Package gate checks a request against policy and audits it, as one step. An admitted request can
// get a Pass, which authorizes the use of a key.
//
// The gate never runs an operation itself, and never admits a request that it cannot audit.
//
// Invariant: a Pass exists only if policy allowed the request. A response is sent only after
// Admission.Close or Admission.Intent has made the request's audit record durable. Refused requests
// are audited too.
//
// Start reading at Gate.Admit.
package gate
