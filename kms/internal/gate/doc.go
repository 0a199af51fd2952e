// Package gate combines the policy check and the audit record of a request into one step, which
// yields the right to proceed.
//
// It never runs an operation itself, and never admits a request that it cannot record.
//
// Invariant: a Pass exists only if policy allowed the request, and a response is sent only after
// Admission.Close or Admission.Intent has made its record durable. Refusals are recorded too.
//
// Start reading at Gate.Admit.
package gate
