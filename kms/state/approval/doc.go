// Package approval holds the approval rules of signing keys, and the requests that are made under them.
//
// It doesn't authenticate anyone. The node that proposes a command supplies the caller's Identity.
//
// Its invariant is that a request allows nothing until enough different approvers have approved it under the key's
// current rule, and never covers more digests than they approved.
//
// Start with rule.go and request.go, and then read command.go.
package approval
